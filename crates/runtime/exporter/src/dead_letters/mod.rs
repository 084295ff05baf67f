//! The dead-letter queue of one exporter on one partition: records that the sink rejected (ADR 24).
//!
//! The queue is replicated state of the partition. The leader holds it in memory, and the runner commits its changes
//! before it acknowledges the log.

mod chunks;
mod requests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use serde::Deserialize;
use tokio::sync::Notify;

use crate::masks::Masks;
use chunks::Chunks;

skep_protocol::messages! {
    /// A rejected record. The encoding is stored data.
    #[derive(Eq)]
    pub(crate) struct DeadLetter {
        /// Export position of the record.
        pub(crate) position: u64 = 1,
        /// Epoch milliseconds.
        pub(crate) rejected_at_ms: i64 = 2,
        /// The sink's response.
        pub(crate) reason: String = 3,
        /// The record as it was sent, with masks applied.
        pub(crate) json: String = 4,
    }
}

/// The fields of a record that identify it to operators and sinks.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Envelope {
    pub(crate) value_type: String,
    pub(crate) intent: String,
    pub(crate) key: i64,
    pub(crate) timestamp: i64,
}

impl DeadLetter {
    pub(crate) fn envelope(&self) -> Envelope {
        serde_json::from_str(&self.json).unwrap_or_default()
    }

    /// What counts towards `dead-letter-limit`.
    pub(crate) fn bytes(&self) -> u64 {
        (self.json.len() + self.reason.len()) as u64
    }
}

#[derive(Debug)]
struct Held {
    letter: Arc<DeadLetter>,
    /// Keys of the replicated values that hold it.
    keys: Vec<u64>,
    /// Why the last retry under this leader failed.
    retry_error: Option<String>,
}

/// The dead letters, by position.
#[derive(Debug)]
pub(crate) struct Queue {
    letters: BTreeMap<u64, Held>,
    bytes: u64,
    /// Positions that an operator wants sent again. They are not replicated.
    retries: BTreeSet<u64>,
    chunks: Chunks,
    /// The dead-letter file does not have the latest change.
    pub(crate) is_file_stale: bool,
}

impl Queue {
    /// Reads the replicated values. Masks that were added since a record was rejected apply to it, too.
    fn load(stored: BTreeMap<u64, Bytes>, masks: &Masks) -> Self {
        let (chunks, found) = Chunks::load(stored);
        let (letters, retries) = (BTreeMap::new(), BTreeSet::new());
        let mut queue = Self { letters, bytes: 0, retries, chunks, is_file_stale: false };
        for (mut letter, keys) in found {
            if !masks.is_empty() {
                masks.apply(&mut letter.json);
            }
            queue.remove(letter.position);
            queue.hold(letter, keys);
        }
        queue
    }

    fn hold(&mut self, letter: DeadLetter, keys: Vec<u64>) {
        self.bytes += letter.bytes();
        let held = Held { letter: Arc::new(letter), keys, retry_error: None };
        self.letters.insert(held.letter.position, held);
        self.is_file_stale = true;
    }

    pub(crate) fn len(&self) -> usize {
        self.letters.len()
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn contains(&self, position: u64) -> bool {
        self.letters.contains_key(&position)
    }

    /// Adds a dead letter whose position is not in the queue.
    pub(crate) fn insert(&mut self, letter: DeadLetter) {
        let keys = self.chunks.write(&letter);
        self.hold(letter, keys);
    }

    pub(crate) fn remove(&mut self, position: u64) {
        let Some(held) = self.letters.remove(&position) else { return };
        self.bytes -= held.letter.bytes();
        self.retries.remove(&position);
        self.chunks.erase(held.keys);
        self.is_file_stale = true;
    }

    /// The oldest dead letter that an operator wants sent again.
    pub(crate) fn next_retry(&self) -> Option<Arc<DeadLetter>> {
        Some(self.letters.get(self.retries.first()?)?.letter.clone())
    }

    /// A retry failed; the dead letter stays.
    pub(crate) fn fail_retry(&mut self, position: u64, reason: &str) {
        self.retries.remove(&position);
        if let Some(held) = self.letters.get_mut(&position) {
            held.retry_error = Some(reason.to_owned());
        }
    }

    /// The sink is unavailable: all waiting retries fail.
    pub(crate) fn fail_retries(&mut self, reason: &str) {
        for position in std::mem::take(&mut self.retries) {
            self.fail_retry(position, reason);
        }
    }

    /// The positions that a look-ahead may have overtaken. They are replicated before it is sent, so that the next leader
    /// does not take a receiver's success for them as a delivery.
    pub(crate) fn overtaken(&self) -> Option<RangeInclusive<u64>> {
        self.chunks.overtaken()
    }

    pub(crate) fn set_overtaken(&mut self, range: Option<RangeInclusive<u64>>) {
        self.chunks.set_overtaken(range);
    }

    pub(crate) fn is_committed(&self) -> bool {
        self.chunks.uncommitted.is_empty()
    }

    /// The writes that make the replicated queue equal to this one.
    pub(crate) fn uncommitted(&self) -> Vec<(u64, Bytes)> {
        self.chunks.uncommitted.iter().map(|(key, value)| (*key, value.clone())).collect()
    }

    /// These writes are committed. Later writes to the same keys are not.
    pub(crate) fn committed(&mut self, writes: &[(u64, Bytes)]) {
        for (key, value) in writes {
            if self.chunks.uncommitted.get(key) == Some(value) {
                self.chunks.uncommitted.remove(key);
            }
        }
    }
}

/// A queue that the runner shares with operators' requests.
#[derive(Debug)]
pub(crate) struct DeadLetters {
    queue: Mutex<Queue>,
    /// Wakes the runner after a request.
    pub(crate) requested: Notify,
}

impl DeadLetters {
    pub(crate) fn load(stored: BTreeMap<u64, Bytes>, masks: &Masks) -> Arc<Self> {
        Arc::new(Self { queue: Mutex::new(Queue::load(stored, masks)), requested: Notify::new() })
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }
}
