//! `cargo xtask demo`: builds Skep without optimisation and runs `skep demo`.

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::{compat, workspace};
use std::process::Command;

/// Builds the binary that `cargo xtask test` uses too, and runs its demo.
pub(crate) fn run(arguments: &[String]) -> Outcome {
    let root = workspace::root();
    let target = workspace::metadata(false)?.target_directory;
    if !target.join("debug").join("skep").exists() {
        eprintln!("Building Skep without optimisation. The first build takes a few minutes.");
    }
    let binary = compat::build(&root, &target, Profile::Debug)?;
    // Keeps the terminal's input: the demo may be asked to leave its server running.
    shell::run(Command::new(binary).arg("demo").args(arguments).current_dir(root))
}
