//! Invariant: an incarnation issues no key that an earlier one has issued, even if that one's records are lost.

use std::collections::BTreeSet;

use skep_check::check::Violation;
use skep_protocol::{Key, PartitionId, Record, RecordType, key};

use super::KEYS;

/// Checks two logs of a partition that are equal up to the position `cut`.
pub(crate) fn check(
    partition: PartitionId,
    cut: u64,
    (earlier, later): (&[Record], &[Record]),
) -> Option<Violation> {
    let keys = |log: &[Record], is_after: bool| -> BTreeSet<Key> {
        let events = log.iter().filter(|it| it.record_type == RecordType::Event);
        let events = events.filter(|it| (it.position > cut) == is_after);
        events.map(|it| it.key).filter(|it| key::partition_of(*it) == partition).collect()
    };
    let known = keys(earlier, false).last().copied().unwrap_or_default();
    let (lost, new) = (keys(earlier, true), keys(later, true));
    let reused = lost.intersection(&new).find(|key| **key > known)?;
    let what =
        format!("partition {partition} has issued the key {reused} again after position {cut}");
    Some(Violation { checker: KEYS, what })
}
