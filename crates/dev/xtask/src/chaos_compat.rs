//! `cargo xtask chaos-compat`: the golden files of `skep chaos run --compat` against the real Chaos Toolkit.
//!
//! That Skep does what they say is a test of `skep-cli`, and so is that the Chaos Toolkit does. Here it is installed, in
//! the version that `crates/lab/chaos/tests/toolkit/requirements.txt` names and in a virtual environment of its own.

use crate::compat::toolchains;
use crate::shell::{self, Outcome};
use crate::workspace;

/// Runs every case, or those with `only` in their name; with `write` the golden files are made anew.
pub(crate) fn run(only: Option<&str>, write: bool) -> Outcome {
    if !shell::is_installed("python3", "-V") {
        return shell::skip_missing("chaos-compat", "python3 is not installed");
    }
    let root = workspace::root();
    let made = workspace::target()?.join("compat/chaos-toolkit");
    std::fs::create_dir_all(&made).map_err(shell::cannot("create", &made))?;
    toolchains::install_python(
        &root.join("crates/lab/chaos/tests/toolkit/requirements.txt"),
        &made,
    )?;
    let mut command = shell::cargo(&root);
    command
        .args(["test", "--locked", "--workspace", "--test", "chaos"])
        .args(["--", "--ignored", "chaos_toolkit_does"])
        .env("SKEP_CHAOS_TOOLKIT", made.join("venv/bin/chaos"))
        .envs(only.map(|only| ("SKEP_CHAOS_TOOLKIT_ONLY", only)))
        .envs(write.then_some(("SKEP_CHAOS_TOOLKIT_WRITE", "1")));
    shell::run(&mut command)
        .map_err(|error| format!("{error}; --write makes the golden files anew, from what it does"))
}
