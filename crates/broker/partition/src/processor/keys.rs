//! The floor above which a leader issues keys (ADR 39, ADR 40).
//!
//! An incarnation's floor follows from the clock, so it is too low for a counter that is ahead of the clock. Only the
//! partition's first leader can tell, because later ones find the counter above the floor anyway. It therefore chooses
//! the floor, and commits it before any key.
//!
//! A forced reconfiguration may keep entries that a deposed leader never committed, while clients hold keys that its
//! successors have issued. So every leader skips the keys that an earlier one may have in flight.

use bytes::Bytes;
use skep_protocol::{Command, FeatureLevel, ReaderRecord, key};

use crate::feed::values;
use crate::limits::{KEY_FALLBACK_JUMP, LEADER_KEY_GAP, LEADER_KEY_GAP_TERMS};

/// Owner of the replicated values that hold the floors; their keys are the incarnations.
const OWNER: &str = "key-floor";

/// Version of every floor's row: the first proposal wins.
const VERSION: u64 = 1;

/// The inputs to a leader's key floor.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeyPolicy {
    /// The id of the cluster's incarnation.
    pub incarnation: u64,
    /// The floor that follows from its start; 0 unless an earlier incarnation may have issued keys.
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

    /// This policy with the partition's floor in the incarnation, and the command that commits a newly chosen one.
    /// Takes the floors out of `rows`, the partition's replicated values.
    pub(super) fn of_partition(
        self,
        counter: u64,
        rows: &mut Vec<ReaderRecord>,
        level: FeatureLevel,
    ) -> (Self, Option<Command>) {
        let floors = values::take(rows, OWNER);
        if self.floor == 0 {
            return (self, None);
        }
        let decode = |bytes: &Bytes| bytes.as_ref().try_into().ok().map(u64::from_be_bytes);
        if let Some(floor) = floors.get(&self.incarnation).and_then(decode) {
            return (Self { floor, ..self }, None);
        }
        // All keys that were issued above an earlier floor may be lost.
        let counter = floors.values().filter_map(decode).fold(counter, u64::max);
        let mut floor = self.floor_with_restart(level);
        if counter >= floor {
            // The id is random, so two restores of one backup jump differently.
            let jump = KEY_FALLBACK_JUMP + self.incarnation % KEY_FALLBACK_JUMP;
            floor = counter + jump.min((key::counter_of(u64::MAX) - counter) / 2);
            tracing::warn!(
                counter,
                floor,
                "keys are ahead of the clock, so they jump; check the clocks"
            );
        }
        let row =
            values::row(OWNER, self.incarnation, VERSION, floor.to_be_bytes().to_vec().into());
        (Self { floor, ..self }, Some(values::command(row)))
    }

    fn floor_with_restart(self, level: FeatureLevel) -> u64 {
        self.floor.max(self.restart_at(level).map_or(0, |it| it.key_floor))
    }

    /// The floor of a leader that takes over at this key counter.
    pub(super) fn floor_of_term(self, counter: u64, term: u64, level: FeatureLevel) -> u64 {
        let floor = self.floor_with_restart(level);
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
    use skep_protocol::Payload;

    use super::*;

    const RESTORED: KeyPolicy =
        KeyPolicy { incarnation: 7, floor: 1_000, is_replicated: false, restart: None };

    /// The floor of a leader that takes over, and whether it commits one to `rows`.
    fn take_over(policy: KeyPolicy, counter: u64, rows: &mut Vec<ReaderRecord>) -> (u64, bool) {
        let mut others = rows.clone();
        let (policy, command) = policy.of_partition(counter, &mut others, FeatureLevel::LATEST);
        assert_eq!(others, [], "a floor does not show that the partition has had an exporter");
        if let Some(Command { payload: Payload::Reader(_, row), .. }) = &command {
            rows.push(row.clone());
        }
        (policy.floor, command.is_some())
    }

    #[test]
    fn a_counter_ahead_of_the_clock_jumps_once_in_each_incarnation() {
        let mut rows = Vec::new();
        let (floor, is_committed) = take_over(RESTORED, 5_000, &mut rows);
        assert!(is_committed && floor >= 5_000 + KEY_FALLBACK_JUMP);
        for counter in [5_000, floor + 1] {
            assert_eq!(take_over(RESTORED, counter, &mut rows), (floor, false));
        }
        let next = KeyPolicy { incarnation: 123_456_789, ..RESTORED };
        for counter in [0, floor + 1] {
            assert!(take_over(next, counter, &mut rows.clone()).0 > floor + KEY_FALLBACK_JUMP);
        }
        assert_ne!(take_over(next, 5_000, &mut Vec::new()).0, floor, "the same backup again");
        let highest = key::counter_of(u64::MAX);
        assert_eq!(take_over(RESTORED, highest - 10, &mut Vec::new()).0, highest - 5);
    }

    #[test]
    fn a_counter_behind_the_clock_never_jumps() {
        let mut rows = Vec::new();
        assert_eq!(take_over(RESTORED, 999, &mut rows), (1_000, true));
        assert_eq!(take_over(RESTORED, 5_000, &mut rows), (1_000, false));
        assert_eq!(take_over(KeyPolicy { floor: 0, ..RESTORED }, 5_000, &mut rows), (0, false));
        let restart = Some(Restart { at_ms: 9, key_floor: 9_000 });
        let upgraded = take_over(KeyPolicy { restart, ..RESTORED }, 5_000, &mut Vec::new());
        assert_eq!(upgraded, (9_000, true), "an earlier release has stored no floor");
    }

    #[test]
    fn successive_leaders_issue_disjoint_keys() {
        let replicated = KeyPolicy { is_replicated: true, ..KeyPolicy::default() };
        let floor = |policy: KeyPolicy, counter, term| {
            policy.floor_of_term(counter, term, FeatureLevel::LATEST)
        };
        let mut floors: Vec<u64> = (6..10).map(|term| floor(replicated, 500, term)).collect();
        floors.push(500);
        floors.sort_unstable();
        assert!(floors.windows(2).all(|it| !replicated.has_room(it[1] - it[0])), "{floors:?}");
        assert_eq!(floor(replicated, 0, 2), 0, "a new partition begins with its first key");
        assert_eq!(floor(KeyPolicy { floor: 900, ..RESTORED }, 500, 2), 900);
        assert!(floor(KeyPolicy { floor: 1 << 40, ..replicated }, 500, 2) > 1 << 40);
    }
}
