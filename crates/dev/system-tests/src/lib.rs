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

pub use binary::binary;
