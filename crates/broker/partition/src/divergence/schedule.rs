//! The schedule of a leader's state comparisons.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::limits::STATE_CHECK_DELAY;

/// Longer intervals are capped at a year, so that an [`Instant`] cannot overflow.
const INTERVAL_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// A leader's term and its connected replicas. A change of either restarts the schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaGroup {
    /// The leader's term.
    pub term: u64,
    /// The process incarnation of each connected replica, by broker.
    pub incarnations: BTreeMap<u32, u64>,
}

/// A comparison is due soon after an election or a restart, when a damaged state would come into use, and otherwise at
/// the configured interval.
#[derive(Debug)]
pub struct ComparisonSchedule {
    /// The group that the schedule was made for.
    pub group: ReplicaGroup,
    /// When the next comparison starts.
    pub due: Instant,
    /// All connected replicas have been compared once, or the retry backoff has reached the interval.
    pub is_routine: bool,
    /// Backoff after a comparison that a replica missed. It doubles, because older releases cannot take part at all.
    retry: Duration,
}

impl ComparisonSchedule {
    /// The schedule after an election or a restart.
    pub fn new(group: ReplicaGroup) -> Self {
        Self {
            group,
            due: Instant::now() + STATE_CHECK_DELAY,
            is_routine: false,
            retry: STATE_CHECK_DELAY,
        }
    }

    /// Schedules the next comparison. `is_complete` says that every connected replica sent a digest for the last one.
    pub fn ended(&mut self, is_complete: bool, interval: Duration) {
        let interval = interval.min(INTERVAL_MAX);
        let pause = if is_complete { interval } else { self.retry.min(interval) };
        self.retry = if is_complete { STATE_CHECK_DELAY } else { pause * 2 };
        self.is_routine |= is_complete || pause == interval;
        self.due = Instant::now() + pause;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn incomplete_comparisons_back_off_to_the_interval() {
        let mut schedule =
            ComparisonSchedule::new(ReplicaGroup { term: 1, incarnations: BTreeMap::new() });
        let pauses = [false, false, false, false, true, false].map(|is_complete| {
            schedule.ended(is_complete, Duration::from_secs(10));
            (schedule.due - Instant::now()).as_secs()
        });
        assert_eq!(pauses, [2, 4, 8, 10, 10, 2]);
    }
}
