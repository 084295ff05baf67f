//! The stored state of erasure (ADR 75): whether anything was deleted since the last one, and whose documents have to go.

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::Key;

use crate::request::DocumentReference;

/// A database that has never had a row needs no rewrite, no backfill and no erasure.
const START: &str = "
    INSERT INTO erasure SELECT 1, is_new, NOT is_new, 0, iif(is_new, NULL, 0), 0
    FROM (SELECT position = 0 AND since IS NULL AND NOT is_seeding AS is_new FROM place);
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

/// Keeps the tenants of the instances in a range of keys, which are about to be deleted.
pub(super) fn note_tenants(connection: &Connection, instances: (Key, Key)) -> rusqlite::Result<()> {
    let sql = "INSERT OR IGNORE INTO document_reference SELECT p.key, '', '', t.tenant_id
        FROM erasure CROSS JOIN process_instance p CROSS JOIN definition_tenant t ON t.definition_key = p.definition
        WHERE erases_documents AND p.key BETWEEN ? AND ?";
    connection.prepare_cached(sql)?.execute(instances).map(drop)
}

/// Records that the doomed instances in a range of keys have no rows left.
pub(super) fn note_sweep(connection: &Connection, instances: (Key, Key)) -> rusqlite::Result<()> {
    let mut count = connection
        .prepare_cached("UPDATE erasure SET sweeps = sweeps + 1 RETURNING erases_documents")?;
    let sql = match count.query_row([], |row| row.get(0)).optional()? {
        None => return Ok(()),
        Some(true) => {
            "INSERT OR REPLACE INTO deleted_instance SELECT instance, (SELECT sweeps FROM erasure) FROM doomed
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
    let sql = "SELECT coalesce((SELECT tenant FROM document_reference WHERE instance = ?1 AND +id = ''), '<default>')
        FROM deleted_instance WHERE key = ?1 AND sweep <= ?2";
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
    let sql = "SELECT key FROM deleted_instance WHERE sweep <= ? AND key > ? ORDER BY key LIMIT ?";
    connection.prepare_cached(sql)?.query_map((sweeps, after, count), |row| row.get(0))?.collect()
}

/// The references that these instances had.
pub(crate) fn references(
    connection: &Connection,
    instances: &[Key],
) -> rusqlite::Result<Vec<DocumentReference>> {
    let mut select = connection.prepare_cached(
        "SELECT id, hash, tenant FROM document_reference WHERE instance = ? AND +id != ''",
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

/// Drops the last rows of deleted instances. Seeding deletes running instances and adds them again; their references stay.
pub(crate) fn forget(connection: &Connection, instances: &[Key]) -> rusqlite::Result<()> {
    let mut references = connection.prepare_cached(
        "DELETE FROM document_reference WHERE instance = ?1 AND NOT EXISTS (SELECT 1 FROM process_instance WHERE key = ?1)",
    )?;
    let mut deleted = connection.prepare_cached("DELETE FROM deleted_instance WHERE key = ?")?;
    instances
        .iter()
        .try_for_each(|it| references.execute([it]).and_then(|_| deleted.execute([it])).map(drop))
}
