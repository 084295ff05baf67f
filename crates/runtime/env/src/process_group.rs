//! Killing a child process together with its descendants.
#![allow(unsafe_code, reason = "kill has no safe wrapper in std")]

use std::io;

/// Sends SIGKILL to a process group. `false` if there is no such group.
///
/// The group's leader must be a child that has not been waited for, or the id may have been reused.
///
/// # Errors
/// If the system refuses the signal.
pub fn kill_group(id: u32) -> io::Result<bool> {
    // To kill(2), 0 means the caller's own group and -1 every process.
    let Some(id) = libc::pid_t::try_from(id).ok().filter(|id| *id > 1) else {
        return Ok(false);
    };
    // SAFETY: the call takes two numbers.
    if unsafe { libc::kill(-id, libc::SIGKILL) } == 0 {
        return Ok(true);
    }
    let error = io::Error::last_os_error();
    if error.raw_os_error() == Some(libc::ESRCH) { Ok(false) } else { Err(error) }
}
