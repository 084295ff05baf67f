//! Runs tests of `skep-system-tests`. They are modules of one binary, and are selected by their path.

use std::process::Command;

use crate::{shell, workspace};

/// `cargo test` of that binary. The caller adds Cargo's options, `--`, and a filter such as `crash::`.
pub(crate) fn command() -> Command {
    let mut command = shell::cargo(&workspace::root());
    // With the features of the whole workspace, it reuses the artifacts of the server's build.
    command.args(["test", "--locked", "--workspace", "--test", "system"]);
    command
}
