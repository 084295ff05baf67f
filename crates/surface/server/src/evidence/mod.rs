//! What a broker commits, written down into files that `skep chaos soak` reads: `skep_check::frames` says how.

mod write;

use skep_check::frames::{ENTRY, HEAD, REPLACED, file};

pub(crate) use write::Writer;

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use bytes::Bytes;
    use skep_broker_api::Inspection;
    use skep_check::check::{Calm, Violation};
    use skep_lab::evidence::{Gathered, States};
    use skep_protocol::key::compose;
    use skep_protocol::{Caller, MessageIntent, MessageRecord, Payload, Record, RecordType};

    use super::*;

    fn tell(writer: &Writer, index: u64) {
        writer.write(ENTRY, 1, (1, index), &[]);
    }

    fn found(gathered: &mut Gathered) -> Vec<Violation> {
        let mut found = gathered.look(&States::new()).unwrap();
        found.extend(gathered.check(Calm::AtRest, 0, 0, Vec::new()));
        found
    }

    /// An entry of one record, and its batch.
    fn entry(position: u64) -> ((u64, u64), Bytes) {
        let record = Record {
            position,
            source_position: 0,
            key: compose(1, position),
            timestamp_ms: 0,
            record_type: RecordType::Event,
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload: Payload::Message(MessageIntent::Published, MessageRecord::default()),
        };
        let mut batch = Vec::new();
        skep_protocol::codec::encode_entry(&[record], &mut batch);
        ((1, position - 1), Bytes::from(batch))
    }

    #[test]
    fn records_are_replayed_once_and_states_are_compared_on_the_way() {
        let folder = tempfile::tempdir().unwrap();
        let writer = Writer::begin(folder.path(), 0).unwrap();
        let mut gathered = Gathered::of(folder.path(), 1);
        let mut replay = skep_check::Replay::new(1, 1).unwrap();
        let mut digests = Vec::new();
        for position in 1..=6 {
            let (id, batch) = entry(position);
            let records = skep_protocol::codec::decode_entries(batch.clone()).unwrap();
            replay.follow(&records).unwrap();
            let state = Inspection { entry: None, position, rows: replay.rows() };
            digests.push((position, format!("{:016x}", state.digest())));
            writer.write(ENTRY, 1, id, &batch);
            if position == 3 {
                let states = States::from([(1, digests[1..].to_vec())]);
                assert_eq!(gathered.look(&states).unwrap(), []);
            }
        }
        assert_eq!(gathered.records(), 3);
        let states = States::from([(1, vec![digests[5].clone(), digests[3].clone()])]);
        assert_eq!(gathered.look(&states).unwrap(), []);
        assert_eq!(gathered.records(), 6);
        let left = gathered.check(Calm::AtRest, 0, 0, vec!["instance 5 has not ended".to_owned()]);
        assert_eq!(left[0].checker, "everything heals");
        assert!(left[0].what.contains("instance 5"), "{left:?}");
        let (id, batch) = entry(7);
        writer.write(ENTRY, 1, id, &batch);
        for (position, what) in [(7, "has the digest"), (8, "whose log ends at 7")] {
            let states = States::from([(1, vec![(position, "wrong".to_owned())])]);
            let found = gathered.look(&states).unwrap();
            assert_eq!(found[0].checker, "replica state is replay");
            assert!(found[0].what.contains(what), "{found:?}");
        }
    }

    #[test]
    fn what_is_written_is_read_life_by_life_and_again_what_came_since() {
        let folder = tempfile::tempdir().unwrap();
        let first = Writer::begin(folder.path(), 0).unwrap();
        tell(&first, 0);
        tell(&first, 1);
        let mut gathered = Gathered::of(folder.path(), 1);
        assert_eq!(found(&mut gathered), []);
        let second = Writer::begin(folder.path(), 0).unwrap();
        second.write(REPLACED, 1, (1, 1), &[]);
        tell(&second, 2);
        assert_eq!(found(&mut gathered), []);
        // A gap in what a life tells is an offence.
        tell(&second, 4);
        let found = found(&mut gathered);
        assert_eq!(found[0].checker, "stream is gap-free");
        assert!(found[0].what.contains("entry 4 follows entry 2"), "{}", found[0].what);
    }

    #[test]
    fn a_torn_end_is_no_frame() {
        let folder = tempfile::tempdir().unwrap();
        let writer = Writer::begin(folder.path(), 0).unwrap();
        tell(&writer, 0);
        tell(&writer, 1);
        let path = file(folder.path(), 0, 0);
        let bytes = std::fs::read(&path).unwrap();
        std::fs::write(&path, &bytes[..bytes.len() - 3]).unwrap();
        let mut gathered = Gathered::of(folder.path(), 1);
        assert_eq!(found(&mut gathered), []);
        assert_eq!(found(&mut gathered), []);
        assert_eq!(gathered.entries(), 1);
    }
}
