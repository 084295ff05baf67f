//! `cargo xtask chaos-test`: the testbench runs the built-in experiments on this source.

use std::process::Command;

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

/// Arguments of `chaos-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only the experiments whose path matches this, such as `*/disaster/*`
    #[arg(long, value_name = "GLOB")]
    only: Option<String>,
    /// Use a build without optimisation
    #[arg(long)]
    debug: bool,
}

/// Builds the server and runs the plan `production-s`. The report is in `target/testbench/runs`.
pub(crate) fn run(options: &Options) -> Outcome {
    let target = workspace::target()?;
    let binary = Profile::of_test(options.debug).build()?;
    let mut command = Command::new(binary);
    command.args(["testbench", "start", "--once", "--plan", "production-s", "--dir"]);
    command.arg(target.join("testbench"));
    shell::run(command.args(options.only.iter().flat_map(|only| ["--only", only])))
}
