//! `cargo xtask deny`: cargo-deny checks the dependencies against `deny.toml`.
//!
//! Advisories need a database from the network. They are checked only with `--advisories`.

use crate::shell::{self, Outcome};
use crate::workspace;

pub(crate) fn run(needs_advisories: bool) -> Outcome {
    if !shell::is_installed("cargo-deny", "--version") {
        let reason =
            "install cargo-deny from conda-forge, or run `cargo install --locked cargo-deny`";
        return if needs_advisories {
            Err(reason.to_owned())
        } else {
            shell::skip_missing("deny", reason)
        };
    }
    deny(&["check", "bans", "licenses", "sources"])?;
    if needs_advisories { deny(&["check", "advisories"]) } else { Ok(()) }
}

fn deny(arguments: &[&str]) -> Outcome {
    shell::run(shell::cargo(&workspace::root()).args(["deny", "--locked"]).args(arguments))
}
