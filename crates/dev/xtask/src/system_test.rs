//! Runs tests of `skep-system-tests`. They are modules of one binary, and are selected by their path.

use std::process::Command;

use crate::{shell, workspace};

/// `cargo test` of that binary. The caller adds Cargo's options, `--`, and a filter such as `crash::`.
pub(crate) fn command() -> Command {
    let mut command = shell::cargo(&workspace::root());
    command.args(["test", "--locked", "--package", "skep-system-tests", "--test", "system"]);
    command
}
