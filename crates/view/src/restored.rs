//! A database that a restore has copied from a backup.

use std::path::Path;

use skep_feed::Place;

use crate::coverage::Coverage;
use crate::database::Database;
use crate::error::ViewError;

/// What a restored database holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestoredHistory {
    /// Process instances, running and ended.
    pub instances: u64,
    /// The view had no recorded gap, and had deleted nothing to free space.
    pub is_complete: bool,
}

/// Verifies every page of a restored database, and points it to the place where the restored log continues.
///
/// # Errors
/// When it is damaged, of a newer schema, or not of the backup's position.
pub fn adopt_restored(path: &Path, cut: Place) -> Result<RestoredHistory, ViewError> {
    let database = Database::open(path)?;
    let snapshot = database.snapshot()?;
    if database.has_checksums() {
        snapshot.verify()?;
    }
    snapshot.check_structure()?;
    drop(snapshot);
    let position = database.written()?.position;
    if position != cut.position {
        let reason = format!("it is at position {position} instead of {}", cut.position);
        return Err(ViewError::Corrupt(reason));
    }
    let history = database.change(|it| {
        it.execute("UPDATE place SET next_entry = ?, entry_after = NULL", [cut.next])?;
        let instances =
            it.query_row("SELECT count(*) FROM process_instance", [], |it| it.get(0))?;
        Ok(RestoredHistory { instances, is_complete: Coverage::load(it)?.is_complete() })
    })?;
    database.settle()?;
    Ok(history)
}
