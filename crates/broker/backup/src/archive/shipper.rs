//! Ships the committed log of each partition to the archive.
//!
//! The shipper is a leader-only log reader, like an exporter: its position is replicated, the log is retained until it
//! is shipped, and a new leader resumes at the end of a stored segment.

use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use bytes::Bytes;
use skep_broker_api::{BackupStore, InvariantMonitor};
use skep_feed::{Entry, Feed, News, Place, Reader, Reading, RunsOn};
use skep_protocol::codec::Unread;
use skep_protocol::{CheckpointIntent, EntryId, Payload, ValueType};
use tokio::time::Instant;

use crate::archive::segment::Segment;
use crate::archive::{Archive, Ownership};
use crate::format::log_file;
use crate::format::part_folder;
use crate::limits;
use crate::owner::{ClusterFacts, ClusterSource};

/// The log reader that uploads the log to the archive.
#[derive(Clone)]
pub struct Shipper {
    /// The backup store.
    pub store: Arc<dyn BackupStore>,
    /// The cluster's identity and size, once it has formed.
    pub cluster: ClusterSource,
    /// The longest time that a record waits for its segment.
    pub interval: Duration,
    /// Free space on the data disk, in bytes.
    pub free_bytes: Arc<dyn Fn() -> u64 + Send + Sync>,
    /// Records a segment that violates an invariant.
    pub invariants: InvariantMonitor,
}

impl Shipper {
    /// Its name as a log reader.
    pub const NAME: &str = "backup-archive";
}

impl fmt::Debug for Shipper {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shipper").field("store", &self.store).finish_non_exhaustive()
    }
}

impl Reader for Shipper {
    fn name(&self) -> &str {
        Self::NAME
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Leaders
    }

    fn read(&self, feed: Box<dyn Feed>) -> Reading {
        let previous = <[u8; 4]>::try_from(&feed.noted()[..]).map_or(0, u32::from_le_bytes);
        let open = OpenSegment::at(feed.acknowledged(), previous);
        let shipping = Shipping { shipper: self.clone(), feed, open };
        Box::pin(async move { _ = shipping.run().await })
    }
}

/// The entries that are not shipped yet.
struct OpenSegment {
    after: u64,
    previous: u32,
    end: Place,
    last_entry: EntryId,
    bytes: Vec<u8>,
    entries: u64,
    /// When it got its first record.
    since: Option<Instant>,
}

impl OpenSegment {
    fn at(place: Place, previous: u32) -> Self {
        Self {
            after: place.position,
            previous,
            end: place,
            last_entry: EntryId { term: 0, index: 0 },
            bytes: log_file::header(),
            entries: 0,
            since: None,
        }
    }

    fn add(&mut self, entry: &Entry) {
        self.last_entry = EntryId { term: entry.term, index: entry.index };
        self.bytes.extend(log_file::entry(self.last_entry, &entry.batch));
        (self.end, self.entries) = (entry.end(), self.entries + 1);
        if entry.position > self.after {
            self.since.get_or_insert_with(Instant::now);
        }
    }
}

/// Id and position of the last checkpoint in a batch.
fn checkpoint_in(batch: &Bytes) -> Option<(u64, u64)> {
    let (mut unread, mut found) = (Unread::of(batch.clone()), None);
    while let Ok(Some(record)) = unread.next(|it| it.value_type == ValueType::Checkpoint as u8) {
        if let Payload::Checkpoint(CheckpointIntent::Created, value) = &record.payload {
            found = Some((value.checkpoint_id, record.position));
        }
    }
    found
}

/// The shipper's state during one term as leader. Its methods return `None` when it has to stop.
struct Shipping {
    shipper: Shipper,
    feed: Box<dyn Feed>,
    open: OpenSegment,
}

impl Shipping {
    async fn run(mut self) -> Option<()> {
        loop {
            let due = self.open.since.and_then(|it| it.checked_add(self.shipper.interval));
            let news = tokio::select! {
                biased;
                () = tokio::time::sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => None,
                news = self.feed.next(self.open.end) => Some(news?),
            };
            match news {
                None => self.ship((0, 0)).await?,
                Some(News::Entries(entries)) => self.take(&entries).await?,
                // Only entries without records were compacted, so the chain is intact.
                Some(News::Gap(place)) if place.position == self.open.end.position => {
                    self.open.end = place;
                }
                Some(News::Gap(place)) => {
                    if self.open.end.position > 0 {
                        let partition = self.feed.partition();
                        tracing::warn!(
                            partition,
                            "the archived log has a gap; the next backup is a full one"
                        );
                    }
                    self.restart_at(place);
                }
            }
        }
    }

    async fn take(&mut self, entries: &[Entry]) -> Option<()> {
        for entry in entries {
            if entry.index < self.open.end.next {
                continue;
            }
            self.open.add(entry);
            let checkpoint = checkpoint_in(&entry.batch);
            let is_full = self.open.bytes.len() >= limits::ARCHIVE_SEGMENT_BYTES;
            if checkpoint.is_some() || (is_full && self.open.since.is_some()) {
                self.ship(checkpoint.unwrap_or_default()).await?;
            }
        }
        Some(())
    }

    /// Breaks the chain. The next backup is a full one.
    fn restart_at(&mut self, place: Place) {
        self.open = OpenSegment::at(place, 0);
        self.feed.acknowledge_noting(place, Bytes::new());
    }

    async fn ship(&mut self, checkpoint: (u64, u64)) -> Option<()> {
        let (partition, open) = (self.feed.partition(), &mut self.open);
        open.bytes.extend(log_file::footer(open.entries));
        let segment = Segment {
            after: open.after,
            position: open.end.position,
            last_entry: open.last_entry,
            checkpoint,
            bytes: open.bytes.len() as u64,
            previous: open.previous,
            checksum: crc32c::crc32c_append(open.previous, &open.bytes),
            started_ms: 0,
        };
        if let Err(violation) = self.shipper.invariants.check(|| segment.assert_invariants()) {
            // Stopping would retain the log, and a restart would build the same segment again.
            tracing::error!(partition, %violation, "a log segment is not archived; the next backup is a full one");
            self.restart_at(self.open.end);
            return Some(());
        }
        let mut has_warned = false;
        loop {
            match self.upload(&segment) {
                Some(Ok(())) => break,
                Some(Err(error)) if !std::mem::replace(&mut has_warned, true) => {
                    tracing::warn!(partition, %error, "cannot archive the log; it is retained, and the upload is retried");
                }
                _ => {}
            }
            let retained = self.feed.pinned_bytes();
            if retained > (self.shipper.free_bytes)() {
                tracing::error!(
                    partition,
                    retained,
                    "the unarchived log would fill the disk and is released; restore points resume after the next full backup"
                );
                self.restart_at(self.feed.committed());
                return Some(());
            }
            if tokio::time::timeout(limits::ARCHIVE_RETRY_PAUSE, self.feed.ended()).await.is_ok() {
                return None;
            }
        }
        let note = Bytes::copy_from_slice(&segment.checksum.to_le_bytes());
        self.feed.acknowledge_noting(self.open.end, note);
        self.open = OpenSegment::at(self.open.end, segment.checksum);
        // Yield to the task on this thread that replicates the position.
        tokio::task::yield_now().await;
        Some(())
    }

    /// Uploads the open segment; `None` until the cluster has formed, and while another copy of it owns the archive.
    fn upload(&self, segment: &Segment) -> Option<io::Result<()>> {
        let ClusterFacts { owner, mismatches, .. } = self.shipper.cluster.facts()?;
        if let Some(reason) = mismatches.backups {
            return Some(Err(io::Error::other(reason)));
        }
        match self.shipper.cluster.ownership(&*self.shipper.store, &|| None) {
            // The node reports it, unless it only has yet to learn a new token.
            Ok(Ownership::Foreign(_) | Ownership::Overtaken(_)) => return None,
            Ok(_) => {}
            Err(error) => return Some(Err(error)),
        }
        let segment = Segment { started_ms: owner.lineage.started_ms.cast_unsigned(), ..*segment };
        let archive = Archive::of(&*self.shipper.store, &owner);
        let folder = part_folder(self.feed.partition());
        Some(archive.and_then(|it| it.put(&folder, &segment.name(), &self.open.bytes)))
    }
}

#[cfg(test)]
mod tests {
    use skep_broker_api::{Lineage, Protection};
    use skep_env::MemoryDisk;
    use skep_protocol::{FeatureLevel, PartitionId};

    use super::*;
    use crate::folder_store::FolderStore;
    use crate::owner::Owner;

    struct EmptyFeed;

    #[async_trait::async_trait]
    impl Feed for EmptyFeed {
        fn partition(&self) -> PartitionId {
            1
        }

        fn acknowledged(&self) -> Place {
            Place::default()
        }

        async fn next(&mut self, _after: Place) -> Option<News> {
            None
        }

        fn committed(&self) -> Place {
            Place::default()
        }

        fn acknowledge(&self, _place: Place) {}
    }

    #[tokio::test]
    async fn a_segment_that_violates_an_invariant_is_recorded_and_breaks_the_chain() {
        let store = Arc::new(FolderStore::new(Arc::new(MemoryDisk::new()), "/backups"));
        let owner = Owner { cluster_id: "c".to_owned(), lineage: Lineage::default() };
        let facts = ClusterFacts {
            mismatches: crate::owner::StoreMismatches::default(),
            writer_tokens: Vec::new(),
            owner: owner.clone(),
            follows_loss: false,
            level: FeatureLevel::LATEST,
            protection: Protection::Open,
            partition_count: 1,
            message_partitions: 1,
            replication_factor: 1,
        };
        let shipper = Shipper {
            store: store.clone(),
            cluster: ClusterSource::default(),
            interval: Duration::MAX,
            free_bytes: Arc::new(|| u64::MAX),
            invariants: InvariantMonitor::default(),
        };
        shipper.cluster.connect(Box::new(move || Some(facts.clone())));
        let open = OpenSegment::at(Place::default(), 0);
        let mut shipping = Shipping { shipper, feed: Box::new(EmptyFeed), open };
        for (index, position, checkpoint) in [(0, 10, (2, 10)), (1, 20, (3, 5)), (2, 30, (5, 30))] {
            shipping.open.add(&Entry { term: 1, index, position, batch: Bytes::new() });
            shipping.ship(checkpoint).await.unwrap();
            assert_eq!(shipping.shipper.invariants.violation().is_some(), index > 0);
        }
        let stored = Archive::of(&*store, &owner).unwrap().segments(1, 0).unwrap();
        assert_eq!(
            Vec::from_iter(stored.iter().map(|it| (it.after, it.position))),
            [(0, 10), (20, 30)]
        );
        assert_eq!(crate::archive::chain(&stored, (2, 10), stored[1]), None);
    }
}
