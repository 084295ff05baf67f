//! Databases in backups and restores: verification, log replay, and the snapshot of a stopped broker.

use std::path::Path;

use bytes::Bytes;
use skep_feed::Place;
use skep_protocol::codec::Unread;
use skep_protocol::{Payload, PurgeIntent};

use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::error::ViewError;
use crate::files::snapshot::Snapshot;
use crate::limits::{BYTES_WAITING_MAX, ROWS_WAITING_MAX};
use crate::schema::coverage::Coverage;
use crate::write::fold::{fold, is_relevant};
use crate::write::steps::definitions::VariableHistory;
use crate::write::steps::recorder::Recorder;

/// A summary of a restored database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestoredHistory {
    /// Process instances, running and ended.
    pub instances: u64,
    /// The view had no recorded gap, and had deleted nothing to free space.
    pub is_complete: bool,
}

/// Verifies every page of a restored database, and points it to the entry at which the restored log continues.
///
/// # Errors
/// When it is damaged, of a newer schema, or not of the backup's position.
pub fn adopt_restored(path: &Path, cut: Place) -> Result<RestoredHistory, ViewError> {
    let database = Database::open(path)?;
    let snapshot = database.snapshot()?;
    if database.has_checksums {
        snapshot.verify()?;
    }
    snapshot.check_structure()?;
    drop(snapshot);
    let position = database.written()?.position;
    if position != cut.position {
        let reason = format!("it is at position {position} instead of {}", cut.position);
        return Err(ViewError::Corrupt(reason));
    }
    let history = database.transact(|it| {
        it.execute("UPDATE place SET next_entry = ?, entry_after = NULL", [cut.next])?;
        let instances =
            it.query_row("SELECT count(*) FROM process_instance", [], |it| it.get(0))?;
        Ok(RestoredHistory { instances, is_complete: Coverage::load(it)?.is_complete() })
    })?;
    database.flush_wal()?;
    Ok(history)
}

/// Applies the log to a restored database that is of an earlier position than the cut.
pub struct HistoryReplay {
    database: Database,
    batch: Batch,
    recorder: Recorder,
    position: u64,
    cut: u64,
}

impl HistoryReplay {
    /// Opens the database, to bring it to the position `cut`. `setting` is that of the server which wrote the log.
    ///
    /// # Errors
    /// When it is damaged, or of a newer schema.
    pub fn open(path: &Path, cut: u64, setting: VariableHistory) -> Result<Self, ViewError> {
        let database = Database::open(path)?;
        let position = database.written()?.position;
        let recorder = database.transact(|it| Recorder::resume(it, setting))?;
        Ok(Self { database, batch: Batch::default(), recorder, position, cut })
    }

    /// Applies those records of a log entry that the database lacks.
    ///
    /// # Errors
    /// When records before them are missing, or the database cannot be written.
    pub fn apply(&mut self, entry: Bytes) -> Result<(), ViewError> {
        let (mut unread, mut has_gap) = (Unread::of(entry), false);
        loop {
            let (batch, position, cut) = (&mut self.batch, &mut self.position, self.cut);
            let record = unread.next(|outline| {
                if outline.position <= *position || outline.position > cut {
                    return false;
                }
                has_gap |= outline.position != *position + 1;
                *position = outline.position;
                batch.note_time(outline.timestamp_ms);
                is_relevant(outline) || self.recorder.wants(outline)
            })?;
            if has_gap {
                return Err(ViewError::Corrupt("the log that follows it has a gap".to_owned()));
            }
            let Some(record) = record else { break };
            if let Payload::Purge(PurgeIntent::Purged, _) = &record.payload {
                // A purge discards the pending batch, and queues only the documents of stored instances for erasure.
                self.write(record.position - 1)?;
            }
            self.recorder.record(&mut self.batch, &record);
            fold(&mut self.batch, &record);
        }
        if self.batch.len() > ROWS_WAITING_MAX || self.batch.bytes > BYTES_WAITING_MAX {
            self.flush()?;
        }
        Ok(())
    }

    /// Writes what was applied. [`adopt_restored`] then sets the entry at which the log continues.
    ///
    /// # Errors
    /// When the database cannot be written.
    pub fn flush(&mut self) -> Result<(), ViewError> {
        self.write(self.position)?;
        self.database.flush_wal().map(drop)
    }

    fn write(&mut self, position: u64) -> Result<(), ViewError> {
        let written = Watermark { next_entry: 0, position, is_seeding: false };
        self.recorder.finish(&mut self.batch);
        self.database.write(&std::mem::take(&mut self.batch), written)
    }
}

/// The database of a stopped broker, with its position and whether it has the whole history. Opening may change the file.
///
/// # Errors
/// When it is damaged, of a newer schema, or was being rebuilt.
pub fn stopped_snapshot(path: &Path) -> Result<(Snapshot, u64, bool), ViewError> {
    let database = Database::open(path)?;
    let written = database.written()?;
    if written.is_seeding {
        return Err(ViewError::Corrupt("it was being rebuilt when the broker stopped".to_owned()));
    }
    database.flush_wal()?;
    Ok((database.snapshot()?, written.position, database.coverage()?.is_complete()))
}
