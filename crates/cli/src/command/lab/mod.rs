//! Commands for local clusters and chaos experiments: the only part of the binary that needs Linux.

mod chaos;
mod cluster;
mod testbench;

use clap::Subcommand;
use skep_lab::zbchaos::ZbchaosArgs;

use super::worker_runtime;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Subcommand)]
pub(crate) enum LabCommand {
    /// Run a whole cluster on this machine, and trouble it
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Run experiments: break a cluster on purpose, and see whether it bears that
    #[command(subcommand)]
    Chaos(chaos::ChaosCommand),
    /// Trouble a cluster and check it, with the verbs of the chaos tool of the field
    Zbchaos(Box<ZbchaosArgs>),
    /// Test builds of Skep every night: clusters, chaos and reports, run by processes
    #[command(subcommand)]
    Testbench(testbench::TestbenchCommand),
}

impl LabCommand {
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
            Self::Cluster(command) => command.run(format),
            Self::Chaos(command) => command.run(format),
            Self::Testbench(command) => worker_runtime()?.block_on(command.run(format)),
            Self::Zbchaos(args) => worker_runtime()?.block_on(args.run(connection)),
        }
    }
}
