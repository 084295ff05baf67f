//! Detects that this node lacks CPU time, by a timer that fires late (ADR 76).

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{OVERLOAD_LASTS, OVERLOAD_LATENESS_SHARE};

/// Until when the node counts as overloaded.
#[derive(Default)]
pub(super) struct Overload(Mutex<Option<Instant>>);

impl Overload {
    /// Sleeps for a heartbeat interval, and notes whether that took too long.
    pub(super) async fn sleep(&self, interval: Duration) {
        let due = Instant::now() + interval;
        tokio::time::sleep_until(due).await;
        if due.elapsed() > interval / OVERLOAD_LATENESS_SHARE {
            *self.0.lock() = Some(Instant::now() + OVERLOAD_LASTS);
        }
    }

    pub(super) fn is_active(&self) -> bool {
        self.0.lock().is_some_and(|until| Instant::now() < until)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_late_timer_counts_as_overload_for_a_while() {
        let (overload, interval) = (Overload::default(), Duration::from_millis(100));
        overload.sleep(interval).await;
        assert!(!overload.is_active());
        tokio::join!(overload.sleep(interval), advance(2 * interval));
        overload.sleep(interval).await;
        assert!(overload.is_active());
        advance(OVERLOAD_LASTS).await;
        assert!(!overload.is_active());
    }
}
