//! Deadlines for calls to a network file system. On a hard NFS mount whose server is away, a call never returns.
//!
//! Each call runs on a worker thread, and its caller gives up at the deadline. The call may still take effect later. So
//! that it cannot overtake a retry, and threads do not pile up, all further calls fail until it has returned.

use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;

use crate::blocking::assert_may_block;
use crate::simulation;

/// Longest duration of one call, which moves at most some megabytes. It is below the minute after which a backup fails.
const TIMEOUT: Duration = Duration::from_secs(30);

/// That duration during a shutdown: a fraction of a supervisor's grace period.
const CLOSING_TIMEOUT: Duration = Duration::from_secs(3);

/// How often a waiting caller looks whether the shutdown has begun.
const POLL: Duration = Duration::from_millis(50);

/// Idle workers that are kept: more than the threads that use a store all the time.
const IDLE_WORKERS_MAX: usize = 8;

/// Bytes that one read or write moves: a second on a slow link.
pub(crate) const TRANSFER_BYTES_MAX: usize = 1024 * 1024;

type Job = Box<dyn FnOnce() + Send>;

/// The deadline of the calls to one share; cheap to clone. The default has none, and calls on the caller's thread.
#[derive(Clone, Debug, Default)]
pub struct Deadline(Option<Arc<Share>>);

#[derive(Debug)]
struct Share {
    folder: PathBuf,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    timeout: Duration,
    idle: Vec<mpsc::SyncSender<Job>>,
    /// The calls that were given up. Each is dead once it has returned.
    overdue: Vec<Weak<()>>,
}

impl Deadline {
    /// The deadline for a folder that may be on a network file system. A simulation has no threads, and no deadline.
    #[must_use]
    pub fn of_share(folder: &Path) -> Self {
        if simulation::is_active() { Self(None) } else { Self::after(TIMEOUT, folder) }
    }

    /// A deadline of any length.
    #[must_use]
    pub fn after(timeout: Duration, folder: &Path) -> Self {
        let state = Mutex::new(State { timeout, idle: Vec::new(), overdue: Vec::new() });
        Self(Some(Arc::new(Share { folder: folder.to_owned(), state })))
    }

    /// Shortens the deadline of pending and later calls, so that they do not delay a shutdown.
    pub fn close(&self) {
        if let Some(share) = &self.0 {
            let mut state = share.state.lock();
            state.timeout = state.timeout.min(CLOSING_TIMEOUT);
        }
    }

    /// Runs a blocking call.
    ///
    /// # Errors
    /// Its own; or `TimedOut` at the deadline, and while an earlier call has not returned.
    pub fn run<T: Send + 'static>(
        &self,
        call: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        self.check()?;
        self.dispatch(call)
    }

    /// Opens something whose later calls, and whose drop, have this deadline too.
    ///
    /// # Errors
    /// As [`Deadline::run`].
    pub fn open<T: Send + 'static>(
        &self,
        open: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<Timed<T>> {
        Ok(Timed { value: Some(self.run(open)?), deadline: self.clone() })
    }

    fn check(&self) -> io::Result<()> {
        let Some(share) = &self.0 else { return Ok(()) };
        let mut state = share.state.lock();
        state.overdue.retain(|it| it.strong_count() > 0);
        if state.overdue.is_empty() { Ok(()) } else { Err(share.timed_out()) }
    }

    fn dispatch<T: Send + 'static>(
        &self,
        call: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let Some(share) = &self.0 else { return call() };
        assert_may_block("a share");
        let (token, (sender, receiver)) = (Arc::new(()), mpsc::sync_channel(1));
        let running = Arc::downgrade(&token);
        let job = Box::new(move || {
            drop(sender.send(call()));
            drop(token);
        });
        let idle = share.state.lock().idle.pop();
        let worker = idle.map_or_else(spawn_worker, Ok)?;
        drop(worker.send(job));
        // Counted in polls, so that a paused process does not blame the share.
        let mut waited = Duration::ZERO;
        loop {
            let received = receiver.recv_timeout(POLL);
            let mut state = share.state.lock();
            waited += POLL;
            match received {
                Ok(result) => {
                    if state.idle.len() < IDLE_WORKERS_MAX {
                        state.idle.push(worker);
                    }
                    return result;
                }
                Err(RecvTimeoutError::Timeout) if waited < state.timeout => {}
                Err(RecvTimeoutError::Timeout) => {
                    state.overdue.push(running);
                    return Err(share.timed_out());
                }
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(io::Error::other("a call to the file system panicked"));
                }
            }
        }
    }
}

impl Share {
    fn timed_out(&self) -> io::Error {
        let reason = format!(
            "{} does not respond: bring its file server back, or mount it again and restart this node",
            self.folder.display()
        );
        io::Error::new(io::ErrorKind::TimedOut, reason)
    }
}

/// A thread that runs jobs until its sender is dropped.
fn spawn_worker() -> io::Result<mpsc::SyncSender<Job>> {
    let (sender, jobs) = mpsc::sync_channel::<Job>(1);
    let run = move || jobs.into_iter().for_each(|job| job());
    std::thread::Builder::new().name("skep-share".to_owned()).spawn(run)?;
    Ok(sender)
}

/// An open file or listing on a share. It is lost with a call that misses the deadline.
#[derive(Debug)]
pub struct Timed<T: Send + 'static> {
    value: Option<T>,
    deadline: Deadline,
}

impl<T: Send + 'static> Timed<T> {
    /// Runs a blocking call on it.
    ///
    /// # Errors
    /// As [`Deadline::run`].
    pub fn run<R: Send + 'static>(
        &mut self,
        call: impl FnOnce(&mut T) -> io::Result<R> + Send + 'static,
    ) -> io::Result<R> {
        let mut value = self.take()?;
        let (result, value) = self.deadline.dispatch(move || Ok((call(&mut value), value)))?;
        self.value = Some(value);
        result
    }

    /// Runs the last call.
    ///
    /// # Errors
    /// As [`Deadline::run`].
    pub fn finish(
        mut self,
        call: impl FnOnce(T) -> io::Result<()> + Send + 'static,
    ) -> io::Result<()> {
        let value = self.take()?;
        self.deadline.dispatch(move || call(value))
    }

    fn take(&mut self) -> io::Result<T> {
        self.deadline.check()?;
        let lost =
            || io::Error::new(io::ErrorKind::TimedOut, "an earlier call on the file timed out");
        self.value.take().ok_or_else(lost)
    }
}

impl<T: Send + 'static> Drop for Timed<T> {
    /// Closing a file may wait for the server too, and the dropping thread may be a network thread.
    fn drop(&mut self) {
        let (Some(value), Some(share)) = (self.value.take(), &self.deadline.0) else { return };
        let idle = share.state.lock().idle.pop();
        let Ok(worker) = idle.map_or_else(spawn_worker, Ok) else { return };
        let (reused, share) = (worker.clone(), Arc::downgrade(share));
        drop(worker.send(Box::new(move || {
            drop(value);
            let Some(share) = share.upgrade() else { return };
            let mut state = share.state.lock();
            if state.idle.len() < IDLE_WORKERS_MAX {
                state.idle.push(reused);
            }
        })));
    }
}

impl<T: Read + Send + 'static> Read for Timed<T> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if let (None, Some(value)) = (&self.deadline.0, &mut self.value) {
            return value.read(buffer);
        }
        let mut bytes = vec![0; buffer.len().min(TRANSFER_BYTES_MAX)];
        let (length, bytes) = self.run(move |it| Ok((it.read(&mut bytes)?, bytes)))?;
        bytes.as_slice().take(length as u64).read(buffer)
    }
}

impl<T: Write + Send + 'static> Write for Timed<T> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if let (None, Some(value)) = (&self.deadline.0, &mut self.value) {
            return value.write(bytes);
        }
        let bytes = bytes.chunks(TRANSFER_BYTES_MAX).next().unwrap_or_default().to_vec();
        self.run(move |it| it.write(&bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.run(Write::flush)
    }
}

impl<T: Seek + Send + 'static> Seek for Timed<T> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.run(move |it| it.seek(position))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_fail_from_the_deadline_until_the_hanging_one_returns() {
        let deadline = Deadline::after(Duration::MAX, Path::new("/share"));
        let mut file = deadline.open(|| Ok(io::Cursor::new(b"content"))).unwrap();
        let (release, released) = mpsc::sync_channel::<()>(1);
        deadline.close();
        let error = deadline.run(move || Ok(released.recv())).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
        assert!(error.to_string().starts_with("/share does not respond"), "{error}");
        deadline.run::<()>(|| panic!("it must not run")).unwrap_err();
        assert_eq!(file.read(&mut [0]).unwrap_err().kind(), io::ErrorKind::TimedOut);
        drop(release);
        while deadline.run(|| Ok(())).is_err() {
            std::thread::yield_now();
        }
        assert_eq!(io::read_to_string(file).unwrap(), "content");
    }

    #[test]
    fn a_file_reads_and_writes_as_without_a_deadline() {
        let content: Vec<u8> = (0..=250).cycle().take(2 * TRANSFER_BYTES_MAX + 1).collect();
        for deadline in [Deadline::default(), Deadline::of_share(Path::new("/share"))] {
            let mut file = deadline.open(tempfile::tempfile).unwrap();
            file.write_all(&content).unwrap();
            file.seek(SeekFrom::Start(1)).unwrap();
            let mut read = Vec::new();
            file.read_to_end(&mut read).unwrap();
            assert!(read == content[1..]);
            let missing = deadline.run(|| std::fs::read("/nonexistent")).unwrap_err();
            assert_eq!(missing.kind(), io::ErrorKind::NotFound);
        }
    }

    #[test]
    fn a_drop_that_hangs_delays_nobody() {
        struct Hanging(mpsc::Receiver<()>);
        impl Drop for Hanging {
            fn drop(&mut self) {
                self.0.recv().unwrap();
            }
        }
        let (deadline, (release, released)) =
            (Deadline::of_share(Path::new("/share")), mpsc::sync_channel(1));
        drop(deadline.open(|| Ok(Hanging(released))).unwrap());
        deadline.run(|| Ok(())).unwrap();
        release.send(()).unwrap();
    }
}
