//! The committed log of a partition as a feed for its readers: exporters, the view, and the
//! evidence of a soak test (`docs/adr/0018-the-committed-log-is-a-feed.md`).
//!
//! A [`Reader`] has a name. On every replica, or on the leader of each partition, it is given a
//! [`Feed`] and pulls entries from it. It acknowledges the entries that it no longer needs, and the
//! log can be compacted up to the slowest reader. A slow, blocked or failed reader never blocks a
//! partition.
//!
//! This crate never knows how the log is stored or replicated, and does not depend on the broker.

mod dead_letters;
mod timeline;

use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use skep_protocol::{PartitionId, Record};

pub use dead_letters::{DeadLetterAction, DeadLetterRequest};
pub use timeline::{Timeline, Timelines};

/// How far somebody has read. The beginning of the log is the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// Index of the entry to read next.
    pub next: u64,
    /// Position of the last record before it; 0 when there is none.
    pub position: u64,
}

/// A committed entry of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Term of the leader that proposed it.
    pub term: u64,
    /// Its index: entries have no gaps.
    pub index: u64,
    /// Position of its last record, or of the last one before it when it has none.
    pub position: u64,
    /// Its records, for `skep_protocol::codec::decode_entries`; empty for entries of the replication itself.
    pub batch: Bytes,
}

impl Entry {
    /// The place behind it.
    #[must_use]
    pub fn end(&self) -> Place {
        Place { next: self.index + 1, position: self.position }
    }
}

/// What a feed has for its reader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum News {
    /// The next entries, at least one.
    Entries(Vec<Entry>),
    /// The log of this replica begins behind the place that was asked for, because its state came from another
    /// replica or the reader is new: it goes on here, with the state that the partition has at this place.
    Gap(Place),
}

/// The state of a partition at one place, told as the events that would make it: definitions, and what has not ended.
pub trait Telling: Send {
    /// The place: the log goes on behind it.
    fn place(&self) -> Place;

    /// The position of the last purge; 0 when there was none. Readers delete what they have from before it.
    fn purge_position(&self) -> u64;

    /// The next events; none when that were all.
    ///
    /// # Errors
    /// When the state cannot be read.
    fn page(&mut self) -> Result<Option<Vec<Record>>, StateError>;
}

/// The state of a partition cannot be told.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the state of the partition cannot be read: {0}")]
pub struct StateError(pub String);

/// Values are not known to be committed. They may still be.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// The next leader takes over.
    #[error("this replica is not the leader of the partition")]
    NotLeader,
    /// The write can be repeated.
    #[error(
        "the partition did not commit the write in time; check its health, and that it is not paused"
    )]
    Timeout,
    /// Log or state are damaged.
    #[error("the partition's log cannot be read: {0}")]
    Log(String),
}

/// The committed log of one replica, for one reader.
#[async_trait]
pub trait Feed: Send {
    /// Whose log it is.
    fn partition(&self) -> PartitionId;

    /// What this reader acknowledged last, also before a restart, and on other nodes if it runs on leaders;
    /// the beginning of the log when it never did.
    fn acknowledged(&self) -> Place;

    /// What comes after this place, as soon as there is anything. Nothing: the reader has to end here, since
    /// the replica has ended, or does not lead any more and the reader runs on leaders.
    async fn next(&mut self, after: Place) -> Option<News>;

    /// Everything before this place is committed, as far as this replica knows.
    fn committed(&self) -> Place;

    /// The state of the partition as the last checkpoint has it, for a reader that met a [`News::Gap`] and has to know
    /// what began before. None while there is no checkpoint, or another replica's state is being taken over. Its space on
    /// the disk is held as long as it is: do not keep it.
    ///
    /// # Errors
    /// When the state cannot be read.
    fn state(&self) -> Result<Option<Box<dyn Telling>>, StateError> {
        Ok(None)
    }

    /// The reader needs nothing before this place any more, whatever happens to it.
    fn acknowledge(&self, place: Place);

    /// Asks to keep the log from these entry indexes on, for the readers of other replicas; 0 where the index is unknown.
    /// It replaces the last request. The log's byte budget, a full disk and erasure take precedence.
    fn retain_for_replicas(&self, _next_entries: Vec<u64>) {}

    /// Withdraws all acknowledgements, so that the log is retained while the reader starts over.
    fn rewind(&self) {}

    /// What the reader noted at the place that it acknowledged last; empty when it never did.
    fn noted(&self) -> Bytes {
        Bytes::new()
    }

    /// As [`Feed::acknowledge`], with a note of the reader's own that is kept with the place. Only readers on
    /// leaders have notes: those of others are forgotten.
    fn acknowledge_noting(&self, place: Place, note: Bytes) {
        drop(note);
        self.acknowledge(place);
    }

    /// The restores and restarts behind this log, for readers on leaders; equal on all replicas. Outside the cluster a record is
    /// identified by its partition and `timelines().export_position(record.position)`.
    fn timelines(&self) -> Timelines {
        Timelines::default()
    }

    /// Bytes of the node's journal that are retained only because the reader has not acknowledged this replica's log.
    fn retained_bytes(&self) -> u64 {
        0
    }

    /// The same, including the log that other replicas of the node retain in the same segments.
    fn pinned_bytes(&self) -> u64 {
        self.retained_bytes()
    }

    /// What this reader had stored with [`Feed::store`] when this replica became the leader.
    fn stored(&self) -> BTreeMap<u64, Bytes> {
        BTreeMap::new()
    }

    /// Commits values of a reader on leaders to the partition's replicated state, by key. An empty value removes one.
    /// A key keeps a small row for ever, so keys should be reused.
    ///
    /// # Errors
    /// When not all of them are known to be committed.
    async fn store(&mut self, _values: &[(u64, Bytes)]) -> Result<(), StoreError> {
        Err(StoreError::NotLeader)
    }

    /// Replaces the file `READER.dead-letters.jsonl` in this replica's folder; empty content removes it. The file is a
    /// copy for operators and is never read. It is also removed when this replica becomes a follower.
    ///
    /// # Errors
    /// When the disk fails.
    fn publish_dead_letters(&self, _content: &[u8]) -> std::io::Result<()> {
        Ok(())
    }

    /// Resolves when [`Feed::next`] would say that the reader has to end, for readers that are busy elsewhere.
    async fn ended(&mut self) {
        std::future::pending().await
    }
}

/// Where a reader runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunsOn {
    /// On every replica; each has a place of its own.
    Replicas,
    /// On the leader of each partition; the next leader goes on at the place of the last one, or a little before.
    Leaders,
}

/// What a reader does with a feed, until the feed has ended.
pub type Reading = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Who reads the logs of a node.
pub trait Reader: Send + Sync + fmt::Debug {
    /// What it is called: its places are remembered under this name.
    fn name(&self) -> &str;

    /// Where it runs.
    fn runs_on(&self) -> RunsOn;

    /// What it tells operators of itself, a JSON object; nothing when it is no exporter.
    fn report(&self) -> Option<String> {
        None
    }

    /// Serves an operator's request for the partitions that this node leads: a JSON array with an object for each.
    /// `None` when the request is for another reader.
    fn dead_letters(&self, _request: &DeadLetterRequest) -> Option<String> {
        None
    }

    /// Reads the log of one partition until [`Feed::next`] has nothing more; on a thread of its own, which it
    /// may block. One that ends before is not begun again on this replica until its node restarts.
    fn read(&self, feed: Box<dyn Feed>) -> Reading;
}

/// The name of an exporter's reader is this, followed by the name of the exporter.
pub const EXPORTER_PREFIX: &str = "exporter-";

/// The readers of a node.
pub type Readers = Vec<Arc<dyn Reader>>;
