//! `skep chaos`: chaos experiments and fault injection.

mod discover;
mod faults;
mod init;
mod lock;
mod log;
mod programs;
mod report;
mod run;
mod soak;
mod suite;
mod validate;
mod watch;

use clap::Subcommand;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

/// What can be done with experiments.
#[derive(Debug, Subcommand)]
pub(crate) enum ChaosCommand {
    /// Run an experiment: steady-state hypothesis, method, hypothesis again, rollbacks
    Run(Box<run::RunArgs>),
    /// Validate an experiment without running it
    Validate(validate::ValidateArgs),
    /// Inject, list and clear faults
    #[command(subcommand)]
    Faults(faults::FaultsCommand),
    /// Write the list of built-in actions and probes to a file
    Discover(discover::DiscoverArgs),
    /// Create a starter experiment
    Init(init::InitArgs),
    /// Run every experiment of a plan
    Suite(Box<suite::SuiteArgs>),
    /// Run a soak test of randomly generated experiments
    Soak(soak::SoakArgs),
    /// Generate a report from a journal
    Report(report::ReportArgs),
}

impl ChaosCommand {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Run(args) => args.run(format),
            Self::Validate(args) => args.run(format),
            Self::Faults(command) => command.run(format),
            Self::Discover(args) => args.run(format),
            Self::Init(args) => args.run(format),
            Self::Suite(args) => args.run(format),
            Self::Soak(args) => args.run(format),
            Self::Report(args) => args.run(format),
        }
    }
}

fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::Local(format!("cannot start the runtime: {error}")))
}
