//! `cargo xtask portable`: the build that other systems get, checked on Linux.
//!
//! It is also the server-only build: no `lab` feature, and the POSIX side of `skep-env`.

use crate::shell::{self, Outcome};
use crate::workspace;

/// Lints the portable binary, and tests the crates that depend on the platform directly.
pub(crate) fn run() -> Outcome {
    let root = workspace::root();
    let portable = ["--locked", "--features", "skep-env/portable"];
    shell::run(
        shell::cargo(&root)
            .args(["clippy", "--package", "skep-cli", "--no-default-features"])
            .args(portable)
            .args(["--", "-D", "warnings"]),
    )?;
    // Its summary is kept from the output: CI reads only that of `cargo xtask test`.
    shell::run_quietly(
        shell::cargo(&root)
            .args(["test", "--lib", "--package", "skep-env", "--package", "skep-storage"])
            .args(portable),
    )
}
