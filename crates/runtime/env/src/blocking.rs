//! Keeps disk calls off the network threads: the workers of a multi-threaded runtime, which send the heartbeats.

use std::backtrace::Backtrace;
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use tokio::runtime::{Handle, RuntimeFlavor};

/// How long a network thread waits for a [`BlockingMutex`] itself: longer than any holder that makes no disk call.
const LOCK_WAIT: Duration = Duration::from_millis(1);

fn network_runtime() -> Option<Handle> {
    Handle::try_current().ok().filter(|it| it.runtime_flavor() == RuntimeFlavor::MultiThread)
}

/// Runs work that waits for the disk. A network thread first hands its other tasks to a new one. Any other thread, such
/// as that of a simulation, just runs it.
///
/// Unlike with `spawn_blocking`, the work cannot outlive its task, so no write follows the release of the data folder.
/// The calling task waits, including its other `select!` branches.
pub fn blocking<T>(work: impl FnOnce() -> T) -> T {
    if network_runtime().is_some() { tokio::task::block_in_place(work) } else { work() }
}

/// With debug assertions, ends the process on a network thread. No test would notice the panic of a background task.
pub(crate) fn assert_may_block(operation: &str) {
    if cfg!(debug_assertions) && is_network_thread() {
        // Not `eprintln`, which a test captures.
        let _ = writeln!(
            std::io::stderr(),
            "a network thread has called the disk ({operation}); wrap the call in skep_env::blocking\n{}",
            Backtrace::force_capture()
        );
        std::process::exit(101);
    }
}

/// Workers and blocking threads come from one pool, and change roles. Tokio's only stable test is that `block_on` panics
/// on a worker.
fn is_network_thread() -> bool {
    let is_worker = |it: Handle| catch_unwind(AssertUnwindSafe(|| it.block_on(async {}))).is_err();
    tokio::task::try_id().is_some() && network_runtime().is_some_and(is_worker)
}

/// A mutex that may be held during disk calls. A task that has to wait for it does so in [`blocking`].
#[derive(Debug, Default)]
pub struct BlockingMutex<T>(Mutex<T>);

impl<T> BlockingMutex<T> {
    /// An unlocked mutex.
    pub fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    /// Acquires it.
    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.0.try_lock_for(LOCK_WAIT).unwrap_or_else(|| blocking(|| self.0.lock()))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::sync::oneshot;
    use tokio::task::{spawn, spawn_blocking};

    use super::*;
    use crate::{Disk, OsDisk, OsTasks, Tasks, replace_file};

    fn write() {
        replace_file(&OsDisk, tempfile::tempdir().unwrap().path(), "name", b"content").unwrap();
    }

    #[cfg(debug_assertions)]
    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_disk_call_on_a_network_thread_ends_the_process() {
        const IS_CHILD: &str = "SKEP_TEST_CALLS_DISK";
        if std::env::var_os(IS_CHILD).is_some() {
            let task = spawn(async {
                blocking(write);
                OsDisk.sync_dir(".".as_ref())
            });
            return drop(task.await);
        }
        // `cargo xtask aarch64-test` names its emulator.
        let script = r#"exec $SKEP_EMULATOR "$0" a_disk_call_on_a_network_thread"#;
        let mut child = std::process::Command::new("sh");
        child.args(["-c", script]).arg(std::env::current_exe().unwrap());
        let output = child.env(IS_CHILD, "1").output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains("a network thread has called the disk (sync_dir)"), "{error}");
        assert_eq!(output.status.code(), Some(101));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_threads_may_call_the_disk() {
        write();
        spawn(async { blocking(|| blocking(write)) }).await.unwrap();
        spawn_blocking(write).await.unwrap();
        let body = Box::new(|| Box::pin(async { spawn(async { write() }).await.unwrap() }) as _);
        assert!(OsTasks.dedicated("skep-test", body).unwrap().join().await);
    }

    #[tokio::test]
    async fn a_single_thread_runs_the_work_itself() {
        let thread = || std::thread::current().id();
        assert_eq!(spawn(async move { blocking(thread) }).await.unwrap(), thread());
    }

    #[test]
    fn the_only_worker_serves_other_tasks_while_one_waits_for_a_lock() {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().unwrap();
        let (mutex, (sender, receiver)) = (Arc::new(BlockingMutex::default()), oneshot::channel());
        let (mut held, shared) = (mutex.lock(), mutex.clone());
        let waiting = runtime.spawn(async move {
            spawn(async { sender.send(7) });
            *shared.lock()
        });
        *held = receiver.blocking_recv().unwrap();
        drop(held);
        assert_eq!(runtime.block_on(waiting).unwrap(), 7);
    }
}
