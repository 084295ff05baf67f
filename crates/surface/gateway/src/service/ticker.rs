//! One shared timer for waits that almost always end early.
//!
//! A timer and a shutdown signal of its own would link each request into two lists, and unlink it again. Here it takes
//! the next slot of a vector, and sets those up only if it still waits at the next tick.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use parking_lot::Mutex;

use crate::backend::BoxFuture;
use crate::limits::UNTIMED_WAIT_MAX;

/// Ticks only while it has waiters.
#[derive(Default)]
pub(super) struct Ticker {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    ticks: u64,
    /// The waiters since the last tick; `None` for one that has left.
    waiters: Vec<Option<Waker>>,
    has_task: bool,
    is_stopped: bool,
}

impl Ticker {
    /// Awaits `future` until the next tick; `None` if it is still pending then.
    pub(super) async fn until_tick<T>(
        self: &Arc<Self>,
        future: &mut BoxFuture<'static, T>,
    ) -> Option<T> {
        let mut waiter = Waiter { ticker: self, slot: None };
        poll_fn(|context| match future.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Some(output)),
            Poll::Pending => waiter.poll_tick(context).map(|()| None),
        })
        .await
    }

    /// Ends all current waits, and later ones at once.
    pub(super) fn stop(&self) {
        self.state.lock().is_stopped = true;
        self.tick();
    }

    /// Ends all current waits.
    fn tick(&self) {
        let mut state = self.state.lock();
        state.ticks += 1;
        let next = Vec::with_capacity(state.waiters.len());
        let waiters = std::mem::replace(&mut state.waiters, next);
        drop(state);
        waiters.into_iter().flatten().for_each(Waker::wake);
    }
}

struct Waiter<'a> {
    ticker: &'a Arc<Ticker>,
    /// The number of ticks at its arrival, and its index among the waiters.
    slot: Option<(u64, usize)>,
}

impl Waiter<'_> {
    fn poll_tick(&mut self, context: &Context<'_>) -> Poll<()> {
        let mut state = self.ticker.state.lock();
        match self.slot {
            Some((ticks, _)) if ticks != state.ticks => return Poll::Ready(()),
            Some((_, index)) => {
                if let Some(waker) = &mut state.waiters[index] {
                    waker.clone_from(context.waker());
                }
            }
            None if state.is_stopped => return Poll::Ready(()),
            None => {
                self.slot = Some((state.ticks, state.waiters.len()));
                state.waiters.push(Some(context.waker().clone()));
            }
        }
        if !std::mem::replace(&mut state.has_task, true) {
            drop(state);
            tokio::spawn(Task(self.ticker.clone()).run());
        }
        Poll::Pending
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let Some((ticks, index)) = self.slot else { return };
        let mut state = self.ticker.state.lock();
        if ticks == state.ticks {
            state.waiters[index] = None;
        }
    }
}

/// The task that ticks. It leaves no waiter behind, even if its runtime shuts down.
struct Task(Arc<Ticker>);

impl Task {
    async fn run(self) {
        loop {
            tokio::time::sleep(UNTIMED_WAIT_MAX).await;
            if self.0.state.lock().waiters.is_empty() {
                return;
            }
            self.0.tick();
        }
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        self.0.state.lock().has_task = false;
        self.0.tick();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use futures::future::{pending, ready};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_wait_ends_with_its_future_or_at_the_next_tick() {
        let ticker = Arc::new(Ticker::default());
        assert_eq!(ticker.until_tick(&mut ready(1).boxed()).await, Some(1));
        assert!(!ticker.state.lock().has_task);
        // The second round needs a new task.
        for _ in 0..2 {
            assert_eq!(ticker.until_tick(&mut tokio::task::yield_now().boxed()).await, Some(()));
            assert!(matches!(ticker.state.lock().waiters[..], [None]));
            assert_eq!(ticker.until_tick(&mut pending::<()>().boxed()).await, None);
            tokio::time::sleep(2 * UNTIMED_WAIT_MAX).await;
            assert!(!ticker.state.lock().has_task);
        }
    }

    #[test]
    fn nothing_waits_for_a_tick_after_the_stop() {
        let ticker = Arc::new(Ticker::default());
        ticker.stop();
        assert_eq!(ticker.until_tick(&mut ready(1).boxed()).now_or_never(), Some(Some(1)));
        assert_eq!(ticker.until_tick(&mut pending::<()>().boxed()).now_or_never(), Some(None));
    }

    #[test]
    fn a_wait_ends_when_the_runtime_of_the_task_is_gone() {
        let ticker = Arc::new(Ticker::default());
        let mut never = pending::<()>().boxed();
        let mut wait = std::pin::pin!(ticker.until_tick(&mut never));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        assert_eq!(runtime.block_on(async { wait.as_mut().now_or_never() }), None);
        drop(runtime);
        assert_eq!(wait.now_or_never(), Some(None));
    }
}
