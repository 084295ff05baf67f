//! The log positions that searches must include, so that clients read their own writes.

use std::collections::BTreeMap;

use skep_protocol::PartitionId;

use crate::limits::LATE_RESPONSE_US_MAX;

/// Per partition, the highest position that a client of this gateway has seen in the current incarnation.
#[derive(Default)]
pub(super) struct SeenPositions {
    incarnation: Option<u64>,
    positions: BTreeMap<PartitionId, u64>,
    /// When the incarnation changed, while responses of the previous one may still be handled.
    changed_us: Option<u64>,
}

impl SeenPositions {
    /// Forgets the positions of another incarnation: the log may never reach them.
    pub(super) fn follow(&mut self, incarnation: Option<u64>, now_us: impl FnOnce() -> u64) {
        let before = std::mem::replace(&mut self.incarnation, incarnation);
        if before.is_some() && before != incarnation {
            self.positions.clear();
            self.changed_us = Some(now_us());
        }
    }

    /// Ignores positions just after a change. Searches then include what the leader has committed.
    pub(super) fn record(
        &mut self,
        partition: PartitionId,
        position: u64,
        now_us: impl FnOnce() -> u64,
    ) {
        self.changed_us.take_if(|at| now_us().saturating_sub(*at) > LATE_RESPONSE_US_MAX);
        if self.changed_us.is_none() {
            let last = self.positions.entry(partition).or_default();
            *last = position.max(*last);
        }
    }

    pub(super) fn get(&self, partition: PartitionId) -> u64 {
        self.positions.get(&partition).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_position_of_an_earlier_incarnation_remains() {
        let mut seen = SeenPositions::default();
        seen.follow(Some(7), || 0);
        seen.record(1, 900, || 0);
        assert_eq!(seen.get(1), 900);
        seen.follow(Some(8), || 10);
        seen.record(1, 901, || 20);
        assert_eq!(seen.get(1), 0);
        seen.record(1, 50, || 11 + LATE_RESPONSE_US_MAX);
        assert_eq!(seen.get(1), 50);
    }
}
