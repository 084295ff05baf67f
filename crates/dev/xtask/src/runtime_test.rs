//! `cargo xtask runtime-test`: runs `tests/runtimes` on a Debian package and an image of this checkout.

use std::path::PathBuf;
use std::process::Command;

use crate::dist::{self, Format};
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

/// Arguments of `cargo xtask runtime-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only this scenario: systemd, power-failure, docker or kubelet
    #[arg(long, value_name = "SCENARIO")]
    only: Option<String>,
    /// Package this binary instead of building an optimised one
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
}

pub(crate) fn run(options: &Options) -> Outcome {
    let binary = Profile::Quick.build_unless(options.binary.as_deref())?;
    let packages = dist::package(&binary, &[Format::Deb, Format::Image])?;
    let mut command = Command::new("python3");
    command.arg("-B").arg(workspace::root().join("tests/runtimes/main.py"));
    command.arg("--packages").arg(packages);
    command.arg("--work").arg(workspace::target()?.join("runtimes"));
    shell::run(command.args(options.only.iter().flat_map(|only| ["--only", only])))
}
