//! A partition's log, assembled from its replicas' reports.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};

use bytes::Bytes;
use skep_protocol::{
    CommandDistributionIntent, Key, PartitionId, Payload, Record, RecordType, codec,
};
use tracing::{Level, enabled, trace};

use crate::evidence::EntryId;
use crate::records::Reader;

/// The log target for records.
const RECORDS: &str = "skep_check::records";

/// Entries per partition that are retained after all nodes have reported them, for comparison with what a restarted
/// node reports again: more than any node has between two checkpoints. About 4 MiB.
const ENTRIES_RETAINED: usize = 1 << 16;

/// A summary of an entry, for comparison with other replicas' reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Summary {
    term: u64,
    bytes: usize,
    digest: u64,
}

impl Summary {
    fn of(id: EntryId, batch: &Bytes) -> Self {
        let mut hasher = DefaultHasher::new();
        batch.hash(&mut hasher);
        Self { term: id.term, bytes: batch.len(), digest: hasher.finish() }
    }
}

/// The committed entries and decoded records of one partition.
#[derive(Default)]
pub struct Log {
    /// The first report of each entry, by index. Entries that all nodes have reported are eventually evicted.
    entries: BTreeMap<u64, Summary>,
    /// The length of the evicted prefix.
    forgotten: u64,
    /// The last position up to each decoded entry that has not been evicted.
    ends: VecDeque<u64>,
    /// Entries that were reported out of order.
    early: BTreeMap<u64, Bytes>,
    /// The length of the decoded prefix.
    read: u64,
    /// The highest entry that each node has reported.
    reached: BTreeMap<u32, u64>,
    /// The decoded records, except those already taken.
    pub records: Vec<Record>,
    /// Records that were taken.
    taken: u64,
    /// The position at which the cluster was restored from a backup.
    pub(crate) restored_at: Option<u64>,
    /// The reference model of these records.
    pub reader: Reader,
    /// An entry that cannot be decoded, or a position that does not follow the one before.
    pub(crate) damaged: Option<String>,
    /// Distributions that are not finished.
    distributing: BTreeSet<Key>,
}

impl Log {
    pub(crate) fn new(partition: PartitionId) -> Self {
        Self { reader: Reader::new(partition), ..Self::default() }
    }

    /// Records an entry that a replica reported.
    ///
    /// # Errors
    /// Another replica reported a different entry at this index.
    pub(crate) fn add(&mut self, id: EntryId, batch: &Bytes) -> Result<(), String> {
        if id.index < self.forgotten {
            return Ok(());
        }
        let summary = Summary::of(id, batch);
        if let Some(first) = self.entries.get(&id.index) {
            if *first == summary {
                return Ok(());
            }
            return Err(format!(
                " committed entry {} of term {} ({} bytes), another replica one of term {} ({} bytes)",
                id.index, id.term, summary.bytes, first.term, first.bytes
            ));
        }
        self.entries.insert(id.index, summary);
        self.early.insert(id.index, batch.clone());
        while let Some(batch) = self.early.remove(&self.read) {
            self.read_entry(batch);
            self.ends.push_back(self.count());
            self.read += 1;
        }
        Ok(())
    }

    fn read_entry(&mut self, batch: Bytes) {
        if self.damaged.is_some() {
            return;
        }
        match codec::decode_entries(batch) {
            Ok(records) => {
                for record in records {
                    self.read_record(record);
                }
            }
            Err(error) => self.damaged = Some(format!("entry {}: {error}", self.read)),
        }
    }

    fn read_record(&mut self, record: Record) {
        let expected = self.count() + 1;
        if record.position != expected && self.damaged.is_none() {
            self.damaged = Some(format!("found position {}, expected {expected}", record.position));
        }
        self.print(&record);
        self.reader.note(&record);
        self.note_distribution(&record);
        self.records.push(record);
    }

    /// Records a node's progress, and evicts all but the newest of the entries that every node has reported.
    pub(crate) fn reached(&mut self, node: u32, index: u64) {
        let reached = self.reached.entry(node).or_default();
        *reached = index.max(*reached);
        if self.entries.len() <= ENTRIES_RETAINED {
            return;
        }
        let all = self.reached.values().min().copied().unwrap_or_default().min(self.read);
        while self.entries.len() > ENTRIES_RETAINED
            && let Some(oldest) = self.entries.first_entry().filter(|it| *it.key() < all)
        {
            self.forgotten = oldest.key() + 1;
            self.ends.pop_front();
            oldest.remove();
        }
    }

    /// For debugging a run: `--log skep_check::records=trace`.
    fn print(&self, record: &Record) {
        if !enabled!(target: RECORDS, Level::TRACE) {
            return;
        }
        let (partition, at) = (self.reader.history.partition, record.position);
        let (kind, value_type) = (record.record_type, record.payload.value_type().name());
        let (intent, key) = (record.payload.intent_name(), record.key);
        let fields = record.payload.fields();
        trace!(
            target: RECORDS,
            "{partition}/{at} {kind:?} {value_type} {intent} {key} {fields:?}"
        );
    }

    fn note_distribution(&mut self, record: &Record) {
        let Payload::CommandDistribution(intent, _) = &record.payload else { return };
        match (intent, record.record_type) {
            (CommandDistributionIntent::Started, RecordType::Event) => {
                self.distributing.insert(record.key);
            }
            (CommandDistributionIntent::Finished, RecordType::Event) => {
                self.distributing.remove(&record.key);
            }
            _ => {}
        }
    }

    /// The first gap: the first index that nobody reported, and the next that was reported.
    #[must_use]
    pub fn missing(&self) -> Option<(u64, u64)> {
        self.early.keys().next().map(|told| (self.read, *told))
    }

    /// The position of the last record up to an entry, if that is decoded and not evicted.
    pub(crate) fn position_after(&self, index: u64) -> Option<u64> {
        self.ends.get(usize::try_from(index.checked_sub(self.forgotten)?).ok()?).copied()
    }

    /// The number of decoded entries.
    #[must_use]
    pub fn entries(&self) -> u64 {
        self.read
    }

    /// The number of decoded records, including those taken.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.taken + self.records.len() as u64
    }

    /// Removes and returns the records decoded since the last call.
    pub fn take(&mut self) -> Vec<Record> {
        self.taken = self.count();
        std::mem::take(&mut self.records)
    }

    /// The records up to a position as bytes, in one entry.
    pub(crate) fn encode_up_to(&self, to: u64) -> Bytes {
        let mut batch = Vec::new();
        let end = usize::try_from(to).unwrap_or(usize::MAX).min(self.records.len());
        // Records in one batch share their timestamp, reference and caller.
        let together = |one: &Record, other: &Record| {
            (one.timestamp_ms, one.operation_reference, &one.caller)
                == (other.timestamp_ms, other.operation_reference, &other.caller)
        };
        let records = self.records.get(..end).unwrap_or_default();
        records.chunk_by(together).for_each(|records| codec::encode_entry(records, &mut batch));
        Bytes::from(batch)
    }

    /// The log without the entries that none of these nodes has reported.
    pub(crate) fn known_to(&self, nodes: &BTreeSet<u32>) -> Self {
        let reached = nodes.iter().filter_map(|node| self.reached.get(node)).max();
        let read = reached.map_or(0, |index| index + 1).clamp(self.forgotten, self.read);
        let end = read.checked_sub(1).and_then(|last| self.position_after(last)).unwrap_or(0);
        let kept = usize::try_from(read - self.forgotten).unwrap_or(usize::MAX);
        let mut log = Self {
            entries: self.entries.range(..read).map(|(index, it)| (*index, *it)).collect(),
            forgotten: self.forgotten,
            ends: self.ends.iter().copied().take(kept).collect(),
            read,
            restored_at: self.restored_at,
            damaged: self.damaged.clone(),
            ..Self::new(self.reader.history.partition)
        };
        let records = self.records.iter().take_while(|record| record.position <= end);
        records.for_each(|record| log.read_record(record.clone()));
        log
    }

    /// A distribution that is not finished.
    #[must_use]
    pub fn pending_distribution(&self) -> Option<Key> {
        self.distributing.first().copied()
    }

    /// The number of unfinished distributions.
    pub(crate) fn distributing(&self) -> usize {
        self.distributing.len()
    }

    /// The record at a position, unless it was taken.
    #[must_use]
    pub fn at(&self, position: u64) -> Option<&Record> {
        let index = usize::try_from(position.checked_sub(self.taken + 1)?).ok()?;
        self.records.get(index).filter(|record| record.position == position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_every_node_told_is_forgotten_and_what_one_has_not_is_not() {
        let mut log = Log::new(1);
        let end = ENTRIES_RETAINED as u64 + 10;
        for index in 0..end {
            assert_eq!(log.add(EntryId { term: 1, index }, &Bytes::new()), Ok(()));
            log.reached(0, index);
        }
        assert_eq!(log.entries.len(), ENTRIES_RETAINED, "a single node has told all");
        log.reached(1, 3);
        for index in end..end + 10 {
            assert_eq!(log.add(EntryId { term: 1, index }, &Bytes::new()), Ok(()));
            log.reached(0, index);
        }
        assert_eq!(log.entries.len(), ENTRIES_RETAINED + 10, "node 1 is behind");
        let other = Bytes::from_static(b"x");
        assert!(log.add(EntryId { term: 1, index: 20 }, &other).is_err(), "it is compared");
        log.reached(1, end);
        assert_eq!(log.entries.len(), ENTRIES_RETAINED);
    }
}
