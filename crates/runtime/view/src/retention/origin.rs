//! The table `retention_origin`: instances whose period does not follow from their own row.
//!
//! An instance whose caller was deleted has the definition and the end of its root. A root whose end is stamped before
//! the retention time, by a leader with a slow clock, counts from that time. The table `retention_postponed` does the same
//! for rows that belong to no instance.

use rusqlite::Transaction;
use skep_protocol::Key;

use crate::entity::ProcessInstance;

/// Passes the origin of an instance on to those that it called, before it is deleted.
pub(super) fn pass_on(transaction: &Transaction<'_>, instance: Key) -> rusqlite::Result<()> {
    // Those that wait for this instance's end will not find it afterwards.
    settle_range(transaction, (instance, instance))?;
    let mut insert = transaction.prepare_cached(
        "WITH RECURSIVE up (key, parent, definition, ended, depth) AS (
           SELECT key, parent, definition, ended, 0 FROM process_instance WHERE key = ?1
           UNION ALL SELECT p.key, p.parent, p.definition, p.ended, depth + 1
           FROM up JOIN process_instance p ON p.key = up.parent AND up.parent != 0)
         INSERT OR REPLACE INTO retention_origin
         SELECT called.key, coalesce(o.root, top.key), coalesce(o.definition, top.definition), iif(o.key IS NULL, top.ended, o.ended)
         FROM (SELECT * FROM up ORDER BY depth DESC LIMIT 1) top LEFT JOIN retention_origin o ON o.key = top.key
         CROSS JOIN process_instance called WHERE called.parent = ?1 AND called.parent != 0",
    )?;
    insert.execute([instance]).map(drop)
}

/// Keeps the origin of a deleted root whose called instances may still arrive, until [`adopt_orphans`].
pub(crate) fn remember(
    transaction: &Transaction<'_>,
    key: Key,
    instance: &ProcessInstance,
) -> rusqlite::Result<()> {
    let sql =
        "INSERT OR IGNORE INTO retention_origin SELECT ?1, coalesce(?2, ?1), ?3, ?4 WHERE ?5 = 0";
    let &ProcessInstance { root, definition, ended, parent, .. } = instance;
    transaction.prepare_cached(sql)?.execute((key, root, definition, ended, parent)).map(drop)
}

/// Makes roots of the ended instances whose caller is missing. They get the origin of their root, if any row has it.
pub(super) fn adopt_orphans(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    transaction.execute_batch(
        "INSERT OR IGNORE INTO retention_origin
         SELECT i.key, i.root, coalesce(o.definition, r.definition), iif(o.key IS NULL, r.ended, o.ended)
         FROM process_instance i LEFT JOIN process_instance r ON r.key = i.root
         LEFT JOIN retention_origin o ON o.key = (SELECT min(key) FROM retention_origin WHERE root = i.root)
         WHERE i.parent != 0 AND i.ended IS NOT NULL AND i.parent NOT IN (SELECT key FROM process_instance)
           AND coalesce(o.key, r.key) IS NOT NULL;
         UPDATE process_instance SET parent = 0, parent_element = 0
         WHERE parent != 0 AND ended IS NOT NULL AND parent NOT IN (SELECT key FROM process_instance)",
    )
}

/// Completes the origins whose root was running, and has ended or is lost. Returns their number.
pub(super) fn settle(transaction: &Transaction<'_>) -> rusqlite::Result<usize> {
    settle_range(transaction, (0, i64::MAX.cast_unsigned()))
}

fn settle_range(transaction: &Transaction<'_>, roots: (Key, Key)) -> rusqlite::Result<usize> {
    let mut update = transaction.prepare_cached(
        "UPDATE retention_origin AS o INDEXED BY retention_origin_pending SET
           definition = coalesce((SELECT definition FROM process_instance WHERE key = o.root), definition),
           ended = coalesce((SELECT ended FROM retention_origin WHERE key = o.root),
             (SELECT max(ended) FROM process_instance WHERE key IN (o.root, o.key)))
         WHERE ended IS NULL AND root BETWEEN ? AND ?
           AND NOT EXISTS (SELECT 1 FROM process_instance WHERE key = o.root AND ended IS NULL)",
    )?;
    update.execute(roots)
}

/// Makes the period of a root count from a later time than its end.
pub(super) fn postpone(
    transaction: &Transaction<'_>,
    root: Key,
    time_ms: i64,
) -> rusqlite::Result<()> {
    let sql = "INSERT OR REPLACE INTO retention_origin SELECT key, key, definition, ?2 FROM process_instance WHERE key = ?1";
    transaction.prepare_cached(sql)?.execute((root, time_ms)).map(drop)
}

/// The same for an audit log entry, an evaluation or a batch operation.
pub(super) fn postpone_standalone(
    transaction: &Transaction<'_>,
    key: Key,
    time_ms: i64,
) -> rusqlite::Result<()> {
    let sql = "INSERT OR REPLACE INTO retention_postponed VALUES (?, ?)";
    transaction.prepare_cached(sql)?.execute((key, time_ms)).map(drop)
}

/// Removes up to `rows_max` of those postponements that are older than a cutoff. Returns their number.
pub(super) fn expire_standalone(
    transaction: &Transaction<'_>,
    before: i64,
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let sql = "DELETE FROM retention_postponed WHERE key IN (SELECT key FROM retention_postponed WHERE time < ? LIMIT +?)";
    transaction.prepare_cached(sql)?.execute((before, rows_max))
}

/// Takes postponements back to a retention time that was set back.
pub(super) fn set_back(transaction: &Transaction<'_>, time_ms: i64) -> rusqlite::Result<()> {
    let sql = "UPDATE retention_origin SET ended = ?1 WHERE ended > ?1 AND root = key";
    transaction.execute(sql, [time_ms])?;
    let sql = "UPDATE retention_postponed SET time = ?1 WHERE time > ?1";
    transaction.execute(sql, [time_ms]).map(drop)
}
