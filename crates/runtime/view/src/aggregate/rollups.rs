//! Keeps the rollups equal to the rows: for a batch, for deletions, and for the history of an earlier schema.

use rusqlite::{Connection, OptionalExtension, Params, Transaction};
use skep_protocol::Key;

use super::delta::{Delta, Fact};
use crate::batch::Batch;

/// Queries for the [`Fact`]s of each table.
const INSTANCES: &str = "SELECT 1, definition, NULL, state, started, ended FROM process_instance";
const ELEMENTS: &str =
    "SELECT kind, definition, element_id, state, started, ended FROM element_instance";
const ALL_ELEMENTS: &str =
    "SELECT kind, definition, element_id, state, started, ended FROM all_element";
const INCIDENTS: &str = "SELECT -1, definition, element_id, NULL, created, NULL FROM incident";

/// The lowest key that the rollups include; 0 when the backfill is done.
pub(crate) fn rolled_up_from(connection: &Connection) -> rusqlite::Result<Key> {
    connection.prepare_cached("SELECT rolled_up_from FROM place")?.query_row([], |row| row.get(0))
}

/// Applies a batch, before its rows are written. Rows with lower keys are left to the backfill.
pub(crate) fn apply(
    transaction: &Transaction<'_>,
    batch: &Batch,
    is_seeding: bool,
) -> rusqlite::Result<()> {
    let from = rolled_up_from(transaction)?;
    let mut instances =
        batch.process_instances.range(from..).map(|(key, row)| (*key, Fact::of_instance(row)));
    let mut elements =
        batch.element_instances.range(from..).map(|(key, row)| (*key, Fact::of_element(row)));
    let mut incidents =
        batch.incidents.range(from..).map(|(key, row)| (*key, Fact::of_incident(row)));
    let tables: [(_, &mut dyn Iterator<Item = (Key, Fact<'_>)>); 3] =
        [(INSTANCES, &mut instances), (ELEMENTS, &mut elements), (INCIDENTS, &mut incidents)];
    let mut delta = Delta::default();
    for (facts, changes) in tables {
        let mut stored = transaction.prepare_cached(&format!("{facts} WHERE key = ?"))?;
        for (key, change) in changes {
            // A row that starts in this batch is new, unless the view is being rebuilt from the state.
            if batch.creates(key, change.started) && !is_seeding {
                delta.count(change, 1);
                continue;
            }
            let mut rows = stored.query([key])?;
            let before = rows.next()?.map(Fact::read).transpose()?.unwrap_or_default();
            delta.count(before, -1);
            delta.count(change.over(before), 1);
        }
    }
    delta.write(transaction)
}

/// Subtracts the rows that a transaction has deleted. Call it before the commit.
pub(crate) fn subtract_deleted(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    let mut delta = Delta::default();
    if count_all(transaction, "SELECT * FROM rollup_deleted", [], &mut delta, -1)? {
        transaction.prepare_cached("DELETE FROM rollup_deleted")?.execute([])?;
    }
    delta.write(transaction)
}

/// Adds up to `rows_max` rows of each table that an earlier schema wrote, the newest first. False when none were left.
pub(crate) fn backfill(transaction: &Transaction<'_>, rows_max: usize) -> rusqlite::Result<bool> {
    let end = rolled_up_from(transaction)?;
    if end == 0 {
        return Ok(false);
    }
    let mut begin: Key = 0;
    for table in ["process_instance", "all_element", "incident"] {
        let sql =
            format!("SELECT key FROM {table} WHERE key < ? ORDER BY key DESC LIMIT 1 OFFSET ?");
        let last = transaction.query_row(&sql, (end, rows_max - 1), |row| row.get(0)).optional()?;
        begin = begin.max(last.unwrap_or_default());
    }
    let mut delta = Delta::default();
    for facts in [INSTANCES, ALL_ELEMENTS, INCIDENTS] {
        let sql = format!("{facts} WHERE key >= ? AND key < ?");
        count_all(transaction, &sql, (begin, end), &mut delta, 1)?;
    }
    delta.write(transaction)?;
    transaction.execute("UPDATE place SET rolled_up_from = ?", [begin])?;
    Ok(true)
}

/// Counts the facts of a query. False when it has none.
fn count_all(
    connection: &Connection,
    sql: &str,
    parameters: impl Params,
    delta: &mut Delta,
    sign: i64,
) -> rusqlite::Result<bool> {
    let mut statement = connection.prepare_cached(sql)?;
    let mut rows = statement.query(parameters)?;
    let mut has_rows = false;
    while let Some(row) = rows.next()? {
        delta.count(Fact::read(row)?, sign);
        has_rows = true;
    }
    Ok(has_rows)
}
