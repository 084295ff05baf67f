//! File descriptors: whoever connects takes one, and a process without any left could not even open the
//! next file of its log.
//!
//! A server asks for as many as the system gives it ([`provide`]) and holds some in reserve. Files of the
//! disk and connections between nodes fall back on them when there are no others; clients never do. How many
//! clients there may be follows from what is left ([`OpenFiles`]).

use std::fs::{self, File};
use std::io;

use parking_lot::Mutex;

/// Descriptors held in reserve: the next files of the log, the state of a new partition and a snapshot
/// that is sent, and a connection to every other broker of a small cluster, all at a time.
const RESERVE: usize = 16;

/// Of a process that may have few, at most this part is held in reserve.
const RESERVE_PART: u64 = 8;

/// Open files that stand for nothing but their descriptors.
static HELD: Mutex<Reserve> = Mutex::new(Reserve { held: Vec::new(), wanted: 0 });

struct Reserve {
    held: Vec<File>,
    wanted: usize,
}

impl Reserve {
    fn fill(&mut self) {
        while self.held.len() < self.wanted {
            let another = match self.held.last() {
                Some(file) => file.try_clone(),
                None => File::open("/dev/null"),
            };
            let Ok(another) = another else { return };
            self.held.push(another);
        }
    }
}

/// Raises the limit of this process to what the system allows and takes the reserve. Returns how many
/// files and connections it may have open.
///
/// # Errors
/// When the limit cannot be read. One that cannot be raised stays as it is.
pub fn provide() -> io::Result<u64> {
    let limit = system::raise_limit()?;
    let mut reserve = HELD.lock();
    let part = usize::try_from(limit / RESERVE_PART).unwrap_or(usize::MAX);
    reserve.wanted = RESERVE.min(part);
    reserve.fill();
    Ok(limit)
}

/// Takes back what was given out of the reserve, as far as there is any. To be called now and then.
pub fn replenish() {
    HELD.lock().fill();
}

/// Whether an error says that this process, or the machine, has no descriptors left.
#[must_use]
pub fn is_exhausted(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::EMFILE | libc::ENFILE))
}

/// Gives one of the reserve to whoever opens something next. `false` when there is none.
pub(crate) fn give() -> bool {
    HELD.lock().held.pop().is_some()
}

/// Opens something that must not fail for want of a descriptor while there is a reserve.
pub(crate) fn open<T>(mut open: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    loop {
        match open() {
            // Another thread may be faster, so once may not be enough.
            Err(error) if is_exhausted(&error) && give() => {}
            result => return result,
        }
    }
}

/// What is assumed where the system does not tell: the usual limit, with the files of a server.
const USUAL: OpenFiles = OpenFiles { limit: 1_024, open: 128 };

/// Files and connections of this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenFiles {
    /// So many may be open.
    pub limit: usize,
    /// So many are.
    pub open: usize,
}

impl OpenFiles {
    /// As it is now.
    #[must_use]
    pub fn now() -> Self {
        let open = fs::read_dir("/dev/fd").map(Iterator::count);
        match (system::limit(), open) {
            (Ok(limit), Ok(open)) => {
                Self { limit: usize::try_from(limit.rlim_cur).unwrap_or(usize::MAX), open }
            }
            _ => USUAL,
        }
    }

    /// So many may still be opened.
    #[must_use]
    pub fn left(self) -> usize {
        self.limit.saturating_sub(self.open)
    }
}

/// The limit of the process, which the standard library does not offer.
mod system {
    #![allow(unsafe_code, reason = "getrlimit and setrlimit have no safe wrapper in std")]

    use std::io;

    /// `OPEN_MAX` of macOS, whose hard limit is infinite but cannot be set as the soft limit.
    const FALLBACK: libc::rlim_t = 10_240;

    pub(super) fn limit() -> io::Result<libc::rlimit> {
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        // SAFETY: the call fills the structure that it is given.
        if unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) } != 0 {
            return Err(io::Error::last_os_error());
        }
        Ok(limit)
    }

    pub(super) fn raise_limit() -> io::Result<u64> {
        let limit = limit()?;
        let raised = [limit.rlim_max, FALLBACK].into_iter().find(|&rlim_cur| {
            let raised = libc::rlimit { rlim_cur, ..limit };
            // SAFETY: the call only reads the structure.
            limit.rlim_cur < rlim_cur
                && unsafe { libc::setrlimit(libc::RLIMIT_NOFILE, &raw const raised) } == 0
        });
        Ok(raised.unwrap_or(limit.rlim_cur))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_must_go_on_gets_one_of_the_reserve() {
        assert!(provide().unwrap() > 0);
        let held = || HELD.lock().held.len();
        let before = held();
        assert!(before > 0);
        // As if others had taken all.
        let mut attempts = 0;
        let opened = open(|| {
            attempts += 1;
            if attempts < 3 {
                Err(io::Error::from_raw_os_error(libc::EMFILE))
            } else {
                Ok(attempts)
            }
        });
        assert_eq!((opened.unwrap(), held()), (3, before - 2));
        replenish();
        assert_eq!(held(), before);
        // Without a reserve the error comes through, and nothing turns in a circle.
        let exhausted = open(|| Err::<(), _>(io::Error::from_raw_os_error(libc::ENFILE)));
        assert!(is_exhausted(&exhausted.unwrap_err()));
        assert_eq!(held(), 0);
        replenish();
    }

    #[test]
    fn this_process_has_files_and_room_for_more() {
        let now = OpenFiles::now();
        assert!(now.open > 0 && now.left() > 0, "{now:?}");
    }
}
