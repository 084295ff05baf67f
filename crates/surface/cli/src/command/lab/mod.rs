//! Commands for local clusters and chaos experiments: the only part of the binary that needs Linux.

mod chaos;
mod cluster;
mod release;
mod testbench;

use clap::Subcommand;
use skep_lab::zbchaos::ZbchaosArgs;

use super::worker_runtime;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;

#[derive(Debug, Subcommand)]
pub(crate) enum LabCommand {
    /// Run a local cluster and inject faults
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Run chaos experiments in the Chaos Toolkit format
    #[command(subcommand)]
    Chaos(chaos::ChaosCommand),
    /// Inject faults and verify a cluster with zbchaos-compatible commands
    Zbchaos(Box<ZbchaosArgs>),
    /// Run scheduled chaos tests of Skep builds, orchestrated by BPMN
    #[command(subcommand)]
    Testbench(testbench::TestbenchCommand),
}

impl LabCommand {
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        if let Self::Cluster(cluster::ClusterCommand::Start(_)) = self {
            connection.reject_client_flags()?;
        }
        match self {
            Self::Cluster(command) => command.run(format),
            Self::Chaos(command) => command.run(format),
            Self::Testbench(command) => worker_runtime()?.block_on(command.run(connection, format)),
            Self::Zbchaos(args) => worker_runtime()?.block_on(args.run(connection)),
        }
    }
}
