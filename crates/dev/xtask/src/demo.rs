//! `cargo xtask demo`: builds Skep without optimisation and runs `skep demo`.

use crate::shell::{self, Outcome};
use crate::workspace;
use std::process::Command;

/// Cargo's arguments for the demo's binary. It has every command, but no Kubernetes client, which is slow to compile.
/// The dependencies get the features of the whole workspace, so that `cargo xtask test` reuses them.
const SELECTION: [&str; 6] = [
    "--workspace",
    "--bin",
    "skep",
    "--no-default-features",
    "--features",
    "skep-cli/lab,skep-system-tests/unify-with-kube",
];

/// Builds the binary, and runs its demo.
pub(crate) fn run(arguments: &[String]) -> Outcome {
    let root = workspace::root();
    let binary = workspace::target()?.join("debug").join("skep");
    if !binary.exists() {
        eprintln!("Building Skep without optimisation. The first build takes a few minutes.");
    }
    shell::run(shell::cargo(&root).args(["build", "--locked"]).args(SELECTION))?;
    // Keeps the terminal's input: the demo may be asked to leave its server running.
    shell::run(Command::new(binary).arg("demo").args(arguments).current_dir(root))
}
