//! The gap audit: finds gaps that earlier releases left without recording them.
//!
//! The table `usage` counts started and ended instances by minute. Only the log adds to it, and nothing removes from it. So a
//! replica that has read at least as far as another one and has counted less has missed records.

use rusqlite::Connection;

use crate::database::Database;
use crate::error::ViewError;
use crate::retention::retained;

/// The minute up to which a database still has to be compared with the other replicas.
pub(crate) fn pending(database: &Database) -> Result<Option<i64>, ViewError> {
    database.transact(|it| it.query_row("SELECT unaudited FROM place", [], |row| row.get(0)))
}

/// Ends the audit: no other replica has more history.
pub(crate) fn finish(database: &Database) -> Result<(), ViewError> {
    database.transact(|it| it.execute_batch("UPDATE place SET unaudited = NULL"))
}

/// Whether a copy has every count of the local database. Both may have unrecorded gaps.
pub(crate) fn includes_counts(copy: &Database, local: &Database) -> Result<bool, ViewError> {
    let compare = |copy: &Connection, local: &Connection| {
        // Not by assignee: only one of them may have pseudonyms.
        let mut counted = copy.prepare(
            "SELECT 1 FROM usage WHERE minute = ? AND kind = ? GROUP BY kind HAVING sum(count) >= ?",
        )?;
        let mut counts =
            local.prepare("SELECT minute, kind, sum(count) FROM usage GROUP BY minute, kind")?;
        for count in counts.query_map([], |row| <(i64, i64, i64)>::try_from(row))? {
            if !counted.exists(count?)? {
                return Ok(false);
            }
        }
        Ok(true)
    };
    copy.transact(|copy| Ok(local.transact(|local| compare(copy, local))))?
}

/// Whether a copy has every unexpired instance of the local database.
pub(crate) fn includes_instances(copy: &Database, local: &Database) -> Result<bool, ViewError> {
    let since = copy.since()?;
    let compare = |copy: &Connection, local: &Connection| {
        let mut known = copy.prepare("SELECT 1 FROM process_instance WHERE key = ?")?;
        let mut keys =
            local.prepare("SELECT key FROM process_instance WHERE coalesce(ended > ?, 1)")?;
        for key in keys.query_map([since], |row| row.get::<_, i64>(0))? {
            if !known.exists([key?])? {
                return Ok(false);
            }
        }
        // Other periods may have advanced `since` beyond instances that are kept longer.
        retained::includes(copy, local)
    };
    copy.transact(|copy| Ok(local.transact(|local| compare(copy, local))))?
}
