//! The view of one partition: the state that its indexer shares with searches, backups and other replicas.

mod delta_sender;
pub(crate) mod query;
pub(crate) mod report;
mod sender;
mod snapshots;
pub(crate) mod sources;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use skep_env::watch;
use skep_protocol::PartitionId;
use tokio::sync::oneshot;
use tokio::time::Instant;

use self::delta_sender::DeltaSender;
use self::report::{Phase, Progress, Report};
use self::sender::SnapshotSender;
use self::snapshots::Held;
use self::sources::Sources;
use crate::batch::changes::Changes;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::error::{ErasureError, ViewError};
use crate::limits::{SEARCHED_LATELY, STALL_TIMEOUT};
use crate::schema::coverage::{Coverage, Durable, Gap, Inventory};

/// An open database with its position, coverage and pending requests.
#[derive(Debug, Default)]
pub(crate) struct Partition {
    pub(crate) number: PartitionId,
    pub(crate) database: Database,
    /// The position up to which the database is searchable; `None` while it is seeded.
    written: watch::Sender<Option<u64>>,
    /// The index of the first unwritten entry.
    next_entry: AtomicU64,
    pub(crate) sources: Mutex<Sources>,
    /// The commit position when the first search arrived.
    first_seen: OnceLock<u64>,
    last_search: Mutex<Option<Instant>>,
    /// The position up to which writes were deferred because nobody had searched recently.
    deferred: AtomicU64,
    /// A cache of the stored coverage, which is read without waiting for the writer.
    coverage: Mutex<Coverage>,
    /// Another replica has history that this one lacks.
    is_outdone: AtomicBool,
    /// The gaps that every other replica has confirmed it cannot fill.
    shared_gaps: Mutex<Vec<Gap>>,
    /// The last write found the disk full.
    is_blocked: AtomicBool,
    /// Its files were replaced or removed.
    is_closed: AtomicBool,
    /// Estimated size of the log that is committed and not written here.
    pub(crate) backlog_bytes: AtomicU64,
    /// The read position, the estimated bytes per record, and the time of that sample; `None` while reading is stalled.
    pub(crate) reading: Mutex<Option<(u64, u64, Instant)>>,
    /// The snapshot for a backup.
    held: Mutex<Option<Held>>,
    /// Reported to operators.
    progress: Mutex<Progress>,
    /// The highest position that a search waits for.
    wanted: watch::Sender<u64>,
    /// The log has a gap after the written position, and nothing has filled it yet.
    has_gap: watch::Sender<bool>,
    /// Serves snapshots to other replicas.
    sender: SnapshotSender,
    delta_sender: DeltaSender,
    /// The log that the database had at its last flush.
    pub(crate) durable: Mutex<Durable>,
    /// The change feed for the console.
    pub(crate) changes: Changes,
    /// As of the last maintenance.
    pub(crate) expiry: Mutex<Option<crate::retention::expiry::ExpiryStatus>>,
    /// A request for an erasure, until the indexer takes it.
    pub(crate) erasure: Mutex<Option<ErasureReply>>,
    /// The indexer is to acknowledge the log without its usual pause.
    pub(crate) is_flush_requested: AtomicBool,
    /// The other replicas are to do so too.
    pub(crate) is_release_requested: AtomicBool,
}

/// Receives the result of an erasure.
pub(crate) type ErasureReply = oneshot::Sender<Result<(), ErasureError>>;

impl Partition {
    pub(crate) fn new(number: PartitionId, database: Database) -> Result<Self, ViewError> {
        let written = database.written()?;
        Ok(Self {
            number,
            coverage: Mutex::new(database.coverage()?),
            database,
            written: watch::Sender::new(searchable(written)),
            next_entry: AtomicU64::new(written.next_entry),
            changes: Changes::after(written.position),
            ..Self::default()
        })
    }

    /// The position up to which everything is written; 0 while it is rebuilt.
    pub(crate) fn position(&self) -> u64 {
        self.written.borrow().unwrap_or_default()
    }

    pub(crate) fn next_entry(&self) -> u64 {
        self.next_entry.load(Ordering::SeqCst)
    }

    /// Its status for operators.
    pub(crate) fn report(&self) -> Report {
        let phase = match *self.written.borrow() {
            _ if self.is_blocked() => Phase::Stopped(ViewError::NoSpace.to_string()),
            // Searches fail from the failed read on, but the recovery begins only with the next maintenance.
            _ if self.database.is_damaged() => Phase::Seeding,
            Some(position) if !self.has_gap() && !self.is_outdone() => Phase::Searchable(position),
            Some(_) | None => Phase::Seeding,
        };
        let is_incomplete = !self.coverage().is_complete() || self.is_outdone();
        let progress = Progress { is_incomplete, ..*self.progress.lock() };
        Report { partition: self.number, phase, progress }
    }

    pub(crate) fn coverage(&self) -> Coverage {
        self.coverage.lock().clone()
    }

    pub(crate) fn reload_coverage(&self) -> Result<(), ViewError> {
        *self.coverage.lock() = self.database.coverage()?;
        Ok(())
    }

    /// Its coverage if it skipped the log up to a position.
    pub(crate) fn coverage_with_gap(&self, last: u64) -> Result<Coverage, ViewError> {
        let (written, coverage) = (self.database.written()?, self.coverage());
        // An interrupted catch-up has kept its position.
        let interrupted =
            coverage.gaps.last().filter(|_| written.is_seeding && written.position == 0);
        let after = interrupted.map_or(written.position, |gap| gap.after);
        Ok(coverage.with_gap(Gap { after, last }))
    }

    /// Its description for other replicas.
    pub(crate) fn inventory(&self) -> Inventory {
        // First the positions: a gap is recorded before they pass it.
        let (written, durable) = (*self.written.borrow(), *self.durable.lock());
        let needs_space = self.sources.lock().needs_space;
        Inventory {
            coverage: self.coverage(),
            bytes: self.progress.lock().bytes,
            is_rebuilding: written.is_none() || self.has_gap() || self.database.is_damaged(),
            is_outdone: self.is_outdone(),
            are_gaps_confirmed: self.are_gaps_confirmed(),
            needs_space,
            durable: Some(durable),
        }
    }

    pub(crate) fn is_outdone(&self) -> bool {
        self.is_outdone.load(Ordering::SeqCst)
    }

    pub(crate) fn set_outdone(&self, is_outdone: bool) {
        self.is_outdone.store(is_outdone, Ordering::SeqCst);
    }

    /// Every other replica has confirmed that it cannot fill these gaps.
    pub(crate) fn confirm_gaps(&self, gaps: Vec<Gap>) {
        *self.shared_gaps.lock() = gaps;
    }

    /// Whether no other replica can fill any of its gaps.
    pub(crate) fn are_gaps_confirmed(&self) -> bool {
        let gaps = self.coverage().gaps;
        gaps.is_empty() || gaps == *self.shared_gaps.lock()
    }

    /// The estimated size of the unread log up to `committed`; `None` unless the view is reading it.
    pub(crate) fn unread_bytes(&self, committed: u64) -> Option<u64> {
        let is_reading = !self.is_blocked() && !self.has_gap() && !self.is_outdone();
        // A thread that is blocked cannot report its stall.
        let (position, record_bytes, _) =
            self.reading.lock().filter(|(.., at)| is_reading && at.elapsed() <= STALL_TIMEOUT)?;
        Some(committed.saturating_sub(position).saturating_mul(record_bytes))
    }

    pub(crate) fn is_blocked(&self) -> bool {
        self.is_blocked.load(Ordering::Relaxed)
    }

    /// Records that a write found the disk full, while the log is committed up to `committed`.
    pub(crate) fn block(&self, committed: u64) {
        self.release_snapshots(false, false);
        let behind_records = committed.saturating_sub(self.position());
        self.note(|progress| progress.behind_records = behind_records);
        if behind_records > 0 && !self.is_blocked.swap(true, Ordering::Relaxed) {
            tracing::error!(partition = self.number, reason = %ViewError::NoSpace, "the view cannot write");
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::SeqCst)
    }

    /// Its files are about to be replaced or removed. Searches that wait or run fail, and are repeated.
    pub(crate) fn close(&self) {
        self.is_closed.store(true, Ordering::SeqCst);
        self.note_gap(true);
        *self.held.lock() = None;
        self.delta_sender.release();
        self.database.close();
    }

    /// Updates the reported progress.
    pub(crate) fn note(&self, note: impl FnOnce(&mut Progress)) {
        note(&mut self.progress.lock());
    }

    /// Whether the log has an unfilled gap after the written position.
    pub(crate) fn has_gap(&self) -> bool {
        *self.has_gap.borrow()
    }

    /// Sets [`Self::has_gap`].
    pub(crate) fn note_gap(&self, has_gap: bool) {
        self.has_gap.send_replace(has_gap);
    }

    /// Registers a search, and returns the position that it must see: the commit position at the first search, or that of a
    /// deferred write.
    pub(crate) fn begin_search(&self, committed: u64) -> u64 {
        *self.last_search.lock() = Some(Instant::now());
        let deferred = if self.is_blocked() { 0 } else { self.deferred.load(Ordering::SeqCst) };
        deferred.max(*self.first_seen.get_or_init(|| committed))
    }

    /// Whether the write of the log up to this position may wait for the next search.
    pub(crate) fn defer(&self, position: u64) -> bool {
        let is_idle = self.last_search.lock().is_none_or(|last| last.elapsed() > SEARCHED_LATELY);
        if is_idle {
            self.deferred.store(position, Ordering::SeqCst);
        }
        is_idle
    }

    /// Notifies the indexer when a search waits for a position.
    pub(crate) fn wanted(&self) -> watch::Receiver<u64> {
        self.wanted.subscribe()
    }

    /// Whether a search waits for a position that is not written yet.
    pub(crate) fn is_awaited(&self) -> bool {
        *self.wanted.borrow() > self.written.borrow().unwrap_or_default()
    }

    /// Makes a batch searchable.
    pub(crate) fn write(&self, batch: &Batch, written: Watermark) -> Result<(), ViewError> {
        self.database.write(batch, written)?;
        self.publish(batch, written)
    }

    /// Makes a batch visible to searches, after the database has committed it.
    pub(crate) fn publish(&self, batch: &Batch, written: Watermark) -> Result<(), ViewError> {
        if batch.is_purge {
            self.reload_coverage()?;
            self.set_outdone(false);
        }
        self.is_blocked.store(false, Ordering::Relaxed);
        self.changes.written(written.position, batch.touched.clone());
        self.next_entry.store(written.next_entry, Ordering::SeqCst);
        self.written.send_replace(searchable(written));
        Ok(())
    }

    /// Requests that the log up to a position be written without delay.
    pub(crate) fn want(&self, position: u64) {
        self.wanted.send_if_modified(|wanted| {
            let is_more = position > *wanted;
            *wanted = (*wanted).max(position);
            is_more
        });
    }

    /// Asks the indexer to erase what has been deleted.
    pub(crate) fn request_erasure(&self) -> oneshot::Receiver<Result<(), ErasureError>> {
        let (reply, result) = oneshot::channel();
        *self.erasure.lock() = Some(reply);
        self.wanted.send_if_modified(|_| true);
        result
    }

    pub(crate) fn request_flush(&self, on_all_replicas: bool) {
        self.is_release_requested.fetch_or(on_all_replicas, Ordering::SeqCst);
        self.is_flush_requested.store(true, Ordering::SeqCst);
        self.wanted.send_if_modified(|_| true);
    }

    /// Waits until the view is searchable up to a position.
    pub(crate) async fn wait_for(&self, position: u64, timeout: Duration) -> Result<(), ViewError> {
        let has = |written: &Option<u64>| written.is_some_and(|written| written >= position);
        let mut written = self.written.subscribe();
        let before = *written.borrow_and_update();
        if has(&before) {
            return Ok(());
        }
        if self.is_blocked() {
            return Err(ViewError::NoSpace);
        }
        self.want(position);
        let mut has_gap = self.has_gap.subscribe();
        let written = async {
            tokio::select! {
                biased;
                written = written.wait_for(has) => written.is_ok(),
                // The view fetches from another replica, and this database may be replaced.
                _ = has_gap.wait_for(|has_gap| *has_gap) => false,
            }
        };
        match tokio::time::timeout(timeout, written).await {
            Ok(true) => Ok(()),
            _ => Err(match *self.written.borrow() {
                Some(has) => ViewError::Behind { partition: self.number, has, wanted: position },
                None => ViewError::Seeding(self.number),
            }),
        }
    }
}

/// The position up to which a database is searchable.
fn searchable(written: Watermark) -> Option<u64> {
    (!written.is_seeding).then_some(written.position)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn nobody_waits_for_what_is_there() {
        let partition = Partition::new(1, Database::in_memory().unwrap()).unwrap();
        assert!(!partition.is_awaited());
        assert!(partition.wait_for(5, Duration::ZERO).await.is_err());
        assert!(partition.is_awaited());
        let written = Watermark { next_entry: 1, position: 5, is_seeding: false };
        partition.write(&Batch::default(), written).unwrap();
        assert!(!partition.is_awaited());
    }

    #[tokio::test(start_paused = true)]
    async fn a_search_sees_what_was_deferred_and_ends_deferring_for_a_while() {
        let partition = Partition::new(1, Database::in_memory().unwrap()).unwrap();
        assert_eq!(partition.begin_search(3), 3);
        assert!(!partition.defer(7));
        assert_eq!(partition.begin_search(7), 3);
        tokio::time::advance(2 * SEARCHED_LATELY).await;
        assert!(partition.defer(9));
        assert_eq!(partition.begin_search(12), 9);
        partition.block(12);
        assert_eq!(partition.begin_search(12), 3, "a full disk still serves what is written");
    }
}
