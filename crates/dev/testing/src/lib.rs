//! Reports a test that cannot run on this machine.
//!
//! Rust's test harness has no run-time skip: a test that returns early has passed. These functions print a line that
//! `cargo xtask test` uses to count the test as skipped instead.
//!
//! *Never:* a dependency of anything but tests.
#![forbid(unsafe_code)]
#![allow(clippy::disallowed_methods, reason = "tests read the environment")]

#[cfg(feature = "port-forward")]
pub mod port_forward;

use std::fmt::Display;
use std::io::Write;

/// Skips the current test, or a part of it, for lack of something that CI cannot install: test data kept outside the
/// repository, or a kernel privilege.
pub fn skip(reason: impl Display) {
    // The harness names each test's thread after the test.
    let thread = std::thread::current();
    let reason = reason.to_string().replace('\n', " ");
    let line = format!("\nSKIPPED {}: {reason}\n", thread.name().unwrap_or("test"));
    // Unlike `println!`, this is not captured.
    let _ = std::io::stdout().write_all(line.as_bytes());
}

/// Skips the current test because a program that `.ci/run` installs is missing.
///
/// # Panics
/// With `CI=true`, where a missing program must not hide a test.
pub fn skip_missing(program: impl Display) {
    let is_ci = std::env::var("CI").is_ok_and(|ci| ci == "true");
    assert!(!is_ci, "this test needs {program}, and CI=true");
    skip(format_args!("needs {program}"));
}
