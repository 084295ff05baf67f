//! All replicas, across restarts, commit the same entries without gaps or repeats. The commit position that a replica
//! reports matches the log.

use crate::evidence::Evidence;

pub(super) fn check(evidence: &Evidence) -> Result<(), String> {
    if let Some(inconsistency) = &evidence.recorded.inconsistency {
        return Err(inconsistency.clone());
    }
    for (partition, log) in &evidence.recorded.logs {
        if let Some((missing, reported)) = log.missing() {
            return Err(format!(
                "partition {partition}: no replica reported entry {missing}, but entry {reported} \
                 was reported"
            ));
        }
        if let Some(damaged) = &log.damaged {
            return Err(format!("partition {partition}: {damaged}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Made, published};
    use crate::evidence::{EntryId, Replica, Told};
    use bytes::Bytes;

    /// An entry as the first replica told it.
    fn entry(made: &Made, index: u64) -> Told {
        let record = made.evidence.recorded.logs[&1].at(index + 1).cloned().expect("a record");
        let mut batch = Vec::new();
        skep_protocol::codec::encode_entry(&[record], &mut batch);
        Told::Entry(EntryId { term: 1, index }, Bytes::from(batch))
    }

    fn made() -> Made {
        let mut made = Made::new(1);
        made.entry(1, vec![published(1, "")]).entry(1, vec![published(2, "")]);
        made
    }

    #[test]
    fn replicas_that_tell_the_same_agree() {
        let mut made = made();
        let (first, second) = (entry(&made, 0), entry(&made, 1));
        made.tell(1, 0, 1, first).tell(1, 0, 1, second.clone());
        // A new incarnation starts at its checkpoint; a snapshot skips what it contains.
        made.tell(0, 1, 1, second.clone());
        made.tell(2, 0, 1, Told::Replaced(EntryId { term: 1, index: 0 })).tell(2, 0, 1, second);
        assert_eq!(check(&made.evidence), Ok(()));
    }

    #[test]
    fn a_gap_or_a_repetition_is_an_offence() {
        let mut repeated = made();
        let second = entry(&repeated, 1);
        repeated.tell(0, 0, 1, second.clone());
        assert!(check(&repeated.evidence).is_err());
        let mut gap = made();
        gap.tell(0, 0, 1, Told::Entry(EntryId { term: 1, index: 3 }, Bytes::new()));
        assert!(check(&gap.evidence).is_err());
    }

    #[test]
    fn another_entry_in_the_same_place_is_an_offence() {
        let mut made = made();
        made.tell(1, 0, 1, Told::Entry(EntryId { term: 1, index: 0 }, Bytes::from_static(b"x")));
        assert!(check(&made.evidence).unwrap_err().contains("another replica"));
    }

    #[test]
    fn a_committed_position_ahead_of_its_entry_is_a_violation() {
        let mut made = made();
        let replica = Replica { node: 0, life: 0, partition: 1 };
        made.evidence.recorded.reported_position(replica, 0, 1);
        assert_eq!(check(&made.evidence), Ok(()));
        made.evidence.recorded.reported_position(replica, 0, 2);
        assert!(check(&made.evidence).unwrap_err().contains("ends at 1"));
    }

    #[test]
    fn positions_are_dense() {
        let mut made = Made::new(1);
        let mut records = vec![published(1, "")];
        records[0].position = 2;
        let mut batch = Vec::new();
        skep_protocol::codec::encode_entry(&records, &mut batch);
        made.tell(0, 0, 1, Told::Entry(EntryId { term: 1, index: 0 }, Bytes::from(batch)));
        assert!(check(&made.evidence).is_err());
    }
}
