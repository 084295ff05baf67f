//! One reader's cursor over a replica's log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use skep_env::watch;
use skep_feed::{Entry, Feed, News, Place, RunsOn, StateError, StoreError, Telling, Timelines};
use skep_protocol::codec::DecodeError;
use skep_protocol::{EntryId, PartitionId, Payload, codec};
use skep_raft::limits::FEED_READ_BYTES;
use skep_raft::{Replication, ReplicationError};
use skep_storage::StreamHandle;
use tokio::time::timeout;

use crate::feed::backfill::lost_records;
use crate::feed::checkpoint_state::CheckpointState;
use crate::feed::dead_letter_file;
use crate::feed::log::Head;
use crate::feed::outage::Outage;
use crate::feed::shared::Shared;
use crate::feed::values::ReaderValues;
use crate::limits;

/// Reads entries that are no longer in the in-memory cache.
#[async_trait]
pub(crate) trait OlderLog: Send + Sync {
    /// Reads entries in `from..to_exclusive`. The local log is valid only from index `begins`.
    ///
    /// Returns `None` if the local log starts after `from`, unless `try_peers` is set and another replica has the
    /// entries.
    async fn read(
        &self,
        from: u64,
        to_exclusive: u64,
        begins: u64,
        try_peers: bool,
    ) -> Result<Option<Vec<(EntryId, Bytes)>>, ReadError>;
}

#[async_trait]
impl<R: Replication> OlderLog for R {
    async fn read(
        &self,
        from: u64,
        to_exclusive: u64,
        begins: u64,
        try_peers: bool,
    ) -> Result<Option<Vec<(EntryId, Bytes)>>, ReadError> {
        let bytes = skep_env::knob!(FEED_READ_BYTES);
        if from >= begins {
            let read = self.log(from, to_exclusive, bytes)?;
            if read.is_some() {
                return Ok(read);
            }
        }
        if !try_peers {
            return Ok(None);
        }
        match self.log_elsewhere(from, to_exclusive, bytes).await {
            // A new reader starts at the beginning of the log, and need not wait for a replica that is down.
            None if from > 1 => Err(ReadError::Unreachable),
            read => Ok(read.filter(|entries| !entries.is_empty())),
        }
    }
}

/// A failed read of the log. It stops the reader, which resumes from its acknowledged position after a restart.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The log cannot be read.
    #[error(transparent)]
    Log(#[from] ReplicationError),
    /// An entry cannot be decoded.
    #[error(transparent)]
    Entry(#[from] DecodeError),
    /// Transient: readers retry instead of stopping.
    #[error("a replica that may hold unexported log entries is unreachable")]
    Unreachable,
}

/// A reader's position in the log, and the sources that it reads from.
pub(crate) struct Cursor {
    pub(super) shared: Shared,
    pub(super) name: String,
    pub(super) runs_on: RunsOn,
    pub(super) head: watch::Receiver<Head>,
    pub(super) delivered: Arc<Delivered>,
    pub(super) outage: Outage,
    /// The value of [`Head::leadership`] for which a leader-only reader was started.
    pub(super) leadership: u64,
    pub(super) values: ReaderValues,
    pub(super) timelines: Timelines,
}

/// What the cursor has delivered to its reader.
pub(super) struct Delivered {
    /// The reader was told to stop.
    pub(super) is_stopped: AtomicBool,
    /// The index after the last entry that was delivered or skipped.
    until: AtomicU64,
    /// The index after the last of those that may hold more than reader positions.
    pub(super) relevant_until: AtomicU64,
}

impl Delivered {
    /// The entries before `start` are relevant: it may have read them in an earlier term, without replicating that.
    pub(super) fn starting_at(start: Place) -> Self {
        Self {
            is_stopped: false.into(),
            until: start.next.into(),
            relevant_until: start.next.into(),
        }
    }

    fn note(&self, news: &News) {
        let entries = match news {
            News::Entries(entries) => entries,
            News::Gap(place) => return self.skip_to(*place),
        };
        let end = |entry: Option<&Entry>| entry.map_or(0, |it| it.end().next);
        let relevant = entries.iter().rfind(|entry| is_relevant(&entry.batch));
        self.until.fetch_max(end(entries.last()), Ordering::Relaxed);
        self.relevant_until.fetch_max(end(relevant), Ordering::Relaxed);
    }

    /// Counts the undelivered entries before `place` as relevant. A disabled exporter acknowledges its backlog unread.
    fn skip_to(&self, place: Place) {
        if self.until.fetch_max(place.next, Ordering::Relaxed) < place.next {
            self.relevant_until.store(place.next, Ordering::Relaxed);
        }
    }
}

/// Whether the batch of an entry holds anything but reader positions.
pub fn is_relevant(batch: &Bytes) -> bool {
    /// An entry with only the READER commands and events of a few readers is smaller than this.
    const SMALL_BYTES: usize = 1_024;
    if batch.len() > SMALL_BYTES {
        return true;
    }
    let records = codec::decode_entries(batch.clone()).unwrap_or_default();
    records.iter().any(|record| !matches!(record.payload, Payload::Reader(..)))
}

/// Decodes the journal entries after a position. Batches that the partition did not accept become empty.
pub fn accepted_entries(
    after: Place,
    read: Vec<(EntryId, Bytes)>,
) -> Result<Vec<Entry>, DecodeError> {
    let mut position = after.position;
    let entry = |(id, mut batch): (EntryId, Bytes)| {
        match codec::positions(&batch)? {
            Some((first, last)) if first == position + 1 => position = last,
            // Its positions are not contiguous: it was proposed after a rejected batch, and was not applied either.
            Some(_) => batch = Bytes::new(),
            None => {}
        }
        Ok(Entry { term: id.term, index: id.index, position, batch })
    };
    read.into_iter().map(entry).collect()
}

/// The position at which this replica's log starts, if it lies between `after` and the checkpoint at `stored`.
pub(super) async fn log_start(
    journal: &dyn OlderLog,
    stream: &StreamHandle,
    begins: u64,
    after: Place,
    stored: Place,
) -> Result<Option<Place>, ReadError> {
    let first = begins.max(stream.first_index());
    let (mut start, mut reached) = (None, Place { next: first, position: 0 });
    while after.next < first && reached.next < stored.next {
        let Some(read) = journal.read(reached.next, stored.next, begins, false).await? else {
            return Ok(None);
        };
        if start.is_none() {
            let positions = read.iter().find_map(|(_, batch)| codec::positions(batch).transpose());
            start = positions.transpose()?.map(|(first, _)| first - 1);
            reached.position = start.unwrap_or_default();
        }
        let Some(last) = accepted_entries(reached, read)?.pop() else { return Ok(None) };
        reached = last.end();
    }
    // If the first batch was not accepted by the partition, the positions do not lead to the checkpoint.
    let start = start.filter(|position| reached == stored && *position >= after.position);
    Ok(start.map(|position| Place { next: first, position }))
}

impl Cursor {
    /// Reads from `after` towards `end`; `None` while a snapshot is being installed.
    async fn read(&self, after: Place, end: Place) -> Result<Option<News>, ReadError> {
        if let Some(entries) = self.shared.log.cached(after.next) {
            return Ok(Some(News::Entries(entries)));
        }
        // Every replica retains the unread log of leader-only readers, but one that joined later may lack it.
        let try_peers = self.runs_on == RunsOn::Leaders;
        let (begins, to) = (self.shared.log.begins(), end.next);
        let mut read = self.shared.journal.read(after.next, to, begins, try_peers).await?;
        if !try_peers {
            // The log from before a restore is retained for exporters only.
            read = read.filter(|read| !read.iter().any(|(id, _)| id.term == 0 && id.index > 0));
        } else if read.is_none() && after.next == 0 && to > 1 {
            // That log lacks entry 0, which has no records.
            read = self.shared.journal.read(1, to, begins, true).await?;
            if let Some(read) = &mut read {
                read.insert(0, (EntryId::default(), Bytes::new()));
            }
        }
        let Some(read) = read else {
            let stored = self.shared.log.last_stored();
            if stored <= after {
                return Ok(None);
            }
            // A new exporter starts at the checkpoint, and a per-replica reader loads the state there.
            let resumes = try_peers && after.position > 0;
            let start = if resumes {
                log_start(&*self.shared.journal, &self.shared.stream, begins, after, stored).await?
            } else {
                None
            };
            let start = start.unwrap_or(stored);
            // No loss if the exporter is only re-reading acknowledged records after a reset.
            if resumes && start.position > after.position && after >= self.acknowledged() {
                self.shared.status.report_lost(&self.name, lost_records(&self.shared.store, after));
            }
            return Ok(Some(News::Gap(start)));
        };
        Ok(Some(News::Entries(accepted_entries(after, read)?)))
    }

    fn is_deposed(&self, head: Head) -> bool {
        self.runs_on == RunsOn::Leaders && !(head.leads && head.leadership == self.leadership)
    }

    /// Waits for entries after a position; `None` when the reader has to stop.
    pub(super) async fn next_after(&mut self, after: Place) -> Result<Option<News>, ReadError> {
        loop {
            let head = *self.head.borrow_and_update();
            if self.is_deposed(head) {
                return Ok(None);
            }
            if self.outage.is_on() && !head.has_ended {
                // Nothing signals the end of an outage, so poll.
                let pause = Duration::from_millis(limits::FEED_OUTAGE_LOOK_MS);
                if let Ok(Err(_)) = timeout(pause, self.head.changed()).await {
                    return Ok(None);
                }
                continue;
            }
            if after.next < head.end.next {
                match self.read(after, head.end).await {
                    Ok(None) => {}
                    Err(reason @ ReadError::Unreachable) if !head.has_ended => {
                        tracing::warn!(partition = self.shared.partition, reader = self.name, %reason, "a log reader is blocked; retrying");
                        tokio::time::sleep(Duration::from_millis(limits::FEED_RETRY_MS)).await;
                        continue;
                    }
                    Err(ReadError::Unreachable) => return Ok(None),
                    read => return read,
                }
            }
            if head.has_ended || self.head.changed().await.is_err() {
                return Ok(None);
            }
        }
    }
}

#[async_trait]
impl Feed for Cursor {
    fn partition(&self) -> PartitionId {
        self.shared.partition
    }

    fn acknowledged(&self) -> Place {
        self.shared.positions.of(&self.name)
    }

    async fn next(&mut self, after: Place) -> Option<News> {
        match self.next_after(after).await {
            Ok(None) => {
                self.delivered.is_stopped.store(true, Ordering::Relaxed);
                None
            }
            Ok(Some(news)) => {
                if self.runs_on == RunsOn::Leaders {
                    self.delivered.note(&news);
                }
                Some(news)
            }
            Err(error) => {
                let (partition, reader) = (self.shared.partition, &self.name);
                tracing::error!(partition, reader, reason = %error, "a log reader cannot read the log");
                None
            }
        }
    }

    fn committed(&self) -> Place {
        self.head.borrow().end
    }

    fn state(&self) -> Result<Option<Box<dyn Telling>>, StateError> {
        CheckpointState::pin(&self.shared.store)
    }

    fn acknowledge(&self, place: Place) {
        self.delivered.skip_to(place);
        self.shared.positions.acknowledge(&self.name, place, None);
    }

    fn retain_for_replicas(&self, next_entries: Vec<u64>) {
        *self.shared.replicas.lock() = next_entries;
    }

    fn rewind(&self) {
        self.shared.positions.rewind(&self.name);
    }

    fn noted(&self) -> Bytes {
        self.shared.positions.note_of(&self.name)
    }

    fn acknowledge_noting(&self, place: Place, note: Bytes) {
        self.delivered.skip_to(place);
        self.shared.positions.acknowledge(&self.name, place, Some(note));
    }

    fn timelines(&self) -> Timelines {
        self.timelines.clone()
    }

    fn retained_bytes(&self) -> u64 {
        self.shared.stream.retained_bytes(self.acknowledged().next)
    }

    fn pinned_bytes(&self) -> u64 {
        self.shared.stream.pinned_bytes(self.acknowledged().next).max(self.retained_bytes())
    }

    fn stored(&self) -> BTreeMap<u64, Bytes> {
        self.values.of(&self.name)
    }

    async fn store(&mut self, values: &[(u64, Bytes)]) -> Result<(), StoreError> {
        if self.is_deposed(*self.head.borrow()) {
            return Err(StoreError::NotLeader);
        }
        self.store_values(values).await
    }

    fn publish_dead_letters(&self, content: &[u8]) -> std::io::Result<()> {
        dead_letter_file::replace(&self.shared.store, &self.name, content)
    }

    async fn ended(&mut self) {
        let mut head = self.shared.log.head();
        loop {
            let now = *head.borrow_and_update();
            if now.has_ended || self.is_deposed(now) || head.changed().await.is_err() {
                return self.delivered.is_stopped.store(true, Ordering::Relaxed);
            }
        }
    }
}
