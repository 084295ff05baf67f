//! `cargo xtask placement-test`: compares one partition with three, in `tests/compat/placement`.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{CLIENTS, Places, toolchains};
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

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
    if !shell::is_installed("python3", "-V") {
        return Err("the placement test needs python3, which is not installed".to_owned());
    }
    let target = workspace::target()?;
    let places = install(&target)?;
    shell::run(
        Command::new(places.made.join("venv/bin/python"))
            .args(["-B", "-m", "unittest", "discover", "--start-directory", "tests"])
            .current_dir(&places.sources),
    )?;
    let binary = Profile::Debug.build_unless(options.binary.as_deref())?;
    let mut command = toolchains::python_run(&places);
    command.env("SKEP_BINARY", binary);
    if let Some(only) = &options.only {
        command.arg("--only").arg(only);
    }
    shell::run(&mut command)
}

/// Installs the suite's Python packages below `target`.
pub(crate) fn install(target: &Path) -> Result<Places, String> {
    let places = Places {
        sources: workspace::root().join(CLIENTS).join("placement"),
        made: target.join("compat/placement"),
        target: target.to_owned(),
    };
    toolchains::python_install(&places)?;
    Ok(places)
}
