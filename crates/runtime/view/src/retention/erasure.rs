//! The stored state of erasure (ADR 75): whether anything was deleted since the last one, and whose documents have to go.

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::Key;

use crate::aggregate::documents;
use crate::entity::sql::tenant_of;
use crate::request::DocumentReference;

/// A database that has never had a row needs no rewrite, no backfill and no erasure. Earlier releases could leave the
/// assignments and subscriptions of deleted instances behind.
const START: &str = "
    INSERT INTO erasure SELECT 1, is_new, NOT is_new, 0, iif(is_new, NULL, 0), 0
    FROM (SELECT position = 0 AND since IS NULL AND NOT is_seeding AS is_new FROM place);
    DELETE FROM job_assignment WHERE job NOT IN (SELECT key FROM job);
    DELETE FROM message_subscription WHERE instance != 0 AND instance NOT IN (SELECT key FROM process_instance);
    UPDATE usage SET name = pseudonym(name) WHERE kind = 2;
    UPDATE tenant_usage SET name = pseudonym(name) WHERE kind = 2;";

/// Brings a database from schema 5 to 6.
pub(crate) fn start(connection: &Connection) -> rusqlite::Result<()> {
    connection.execute_batch(START)
}

/// The row of the table `erasure`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ErasureState {
    pub(crate) is_scrubbed: bool,
    pub(crate) sweeps: u64,
    pub(crate) erased: u64,
}

impl ErasureState {
    /// `None` below schema 6.
    pub(crate) fn load(connection: &Connection) -> rusqlite::Result<Option<Self>> {
        let mut select =
            connection.prepare_cached("SELECT is_scrubbed, sweeps, erased FROM erasure")?;
        let row = select.query_row([], |row| row.try_into()).optional()?;
        Ok(row.map(|(is_scrubbed, sweeps, erased)| Self { is_scrubbed, sweeps, erased }))
    }
}

/// Records that no name and no term is left of this many sweeps.
pub(crate) fn note_erased(connection: &Connection, sweeps: u64) -> rusqlite::Result<()> {
    connection.execute("UPDATE erasure SET erased = ?", [sweeps]).map(drop)
}

/// Records that a transaction may leave deleted rows in the file.
pub(crate) fn note_unscrubbed(connection: &Connection) -> rusqlite::Result<()> {
    connection
        .prepare_cached("UPDATE erasure SET is_scrubbed = 0 WHERE is_scrubbed")?
        .execute([])
        .map(drop)
}

/// Sets whether deleted instances are kept track of, so that their documents can be erased.
pub(crate) fn set_erases_documents(connection: &Connection, is_on: bool) -> rusqlite::Result<()> {
    let sql = "UPDATE erasure SET erases_documents = ?1 WHERE erases_documents != ?1";
    connection.execute(sql, [is_on]).map(drop)
}

/// Queues the documents of all instances in a range of keys for erasure. Call it before their rows are deleted.
pub(super) fn note_deletion(
    connection: &Connection,
    instances: (Key, Key),
) -> rusqlite::Result<()> {
    let mut insert = connection.prepare_cached(concat!(
        "INSERT OR REPLACE INTO deleted_instance SELECT p.key, sweeps + 1, ",
        tenant_of!("p.definition"),
        " FROM erasure CROSS JOIN process_instance p WHERE erases_documents AND p.key BETWEEN ? AND ?"
    ))?;
    if insert.execute(instances)? > 0 {
        documents::backfill_instances(connection, instances)?;
    }
    Ok(())
}

/// Records that the doomed instances in a range of keys have no rows left.
pub(super) fn note_sweep(connection: &Connection, instances: (Key, Key)) -> rusqlite::Result<()> {
    let mut count = connection
        .prepare_cached("UPDATE erasure SET sweeps = sweeps + 1 RETURNING erases_documents")?;
    let sql = match count.query_row([], |row| row.get(0)).optional()? {
        None => return Ok(()),
        Some(true) => {
            "INSERT OR IGNORE INTO deleted_instance SELECT instance, (SELECT sweeps FROM erasure), NULL FROM doomed
             WHERE instance BETWEEN ? AND ?"
        }
        Some(false) => {
            "DELETE FROM document_reference WHERE instance BETWEEN ?1 AND ?2 AND +instance IN (SELECT instance FROM doomed)"
        }
    };
    connection.prepare_cached(sql)?.execute(instances).map(drop)
}

/// The tenant of an instance, if one of the first `sweeps` has deleted it.
pub(crate) fn deleted_tenant(
    connection: &Connection,
    key: Key,
    sweeps: u64,
) -> rusqlite::Result<Option<String>> {
    let sql =
        "SELECT tenant FROM deleted_instance WHERE key = ? AND sweep <= ? AND tenant IS NOT NULL";
    connection
        .prepare_cached(sql)?
        .query_row((key.cast_signed(), sweeps), |row| row.get(0))
        .optional()
}

/// The first `count` instances that one of the first `sweeps` has deleted.
pub(crate) fn deleted(
    connection: &Connection,
    sweeps: u64,
    after: Key,
    count: usize,
) -> rusqlite::Result<Vec<Key>> {
    let sql = "SELECT key FROM deleted_instance WHERE sweep <= ? AND key > ? ORDER BY key LIMIT +?";
    connection.prepare_cached(sql)?.query_map((sweeps, after, count), |row| row.get(0))?.collect()
}

/// The references that these instances had when they were deleted.
pub(crate) fn references(
    connection: &Connection,
    instances: &[Key],
) -> rusqlite::Result<Vec<DocumentReference>> {
    let mut select = connection.prepare_cached(
        "SELECT id, hash, r.tenant FROM deleted_instance d CROSS JOIN document_reference r ON r.instance = d.key
         WHERE d.key = ? AND d.tenant IS NOT NULL",
    )?;
    let mut references = Vec::new();
    for instance in instances {
        for row in select.query_map([instance], |row| row.try_into())? {
            let (id, hash, tenant) = row?;
            references.push(DocumentReference { id, hash, tenant });
        }
    }
    Ok(references)
}

/// Drops the last rows of instances that one of the first `sweeps` has removed. Seeding removes running instances and adds
/// them again: their references stay, and so does a later deletion.
pub(crate) fn forget(
    connection: &Connection,
    instances: &[Key],
    sweeps: u64,
) -> rusqlite::Result<()> {
    let mut references = connection.prepare_cached(
        "DELETE FROM document_reference WHERE instance = ?1 AND NOT EXISTS (SELECT 1 FROM process_instance WHERE key = ?1)",
    )?;
    let mut deleted =
        connection.prepare_cached("DELETE FROM deleted_instance WHERE key = ? AND sweep <= ?")?;
    for instance in instances {
        if deleted.execute((instance, sweeps))? > 0 {
            references.execute([instance])?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::variables::Identity;
    use crate::batch::{Batch, Watermark};
    use crate::database::Database;
    use crate::retention::deletion;

    /// Writes the running instance 1, which refers to a document.
    fn write_instance(database: &Database) {
        let reference = r#"{"camunda.document.type":"camunda","documentId":"d","contentHash":"h"}"#;
        let mut batch = Batch::default();
        batch.process_instances.row(1).started = Some(1);
        let identity = Identity { key: 2, instance: 1, scope: 1, is_update: false };
        batch.variables.add(identity, "file", |text| text.push_str(reference));
        database.transact(|it| set_erases_documents(it, true)).unwrap();
        database.write(&batch, Watermark::default()).unwrap();
    }

    fn sweep(database: &Database) -> u64 {
        while database.transact(|it| deletion::sweep(it, 1_000)).unwrap() > 0 {}
        database.transact(|it| ErasureState::load(it)).unwrap().unwrap().sweeps
    }

    /// Whether it erases the documents that name it, and how many references it erases.
    fn erases(database: &Database) -> (bool, usize) {
        let sweeps = sweep(database);
        let tenant = database.transact(|it| deleted_tenant(it, 1, sweeps)).unwrap();
        (tenant.is_some(), database.transact(|it| references(it, &[1])).unwrap().len())
    }

    #[test]
    fn the_upgrade_removes_assignments_and_subscriptions_of_deleted_instances() {
        let database = Database::in_memory().unwrap();
        let rows = "INSERT INTO process_instance (key) VALUES (10); INSERT INTO job (key, instance) VALUES (11, 10);
            INSERT INTO job_assignment VALUES (0, 'kept', 11), (0, 'gone', 21);
            INSERT INTO message_subscription (key, instance) VALUES (1, 0), (2, NULL), (12, 10), (22, 20);";
        database.transact(|it| it.execute_batch(rows)).unwrap();
        database.start_packing().unwrap();
        let left = "SELECT (SELECT group_concat(name) FROM job_assignment) || ' ' || group_concat(key ORDER BY key)
            FROM message_subscription";
        let left: String =
            database.transact(|it| it.query_row(left, [], |row| row.get(0))).unwrap();
        assert_eq!(left, "kept 1,2,12");
    }

    #[test]
    fn an_instance_that_is_lost_to_damage_keeps_its_documents() {
        let database = Database::packing();
        write_instance(&database);
        database.transact(|it| it.execute("DELETE FROM process_instance", [])).unwrap();
        database.transact(deletion::doom_orphans).unwrap();
        assert_eq!(erases(&database), (false, 0));
        let sweeps = sweep(&database);
        database.transact(|it| forget(it, &deleted(it, sweeps, 0, 10)?, sweeps)).unwrap();
        let left =
            database.transact(|it| it.prepare("SELECT 1 FROM document_reference")?.exists([]));
        assert!(!left.unwrap());
    }

    #[test]
    fn seeding_erases_no_document_and_hides_no_later_deletion() {
        let database = Database::packing();
        write_instance(&database);
        database.transact(deletion::doom_open).unwrap();
        assert_eq!(erases(&database), (false, 0));
        let before = sweep(&database);
        write_instance(&database);
        database.transact(|it| deletion::delete(it, 1)).unwrap();
        database.transact(|it| forget(it, &[1], before)).unwrap();
        assert_eq!(erases(&database), (true, 1));
    }

    #[test]
    fn a_deletion_after_a_salvage_finds_the_references_in_packed_rows() {
        let database = Database::packing();
        write_instance(&database);
        let salvage = "DELETE FROM document_reference; UPDATE erasure SET unscanned_from = 0";
        database.transact(|it| it.execute_batch(salvage)).unwrap();
        database.transact(|it| deletion::delete(it, 1)).unwrap();
        assert_eq!(erases(&database), (true, 1));
    }
}
