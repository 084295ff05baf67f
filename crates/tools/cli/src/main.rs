//! The `skep` binary: the allocator, the commit, and a call of `skep-commands`.
//!
//! Nothing else belongs here. This crate's optimisation level is that of the whole link, so it is the highest, while
//! the commands are optimised for size.
#![forbid(unsafe_code)]

/// The engine makes many small, short-lived allocations: this allocator takes a fifth off an instance
/// in CPU time. Without huge pages, which would hold tens of idle megabytes.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    skep_commands::run(option_env!("SKEP_BUILD_COMMIT"))
}
