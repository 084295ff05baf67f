//! Starts and queries real `skep` processes, for the system tests in `tests/system` and for `cargo xtask`.
//!
//! *Never:* an async runtime or a crate of the product, because `cargo xtask demo` waits for this library to compile.
//! The tests get those as dev-dependencies.
#![forbid(unsafe_code)]
#![allow(clippy::disallowed_methods, reason = "starts processes and waits for real time to pass")]

mod binary;
pub mod http;
pub mod poll;
pub mod readme;
pub mod server;

use std::sync::{Mutex, MutexGuard, PoisonError};

pub use binary::binary;

/// While it exists, no other test of this process starts servers.
#[must_use = "the next test starts when it is dropped"]
pub struct Exclusive {
    _guard: MutexGuard<'static, ()>,
}

/// Waits until no other test runs servers. On a small machine, two clusters at once would miss their election timeouts.
pub fn exclusive() -> Exclusive {
    static LOCK: Mutex<()> = Mutex::new(());
    Exclusive { _guard: LOCK.lock().unwrap_or_else(PoisonError::into_inner) }
}
