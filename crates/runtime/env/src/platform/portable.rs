//! Fallbacks for systems other than Linux.

use std::fs::File;
use std::io;
use std::time::Duration;

use socket2::SockRef;

/// Does nothing: POSIX has a priority per process, not per thread.
pub fn lower_priority() {}

/// Always `None`: POSIX has no scheduler statistics.
pub(crate) fn thread_wait_us() -> Option<u64> {
    None
}

/// Always `false`: the caller writes zeros instead.
pub(crate) fn allocate(_: &File, _: u64) -> io::Result<bool> {
    Ok(false)
}

/// Always fails: POSIX has no direct I/O.
pub(crate) fn reopen_direct(_: &File) -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Does nothing: keepalive and heartbeats detect a dead peer.
pub(crate) fn set_user_timeout(_: &SockRef<'_>, _: Duration) -> io::Result<()> {
    Ok(())
}

/// Ends this process without flushing anything.
pub(crate) fn kill_this() -> ! {
    std::process::abort();
}

/// Always fails: a stopped process needs a Linux kernel timer to resume itself.
pub(crate) fn pause(_: Duration) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
