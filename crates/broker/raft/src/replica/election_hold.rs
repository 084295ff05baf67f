//! Suppresses pre-votes while an election waits for a slow disk.
//!
//! An election takes four sequential flushes: the candidate's vote, the voters' votes, and both
//! again as committed votes. On a slow disk the election timeout would expire first every time,
//! which is a livelock. So a replica neither requests nor grants pre-votes while it flushes a vote,
//! and for a multiple of that flush time afterwards. On a fast disk that is milliseconds.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The flushes of an election that remain after the local one.
const FLUSHES: u32 = 3;

/// Set by the log storage; read by the pre-vote handlers and the quorum check.
#[derive(Clone)]
pub(crate) struct ElectionHold {
    longest: Duration,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    is_flushing: bool,
    until: Option<Instant>,
}

impl ElectionHold {
    pub(crate) fn new(longest: Duration) -> Self {
        Self { longest, state: Arc::default() }
    }

    /// Runs a flush under the hold. It blocks openraft's core, whose timers then expire although
    /// the peers are alive.
    pub(crate) async fn during<T>(&self, flush: impl Future<Output = T>) -> T {
        let started = Instant::now();
        self.state.lock().is_flushing = true;
        let result = flush.await;
        let until = Instant::now() + (started.elapsed() * FLUSHES).min(self.longest);
        let mut state = self.state.lock();
        *state = State { is_flushing: false, until: state.until.max(Some(until)) };
        result
    }

    pub(crate) fn is_active(&self) -> bool {
        let state = self.state.lock();
        state.is_flushing || state.until.is_some_and(|until| Instant::now() < until)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn it_lasts_for_a_bounded_multiple_of_the_flush() {
        let hold = ElectionHold::new(Duration::from_secs(10));
        assert!(!hold.is_active());
        for (flush_ms, hold_ms) in [(2, 6), (2_000, 6_000), (60_000, 10_000)] {
            let flush = async {
                sleep(Duration::from_millis(flush_ms)).await;
                hold.is_active()
            };
            assert!(hold.during(flush).await);
            sleep(Duration::from_millis(hold_ms - 1)).await;
            assert!(hold.is_active());
            sleep(Duration::from_millis(1)).await;
            assert!(!hold.is_active());
        }
    }
}
