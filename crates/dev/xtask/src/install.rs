//! `cargo xtask install-test`: runs the README's build commands, which are too slow for `cargo xtask test`.
//!
//! A fresh clone has to run the demo. The binaries from the archive and from `cargo install --git` have to run the
//! demo, pass the `manual` test, which runs the README and the tutorials, and serve the console.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use skep_system_tests::readme;

use crate::package::files;
use crate::shell::{self, Outcome};
use crate::{dist, system_test, workspace};

/// Builds and installs below the target directory, and tests each result.
pub(crate) fn run() -> Outcome {
    let root = workspace::root();
    let target = workspace::target()?;
    let scratch = target.join("install-test");
    files::remove(&scratch)?;
    let unpacked = scratch.join("archive");
    fs::create_dir_all(&unpacked).map_err(|error| format!("{}: {error}", unpacked.display()))?;

    // A clone has only what is committed, and builds from nothing in its own target directory.
    let clone = scratch.join("clone");
    shell::run(Command::new("git").args(["clone", "--quiet"]).arg(&root).arg(&clone))?;
    let url = format!("file://{}", clone.display());
    let cargo = |line: &str, directory: &Path| {
        println!("$ {line}");
        let mut command = shell::cargo(directory);
        command.args(line.split(' ').skip(1).map(|word| if word == "URL" { &url } else { word }));
        command
    };
    shell::run(cargo(readme::DEMO, &clone).env("CARGO_TARGET_DIR", clone.join("target")))?;
    println!("ok   a fresh clone runs the demo");

    let installed = scratch.join("installed");
    shell::run(
        cargo(readme::INSTALL, &scratch)
            .arg("--root")
            .arg(&installed)
            // Shares the dependencies with the release build below.
            .arg("--target-dir")
            .arg(&target),
    )?;
    test_binary(&installed.join("bin/skep"), &clone.join("models"))?;
    println!("ok   the binary from cargo install");

    shell::run(&mut cargo(readme::RELEASE, &root))?;
    println!("$ {}", readme::DIST);
    let archive = dist::archive()?;
    let unpack = ["--strip-components", "1", "-xzf"];
    shell::run(Command::new("tar").args(unpack).arg(&archive).arg("-C").arg(&unpacked))?;
    test_binary(&unpacked.join("skep"), &unpacked.join("models"))?;
    println!("ok   the binary from the archive");
    Ok(())
}

fn test_binary(binary: &Path, models: &Path) -> Outcome {
    shell::run(Command::new(binary).arg("demo").stdin(Stdio::null()))?;
    shell::run(
        system_test::command()
            .arg("manual::")
            .env("SKEP_MANUAL_BINARY", binary)
            .env("SKEP_MANUAL_MODELS", models)
            .env("SKEP_MANUAL_CONSOLE", "required"),
    )
}
