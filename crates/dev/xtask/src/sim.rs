//! `cargo xtask sim`: whole clusters, each on one thread under one seed.

use std::process::Command;

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

/// Builds the simulator, with the mutations if they are asked for, and runs it with the arguments.
pub(crate) fn run(arguments: &[String]) -> Outcome {
    let root = workspace::root();
    let mut build = shell::cargo(&root);
    // With the features of the whole workspace, it shares its artifacts with the server of the system tests.
    build.args(["build", "--locked", "--quiet", "--workspace", "--bin", "skep-sim"]);
    if arguments.iter().any(|argument| argument == "--mutations") {
        build.args(["--features", "skep-sim/mutation"]);
    }
    shell::run(build.args(Profile::Quick.arguments()))?;
    let target = workspace::target()?;
    let binary = target.join(Profile::Quick.folder()).join("skep-sim");
    shell::run(Command::new(binary).args(arguments).current_dir(root))
}
