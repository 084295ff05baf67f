//! Pauses the witness's traffic, across processes, while a verification needs an idle cluster.
//!
//! It uses two file locks, which the operating system releases when a process exits. The verifier locks the first and
//! waits for the second. The witness holds the second while it has work in flight.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use skep_env::LockFile;
use skep_terminal::failure::Failure;

use crate::files;
use crate::lock_file;

/// The environment variable that names the folder of the lock files. Unset when there is no witness.
const QUIET_VARIABLE: &str = "SKEP_CHAOS_QUIET";

/// Locked by the verifier.
const WANTED: &str = "wanted.lock";

/// Locked by the witness.
const TRAFFIC: &str = "noise.lock";

/// Timeout for the traffic to drain: a partition may have to recover first.
const TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The witness stays paused while this is held.
#[must_use]
pub(crate) struct Quiet {
    _wanted: Option<LockFile>,
}

impl Quiet {
    /// Pauses the witness named by the environment, if any, and waits for its traffic to drain.
    ///
    /// # Errors
    /// Exit code 7 when it does not drain in time.
    pub(crate) fn of_environment() -> Result<Self, Failure> {
        match std::env::var_os(QUIET_VARIABLE) {
            None => Ok(Self { _wanted: None }),
            Some(folder) => Self::ask(Path::new(&folder), TIMEOUT),
        }
    }

    fn ask(folder: &Path, timeout: Duration) -> Result<Self, Failure> {
        let began = Instant::now();
        let wanted = open(folder, WANTED)?;
        let traffic = open(folder, TRAFFIC)?;
        while wanted.try_lock().is_err() || traffic.try_lock().is_err() {
            if began.elapsed() > timeout {
                return Err(Failure::guided(
                    7,
                    format!("the witness did not become idle within {timeout:?}"),
                    "An acknowledged request has not completed: see the report.",
                ));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(Self { _wanted: Some(wanted) })
    }
}

/// The witness's side of the protocol.
pub(crate) struct Traffic {
    folder: PathBuf,
    wanted: LockFile,
    traffic: LockFile,
}

impl Traffic {
    /// Creates the folder if necessary.
    pub(crate) fn new(folder: &Path) -> Result<Self, Failure> {
        files::create_dir(folder)?;
        let (wanted, traffic) = (open(folder, WANTED)?, open(folder, TRAFFIC)?);
        Ok(Self { folder: folder.to_owned(), wanted, traffic })
    }

    /// The value of [`QUIET_VARIABLE`] for child processes.
    pub(crate) fn variable(&self) -> (&'static str, OsString) {
        (QUIET_VARIABLE, self.folder.clone().into())
    }

    /// Starts or continues traffic; `false` when a verifier has requested a pause.
    pub(crate) fn may_begin(&self) -> bool {
        if self.wanted.try_lock_shared().is_err() {
            return false;
        }
        let begun = self.traffic.try_lock_shared().is_ok();
        let _ = self.wanted.unlock();
        begun
    }

    /// Signals that nothing is in flight.
    pub(crate) fn end(&self) {
        // It may be unlocked already.
        let _ = self.traffic.unlock();
    }
}

fn open(folder: &Path, name: &str) -> Result<LockFile, Failure> {
    let path = folder.join(name);
    lock_file::open(&path).map_err(|error| Failure::file("open", &path, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn noise_ends_before_it_is_quiet_and_does_not_begin_before_it_is_over() {
        let folder = tempfile::tempdir().expect("a folder");
        let traffic = Traffic::new(folder.path()).expect("made");
        assert!(traffic.may_begin() && traffic.may_begin());
        let refused = Quiet::ask(folder.path(), Duration::ZERO).err().expect("there is noise");
        assert_eq!(refused.exit_code(), 7);
        traffic.end();
        let quiet = Quiet::ask(folder.path(), Duration::ZERO).expect("quiet");
        assert!(!traffic.may_begin());
        drop(quiet);
        assert!(traffic.may_begin());
    }
}
