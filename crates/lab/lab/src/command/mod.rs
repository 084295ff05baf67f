//! Arguments and output of `skep cluster`, `chaos`, `zbchaos` and `testbench`.

mod chaos;
mod cluster;
mod release;
mod testbench;

use clap::Subcommand;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

use crate::zbchaos::ZbchaosArgs;

/// The lab's subcommands, which the binary flattens into its own.
#[derive(Debug, Subcommand)]
#[allow(private_interfaces, reason = "only clap builds the variants, and only `run` reads them")]
pub enum LabCommand {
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
    /// Runs the command and prints its result.
    pub fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        if let Self::Cluster(cluster::ClusterCommand::Start(_)) = self {
            connection.reject_client_flags()?;
        }
        match self {
            Self::Cluster(command) => command.run(format),
            Self::Chaos(command) => command.run(format),
            Self::Testbench(command) => runtime()?.block_on(command.run(connection, format)),
            Self::Zbchaos(args) => runtime()?.block_on(args.run(connection)),
        }
    }
}

fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    tokio::runtime::Runtime::new()
        .map_err(|error| Failure::Local(format!("cannot start the runtime: {error}")))
}
