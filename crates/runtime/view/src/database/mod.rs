//! One SQLite database: a writer connection and a pool of reader connections.

pub(crate) mod functions;
mod open;
mod read;
pub(crate) mod upgrade;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::{MappedMutexGuard, Mutex, MutexGuard, RwLock};
use rusqlite::backup::Backup;
use rusqlite::{Connection, Transaction};

use self::open::open_in_memory;
pub(crate) use self::open::open_reader;
pub(crate) use self::read::ReadLimit;
use crate::aggregate::{documents, rollups};
use crate::batch::{Batch, Watermark};
use crate::delta::change_log::Segment;
use crate::delta::sink::{Chunk, Receiver};
use crate::delta::source::Source;
use crate::error::ViewError;
use crate::files::snapshot::Snapshot;
use crate::files::{self, StagedFile, checksum};
use crate::limits::{BUSY_TIMEOUT, VACUUM_PAGES, ZONE_ROWS_BACKFILLED};
use crate::packed;
use crate::retention::erasure;
use crate::schema::coverage::Coverage;
use crate::schema::{self, rollback};
use crate::search::caller::CatalogCache;
use crate::write::store::{self, Format};
use crate::zone;

/// The database of one partition, in a file or in memory.
#[derive(Debug, Default)]
pub(crate) struct Database {
    /// Dropped first: the writer checkpoints the WAL on close only if it is the last connection.
    readers: Mutex<Vec<Connection>>,
    /// `None` after [`Self::close`].
    writer: Mutex<Option<Connection>>,
    /// Shared by the searches that have a connection, so that [`Self::close`] can wait for them.
    searching: RwLock<()>,
    /// Interrupts the running searches.
    is_closed: Arc<AtomicBool>,
    /// `None` in memory, where the writer is the only connection.
    path: Option<PathBuf>,
    pub(crate) has_checksums: bool,
    /// See [`rollback`]. Changed only while `writer` is locked.
    allows_rollback: AtomicBool,
    /// It has [`schema::PACKED_VERSION`]. Changed only while `writer` is locked.
    packs_rows: AtomicBool,
    /// It has [`schema::ZONED_VERSION`]. Changed only while `writer` is locked.
    has_zones: AtomicBool,
    /// A search or a snapshot has read a damaged or unreadable page.
    is_damaged: Arc<AtomicBool>,
    /// Freed pages keep their content; see [`Self::stop_zeroing`]. Changed only while `writer` is locked.
    keeps_freed_pages: AtomicBool,
    /// See [`Self::take_swept`].
    swept: AtomicUsize,
    pub(crate) catalog: CatalogCache,
}

/// A verified database that is to replace the current one.
#[derive(Debug)]
pub(crate) enum Replacement {
    File(StagedFile),
    Memory(Box<Database>),
}

impl Database {
    fn writer(&self) -> Result<MappedMutexGuard<'_, Connection>, ViewError> {
        MutexGuard::try_map(self.writer.lock(), Option::as_mut).map_err(|_| ViewError::Closed)
    }

    /// Ends the searches and closes the file, so that it can be replaced. SQLite deletes the WAL by its name when the
    /// writer closes, so a later close could delete that of the next database.
    pub(crate) fn close(&self) {
        if self.path.is_some() {
            self.is_closed.store(true, Ordering::SeqCst);
            let _exclusive = self.searching.write();
            self.readers.lock().clear();
            *self.writer.lock() = None;
        }
    }

    /// Whether releases of feature level 1 can open it.
    pub(crate) fn allows_rollback(&self) -> bool {
        self.allows_rollback.load(Ordering::Relaxed)
    }

    /// Ends the rollback window: releases of feature level 1 refuse the database afterwards.
    pub(crate) fn end_rollback(&self) -> Result<(), ViewError> {
        let mut connection = self.writer()?;
        rollback::close(&mut connection)?;
        self.allows_rollback.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// Whether new rows are packed.
    pub(crate) fn packs_rows(&self) -> bool {
        self.packs_rows.load(Ordering::Relaxed)
    }

    /// Packs new rows from now on: releases below feature level 4 refuse the database afterwards.
    pub(crate) fn start_packing(&self) -> Result<(), ViewError> {
        let mut connection = self.writer()?;
        let transaction = connection.transaction()?;
        transaction.pragma_update(None, "user_version", schema::PACKED_VERSION)?;
        erasure::start(&transaction)?;
        documents::backfill(&transaction)?;
        transaction.commit()?;
        self.packs_rows.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Whether it maintains zone maps.
    pub(crate) fn has_zones(&self) -> bool {
        self.has_zones.load(Ordering::Relaxed)
    }

    /// Maintains zone maps from now on, and builds the first ones: releases below feature level 5 refuse the database
    /// afterwards. It must pack its rows.
    pub(crate) fn start_zones(&self) -> Result<(), ViewError> {
        zone::changes::add_triggers(&*self.writer()?)?;
        self.transact(|it| {
            it.pragma_update(None, "user_version", schema::ZONED_VERSION)?;
            zone::backfill::restart(it)?;
            zone::backfill::step(it, ZONE_ROWS_BACKFILLED)
        })?;
        self.has_zones.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// An empty database in memory that packs its rows, and has zone maps.
    #[cfg(test)]
    pub(crate) fn packing() -> Self {
        let database = Self::in_memory().unwrap();
        database.start_packing().unwrap();
        database.start_zones().unwrap();
        database
    }

    /// Whether a search or a snapshot found damage.
    pub(crate) fn is_damaged(&self) -> bool {
        self.is_damaged.load(Ordering::Relaxed)
    }

    /// The history that it lacks.
    pub(crate) fn coverage(&self) -> Result<Coverage, ViewError> {
        Ok(Coverage::load(&*self.writer()?)?)
    }

    /// The log position that it has reached.
    pub(crate) fn written(&self) -> Result<Watermark, ViewError> {
        let connection = self.writer()?;
        let written = "SELECT next_entry, position, is_seeding FROM place";
        let written = connection.query_row(written, [], |row| {
            Ok(Watermark {
                next_entry: row.get(0)?,
                position: row.get(1)?,
                is_seeding: row.get(2)?,
            })
        });
        Ok(written?)
    }

    /// The position before the entry that is written only in part.
    pub(crate) fn entry_after(&self) -> Result<Option<u64>, ViewError> {
        Ok(self.writer()?.query_row("SELECT entry_after FROM place", [], |row| row.get(0))?)
    }

    /// Instances that ended before this time may be missing; epoch milliseconds.
    pub(crate) fn since(&self) -> Result<Option<i64>, ViewError> {
        Ok(self.writer()?.query_row("SELECT since FROM place", [], |row| row.get(0))?)
    }

    /// Bytes of its files; 0 in memory.
    pub(crate) fn bytes(&self) -> u64 {
        self.path.as_deref().map_or(0, files::size) + self.wal_bytes()
    }

    pub(crate) fn wal_bytes(&self) -> u64 {
        self.path.as_ref().map_or(0, |path| files::size(&files::with_suffix(path, "-wal")))
    }

    /// Writes a batch and its log position in one transaction.
    pub(crate) fn write(&self, batch: &Batch, written: Watermark) -> Result<(), ViewError> {
        if batch.is_purge {
            self.stop_zeroing(&*self.writer()?)?;
        }
        let format =
            || Format { allows_rollback: self.allows_rollback(), packs_rows: self.packs_rows() };
        let swept = self.transact(|it| {
            let is_logged = self.packs_rows() && !written.is_seeding;
            let segment = is_logged.then(|| Segment::with_batch(it, batch, written.position));
            let segment = segment.transpose()?.flatten();
            let swept = store::write(it, batch, written, format())?;
            segment
                .map_or(Ok(()), |(segment, previous)| segment.store(it, previous))
                .map(|()| swept)
        })?;
        self.swept.fetch_add(swept, Ordering::Relaxed);
        if batch.changes_definitions() {
            self.catalog.invalidate();
        }
        Ok(())
    }

    /// Writes a chunk of a delta transfer.
    pub(crate) fn write_delta(
        &self,
        receiver: &mut Receiver,
        chunk: &Chunk,
    ) -> Result<(), ViewError> {
        if chunk.is_purge() {
            self.stop_zeroing(&*self.writer()?)?;
        }
        let swept = self.transact(|it| receiver.write(it, chunk))?;
        self.swept.fetch_add(swept, Ordering::Relaxed);
        self.catalog.invalidate();
        Ok(())
    }

    /// A snapshot to read a delta from.
    pub(crate) fn delta_source(&self) -> Result<Source, ViewError> {
        let connection = if let Some(path) = &self.path {
            open_reader(path)?
        } else {
            let mut copy = open_in_memory()?;
            Backup::new(&*self.writer()?, &mut copy)?.step(-1)?;
            copy
        };
        packed::register(&connection)?;
        connection.set_prepared_statement_cache_capacity(64);
        connection.execute_batch("BEGIN")?;
        Source::new(connection)
    }

    /// Starts the recovery of the database if a read has found damage.
    pub(crate) fn note_error(&self, error: &ViewError) {
        self.is_damaged.fetch_or(error.is_suspect(), Ordering::Relaxed);
    }

    /// The rows that deletion commands have removed since the last call.
    pub(crate) fn take_swept(&self) -> usize {
        self.swept.swap(0, Ordering::Relaxed)
    }

    /// Runs a write transaction.
    pub(crate) fn transact<T>(
        &self,
        change: impl FnOnce(&Transaction<'_>) -> rusqlite::Result<T>,
    ) -> Result<T, ViewError> {
        let mut connection = self.writer()?;
        let run = || {
            let transaction = connection.transaction()?;
            let done = zone::changes::track(&transaction, || change(&transaction))?;
            rollups::subtract_deleted(&transaction)?;
            if self.keeps_freed_pages.load(Ordering::Relaxed) {
                erasure::note_unscrubbed(&transaction)?;
            }
            transaction.commit().map(|()| done)
        };
        let result = run().map_err(ViewError::from);
        if result.as_ref().is_err_and(ViewError::is_no_space) {
            self.stop_zeroing(&connection)?;
        }
        result
    }

    /// Zeroed pages pass through the WAL, which is too much for a purge or a full disk. The next erasure rewrites the
    /// database instead.
    fn stop_zeroing(&self, writer: &Connection) -> rusqlite::Result<()> {
        self.keeps_freed_pages.store(true, Ordering::Relaxed);
        writer.pragma_update(None, "secure_delete", false)
    }

    /// The size that a rewrite would have at most.
    pub(crate) fn used_bytes(&self) -> Result<u64, ViewError> {
        let sql = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size";
        Ok(self.writer()?.query_row(sql, [], |row| row.get(0))?)
    }

    /// Returns some free pages to the file system; false if there were none.
    pub(crate) fn vacuum(&self) -> Result<bool, ViewError> {
        let connection = self.writer()?;
        let free =
            || connection.pragma_query_value(None, "freelist_count", |row| row.get::<_, u64>(0));
        let before = free()?;
        if before == 0 {
            return Ok(false);
        }
        // The file shrinks only with a checkpoint. While a reader blocks that, moving pages would just grow the WAL.
        if !truncate_wal(&connection)? {
            return Ok(true);
        }
        let mut vacuum =
            connection.prepare(&format!("PRAGMA incremental_vacuum({VACUUM_PAGES})"))?;
        vacuum.query_map([], |_| Ok(()))?.try_for_each(|page| page)?;
        truncate_wal(&connection)?;
        Ok(free()? < before)
    }

    /// A consistent snapshot, which later writes do not affect.
    pub(crate) fn snapshot(&self) -> Result<Snapshot, ViewError> {
        let mut writer = self.writer()?;
        let Some(path) = &self.path else { return Snapshot::of_memory(&mut writer) };
        let reader = open_reader(path)?;
        reader.execute_batch("BEGIN")?;
        reader.query_row("SELECT position FROM place", [], |_| Ok(()))?;
        // Both are -1, which is an error here, while another program checkpoints.
        let (frames, moved): (u64, u64) =
            writer.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |row| {
                Ok((row.get(1)?, row.get(2)?))
            })?;
        drop(writer);
        let overlaid = if frames == moved { 0 } else { frames };
        Snapshot::of_file(reader, path, overlaid, self.has_checksums, self.is_damaged.clone())
    }

    /// Checkpoints the WAL, which makes all writes durable; false if readers block a part of it.
    pub(crate) fn flush_wal(&self) -> Result<bool, ViewError> {
        Ok(self.path.is_none() || truncate_wal(&*self.writer()?)?)
    }

    /// Removes the old versions of pages by emptying the WAL; false if readers keep some.
    pub(crate) fn erase_wal(&self) -> Result<bool, ViewError> {
        let connection = self.writer()?;
        if self.path.is_some() && !(truncate_wal(&connection)? && self.wal_bytes() == 0) {
            return Ok(false);
        }
        // Cached pages are not scrubbed, and would bring copies of deleted rows back to the WAL.
        checksum::reset_cache(&connection)?;
        Ok(true)
    }
}

/// Checkpoints and empties the WAL, as far as readers allow. True when the database file has everything.
fn truncate_wal(connection: &Connection) -> Result<bool, ViewError> {
    connection.busy_timeout(Duration::ZERO)?;
    let done = connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| {
        let (frames, moved): (i64, i64) = (row.get(1)?, row.get(2)?);
        Ok(frames >= 0 && frames == moved)
    });
    connection.busy_timeout(BUSY_TIMEOUT)?;
    Ok(done?)
}
