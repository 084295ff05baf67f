//! System calls that only Linux has.
#![allow(unsafe_code, reason = "setpriority and fallocate have no safe wrapper in std")]

mod pause;
pub mod process;
pub mod tunnel;

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::OpenOptionsExt;
use std::time::Duration;

use socket2::SockRef;

pub(crate) use pause::pause;
pub(crate) use process::kill_this;

/// Nice value of background threads: at 5, a thread gets a third of the CPU time of a busy foreground thread.
const NICE: i32 = 5;

/// Lowers the scheduling priority of the calling thread.
pub fn lower_priority() {
    // SAFETY: no pointers; 0 is the calling thread.
    let _ = unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, NICE) };
}

/// The time that the calling thread has spent in the scheduler's run queue, in microseconds.
pub(crate) fn thread_wait_us() -> Option<u64> {
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    Some(statistics.split(' ').nth(1)?.parse::<u64>().ok()? / 1_000)
}

/// Allocates disk space for a file of this length. `false` if the file system cannot, as some network ones.
pub(crate) fn allocate(file: &File, len_bytes: u64) -> io::Result<bool> {
    let len = libc::off_t::try_from(len_bytes)
        .map_err(|_| io::Error::from(io::ErrorKind::FileTooLarge))?;
    loop {
        // SAFETY: the descriptor is open for as long as `file` is borrowed; no memory is passed.
        if unsafe { libc::fallocate(file.as_raw_fd(), 0, 0, len) } == 0 {
            return Ok(true);
        }
        let error = io::Error::last_os_error();
        match error.raw_os_error() {
            Some(libc::EINTR) => {}
            Some(libc::EOPNOTSUPP) => return Ok(false),
            _ => return Err(error),
        }
    }
}

/// Opens a file a second time, with `O_DIRECT`.
pub(crate) fn reopen_direct(file: &File) -> io::Result<File> {
    let path = format!("/proc/self/fd/{}", file.as_raw_fd());
    File::options().read(true).write(true).custom_flags(libc::O_DIRECT).open(path)
}

/// Closes the connection when sent data stays unacknowledged for this long.
pub(crate) fn set_user_timeout(socket: &SockRef<'_>, timeout: Duration) -> io::Result<()> {
    socket.set_tcp_user_timeout(Some(timeout))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_calling_thread_gets_a_lower_priority() {
        // SAFETY: no pointers; 0 is the calling thread.
        let nice = || unsafe { libc::getpriority(libc::PRIO_PROCESS, 0) };
        let before = nice();
        let there = crate::task::spawn_thread("background", move || {
            super::lower_priority();
            nice()
        });
        assert!(there.expect("a thread").join().expect("it ends") >= super::NICE);
        assert_eq!(nice(), before);
    }
}
