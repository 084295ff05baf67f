//! Pacing of due work: timers, queued slices and batch operations (ADR 43).
//!
//! A round gives it one quantum for each request, and at least one. While clients are active, a burst pauses between its
//! rounds, so that a request rarely waits behind it for the partition, the disk or a CPU.

use crate::limits::{CLIENTS_ACTIVE_US, PACED_BURST_US_MAX, ROUND_DUE_TIME_US};

/// The times of the last request and of the current burst of due work, in monotonic microseconds.
#[derive(Default)]
pub(super) struct Pacing {
    pub(super) last_request_us: Option<u64>,
    /// The first and the last round that left due work behind.
    burst_us: Option<(u64, u64)>,
}

/// Whether a round with this many requests has used up its time for due work.
pub(super) fn is_spent(round_us: u64, requests: usize) -> bool {
    round_us >= ROUND_DUE_TIME_US * requests.max(1) as u64
}

impl Pacing {
    /// Whether due work that a round has left behind should wait.
    pub(super) fn pauses(&mut self, now_us: u64) -> bool {
        let is_recent = |at_us: u64| now_us.saturating_sub(at_us) < CLIENTS_ACTIVE_US;
        let first_us = self
            .burst_us
            .filter(|(_, last_us)| is_recent(*last_us))
            .map_or(now_us, |(first_us, _)| first_us);
        self.burst_us = Some((first_us, now_us));
        self.last_request_us.is_some_and(is_recent)
            && now_us.saturating_sub(first_us) < PACED_BURST_US_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_pauses_only_while_clients_are_active() {
        let mut pacing = Pacing::default();
        assert!(!pacing.pauses(0));
        pacing.last_request_us = Some(0);
        assert!(pacing.pauses(1) && !pacing.pauses(CLIENTS_ACTIVE_US));
    }

    #[test]
    fn a_lasting_backlog_runs_without_pauses_until_it_ends() {
        let mut pacing = Pacing::default();
        let mut pauses = |now_us| {
            pacing.last_request_us = Some(now_us);
            pacing.pauses(now_us)
        };
        assert!((0..PACED_BURST_US_MAX).step_by(100_000).all(&mut pauses));
        assert!(!pauses(PACED_BURST_US_MAX));
        assert!(pauses(2 * PACED_BURST_US_MAX));
    }
}
