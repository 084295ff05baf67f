//! The table `document_reference`: which documents the variables of an instance refer to.

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::Key;

use super::references::{MARKER, references};
use crate::batch::variables::Variables;
use crate::entity::sql::tenant_of;
use crate::limits::VARIABLES_SCANNED;
use crate::packed::scan_variables;

const INSERT: &str = concat!(
    "INSERT OR IGNORE INTO document_reference SELECT key, ?2, ?3, ",
    tenant_of!("p.definition"),
    " FROM process_instance p WHERE key = ?1"
);

/// Adds the references in the values of a batch. Its instances must be written.
pub(crate) fn write(connection: &Connection, variables: &Variables) -> rusqlite::Result<()> {
    if !variables.may_contain(MARKER) {
        return Ok(());
    }
    variables.iter().try_for_each(|(identity, _, value)| add(connection, identity.instance, value))
}

/// Adds the references in some variables of an earlier schema. True if there are more.
pub(crate) fn backfill(connection: &Connection) -> rusqlite::Result<bool> {
    let mut unscanned = connection.prepare_cached("SELECT unscanned_from FROM erasure")?;
    let Some(Some(from)) = unscanned.query_row([], |row| row.get(0)).optional()? else {
        return Ok(false);
    };
    let next = scan_variables(connection, "instance, value", from, VARIABLES_SCANNED, |row| {
        add(connection, row.get(1)?, row.get_ref(2)?.as_str_or_null()?.unwrap_or_default())
    })?;
    connection.execute("UPDATE erasure SET unscanned_from = ?", [next])?;
    Ok(next.is_some())
}

/// Whether the documents of deleted instances are erased, while some references are not known yet.
fn awaits_backfill(connection: &Connection) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM erasure WHERE erases_documents AND unscanned_from IS NOT NULL";
    connection.prepare_cached(sql)?.exists([])
}

/// Adds the references of an instance that is deleted before the backfill has reached it.
pub(crate) fn backfill_instance(connection: &Connection, instance: Key) -> rusqlite::Result<()> {
    if !awaits_backfill(connection)? {
        return Ok(());
    }
    // An earlier schema has no packed rows.
    let mut values = connection.prepare_cached(
        "SELECT value FROM variable_span s CROSS JOIN variable_row v ON v.key BETWEEN s.first AND s.first + s.more
         WHERE s.owner = ?1 AND v.key - v.distance = ?1
         UNION ALL SELECT value FROM old_variable WHERE instance = ?1 AND instance != 0",
    )?;
    let mut rows = values.query([instance])?;
    while let Some(row) = rows.next()? {
        add(connection, instance, row.get_ref(0)?.as_str_or_null()?.unwrap_or_default())?;
    }
    Ok(())
}

/// The same for all instances, before a purge.
pub(crate) fn finish_backfill(connection: &Connection) -> rusqlite::Result<()> {
    while awaits_backfill(connection)? {
        backfill(connection)?;
    }
    Ok(())
}

fn add(connection: &Connection, instance: Key, json: &str) -> rusqlite::Result<()> {
    for (id, hash) in references(json) {
        connection.prepare_cached(INSERT)?.execute((instance, id, hash))?;
    }
    Ok(())
}
