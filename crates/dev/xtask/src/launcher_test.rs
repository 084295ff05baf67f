//! `cargo xtask launcher-test`: runs `tests/launchers` on the wheel, the npm package and the jar of `cargo xtask dist`.

use std::path::PathBuf;
use std::process::Command;

use crate::compat::toolchains;
use crate::dist::{self, Format};
use crate::package::files;
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

/// Arguments of `cargo xtask launcher-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only tests that match this pytest expression, such as python, node or java
    #[arg(long, value_name = "EXPRESSION")]
    only: Option<String>,
    /// The folder of the packages, instead of target/dist
    #[arg(long, value_name = "FOLDER")]
    packages: Option<PathBuf>,
    /// First replace target/dist with packages of an optimised build without LTO
    #[arg(long, conflicts_with = "packages")]
    build: bool,
}

pub(crate) fn run(options: &Options) -> Outcome {
    if options.build {
        dist::package(&Profile::Quick.build()?, &[Format::Wheel, Format::Npm, Format::Maven])?;
    }
    let packages = options.packages.clone().map_or_else(dist::folder, Ok)?;
    if !packages.join("SHA256SUMS").exists() {
        return Err(format!(
            "{} has no packages; run `cargo xtask dist` first",
            packages.display()
        ));
    }
    let tests = workspace::root().join("tests/launchers");
    let made = workspace::target()?.join("launcher-test");
    toolchains::install_python(&tests.join("requirements.txt"), &made)?;
    shell::run(
        Command::new(made.join("venv/bin/python"))
            .args(["-B", "-m", "pytest", "-k", options.only.as_deref().unwrap_or_default()])
            .env("PACKAGES", files::canonical(&packages)?)
            // Keeps the jar under test out of the developer's own repository.
            .env("MAVEN_REPOSITORY", made.join("maven"))
            .current_dir(tests),
    )
}
