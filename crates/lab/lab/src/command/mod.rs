//! Arguments and output of `skep chaos`, `zbchaos` and `testbench`, and of `skep cluster` for local clusters.

mod chaos;
mod cluster;
mod release;
mod testbench;

use clap::Subcommand;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

pub use self::cluster::LocalClusterCommand;
use crate::zbchaos::ZbchaosArgs;

/// The lab's subcommands, which the binary flattens into its own.
#[derive(Debug, Subcommand)]
#[allow(private_interfaces, reason = "only clap builds the variants, and only `run` reads them")]
pub enum LabCommand {
    /// Run chaos experiments in the Chaos Toolkit format
    #[command(subcommand)]
    Chaos(Box<chaos::ChaosCommand>),
    /// Inject faults and verify a cluster with zbchaos-compatible commands
    Zbchaos(Box<ZbchaosArgs>),
    /// Run scheduled chaos tests of Skep builds, orchestrated by BPMN
    #[command(subcommand)]
    Testbench(Box<testbench::TestbenchCommand>),
}

impl LabCommand {
    /// Runs the command and prints its result.
    pub fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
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
