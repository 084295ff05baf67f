//! The indexer: reads the committed log of one partition, folds it into batches, writes them, and acknowledges the log.

mod erasure;
mod format;
mod gaps;
mod lag;
mod maintenance;
mod quorum;
mod reader;
mod release;
pub(crate) mod witness;
mod zones;

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use skep_env::knob;
use skep_feed::{Entry, Feed, News, Place};
use skep_protocol::codec::{Slot, Unread};
use skep_protocol::{CheckpointIntent, FeatureLevel, Payload, PurgeIntent};
use tokio::time::{Instant, sleep_until};

use self::lag::Lag;
use self::maintenance::Maintenance;
use self::quorum::{Quorum, Responses};
use crate::batch::changes::Touched;
use crate::batch::{Batch, Watermark};
use crate::database::Replacement;
use crate::error::ViewError;
use crate::files::{StagedFile, UPGRADED};
use crate::limits::{
    ACKNOWLEDGE_PAUSE, BYTES_WAITING_MAX, LINGER, LINGER_BYTES_MAX, LINGER_DEFERRED,
    RECORD_BYTES_MIN, ROWS_DEFERRED_MAX, ROWS_DEFERRED_MIN, ROWS_WAITING_MAX, SPACE_TIGHT_BYTES,
    STALL_TIMEOUT, WRITE_PAUSE, WRITE_PAUSE_DEFERRED,
};
use crate::partition::Partition;
use crate::recovery::audit;
use crate::recovery::repair::{Donor, Repair};
use crate::retention::erasure::set_erases_documents;
use crate::view::View;
use crate::write::fold::{fold, fold_siblings, is_relevant};
use crate::write::steps::recorder::Recorder;

/// Work that runs concurrently with the reading of the log.
type Task<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// The event loop that writes to one database.
pub(crate) struct Indexer<'a> {
    partition: Arc<Partition>,
    feed: &'a mut dyn Feed,
    batch: Batch,
    recorder: Recorder,
    place: Place,
    /// `place` is in the middle of the entry that follows this position. The feed only knows whole entries.
    entry_after: Option<u64>,
    /// The database has to be seeded from the state before it can apply the log.
    is_seeding: bool,
    /// When the oldest unwritten entry was read.
    since: Option<Instant>,
    /// The batch is old or large enough to be written, and waits because nobody searches.
    is_deferred: bool,
    /// The place up to which the database is durable.
    flushed: Place,
    /// When the last flush was attempted.
    flushed_at: Instant,
    quorum: Quorum,
    /// The next poll of the other replicas.
    poll: Task<Responses>,
    /// It has begun, so a flush must not restart it.
    is_polling: bool,
    /// An erasure waits for the log to be released up to here.
    urgent_until: Place,
    /// An interrupted copy may have left its file.
    may_have_download: bool,
    maintenance: Maintenance,
    lag: Lag,
    /// As of the last maintenance; see [`SPACE_TIGHT_BYTES`].
    is_space_tight: bool,
    /// The log is not read before this time, unless a search waits.
    linger_until: Option<Instant>,
    /// Recently read bytes and records; their ratio estimates the size of the backlog.
    sample: (u64, u64),
    /// When the last entries were read and applied.
    read_at: Instant,
    repair: Task<(Repair, Donor)>,
    /// The database has no checksums, and no attempt to add them was made yet; or an erasure needs it rewritten.
    needs_upgrade: bool,
    /// While it runs nothing is acknowledged: the rewritten database continues at an earlier position.
    upgrade: Option<Task<Result<StagedFile, ViewError>>>,
    view: &'a View,
}

/// Why the indexer has stopped.
pub(crate) enum End {
    /// The feed has ended.
    Feed,
    /// Another database is to replace this one.
    Replaced(Replacement),
    /// A transfer has changed the rows and the position of the database.
    Changed,
}

impl<'a> Indexer<'a> {
    pub(crate) fn new(
        partition: Arc<Partition>,
        view: &'a View,
        feed: &'a mut dyn Feed,
    ) -> Result<Self, ViewError> {
        let Watermark { next_entry, position, is_seeding } = partition.database.written()?;
        let place = Place { next: next_entry, position };
        let lag = Lag::new(partition.clone());
        let maintenance = Maintenance::new(partition.clone(), view)?;
        partition
            .database
            .transact(|it| set_erases_documents(it, view.config().erases_documents))?;
        Ok(Self {
            repair: start_repair(view, &partition)?,
            needs_upgrade: !view.is_in_memory() && !partition.database.has_checksums,
            upgrade: None,
            entry_after: partition.database.entry_after()?,
            recorder: partition
                .database
                .transact(|it| Recorder::load(it, &view.config().variable_history))?,
            partition,
            feed,
            batch: Batch::default(),
            place,
            is_seeding,
            since: None,
            is_deferred: false,
            flushed: Place::default(),
            flushed_at: Instant::now(),
            quorum: Quorum::default(),
            poll: Box::pin(std::future::pending()),
            is_polling: false,
            urgent_until: Place::default(),
            may_have_download: true,
            maintenance,
            lag,
            is_space_tight: false,
            linger_until: None,
            sample: (0, 0),
            read_at: Instant::now(),
            view,
        })
    }

    /// Runs until the feed ends or the database is to be replaced.
    pub(crate) async fn run(mut self) -> Result<End, ViewError> {
        let mut wanted = self.partition.wanted();
        loop {
            wanted.borrow_and_update();
            if self.partition.is_closed() {
                return Err(ViewError::Closed);
            }
            if self.is_due() {
                self.write()?;
            }
            let request = self.partition.erasure.lock().take();
            request.map_or(Ok(()), |reply| self.begin_erasure(reply))?;
            if self.partition.is_flush_requested.swap(false, Ordering::SeqCst) {
                let is_urgent = self.partition.is_release_requested.swap(false, Ordering::SeqCst);
                self.acknowledge(is_urgent)?;
            }
            let pause = if self.is_deferred { WRITE_PAUSE_DEFERRED } else { knob!(WRITE_PAUSE) };
            let write_at = self.since.map_or_else(never, |since| since + pause);
            let acknowledge_at = match self.flushed_at {
                _ if self.flushed == self.place => never(),
                last if self.is_space_tight => last + knob!(WRITE_PAUSE),
                last => last + knob!(ACKNOWLEDGE_PAUSE),
            };
            let position = self.entry_after.unwrap_or(self.place.position);
            let lingers = self.linger_until.filter(|_| !self.partition.is_awaited());
            let upgraded = async {
                match &mut self.upgrade {
                    Some(upgrade) => upgrade.await,
                    None => std::future::pending().await,
                }
            };
            let end = tokio::select! {
                biased;
                () = sleep_until(write_at) => None,
                () = sleep_until(acknowledge_at) => self.acknowledge(false).map(|()| None)?,
                () = sleep_until(self.maintenance.due()) => self.maintain().map(|()| None)?,
                (repair, donor) = &mut self.repair => self.repair_from(repair, donor).await?,
                responses = &mut self.poll => {
                    self.polled(&responses);
                    None
                }
                staged = upgraded => self.upgraded(staged),
                news = self.feed.next(Place { position, ..self.place }), if lingers.is_none() => match news {
                    Some(news) => self.handle_news(news).await?,
                    None => break,
                },
                () = sleep_until(lingers.unwrap_or(write_at)), if lingers.is_some() => {
                    self.linger_until = None;
                    None
                }
                _ = wanted.changed() => None,
            };
            if let Some(end) = end {
                return Ok(end);
            }
            self.measure_backlog();
            if self.feed.committed() > self.place {
                // While the log always has entries nothing here waits, and the runtime would not advance its timers.
                tokio::task::yield_now().await;
            }
        }
        self.flush()?;
        // A stopping node no longer knows its peers.
        if self.view.peers().is_none() {
            self.release();
        }
        Ok(End::Feed)
    }

    /// Continues with the rows and the position that an unfinished transfer has left.
    fn reload(&mut self) -> Result<(), ViewError> {
        let database = &self.partition.database;
        let Watermark { next_entry, position, is_seeding } = database.written()?;
        (self.place, self.is_seeding) = (Place { next: next_entry, position }, is_seeding);
        self.entry_after = database.entry_after()?;
        self.recorder =
            database.transact(|it| Recorder::load(it, &self.view.config().variable_history))?;
        self.maintenance = Maintenance::new(self.partition.clone(), self.view)?;
        Ok(())
    }

    fn measure_backlog(&mut self) {
        let committed = self.feed.committed().position;
        self.lag.update(committed, self.place.position);
        let (bytes, records) = self.sample;
        let unwritten = committed.saturating_sub(self.partition.position());
        let record_bytes = (bytes / records.max(1)).max(RECORD_BYTES_MIN);
        self.partition
            .backlog_bytes
            .store(unwritten.saturating_mul(record_bytes), Ordering::Relaxed);
        let is_stalled = committed > self.place.position && self.read_at.elapsed() > STALL_TIMEOUT;
        *self.partition.reading.lock() =
            (!is_stalled).then_some((self.place.position, record_bytes, Instant::now()));
        if records > ROWS_WAITING_MAX as u64 {
            self.sample = (bytes / 2, records / 2);
        }
    }

    fn maintain(&mut self) -> Result<(), ViewError> {
        // An instance must not expire between two of its tables in an interrupted catch-up.
        let is_catching_up = self.is_seeding && self.place.position > 0;
        if is_catching_up && self.view.free_bytes() >= SPACE_TIGHT_BYTES {
            self.maintenance.postpone();
            return Ok(());
        }
        self.maintenance.run()?;
        if self.since.is_none() && self.flushed == self.place {
            // An idle partition keeps no buffers.
            self.batch = Batch::default();
        }
        self.is_space_tight = self.view.free_bytes() < SPACE_TIGHT_BYTES;
        self.release();
        self.upgrade_format()
    }

    async fn handle_news(&mut self, news: News) -> Result<Option<End>, ViewError> {
        // A broker with a new disk may create its database before it learns that the cluster is at level 1.
        if self.place.position == 0
            && !self.is_seeding
            && self.view.feature_level() == FeatureLevel::V1
            && !self.partition.database.allows_rollback()
            && self.partition.database.since()?.is_none()
            && let Some(path) = self.view.path(self.partition.number)
        {
            let empty = StagedFile::create(&path, UPGRADED)?;
            return Ok(Some(End::Replaced(Replacement::File(empty))));
        }
        match news {
            // A salvage or an interrupted catch-up lacks rows, although the log may have no gap.
            News::Entries(_) if self.is_seeding => {
                return self.handle_gap(self.feed.acknowledged()).await;
            }
            News::Entries(entries) => {
                let mut slot = Slot::default();
                for entry in &entries {
                    self.take(entry, &mut slot)?;
                    // Records may share a value, so a short read can be a large batch.
                    if self.batch.bytes > BYTES_WAITING_MAX {
                        self.write()?;
                    }
                }
                self.read_at = Instant::now();
                let bytes: usize = entries.iter().map(|entry| entry.batch.len()).sum();
                let is_current = bytes < LINGER_BYTES_MAX && self.feed.committed() <= self.place;
                let linger = if self.is_deferred { LINGER_DEFERRED } else { LINGER };
                self.linger_until = is_current.then(|| Instant::now() + linger);
            }
            // The compacted entries had no records, so nothing is missing.
            News::Gap(place) if place.position <= self.place.position && !self.is_seeding => {
                (self.place.next, self.entry_after) = (place.next, None);
                self.since.get_or_insert_with(Instant::now);
            }
            News::Gap(place) => return self.handle_gap(place).await,
        }
        Ok(None)
    }

    fn is_due(&mut self) -> bool {
        let age = self.since.map(|since| since.elapsed());
        let is_late = age.is_some_and(|age| age >= knob!(WRITE_PAUSE));
        let is_large = self.batch.len() > knob!(ROWS_WAITING_MAX);
        self.is_deferred = (is_late || is_large)
            && age.is_some_and(|age| age < WRITE_PAUSE_DEFERRED)
            && (self.rows_deferred_min()..=ROWS_DEFERRED_MAX).contains(&self.batch.len())
            // The reserve of a full disk has room only for the WAL of a small batch.
            && !(is_large && self.is_space_tight)
            // A search waits for deferred rows, and none is written while an index is built.
            && self.maintenance.is_indexed()
            // The items of a batch operation may cost far more than their rows.
            && self.batch.batch_items.is_empty()
            && self.partition.defer(self.place.position);
        ((is_late || is_large) && !self.is_deferred)
            || self.batch.bytes > BYTES_WAITING_MAX
            || self.partition.is_awaited()
    }

    fn rows_deferred_min(&self) -> usize {
        knob!(ROWS_DEFERRED_MIN).div_ceil(self.view.partition_count().max(1) as usize)
    }

    fn take(&mut self, entry: &Entry, slot: &mut Slot) -> Result<(), ViewError> {
        if self.since.is_none() && self.partition.changes.is_polled() {
            self.batch.touched = Some(Touched::default());
        }
        let bytes_before = self.batch.bytes;
        self.sample.1 += entry.position.saturating_sub(self.place.position);
        let entry_after = self.entry_after.take().unwrap_or(self.place.position);
        let mut unread = Unread::of(entry.batch.clone());
        loop {
            let (batch, place, recorder) = (&mut self.batch, self.place, &self.recorder);
            let record = unread.lend(slot, |outline| {
                // The feed may repeat an entry. The database has all records up to `place`.
                let is_new = outline.position > place.position;
                if is_new {
                    batch.note_time(outline.timestamp_ms);
                }
                is_new && (is_relevant(outline) || recorder.wants(outline))
            })?;
            let Some(record) = record else { break };
            if let Payload::Purge(PurgeIntent::Purged, _) = &record.payload
                && self.view.config().erases_documents
            {
                // A purge discards the unwritten rows, and only written instances take their documents along.
                self.end_batch_within(entry, entry_after, record.position - 1);
                self.write()?;
            }
            self.recorder.record(&mut self.batch, record);
            fold(&mut self.batch, record);
            if let Payload::Variable(_, first) = &record.payload
                && !self.recorder.records_definition(first.process_definition_key)
            {
                fold_siblings(&mut self.batch, first, &mut unread);
            }
            if let Payload::Checkpoint(CheckpointIntent::Created, value) = &record.payload
                && !self.view.is_marker(value.checkpoint_id)
            {
                // A backup includes the records up to here, and none that follow in the same entry.
                self.end_batch_within(entry, entry_after, record.position);
                let (batch, written) = self.take_batch();
                self.partition.write_and_hold(&batch, written)?;
            }
        }
        self.sample.0 +=
            entry.batch.len().max(self.batch.bytes.saturating_sub(bytes_before)) as u64;
        self.place = entry.end();
        self.since.get_or_insert_with(Instant::now);
        Ok(())
    }

    fn take_batch(&mut self) -> (Batch, Watermark) {
        (self.since, self.is_deferred) = (None, false);
        self.recorder.finish(&mut self.batch);
        let batch = std::mem::take(&mut self.batch);
        self.maintenance.written(&batch);
        let Place { next: next_entry, position } = self.place;
        (batch, Watermark { next_entry, position, is_seeding: false })
    }

    /// Ends the batch at a position inside an entry. `entry_after` is the last position before that entry.
    fn end_batch_within(&mut self, entry: &Entry, entry_after: u64, position: u64) {
        self.place = Place { next: entry.index, position };
        self.batch.entry_after = Some(entry_after);
        self.since.get_or_insert_with(Instant::now);
    }

    fn write(&mut self) -> Result<(), ViewError> {
        if self.since.is_none() {
            return Ok(());
        }
        self.view.release_snapshots(&self.partition, false);
        self.advance_schema()?;
        let (batch, written) = self.take_batch();
        self.partition.write(&batch, written)?;
        self.batch = batch.recycled();
        Ok(())
    }
}

fn start_repair(
    view: &View,
    partition: &Arc<Partition>,
) -> Result<Task<(Repair, Donor)>, ViewError> {
    let unaudited = audit::pending(&partition.database)?;
    Ok(Box::pin(Repair::new(view.clone(), partition.clone(), unaudited).find_donor()))
}

/// A deadline for a timer that is not armed.
fn never() -> Instant {
    const DAY: Duration = Duration::from_secs(24 * 60 * 60);
    Instant::now() + DAY
}
