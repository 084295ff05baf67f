//! `skep test`: the logic that the test kits of all languages share. It uses only the public API.

mod coverage;
mod expectation;
mod mock;
mod report;

use clap::Subcommand;

use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;

#[derive(Debug, Subcommand)]
pub(crate) enum TestCommand {
    /// Wait until a process instance meets conditions, or print it and fail
    Await(Box<expectation::AwaitArgs>),
    /// Complete or fail the jobs of a type or the calls of a process, until stopped
    #[command(subcommand)]
    Mock(mock::MockCommand),
    /// Print the process instances as `skep show` does, those with incidents first
    #[command(after_help = "Run it after a failed test, before the purge.

Example:
  skep test report")]
    Report(RestArgs),
    /// Record the elements and flows that the instances on the server have passed
    Record(coverage::RecordArgs),
    /// Print the recorded coverage of each process, and delete the records
    Coverage(coverage::CoverageArgs),
}

impl TestCommand {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        match self {
            Self::Await(args) => args.run(cx).await,
            Self::Mock(command) => command.run(cx).await,
            Self::Report(rest) => report::run(&rest, cx).await,
            Self::Record(args) => args.run(cx).await,
            Self::Coverage(args) => args.run(cx.format),
        }
    }
}
