//! Background maintenance, in small steps between writes: retention, erasure, eviction, compaction, backfills and indexes.
//!
//! Its statements have `LIMIT +?`, because SQLite compiles a statement again whenever a plain `LIMIT ?` is bound.

use std::sync::Arc;

use metrics::{Gauge, gauge};
use skep_protocol::Feature;
use tokio::time::Instant;

use super::erasure::Erasure;
use super::zones::ZoneBackfill;
use crate::aggregate::{documents, rollups, states};
use crate::batch::Batch;
use crate::error::ViewError;
use crate::files::has_room;
use crate::limits::{
    BUSY_MAINTENANCE_PAUSE, IDLE_MAINTENANCE_PAUSE_PER_VIEW, INSTANCES_EXPIRED_EXTRA,
    INSTANCES_EXPIRED_MIN, MAINTENANCE_PAUSE, ROWS_BACKFILLED, ROWS_REMOVED_MIN, ROWS_SWEPT_MIN,
    ROWS_WAITING_MAX, SPACE_LOW_BYTES, TERMS_COMPACTED_MIN, VACUUM_STEPS, WAL_BYTES_KEPT,
};
use crate::partition::{ErasureReply, Partition};
use crate::retention::clock::RetentionClock;
use crate::retention::expiry::Expiry;
use crate::retention::{deleted_definitions, deletion};
use crate::schema::indexes;
use crate::term::clean::Cleaner;
use crate::term::compaction::Compactor;
use crate::view::View;

/// The maintenance schedule and progress of one partition.
pub(crate) struct Maintenance {
    partition: Arc<Partition>,
    expiry: Expiry,
    view: View,
    due: Instant,
    /// Rows that were written since the last pass.
    rows_written: usize,
    /// The process instances among them.
    instances_written: usize,
    /// The last pass removed rows.
    has_removed: bool,
    cleaner: Cleaner,
    compactor: Compactor,
    erasure: Erasure,
    zones: ZoneBackfill,
    /// All optional indexes exist.
    is_indexed: bool,
    /// The warning about eviction has been logged.
    is_warned: bool,
    /// The last pass failed for lack of disk space, which has been logged.
    lacks_space: bool,
    incomplete: Gauge,
    bytes: Gauge,
}

impl Maintenance {
    pub(crate) fn new(partition: Arc<Partition>, view: &View) -> Result<Self, ViewError> {
        let (config, number) = (view.config(), partition.number);
        let clock =
            partition.database.transact(|it| RetentionClock::load(it, config.time.clone()))?;
        Ok(Self {
            partition,
            expiry: Expiry::new(view.retention_settings(), clock),
            view: view.clone(),
            due: Instant::now(),
            rows_written: 0,
            instances_written: 0,
            has_removed: false,
            cleaner: Cleaner::default(),
            compactor: Compactor::default(),
            erasure: Erasure::default(),
            zones: ZoneBackfill::new(number),
            is_indexed: false,
            is_warned: false,
            lacks_space: false,
            incomplete: gauge!("skep_view_incomplete", "partition" => number.to_string()),
            bytes: gauge!("skep_view_bytes", "partition" => number.to_string()),
        })
    }

    /// When the next pass is due.
    pub(crate) fn due(&self) -> Instant {
        self.due
    }

    /// Skips a pass.
    pub(crate) fn postpone(&mut self) {
        self.due = Instant::now() + MAINTENANCE_PAUSE;
    }

    /// Whether all optional indexes exist.
    pub(crate) fn is_indexed(&self) -> bool {
        self.is_indexed
    }

    /// Begins an erasure with the next pass.
    pub(crate) fn erase(&mut self, reply: ErasureReply) {
        self.erasure.begin(reply);
        self.due = Instant::now();
    }

    /// Abandons an erasure: seeding adds variables that its scan would miss, and a purge frees pages without zeroing them.
    pub(crate) fn abandon_erasure(&mut self) {
        self.erasure = Erasure::default();
    }

    /// Accounts for a written batch.
    pub(crate) fn written(&mut self, batch: &Batch) {
        self.due = self.due.min(Instant::now() + MAINTENANCE_PAUSE);
        if batch.is_purge {
            self.abandon_erasure();
        }
        self.erasure.written(batch);
        self.rows_written += batch.len();
        self.instances_written += batch.process_instances.len();
        // Searches wait for a pass, so it removes about one large batch at a time.
        if self.expiry.written(batch) || self.has_removed && self.rows_written >= ROWS_WAITING_MAX {
            self.due = Instant::now();
        }
    }

    /// Runs one pass.
    pub(crate) fn run(&mut self) -> Result<(), ViewError> {
        if self.partition.database.is_damaged() {
            return Err(ViewError::Found);
        }
        self.view.replenish_ballast();
        self.view.release_snapshots(&self.partition, self.erasure.awaits_wal());
        let has_written = self.rows_written > 0;
        let is_more = match self.maintain() {
            // Maintenance that finds no room must not keep the log from being read.
            Err(error) if error.is_no_space() => {
                if !std::mem::replace(&mut self.lacks_space, true) {
                    tracing::warn!(
                        partition = self.partition.number,
                        %error,
                        free_mb = self.view.free_bytes() / 1_000_000,
                        "the view's maintenance has no disk space, so retention and erasure wait; free some space"
                    );
                }
                self.expiry.rescan();
                self.abandon_erasure();
                self.view.release_ballast()
            }
            done => {
                self.lacks_space = false;
                done?
            }
        };
        *self.partition.expiry.lock() = self.expiry.status();
        self.report()?;
        let pause = if is_more {
            BUSY_MAINTENANCE_PAUSE
        } else if has_written || self.has_removed || self.is_warned || !self.is_indexed {
            MAINTENANCE_PAUSE
        } else {
            MAINTENANCE_PAUSE.max(IDLE_MAINTENANCE_PAUSE_PER_VIEW * self.view.partition_count())
        };
        self.due = Instant::now() + pause;
        Ok(())
    }

    /// True when there is more to do.
    fn maintain(&mut self) -> Result<bool, ViewError> {
        // A pass removes a little more than was written since the last one, so retention never falls behind.
        let rows_max = ROWS_REMOVED_MIN + std::mem::take(&mut self.rows_written);
        let instances_max = INSTANCES_EXPIRED_MIN + std::mem::take(&mut self.instances_written);
        let partition = self.partition.clone();
        let database = &partition.database;
        // An instance must not expire before its documents are known.
        let is_scanning = database
            .transact(|it| documents::backfill(it))
            .or_else(|error| if error.is_no_space() { Ok(false) } else { Err(error) })?;
        if is_scanning && self.view.config().erases_documents {
            return Ok(true);
        }
        // Hidden rows slow searches down, so no more are hidden than the sweep removes.
        let instances_max = instances_max + INSTANCES_EXPIRED_EXTRA;
        let backlog = database.transact(|it| deletion::backlog(it, instances_max))?;
        let instances_max = (instances_max - backlog).max(1);
        let is_deleting = database.transact(|it| deleted_definitions::resume(it, instances_max))?;
        if is_deleting {
            self.expiry.note_deletion();
        }
        let is_replicated = self.view.feature_level() >= Feature::RETENTION.level;
        let (is_expiring, removed) = database.transact(|transaction| {
            let expired = self.expiry.run(transaction, is_replicated, (instances_max, rows_max))?;
            // Zeroed pages pass through the WAL, which a nearly full disk has little room for.
            let has_room = self.view.free_bytes() >= SPACE_LOW_BYTES;
            let swept =
                deletion::sweep(transaction, rows_max + usize::from(has_room) * ROWS_SWEPT_MIN)?;
            let is_more = expired.is_more
                || expired.rows >= rows_max
                || deletion::backlog(transaction, 1)? > 0;
            Ok((is_more, expired.rows + swept))
        })?;
        self.has_removed = removed > 0;
        let is_cleaning =
            database.transact(|it| self.cleaner.run(it, removed + database.take_swept()))?;
        let is_removing = is_deleting || is_expiring;
        let is_freeing = self.free_space(is_removing)?;
        let is_erasing = self.erasure.step(database, is_removing)?;
        let is_compacting = self.view.free_bytes() >= SPACE_LOW_BYTES
            && database.transact(|it| self.compactor.run(it, TERMS_COMPACTED_MIN + rows_max))?;
        if database.wal_bytes() > WAL_BYTES_KEPT {
            database.flush_wal()?;
        }
        let is_counting = database.transact(states::count_older)?
            || database.transact(|it| rollups::backfill(it, ROWS_BACKFILLED))?
            || self.zones.step(database, self.view.free_bytes())?;
        if !is_counting {
            self.add_index()?;
        }
        let is_tidying = is_cleaning || is_compacting;
        Ok(is_counting || is_removing || is_freeing || is_tidying || is_erasing || is_scanning)
    }

    /// Adds one missing index, when the disk has room for it, its WAL and its sorting.
    fn add_index(&mut self) -> Result<(), ViewError> {
        let database = &self.partition.database;
        if self.is_indexed || !has_room(self.view.free_bytes(), database.bytes() / 2) {
            return Ok(());
        }
        self.is_indexed = match database.transact(|it| indexes::add_next(it)) {
            Ok(is_added) => !is_added,
            Err(error) if error.is_suspect() => return Err(error),
            Err(error) => {
                tracing::warn!(
                    %error,
                    "the view could not add an index, so some searches stay slow until the next start; sorting needs a \
                     writable folder with free space in SQLITE_TMPDIR"
                );
                true
            }
        };
        Ok(())
    }

    /// On a nearly full disk returns free pages to it. Evicts only when that is done and was not enough.
    fn free_space(&mut self, is_removing: bool) -> Result<bool, ViewError> {
        if self.view.free_bytes() >= SPACE_LOW_BYTES {
            self.is_warned = false;
            return Ok(false);
        }
        let database = &self.partition.database;
        let mut has_free_pages = true;
        for _ in 0..VACUUM_STEPS {
            has_free_pages = has_free_pages && database.vacuum()?;
        }
        if is_removing || has_free_pages || !self.view.must_evict() {
            return Ok(has_free_pages);
        }
        let has_evicted = database.transact(|it| deletion::evict(it, INSTANCES_EXPIRED_MIN))? > 0;
        if has_evicted && !std::mem::replace(&mut self.is_warned, true) {
            tracing::warn!(
                least_mb = SPACE_LOW_BYTES / 1_000_000,
                "the disk is nearly full: ended instances are evicted before their retention \
                 period is over, oldest first; --history-when-full keep rejects new work instead"
            );
        }
        Ok(has_evicted)
    }

    fn report(&self) -> Result<(), ViewError> {
        let database = &self.partition.database;
        let (since_ms, bytes) = (database.since()?, database.bytes());
        let was_complete = self.partition.coverage().is_complete();
        self.partition.reload_coverage()?;
        let is_complete = self.partition.coverage().is_complete();
        if was_complete && !is_complete {
            self.view.suspend_if_incomplete(&self.partition);
        }
        self.incomplete.set(u8::from(!is_complete || self.partition.is_outdone()));
        #[allow(clippy::cast_precision_loss, reason = "a gauge")]
        self.bytes.set(bytes as f64);
        self.partition.note(|progress| {
            progress.since_ms = since_ms;
            progress.bytes = bytes;
        });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::{self, error::TryRecvError};

    use skep_protocol::{Key, RetentionRecord};

    use super::*;
    use crate::batch::variables::Identity;
    use crate::batch::{RetentionEvent, Watermark};
    use crate::database::Database;
    use crate::entity::{ElementInstance, ProcessInstance};
    use crate::limits::HISTORY_DEFAULT;
    use crate::view::config::DatabaseLocation;

    fn ended_instances(keys: impl Iterator<Item = Key>, time: i64) -> Batch {
        let (mut batch, at) = (Batch::default(), Some(time));
        batch.note_time(time);
        for key in keys {
            let row = ProcessInstance { started: at, ended: at, ..Default::default() };
            *batch.process_instances.row(key) = row;
            let row = ElementInstance { instance: Some(key), started: at, ..Default::default() };
            *batch.element_instances.row(key + 1) = row;
            let identity = Identity { key: key + 2, instance: key, scope: key, is_update: false };
            batch.variables.add(identity, "amount", |text| text.push('1'));
        }
        batch
    }

    #[tokio::test]
    async fn a_purge_interrupts_an_erasure() {
        let partition = Arc::new(Partition::new(1, Database::packing()).unwrap());
        let mut maintenance =
            Maintenance::new(partition, &View::new(DatabaseLocation::Memory)).unwrap();
        let (reply, mut result) = oneshot::channel();
        maintenance.erase(reply);
        maintenance.written(&Batch::default());
        assert!(matches!(result.try_recv(), Err(TryRecvError::Empty)));
        maintenance.written(&Batch { is_purge: true, ..Batch::default() });
        assert!(matches!(result.try_recv(), Err(TryRecvError::Closed)));
    }

    #[tokio::test]
    async fn one_pass_removes_as_much_as_was_written_since_the_last() {
        let count = 8 * INSTANCES_EXPIRED_MIN as u64;
        let partition = Arc::new(Partition::new(1, Database::in_memory().unwrap()).unwrap());
        let mut maintenance =
            Maintenance::new(partition.clone(), &View::new(DatabaseLocation::Memory)).unwrap();
        let period_ms = 2 * i64::try_from(HISTORY_DEFAULT.as_millis()).unwrap();
        for pass in 1..=3 {
            let keys = (pass * count..(pass + 1) * count).map(|number| 3 * number);
            let time = pass.cast_signed() * period_ms;
            let mut batch = ended_instances(keys, time);
            let rules = vec![maintenance.view.retention_settings().rule(time)];
            batch
                .retention
                .push(RetentionEvent::Updated(RetentionRecord { sequence: pass, rules }));
            let written = Watermark { next_entry: pass, position: pass, is_seeding: false };
            partition.write(&batch, written).unwrap();
            maintenance.written(&batch);
            maintenance.run().unwrap();
            for table in ["process_instance", "element_instance", "variable_row", "variable_span"] {
                let sql = format!("SELECT count(*) FROM {table}");
                let rows =
                    partition.database.transact(|it| it.query_row(&sql, [], |row| row.get(0)));
                assert_eq!(rows.ok(), Some(count), "{table} after pass {pass}");
            }
        }
    }
}
