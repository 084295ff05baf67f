//! The acknowledged positions of a replica's log readers.
//!
//! A per-replica reader has its own position on each replica. It is stored in a file next to the state, which is
//! written with each checkpoint, before the log is compacted. The position of a leader-only reader is replicated state
//! (READER records), so that it survives a failover and a restore.

use std::collections::BTreeMap;

use bytes::Bytes;
use metrics::{Gauge, gauge};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_broker_api::read_json;
use skep_feed::{Place, Readers, RunsOn};
use skep_protocol::{PartitionId, ReaderRecord};

use crate::feed::run::FeedError;
use crate::metrics::metric_value;
use crate::state::{CheckpointedPositions, POSITIONS_FILE, Store};

/// A position in the file's format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct StoredPosition {
    /// Index of the entry to read next.
    next_entry: u64,
    /// Position of the last record before it.
    position: u64,
}

/// The acknowledged position of each reader of one replica, by name.
pub(crate) struct ReaderPositions(Mutex<BTreeMap<String, Acknowledged>>);

struct Acknowledged {
    runs_on: RunsOn,
    place: Place,
    /// Opaque data that the reader stored with the position; always empty for per-replica readers.
    note: Bytes,
    /// For a leader-only reader: position and note of its row when this replica became the leader.
    taken_over: (Place, Bytes),
    /// Cached, because a busy reader acknowledges thousands of times a second.
    position: Gauge,
}

impl ReaderPositions {
    /// Loads the positions of these readers from the replica's file.
    pub(crate) fn open(
        partition: PartitionId,
        readers: &Readers,
        store: &Store,
    ) -> Result<Self, FeedError> {
        let path = store.home().join(POSITIONS_FILE);
        let kept: BTreeMap<String, StoredPosition> = read_json(store.disk(), &path)
            .map_err(|error| FeedError::Positions { path, reason: error.to_string() })?
            .unwrap_or_default();
        let partition = partition.to_string();
        let readers = readers.iter().map(|reader| {
            let name = reader.name().to_owned();
            let place = kept.get(&name).map_or(Place::default(), |it| Place {
                next: it.next_entry,
                position: it.position,
            });
            let labels = [("partition", partition.clone()), ("reader", name.clone())];
            let position = gauge!("skep_reader_position", &labels);
            let (note, taken_over) = Default::default();
            (name, Acknowledged { runs_on: reader.runs_on(), place, note, taken_over, position })
        });
        Ok(Self(Mutex::new(readers.collect())))
    }

    pub(super) fn of(&self, name: &str) -> Place {
        self.0.lock().get(name).map_or(Place::default(), |reader| reader.place)
    }

    pub(super) fn note_of(&self, name: &str) -> Bytes {
        self.0.lock().get(name).map_or_else(Bytes::new, |reader| reader.note.clone())
    }

    pub(super) fn taken_over(&self, name: &str) -> (Place, Bytes) {
        self.0.lock().get(name).map(|reader| reader.taken_over.clone()).unwrap_or_default()
    }

    /// On becoming leader, moves leader-only readers to their replicated positions. A reader that got further in an
    /// earlier term on this node keeps its position: its acknowledgement may still be queued, and the log is compacted
    /// once that is committed.
    pub(super) fn take_over(&self, leader_rows: &[ReaderRecord]) {
        for (name, reader) in &mut *self.0.lock() {
            if reader.runs_on == RunsOn::Leaders {
                let known = leader_rows.iter().find(|reader| reader.name == *name);
                let place = known.map_or(Place::default(), |reader| Place {
                    next: reader.next_entry,
                    position: reader.position,
                });
                reader.taken_over = (place, known.map(|it| it.note.clone()).unwrap_or_default());
                if place >= reader.place {
                    (reader.place, reader.note) = reader.taken_over.clone();
                }
            }
        }
    }

    /// Resets the position of a reader that runs on every replica.
    pub(super) fn rewind(&self, name: &str) {
        if let Some(reader) =
            self.0.lock().get_mut(name).filter(|it| it.runs_on == RunsOn::Replicas)
        {
            reader.place = Place::default();
        }
    }

    /// Advances a reader's position; a lower one is ignored.
    pub(super) fn acknowledge(&self, name: &str, place: Place, note: Option<Bytes>) {
        if let Some(reader) = self.0.lock().get_mut(name) {
            reader.place = place.max(reader.place);
            if let Some(note) = note.filter(|_| reader.runs_on == RunsOn::Leaders) {
                reader.note = note;
            }
            reader.position.set(metric_value(reader.place.position));
        }
    }

    /// The positions of the leader-only readers according to these READER rows, the slowest first.
    pub(super) fn leader_only(&self, rows: &[ReaderRecord]) -> Vec<(Place, String)> {
        let place = |(name, _): (&String, _)| {
            let known = rows.iter().find(|reader| reader.name == *name);
            let place = known.map(|it| Place { next: it.next_entry, position: it.position });
            (place.unwrap_or_default(), name.clone())
        };
        let readers = self.0.lock();
        let mut positions: Vec<_> =
            readers.iter().filter(|(_, it)| it.runs_on == RunsOn::Leaders).map(place).collect();
        positions.sort();
        positions
    }

    /// The positions to store with a checkpoint whose state has these READER rows.
    pub(crate) fn for_checkpoint(&self, leader_rows: &[ReaderRecord]) -> CheckpointedPositions {
        let readers = self.0.lock();
        let mut kept = BTreeMap::new();
        let mut needed = u64::MAX;
        for (name, Acknowledged { runs_on, place, .. }) in &*readers {
            needed = needed.min(match runs_on {
                RunsOn::Replicas => {
                    kept.insert(
                        name,
                        StoredPosition { next_entry: place.next, position: place.position },
                    );
                    place.next
                }
                RunsOn::Leaders => {
                    let known = leader_rows.iter().find(|reader| reader.name == *name);
                    known.map_or(0, |reader| reader.next_entry)
                }
            });
        }
        let bytes = (!kept.is_empty()).then(|| serde_json::to_vec(&kept).unwrap_or_default());
        CheckpointedPositions { bytes, needed }
    }
}
