//! Background tasks that are aborted when the node stops.

use parking_lot::Mutex;
use skep_env::task;
use tokio::task::AbortHandle;

#[derive(Default)]
pub(super) struct NodeTasks(Mutex<State>);

#[derive(Default)]
struct State {
    handles: Vec<AbortHandle>,
    is_aborted: bool,
}

impl NodeTasks {
    pub(super) fn spawn(&self, future: impl Future<Output = ()> + Send + 'static) {
        let handle = task::spawn(future).abort_handle();
        let mut state = self.0.lock();
        // An aborted task runs until it yields: the listener may still accept a connection.
        if state.is_aborted {
            handle.abort();
        }
        state.handles.retain(|task| !task.is_finished());
        state.handles.push(handle);
    }

    /// Aborts all tasks, also those that are spawned later.
    pub(super) fn abort(&self) {
        let mut state = self.0.lock();
        state.is_aborted = true;
        state.handles.iter().for_each(AbortHandle::abort);
    }

    pub(super) async fn ended(&self) {
        while !self.0.lock().handles.iter().all(AbortHandle::is_finished) {
            tokio::task::yield_now().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_that_is_spawned_during_the_shutdown_ends_too() {
        let tasks = NodeTasks::default();
        tasks.spawn(std::future::pending());
        tasks.abort();
        tasks.spawn(std::future::pending());
        let ended = tokio::time::timeout(std::time::Duration::from_secs(60), tasks.ended());
        assert!(ended.await.is_ok());
    }
}
