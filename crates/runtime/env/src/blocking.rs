//! Keeps disk calls off the network threads: the workers of a multi-threaded runtime, which send the heartbeats.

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

/// With debug assertions, panics on a network thread.
#[track_caller]
pub(crate) fn assert_may_block(operation: &str) {
    assert!(
        !(cfg!(debug_assertions) && is_network_thread()),
        "a network thread has called the disk ({operation}); wrap the call in skep_env::blocking"
    );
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
    use crate::{OsDisk, OsTasks, Tasks, replace_file};

    fn write() {
        replace_file(&OsDisk, tempfile::tempdir().unwrap().path(), "name", b"content").unwrap();
    }

    #[cfg(debug_assertions)]
    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_disk_call_on_a_network_thread_panics() {
        for has_blocked in [false, true] {
            let task = spawn(async move {
                has_blocked.then(|| blocking(write));
                write();
            });
            let panic = task.await.unwrap_err().into_panic();
            assert!(panic.downcast_ref::<String>().unwrap().contains("skep_env::blocking"));
        }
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
