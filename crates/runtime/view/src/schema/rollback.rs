//! Keeps a database usable by releases of feature level 1, until the cluster leaves that level (ADR 32).
//!
//! Those releases refuse a `user_version` above 2, and would break page checksums. The later schemas only add tables and
//! columns, which they ignore. So the database has the newest schema but no checksums, says version 2, and keeps its real
//! version in the table `rollback_window`.

use rusqlite::{Connection, OptionalExtension};

/// The `user_version` that releases of feature level 1 accept.
pub(crate) const USER_VERSION: i64 = 2;

const EXISTS: &str = "SELECT 1 FROM sqlite_schema WHERE name = 'rollback_window'";

/// `position` is the last position that this release wrote. When an earlier release writes, the trigger turns off those of
/// the rollups, which would fill `rollup_deleted` for ever.
const CREATE: &str = "
    CREATE TABLE IF NOT EXISTS rollback_window (version INTEGER NOT NULL, position INTEGER NOT NULL);
    DELETE FROM rollback_window;
    CREATE TRIGGER IF NOT EXISTS rolled_back AFTER UPDATE OF position ON place
    WHEN new.position != (SELECT position FROM rollback_window) BEGIN
        UPDATE place SET rolled_up_from = 9223372036854775807;
    END;";

/// Resets what an earlier release does not maintain, as the schema steps would initialise it.
const RESET: &str = "
    UPDATE rollback_window SET position = (SELECT position FROM place);
    DELETE FROM rollup;
    DELETE FROM rollup_deleted;
    UPDATE place SET entry_after = NULL, unaudited = coalesce(time / 60000, 1 << 40), rolled_up_from = 1 + max(
        coalesce((SELECT max(key) FROM process_instance), -1),
        coalesce((SELECT max(key) FROM element_instance), -1),
        coalesce((SELECT max(key) FROM incident), -1));";

/// The real schema version of a database that is open to a rollback.
pub(crate) fn schema(connection: &Connection) -> rusqlite::Result<Option<i64>> {
    if !connection.prepare(EXISTS)?.exists([])? {
        return Ok(None);
    }
    connection.query_row("SELECT version FROM rollback_window", [], |row| row.get(0)).optional()
}

/// Records the real schema version, in place of `user_version`.
pub(crate) fn set_schema(connection: &Connection, version: i64) -> rusqlite::Result<()> {
    connection.execute_batch(CREATE)?;
    connection.execute("INSERT INTO rollback_window SELECT ?, position FROM place", [version])?;
    Ok(())
}

/// Records that this release is about to move the database to a position.
pub(crate) fn note_position(connection: &Connection, position: u64) -> rusqlite::Result<()> {
    let sql = "UPDATE rollback_window SET position = ?";
    connection.prepare_cached(sql)?.execute([position]).map(drop)
}

/// If an earlier release has written since this one did, the rollups are rebuilt and the history is audited again.
pub(crate) fn catch_up(connection: &mut Connection) -> rusqlite::Result<()> {
    let has_moved = "SELECT 1 FROM place, rollback_window
         WHERE place.position != rollback_window.position OR rolled_up_from = 9223372036854775807";
    rebuild_if(connection, has_moved, RESET)
}

/// Runs the statements `rebuild` if the query `is_stale` finds that an earlier release has written to the database.
pub(crate) fn rebuild_if(
    connection: &mut Connection,
    is_stale: &str,
    rebuild: &str,
) -> rusqlite::Result<()> {
    let transaction = connection.transaction()?;
    if transaction.prepare(is_stale)?.exists([])? {
        transaction.execute_batch(rebuild)?;
    }
    transaction.commit()
}

/// Ends the rollback window: earlier releases refuse the database afterwards.
pub(crate) fn close(connection: &mut Connection) -> rusqlite::Result<()> {
    let transaction = connection.transaction()?;
    if let Some(version) = schema(&transaction)? {
        transaction.execute_batch("DROP TRIGGER rolled_back; DROP TABLE rollback_window")?;
        transaction.pragma_update(None, "user_version", version)?;
    }
    transaction.commit()
}
