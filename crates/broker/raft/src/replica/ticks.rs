//! Turns openraft's ticks off while they cannot have an effect.
//!
//! openraft wakes each replica five times per heartbeat interval, which would be most of an idle broker's CPU time. A tick only
//! sends a leader's heartbeat or starts a follower's election. So `observe`, which wakes at that interval anyway, sends the
//! heartbeats, and a follower ticks only once its leader has been silent for the shortest election timeout.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// When the last append arrived that openraft accepted as its leader's. Its election timer restarted no earlier.
#[derive(Default)]
pub(crate) struct LeaderContact(Mutex<Option<Instant>>);

impl LeaderContact {
    pub(crate) fn record(&self, arrived: Instant) {
        let mut last = self.0.lock();
        *last = (*last).max(Some(arrived));
    }

    pub(crate) fn has_occurred(&self) -> bool {
        self.0.lock().is_some()
    }

    /// Until when no election timer can expire; `None` if one may have.
    pub(crate) fn quiet_until(&self, election_min: Duration) -> Option<Instant> {
        self.0.lock().map(|last| last + election_min).filter(|until| Instant::now() < *until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_follower_is_quiet_only_within_the_timeout_of_the_newest_append() {
        let (contact, timeout) = (LeaderContact::default(), Duration::from_millis(300));
        assert_eq!(contact.quiet_until(timeout), None);
        let first = Instant::now();
        tokio::time::advance(timeout / 3).await;
        contact.record(Instant::now());
        contact.record(first);
        assert_eq!(contact.quiet_until(timeout), Some(Instant::now() + timeout));
        tokio::time::advance(timeout).await;
        assert_eq!(contact.quiet_until(timeout), None);
    }
}
