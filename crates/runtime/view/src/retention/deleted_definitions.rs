//! Deletes the history of a process definition or decision requirements graph.
//!
//! The definition leaves the searches at once. Its instances follow in slices, so that the log does not wait; the table
//! `deleted_definition` keeps that work across a restart.

use rusqlite::{OptionalExtension, Transaction};
use skep_protocol::Key;

use super::deletion;
use crate::limits::INSTANCES_EXPIRED_MIN;

/// A key is that of a process or of a graph, so each statement may run for both.
const OF_DEFINITION: &[&str] = &[
    "INSERT OR REPLACE INTO deleted_definition VALUES (?, 1)",
    "UPDATE process_definition SET resource = NULL WHERE key = ?",
    "UPDATE decision_requirements SET resource = NULL WHERE key = ?",
    "DELETE FROM variable_name WHERE definition = ?",
    "DELETE FROM message_subscription WHERE definition = ? AND kind = 0",
    "DELETE FROM agent_definition WHERE definition = ?",
    // Incidents of timer start events.
    "DELETE FROM incident WHERE instance = 0 AND +definition = ?",
];

const DECISION_INSTANCES: &str = "DELETE FROM decision_instance WHERE rowid IN (SELECT i.rowid
    FROM decision_definition d CROSS JOIN decision_instance i ON i.decision = d.key WHERE d.requirements = ? LIMIT +?)";

/// Deletes a definition and the first slice of its instances.
pub(crate) fn delete(transaction: &Transaction<'_>, key: Key) -> rusqlite::Result<()> {
    for sql in OF_DEFINITION {
        transaction.execute(sql, [key])?;
    }
    delete_slice(transaction, key, INSTANCES_EXPIRED_MIN)
}

/// Deletes up to `instances_max` instances of a deleted definition. True if there may be more.
pub(crate) fn resume(
    transaction: &Transaction<'_>,
    instances_max: usize,
) -> rusqlite::Result<bool> {
    let mut pending =
        transaction.prepare_cached("SELECT key FROM deleted_definition WHERE has_instances")?;
    let Some(key) = pending.query_row([], |row| row.get(0)).optional()? else { return Ok(false) };
    delete_slice(transaction, key, instances_max)?;
    Ok(true)
}

fn delete_slice(
    transaction: &Transaction<'_>,
    key: Key,
    instances_max: usize,
) -> rusqlite::Result<()> {
    let mut ended = transaction.prepare_cached(
        "SELECT key FROM process_instance WHERE definition = ? AND +ended IS NOT NULL LIMIT +?",
    )?;
    let instances = ended
        .query_map((key, instances_max), |row| row.get(0))?
        .collect::<rusqlite::Result<Vec<Key>>>()?;
    deletion::delete_all(transaction, instances.iter().copied())?;
    let decisions =
        transaction.prepare_cached(DECISION_INSTANCES)?.execute((key, instances_max))?;
    if instances.len() + decisions < instances_max {
        transaction
            .execute("UPDATE deleted_definition SET has_instances = 0 WHERE key = ?", [key])?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    #[test]
    fn many_instances_go_in_slices_and_across_a_restart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("view.sqlite");
        let counts = |database: &Database| -> (usize, usize) {
            let sql = "SELECT (SELECT count(*) FROM process_instance), (SELECT count(*) FROM decision_instance)";
            database.transact(|it| it.query_row(sql, [], |row| row.try_into())).unwrap()
        };
        let database = Database::open(&path).unwrap();
        let rows = "INSERT INTO decision_definition (key, requirements) VALUES (4, 3), (6, 5);
            WITH RECURSIVE n (n) AS (SELECT 100 UNION ALL SELECT n + 1 FROM n WHERE n < 10099)
            INSERT INTO process_instance (key, definition, ended) SELECT n, 1, 5 FROM n;
            INSERT INTO decision_instance (key, instance, decision) SELECT key, 0, 4 FROM process_instance;
            INSERT INTO process_instance (key, definition, parent, ended) VALUES (20000, 2, 100, 5);
            INSERT INTO decision_instance (key, instance, decision) VALUES ('other', 0, 6);";
        database.transact(|it| it.execute_batch(rows)).unwrap();
        database.transact(|it| delete(it, 1).and_then(|()| delete(it, 3))).unwrap();
        let left = 10_001 - INSTANCES_EXPIRED_MIN;
        assert_eq!(counts(&database), (left, left));
        drop(database);

        let database = Database::open(&path).unwrap();
        let mut slices = 0;
        while database.transact(|it| resume(it, 1_000)).unwrap() {
            slices += 1;
        }
        assert_eq!((slices, counts(&database)), (20, (1, 1)), "a called instance stays");
    }
}
