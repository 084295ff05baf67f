//! The input of the checkers: committed entries, replica states, client responses, and how the run ended.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bytes::Bytes;
use skep_protocol::{PartitionId, Record};

use crate::backup::Backup;
use crate::check::folds::Folds;
use crate::history::Call;
pub use crate::log::Log;
use crate::replay::Row;

/// An entry of the log of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryId {
    /// Term of the leader that proposed it.
    pub term: u64,
    /// Index in the log.
    pub index: u64,
}

/// A partition's replica in one incarnation of its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Replica {
    /// Number of the node.
    pub node: u32,
    /// The node's incarnation, counted from 0.
    pub life: u32,
    /// The partition.
    pub partition: PartitionId,
}

impl fmt::Display for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "node {} (incarnation {}) on partition {}", self.node, self.life, self.partition)
    }
}

/// An event reported by a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Told {
    /// It committed an entry.
    Entry(EntryId, Bytes),
    /// It installed another replica's snapshot, as of this entry.
    Replaced(EntryId),
}

/// The replicas' reports, as far as the checkers need them. Each entry is compared and decoded once, on arrival.
#[derive(Default)]
pub struct Recorded {
    /// The log of each partition.
    pub logs: BTreeMap<PartitionId, Log>,
    /// The last entry that each replica reported, per incarnation.
    last: BTreeMap<Replica, u64>,
    /// The first report that violated the log's consistency.
    pub(crate) inconsistency: Option<String>,
    pub(crate) folds: Folds,
}

impl Recorded {
    /// Records a replica's report.
    pub fn tell(&mut self, replica: Replica, told: Told) {
        let partition = replica.partition;
        let log = self.logs.entry(partition).or_insert_with(|| Log::new(partition));
        let before = match &told {
            Told::Entry(id, _) | Told::Replaced(id) => self.last.insert(replica, id.index),
        };
        match told {
            Told::Entry(id, batch) => {
                let from = log.records.len();
                let agrees = log.add(id, &batch);
                let follows = before.is_none_or(|before| before + 1 == id.index);
                if self.inconsistency.is_none() {
                    self.inconsistency =
                        if follows { agrees.err() } else { Some(after(before, id)) }
                            .map(|what| format!("{replica}{what}"));
                }
                for record in log.records.get(from..).unwrap_or_default() {
                    self.folds.note(partition, record);
                }
                log.reached(replica.node, id.index);
            }
            Told::Replaced(id) => log.reached(replica.node, id.index),
        }
    }

    /// A replica starts to report its log from the beginning: one that has left a node may return within the same
    /// incarnation.
    pub fn replica_started(&mut self, replica: Replica) {
        self.last.remove(&replica);
    }

    /// Checks the committed position that a replica reports as of an entry: log readers skip
    /// everything up to it, and checkpoints are stored at it.
    pub fn reported_position(&mut self, replica: Replica, index: u64, position: u64) {
        let actual = self.logs.get(&replica.partition).and_then(|log| log.position_after(index));
        if let Some(actual) = actual.filter(|actual| *actual != position) {
            self.inconsistency.get_or_insert_with(|| {
                format!(
                    "{replica} reports position {position} at entry {index}, which ends at {actual}"
                )
            });
        }
    }

    /// The history of a cluster that is restored at this cut. The cut gives each partition's last position and last
    /// entry; everything after the position is dropped.
    #[must_use]
    pub fn up_to(&self, cuts: &BTreeMap<PartitionId, (u64, u64)>) -> Self {
        let mut recorded = Self::default();
        for (partition, (position, index)) in cuts {
            let Some(log) = self.logs.get(partition) else { continue };
            let replica = Replica { node: u32::MAX, life: 0, partition: *partition };
            let mut tell = |index, batch| {
                recorded.tell(replica, Told::Entry(EntryId { term: 0, index }, batch));
            };
            // These entries are never reported again, so the assignment of records to entries does not matter.
            (0..*index).for_each(|index| tell(index, Bytes::new()));
            tell(*index, log.encode_up_to(*position));
            recorded.logs.entry(*partition).and_modify(|log| log.restored_at = Some(*position));
        }
        recorded
    }

    /// Forgets the entries that none of these nodes has reported, because the other nodes are lost.
    pub fn keep_known_to(&mut self, nodes: &BTreeSet<u32>) {
        self.folds = Folds::default();
        for (partition, log) in &mut self.logs {
            *log = log.known_to(nodes);
            log.records.iter().for_each(|record| self.folds.note(*partition, record));
        }
    }

    /// A partition's records in the gapless prefix of its log, except those already taken.
    #[must_use]
    pub fn records(&self, partition: PartitionId) -> &[Record] {
        self.logs.get(&partition).map_or(&[], |log| &log.records)
    }

    /// All records that have not been taken, with their partitions.
    pub fn all(&self) -> impl Iterator<Item = (PartitionId, &Record)> {
        self.logs
            .iter()
            .flat_map(|(partition, log)| log.records.iter().map(|record| (*partition, record)))
    }
}

fn after(before: Option<u64>, id: EntryId) -> String {
    format!(": entry {} follows entry {}", id.index, before.unwrap_or_default())
}

/// The state of a replica at the end.
#[derive(Clone, Debug)]
pub struct FinalState {
    /// Number of the node.
    pub node: u32,
    /// The partition.
    pub partition: PartitionId,
    /// The last position in it.
    pub position: u64,
    /// Its rows: table, key, value.
    pub rows: Vec<Row>,
}

/// How a run ended.
#[derive(Clone, Debug, Default)]
pub struct End {
    /// Simulated milliseconds from the end of all faults to full recovery; `None` if it never recovered.
    pub healed_after_ms: Option<u64>,
    /// The work left unfinished at the timeout.
    pub left: Vec<String>,
    /// When all faults were over, epoch milliseconds.
    pub healing_from_ms: i64,
    /// The latest time that any leader's clock can show, epoch milliseconds.
    pub now_ms: i64,
    /// Tasks that panicked.
    pub panics: Vec<String>,
}

/// The input of the checkers.
#[derive(Default)]
pub struct Evidence {
    /// How many partitions there were at the start: keys are spread over these.
    pub partitions: u32,
    /// How many there are at the end.
    pub partitions_at_end: u32,
    /// The clients' calls.
    pub calls: Vec<Call>,
    /// The replicas' committed entries.
    pub recorded: Recorded,
    /// The replicas' final states.
    pub states: Vec<FinalState>,
    /// The backups that were requested or discovered.
    pub backups: Vec<Backup>,
    /// How it ended.
    pub end: End,
}

impl Evidence {
    /// Empty evidence for a cluster with this many partitions.
    #[must_use]
    pub fn of(partitions: u32) -> Self {
        Self { partitions, partitions_at_end: partitions, ..Self::default() }
    }
}
