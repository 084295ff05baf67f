//! The version and the commit of this build.
//!
//! The binary sets the commit at its start. As a constant here, it would recompile every crate after each commit.

use std::sync::OnceLock;

/// The version in the workspace's manifest.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

static COMMIT: OnceLock<&'static str> = OnceLock::new();

/// Sets the commit, once.
pub fn set_commit(commit: &'static str) {
    COMMIT.get_or_init(|| commit);
}

/// The abbreviated commit, or `unknown`.
#[must_use]
pub fn commit() -> &'static str {
    COMMIT.get().unwrap_or(&"unknown")
}

/// The version, with the commit as SemVer build metadata if it is known: `0.1.4+0123456789ab`.
#[must_use]
pub fn full_version() -> String {
    COMMIT.get().map_or_else(|| VERSION.to_owned(), |commit| format!("{VERSION}+{commit}"))
}
