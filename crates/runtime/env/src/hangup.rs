//! SIGHUP: what a process gets when its terminal is closed. Who starts a program with `nohup` has it ignored, and a
//! program that listens for it all the same would undo that.
#![allow(unsafe_code, reason = "std cannot ask how a signal is handled")]

/// Whether this process was started to ignore it.
#[must_use]
pub fn is_hangup_ignored() -> bool {
    // SAFETY: all zeros is a valid sigaction; with no new one given the call only writes the current one into it.
    unsafe {
        let mut current: libc::sigaction = std::mem::zeroed();
        libc::sigaction(libc::SIGHUP, std::ptr::null(), &raw mut current) == 0
            && current.sa_sigaction == libc::SIG_IGN
    }
}
