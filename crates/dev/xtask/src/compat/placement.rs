//! `cargo xtask placement-test`: compares one partition with three, in `tests/compat/placement`.

use std::path::PathBuf;
use std::process::Command;

use super::{Suite, toolchains};
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

pub(crate) const SUITE: Suite = Suite::python("placement");

/// Arguments of `cargo xtask placement-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only scenarios with this in their name; coverage is then not checked
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Test this `skep` instead of a new build
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
}

/// Runs the unit tests of the comparison, and then the scenarios. The suite starts its own servers.
pub(crate) fn run(options: &Options) -> Outcome {
    toolchains::require("the placement test", &["python3"])?;
    let target = workspace::target()?;
    let places = SUITE.build(&workspace::root(), &target)?;
    shell::run(
        Command::new(places.made.join("venv/bin/python"))
            .args(["-B", "-m", "unittest", "discover", "--start-directory", "tests"])
            .current_dir(&places.sources),
    )?;
    let binary = Profile::Debug.build_unless(options.binary.as_deref())?;
    let mut command = toolchains::python_run(&places);
    command.env("SKEP_BINARY", binary);
    command.args(options.only.iter().flat_map(|only| ["--only", only]));
    shell::run(&mut command)
}
