//! What an exporter has to know of its past beside its place: the note that is kept with it, on all brokers.

use prost::Message;
use skep_feed::Timeline;
use skep_protocol::{PartitionId, ValueType};

/// Lower bits of a sequence, below the partition's number.
const SEQUENCE_BITS: u32 = 51;

/// A restore raises sequences by its offset divided by this. That leaves 256 of them per millisecond and value type, and
/// fits into [`SEQUENCE_BITS`] for two centuries.
const POSITIONS_PER_SEQUENCE: u64 = 16;

/// The part of a sequence that keeps it from being reused after the restore or restart that began this timeline.
pub(crate) fn sequence_offset(timeline: Timeline) -> u64 {
    timeline.offset / POSITIONS_PER_SEQUENCE
}

skep_protocol::messages! {
    /// How many records of a value type were exported.
    #[derive(Eq)]
    struct Count {
        value_type: u32 = 1,
        exported: u64 = 2,
    }

    /// Records that are missing in what was exported, and are still to be told.
    #[derive(Eq)]
    pub(crate) struct Missing {
        /// Position of the first one.
        pub(crate) first: u64 = 1,
        /// Position of the last one.
        pub(crate) last: u64 = 2,
    }

    /// See the module.
    #[derive(Eq)]
    pub(crate) struct Progress {
        counts: Vec<Count> = 1,
        pub(crate) missing: Option<Missing> = 2,
        /// How often it began anew because an operator wanted it.
        pub(crate) resets: u64 = 3,
    }
}

impl Progress {
    /// Reads a note. What cannot be read is of a later release; counting begins anew.
    pub(crate) fn read(note: &[u8]) -> Self {
        Self::decode(note).unwrap_or_default()
    }

    pub(crate) fn has_exported_nothing(&self) -> bool {
        self.counts.is_empty()
    }

    pub(crate) fn to_note(&self) -> bytes::Bytes {
        self.encode_to_vec().into()
    }

    /// The sequence of the next exported record of this value type.
    pub(crate) fn next_sequence(&mut self, partition: PartitionId, value_type: ValueType) -> u64 {
        let number = value_type as u32;
        let at = self.counts.iter().position(|count| count.value_type == number);
        let at = at.unwrap_or_else(|| {
            self.counts.push(Count { value_type: number, exported: 0 });
            self.counts.len() - 1
        });
        let exported = self.counts.get_mut(at).map_or(0, |count| {
            count.exported += 1;
            count.exported
        });
        (u64::from(partition) << SEQUENCE_BITS) + exported
    }

    /// Records from one position to another are missing.
    pub(crate) fn miss(&mut self, first: u64, last: u64) {
        if first > last {
            return;
        }
        let missing = self.missing.get_or_insert(Missing { first, last });
        missing.first = missing.first.min(first);
        missing.last = missing.last.max(last);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequences_go_on_where_the_note_ends() {
        let mut progress = Progress::default();
        let base = 2 << SEQUENCE_BITS;
        assert_eq!(progress.next_sequence(2, ValueType::Job), base + 1);
        assert_eq!(progress.next_sequence(2, ValueType::Job), base + 2);
        assert_eq!(progress.next_sequence(2, ValueType::Incident), base + 1);
        let mut next = Progress::read(&progress.to_note());
        assert_eq!(next.next_sequence(2, ValueType::Job), base + 3);
        assert_eq!(Progress::read(b"\xff\xff"), Progress::default());
    }

    #[test]
    fn gaps_become_one() {
        let mut progress = Progress::default();
        progress.miss(5, 4);
        assert_eq!(progress.missing, None);
        progress.miss(5, 9);
        progress.miss(12, 20);
        assert_eq!(progress.missing, Some(Missing { first: 5, last: 20 }));
    }
}
