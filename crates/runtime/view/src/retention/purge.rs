//! A purge empties the database. Only the position in the log stays, the retention rules, and what an erasure has yet to do.

use rusqlite::Transaction;

use super::erasure;
use crate::schema::coverage::{Coverage, Gap};
use crate::zone;

/// Deletes all history, and the record of gaps in it.
pub(crate) fn clear(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    zone::changes::discard(|| delete_all(transaction))
}

fn delete_all(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    let all = (0, i64::MAX.cast_unsigned());
    erasure::note_deletion(transaction, all)?;
    transaction.execute("INSERT OR IGNORE INTO doomed SELECT key FROM process_instance", [])?;
    erasure::note_sweep(transaction, all)?;
    // No key is above it, so the triggers of the rollups have nothing to subtract.
    transaction.execute("UPDATE place SET rolled_up_from = ?", [i64::MAX])?;
    // Tables with delete triggers go last, when their triggers have nothing left to update.
    let mut tables = transaction.prepare(
        "SELECT name FROM sqlite_schema t WHERE type = 'table' AND name NOT IN ('place', 'retention', 'rollback_window')
         AND name NOT IN ('erasure', 'document_reference', 'deleted_instance', 'zone_progress') AND name NOT GLOB 'sqlite_*'
         ORDER BY EXISTS (SELECT 1 FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = t.name), name",
    )?;
    let tables = tables.query_map([], |row| row.get(0))?;
    for table in tables.collect::<rusqlite::Result<Vec<String>>>()? {
        transaction.execute_batch(&format!("DELETE FROM \"{table}\""))?;
    }
    transaction.execute_batch(
        "UPDATE place SET since = NULL, evicted = NULL, unaudited = NULL, counted_from = 0, rolled_up_from = 0;
         UPDATE zone_progress SET first_zone = 0, end_zone = 0",
    )
}

/// Applies a purge that lies in the last gap of the log. Afterwards the database lacks only the rest of that gap.
pub(crate) fn clear_if_missed(
    transaction: &Transaction<'_>,
    purge_position: u64,
) -> rusqlite::Result<()> {
    let gap = Coverage::load(transaction)?.gaps.pop();
    let Some(Gap { last, .. }) = gap.filter(|gap| gap.after < purge_position) else {
        return Ok(());
    };
    clear(transaction)?;
    let rest = (purge_position < last).then_some(Gap { after: purge_position, last });
    Coverage { gaps: rest.into_iter().collect(), evicted_ms: None }.store_gaps(transaction)
}
