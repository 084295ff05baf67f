//! The table `retention_origin`: instances whose period does not follow from their own row.
//!
//! An instance whose caller was deleted has the definition and the end of its root. A root whose end is stamped before
//! the retention time, by a leader with a slow clock, counts from that time.

use rusqlite::Transaction;
use skep_protocol::Key;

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

/// Takes postponements back to a retention time that was set back.
pub(super) fn set_back(transaction: &Transaction<'_>, time_ms: i64) -> rusqlite::Result<()> {
    let sql = "UPDATE retention_origin SET ended = ?1 WHERE ended > ?1 AND root = key";
    transaction.execute(sql, [time_ms]).map(drop)
}
