//! The floor above which a leader issues keys (ADR 40).
//!
//! A forced reconfiguration may keep entries that a deposed leader never committed, while clients hold keys that its
//! successors have issued. So every leader skips the keys that an earlier one may have in flight.

use skep_protocol::FeatureLevel;

use crate::limits::{LEADER_KEY_GAP, LEADER_KEY_GAP_TERMS};

/// The inputs to a leader's key floor.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeyPolicy {
    /// The floor of the cluster's incarnation.
    pub floor: u64,
    /// Other replicas may lead the partition.
    pub is_replicated: bool,
    /// Set unless this process has created the cluster.
    pub restart: Option<Restart>,
}

/// The start of a broker whose data may be an older copy, so that later keys and export positions were issued before (ADR 69).
#[derive(Clone, Copy, Debug)]
pub struct Restart {
    /// Its time, in epoch milliseconds.
    pub at_ms: i64,
    /// A key counter that no partition has reached by that time.
    pub key_floor: u64,
}

impl KeyPolicy {
    /// The restart, unless a replica may run a release that cannot follow a jump.
    pub(super) fn restart_at(self, level: FeatureLevel) -> Option<Restart> {
        self.restart.filter(|_| level >= FeatureLevel::V3)
    }

    /// The floor of a leader that takes over at this key counter.
    pub(super) fn floor_of_term(self, counter: u64, term: u64, level: FeatureLevel) -> u64 {
        let floor = self.floor.max(self.restart_at(level).map_or(0, |it| it.key_floor));
        let base = counter.max(floor);
        if !self.is_replicated || base == 0 || level < FeatureLevel::V3 {
            return floor;
        }
        // Leaders that commit no key begin at the same counter, so the term has to set them apart.
        base + LEADER_KEY_GAP * (1 + term % LEADER_KEY_GAP_TERMS)
    }

    /// Whether a leader with this many uncommitted records may write more. Each new key takes a record, so this keeps
    /// its keys within the gap.
    pub(super) fn has_room(self, records_in_flight: u64) -> bool {
        !self.is_replicated || records_in_flight < LEADER_KEY_GAP / 2
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successive_leaders_issue_disjoint_keys() {
        let replicated = KeyPolicy { floor: 0, is_replicated: true, restart: None };
        let floor = |policy: KeyPolicy, counter, term| {
            policy.floor_of_term(counter, term, FeatureLevel::LATEST)
        };
        let mut floors: Vec<u64> = (6..10).map(|term| floor(replicated, 500, term)).collect();
        floors.push(500);
        floors.sort_unstable();
        assert!(floors.windows(2).all(|it| !replicated.has_room(it[1] - it[0])), "{floors:?}");
        assert_eq!(floor(replicated, 0, 2), 0, "a new partition begins with its first key");
        assert_eq!(
            floor(KeyPolicy { floor: 900, is_replicated: false, restart: None }, 500, 2),
            900
        );
        assert!(floor(KeyPolicy { floor: 1 << 40, ..replicated }, 500, 2) > 1 << 40);
    }
}
