//! `cargo xtask portable`: the build that other systems get, checked on Linux.
//!
//! It is also the server-only build: no `lab` feature, and the POSIX side of `skep-env`.

use crate::shell::{self, Outcome};
use crate::workspace;

const PORTABLE: [&str; 3] = ["--locked", "--features", "skep-env/portable"];

/// Lints the portable binary.
pub(crate) fn lint() -> Outcome {
    shell::run(
        shell::cargo(&workspace::root())
            .args(["clippy", "--package", "skep-cli", "--no-default-features"])
            .args(PORTABLE)
            .args(["--", "-D", "warnings"]),
    )
}

/// Lints it, tests the crates that depend on the platform directly, and checks that it has the commands of `deploy/`.
pub(crate) fn run() -> Outcome {
    lint()?;
    test(&["--package", "skep-env", "--package", "skep-storage"])?;
    test(&["--package", "skep-commands", "--package", "skep-env", "tests::deployed"])
}

fn test(arguments: &[&str]) -> Outcome {
    shell::run(
        shell::cargo(&workspace::root()).args(["test", "--lib"]).args(PORTABLE).args(arguments),
    )
}
