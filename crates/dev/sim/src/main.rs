//! `skep-sim`: runs seeds and scenarios; see `cargo xtask sim`.
#![allow(
    clippy::disallowed_methods,
    reason = "talks to a person about real time; the simulations inside have their own"
)]

use std::process::ExitCode;

mod command;
mod log;

/// An eighth of a sweep is spent in the system's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    command::main()
}
