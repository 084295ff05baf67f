//! The commands of the skep binary: arguments and output. The server is `skep-server`, the load generator
//! `skep-bench`, and local clusters and chaos experiments are `skep-lab` (feature `lab`, Linux only).
//!
//! [`run`] only parses, runs one command and turns its outcome into an exit code.
// A command-line tool may read the clock and the environment, which the rest of Skep takes as inputs.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

mod command;
mod compat;
mod context;
mod help;
mod hints;
mod limits;
mod models;
mod output;
mod ownership;
#[cfg(all(test, feature = "lab", target_os = "linux"))]
mod reference;
mod scratch;
mod search;
mod spelling;

use std::process::ExitCode;

use clap::Parser;
use skep_terminal::{connection, duration, failure, signals, variables};

use command::tree::Command;
use connection::ConnectionArgs;
use context::Context;
use output::Format;

/// What the user typed: the options of every command, and one command.
#[derive(Debug, Parser)]
#[command(
    name = "skep",
    version,
    about = "Skep: a BPMN and DMN process engine, and a client for any Zeebe-compatible cluster",
    after_help = AFTER_HELP,
    max_term_width = 100
)]
struct Cli {
    #[command(flatten)]
    connection: ConnectionArgs,

    /// Output format; JSON fields are stable
    #[arg(short, long, global = true, help_heading = "Output", value_enum, default_value_t = Format::Table)]
    output: Format,

    #[command(subcommand)]
    command: Command,
}

const AFTER_HELP: &str = "\
A command is a verb and then a noun, as in `skep create instance`. The noun is left out if the arguments
name the object (`skep deploy`), and the verb if the noun has only one (`skep status`, `skep worker`).
Commands that administer or test the installation begin with their subsystem, as in `skep backup create`.

Exit codes: 0 success; 1 internal error, or lint errors; 2 wrong usage or unreadable input; 3 rejected
as invalid, unauthenticated (401) or forbidden (403); 4 not found; 5 conflict with the current state;
6 backpressure, nothing was accepted; 7 unavailable, or the outcome is unknown; 8 a check found
differences. Errors go to stderr.

Examples:
  skep status
  skep deploy order.bpmn && skep create instance order --variables '{\"items\": 3}'
  skep --output json create instance order | jq -r .processInstanceKey";

/// Runs the command in the arguments of this process. `commit` is that of the build, if it is known.
pub fn run(commit: Option<&'static str>) -> ExitCode {
    if let Some(commit) = commit {
        skep_env::build::set_commit(commit);
    }
    skep_terminal::output::set_hint_rewriter(hints::with_connection);
    let Cli { connection, output: format, command } = help::parse();
    let cx = Context { connection, format };
    match command.run(&cx) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => format.failed(&cx.connection.explain(failure)),
    }
}

#[cfg(test)]
mod tests;
