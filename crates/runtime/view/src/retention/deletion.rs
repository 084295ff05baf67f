//! Deletion of history.
//!
//! Retention deletes an instance with those that it called; a delete command deletes it alone. The instance's row is removed
//! at once, and its key is queued in the table `doomed`, which hides its other rows from searches. Those are then
//! *swept* in bulk: in the same transaction as far as that keeps it short, and otherwise by the maintenance.

pub(crate) mod bulk;
mod counts;
mod packed;
mod variables;

use rusqlite::{OptionalExtension, Transaction};
use skep_protocol::Key;

use super::{erasure, origin};
use crate::entity::state::DefinitionState;
use crate::limits::INSTANCES_SWEPT_AT_ONCE;

/// Tables with rows of process instances, each with the column for the instance's key. Triggers delete dependent rows: the
/// spans of inner scopes, and `trouble`.
const OF_INSTANCES: &[(&str, &str)] = &[
    ("element_instance", "instance"),
    ("instance_step", "instance"),
    ("old_variable", "instance"),
    ("incident", "instance"),
    ("job", "instance"),
    ("task_value", "instance"),
    ("user_task", "instance"),
    ("decision_instance", "instance"),
    ("message_subscription", "instance"),
    ("message_correlation", "instance"),
    ("agent_instance", "instance"),
    ("agent_element", "instance"),
    ("agent_history", "instance"),
    ("imported_key", "instance"),
    ("element_warning", "instance"),
    ("late_business_id", "key"),
    ("retention_origin", "key"),
];

/// Rows that belong to no process instance and have the default retention: batch operations with their items, and job counts.
/// `?1` is the cutoff in milliseconds, `?2` the maximum number of rows.
const STANDALONE: &[&str] = &[
    "DELETE FROM batch_item WHERE rowid IN (SELECT i.rowid FROM batch_operation o JOIN batch_item i ON i.operation = o.key
       WHERE o.ended < ?1 AND NOT EXISTS (SELECT 1 FROM retention_postponed WHERE key = o.key AND time >= ?1) LIMIT +?2)",
    "DELETE FROM batch_operation WHERE ended < ?1 AND ?2 > 0
       AND NOT EXISTS (SELECT 1 FROM retention_postponed WHERE key = batch_operation.key AND time >= ?1)
       AND NOT EXISTS (SELECT 1 FROM batch_item WHERE operation = batch_operation.key)",
    "DELETE FROM job_count WHERE minute < ?1 / 60000 AND ?2 > 0",
    "DELETE FROM tenant_job_count WHERE minute < ?1 / 60000 AND ?2 > 0",
];

/// Deletes an instance with those that it called, and queues their other rows for the sweep.
pub(crate) fn doom(transaction: &Transaction<'_>, instance: Key) -> rusqlite::Result<()> {
    let mut called = transaction
        .prepare_cached("SELECT key FROM process_instance WHERE parent = ? AND parent != 0")?;
    let mut note = transaction.prepare_cached("INSERT OR IGNORE INTO doomed VALUES (?)")?;
    let mut forget = transaction.prepare_cached("DELETE FROM process_instance WHERE key = ?")?;
    let mut pending = vec![instance];
    while let Some(instance) = pending.pop() {
        erasure::note_deletion(transaction, (instance, instance))?;
        note.execute([instance])?;
        forget.execute([instance])?;
        for child in called.query_map([instance], |row| row.get(0))? {
            pending.push(child?);
        }
    }
    Ok(())
}

/// Deletes one instance. Those that it called stay, and become roots that expire when their former root would.
pub(crate) fn delete(transaction: &Transaction<'_>, instance: Key) -> rusqlite::Result<()> {
    delete_all(transaction, [instance])
}

/// [`delete`] for each of some instances, callers first.
pub(crate) fn delete_all(
    transaction: &Transaction<'_>,
    instances: impl IntoIterator<Item = Key>,
) -> rusqlite::Result<()> {
    let mut stored = Vec::new();
    for instance in instances {
        let sql = "SELECT EXISTS (SELECT 1 FROM process_instance WHERE parent = ?1 AND parent != 0)
            OR EXISTS (SELECT 1 FROM retention_origin WHERE root = ?1) FROM process_instance WHERE key = ?1";
        let is_origin = transaction.prepare_cached(sql)?.query_row([instance], |row| row.get(0));
        // The engine cannot tell the key of an ended instance from that of an ended element.
        let Some(is_origin) = is_origin.optional()? else { continue };
        if is_origin {
            origin::pass_on(transaction, instance)?;
            let detach = "UPDATE process_instance SET parent = 0, parent_element = 0 WHERE parent = ? AND parent != 0";
            transaction.prepare_cached(detach)?.execute([instance])?;
        }
        stored.push(instance);
    }
    bulk::doom(transaction, stored)
}

/// The number of doomed instances, up to `max`.
pub(crate) fn backlog(transaction: &Transaction<'_>, max: usize) -> rusqlite::Result<usize> {
    let sql = "SELECT count(*) FROM (SELECT 1 FROM doomed LIMIT +?)";
    transaction.prepare_cached(sql)?.query_row([max], |row| row.get(0))
}

/// Deletes the decision instances of one evaluation.
pub(crate) fn delete_evaluation(transaction: &Transaction<'_>, key: Key) -> rusqlite::Result<()> {
    let sql = "DELETE FROM decision_instance WHERE evaluation = ?";
    transaction.prepare_cached(sql)?.execute([key]).map(drop)
}

/// Deletes up to `count` of the oldest ended instances before they expire, and records the loss. Returns their number.
pub(crate) fn evict(transaction: &Transaction<'_>, count: usize) -> rusqlite::Result<usize> {
    let mut oldest = transaction.prepare_cached(
        "SELECT key, ended FROM process_instance
         WHERE ended IS NOT NULL AND coalesce(parent, 0) = 0 ORDER BY ended LIMIT +?",
    )?;
    let expired = oldest
        .query_map([count], |row| Ok((row.get(0)?, row.get(1)?)))?
        .collect::<rusqlite::Result<Vec<(Key, i64)>>>()?;
    for (instance, _) in &expired {
        doom(transaction, *instance)?;
    }
    if let Some((_, ended)) = expired.last() {
        note_since(transaction, *ended)?;
        transaction
            .execute("UPDATE place SET evicted = max(coalesce(evicted, ?1), ?1)", [ended])?;
    }
    Ok(expired.len())
}

/// Records that instances which ended up to this time may be missing.
pub(crate) fn note_since(transaction: &Transaction<'_>, ended: i64) -> rusqlite::Result<()> {
    transaction.execute("UPDATE place SET since = max(coalesce(since, ?1), ?1)", [ended]).map(drop)
}

/// Removes about `rows_max` rows that belong to no process instance and are older than `before`. Returns their number.
pub(crate) fn expire_standalone(
    transaction: &Transaction<'_>,
    before: i64,
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let mut removed = 0;
    for sql in STANDALONE {
        removed += transaction.prepare_cached(sql)?.execute((before, rows_max))?;
    }
    Ok(removed)
}

/// Whether [`expire_standalone`] or [`expire_audit_log`] would remove anything, each with its cutoff.
pub(crate) fn has_expired_rows(
    transaction: &Transaction<'_>,
    cutoffs: (i64, i64),
) -> rusqlite::Result<bool> {
    let mut any = transaction.prepare_cached(
        "SELECT 1 FROM batch_operation o WHERE ended < ?1
           AND NOT EXISTS (SELECT 1 FROM retention_postponed WHERE key = o.key AND time >= ?1)
         UNION ALL SELECT 1 FROM job_count WHERE minute < ?1 / 60000
         UNION ALL SELECT 1 FROM tenant_job_count WHERE minute < ?1 / 60000
         UNION ALL SELECT 1 FROM audit_log a WHERE time < ?2
           AND NOT EXISTS (SELECT 1 FROM retention_postponed WHERE key = a.key AND time >= ?2)",
    )?;
    any.exists(cutoffs)
}

/// Removes up to `rows_max` audit log entries that are older than `before`. Returns their number.
pub(crate) fn expire_audit_log(
    transaction: &Transaction<'_>,
    before: i64,
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let sql = "DELETE FROM audit_log WHERE key IN (SELECT key FROM audit_log a WHERE time < ?1
        AND NOT EXISTS (SELECT 1 FROM retention_postponed WHERE key = a.key AND time >= ?1) LIMIT +?2)";
    transaction.prepare_cached(sql)?.execute((before, rows_max))
}

/// Removes about `rows_max` rows of doomed instances. Returns their number.
pub(crate) fn sweep(transaction: &Transaction<'_>, rows_max: usize) -> rusqlite::Result<usize> {
    let (mut removed, swept) = bulk::sweep(transaction, rows_max)?;
    if let Some(instances) = swept {
        removed += sweep_range(transaction, instances, rows_max)?;
    }
    let mut next = transaction.prepare_cached(
        "SELECT min(instance), max(instance) FROM (SELECT instance FROM doomed ORDER BY instance LIMIT +?)",
    )?;
    while removed < rows_max {
        let count = INSTANCES_SWEPT_AT_ONCE.min(rows_max - removed);
        let (Some(first), Some(last)) = next.query_row([count], |row| row.try_into())? else {
            break;
        };
        removed += sweep_range(transaction, (first, last), rows_max - removed)?;
    }
    Ok(removed)
}

fn sweep_range(
    transaction: &Transaction<'_>,
    (first, last): (Key, Key),
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let mut removed = 0;
    for (table, column) in OF_INSTANCES {
        // Most tables have nothing in the range, and then need no lookup for each instance.
        let any = format!("SELECT 1 FROM {table} WHERE {column} BETWEEN ? AND ? AND {column} != 0");
        if !transaction.prepare_cached(&any)?.exists([first, last])? {
            continue;
        }
        let sql = format!(
            "DELETE FROM {table} WHERE rowid IN (SELECT t.rowid FROM doomed d CROSS JOIN {table} t
               ON t.{column} = d.instance AND t.{column} != 0 WHERE d.instance BETWEEN ?1 AND ?2 LIMIT +?3)"
        );
        removed += transaction.prepare_cached(&sql)?.execute((first, last, rows_max - removed))?;
        if removed >= rows_max {
            return Ok(removed);
        }
    }
    removed += sweep_indexed(transaction, (first, last), rows_max - removed)?;
    if removed >= rows_max {
        return Ok(removed);
    }
    erasure::note_sweep(transaction, (first, last))?;
    let done = "DELETE FROM doomed WHERE instance BETWEEN ? AND ?";
    Ok(removed + transaction.prepare_cached(done)?.execute([first, last])?)
}

/// Removes the rows that SQLite has no index for: packed elements and jobs, and then variables. None is left if their
/// number, which it returns, is below `rows_max`.
fn sweep_indexed(
    transaction: &Transaction<'_>,
    instances: (Key, Key),
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let removed = packed::sweep(transaction, instances, rows_max)?;
    if removed >= rows_max {
        return Ok(removed);
    }
    Ok(removed + variables::sweep(transaction, instances, rows_max - removed)?)
}

/// Deletes everything that may have changed during a gap in the log, before it is seeded from the partition's state. Ended
/// instances stay.
pub(crate) fn doom_open(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    transaction.execute_batch(
        "INSERT OR IGNORE INTO doomed SELECT key FROM process_instance WHERE ended IS NULL;
         DELETE FROM process_instance WHERE ended IS NULL;
         DELETE FROM job_assignment;",
    )?;
    let deleted = DefinitionState::Deleted.number();
    transaction.execute("UPDATE process_definition SET state = ?", [deleted])?;
    transaction.execute_batch(
        "UPDATE decision_definition SET is_deleted = 1; UPDATE resource SET is_deleted = 1;",
    )
}

/// Dooms the instances that have lost their own row, because retention would never find their other rows.
pub(crate) fn doom_orphans(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    let indexed = [("new_variable", "instance"), ("packed_by_instance", "instance")];
    for (table, column) in OF_INSTANCES.iter().chain(&indexed) {
        transaction.execute_batch(&format!(
            "INSERT OR IGNORE INTO doomed SELECT {column} FROM {table}
             WHERE {column} != 0 AND {column} NOT IN (SELECT key FROM process_instance)"
        ))?;
    }
    // Retention starts at the roots.
    origin::adopt_orphans(transaction)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    /// The other tables. Definitions stay: they are few, and ended instances refer to them. So does usage, which is billed.
    const OTHERS: &[&str] = &[
        "place",
        "gap",
        "change_log",
        "transfer",
        "doomed",
        "deleted_definition",
        "agent_definition",
        "process_definition",
        "element",
        "process_instance",
        "old_term",
        "variable_row",
        "variable_span",
        "variable_block",
        "element_block",
        "job_block",
        "block_by_element",
        "packed_by_instance",
        "term_run",
        "term_page",
        "state_count",
        "body_count",
        "rollup",
        "rollup_deleted",
        "migrated_definition",
        "trouble",
        "task_snapshot",
        "recorded_definition",
        "decision_requirements",
        "decision_definition",
        "resource",
        "batch_operation",
        "batch_item",
        "audit_log",
        "job_assignment",
        "job_count",
        "tenant_job_count",
        "usage",
        "tenant_usage",
        "definition_tenant",
        "variable_name",
        "erasure",
        "retention",
        "retention_audit",
        "retention_postponed",
        "undercount",
        "document_reference",
        "deleted_instance",
        "zone",
        "zone_element",
        "zone_tally",
        "zone_progress",
    ];

    #[test]
    fn every_table_says_how_its_rows_go() {
        let database = Database::in_memory().unwrap();
        let tables = database.read(|connection| {
            let mut tables =
                connection.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")?;
            let names = tables.query_map([], |row| row.get(0))?;
            Ok(names.collect::<rusqlite::Result<Vec<String>>>()?)
        });
        for table in tables.unwrap() {
            let is_listed = OTHERS.contains(&table.as_str())
                || OF_INSTANCES.iter().any(|(name, _)| *name == table);
            assert!(is_listed, "{table}: add it to the tables in retention/deletion.rs");
        }
    }
}
