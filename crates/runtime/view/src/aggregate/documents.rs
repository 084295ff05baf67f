//! The table `document_reference`: which documents the variables of an instance refer to.

use rusqlite::{Connection, OptionalExtension, Rows};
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

/// Adds the references of the instances in a range of keys, unless the backfill is complete.
pub(crate) fn backfill_instances(
    connection: &Connection,
    instances: (Key, Key),
) -> rusqlite::Result<()> {
    if !connection
        .prepare_cached("SELECT 1 FROM erasure WHERE unscanned_from IS NOT NULL")?
        .exists([])?
    {
        return Ok(());
    }
    let mut spans = connection.prepare_cached(
        "SELECT p.key, s.first, s.first + s.more FROM process_instance p CROSS JOIN variable_span s ON s.owner = p.key
         WHERE p.key BETWEEN ? AND ?",
    )?;
    // A join would materialise this compound view.
    let mut new = connection.prepare_cached(
        "SELECT instance, value FROM new_variable WHERE +instance = ? AND key BETWEEN ? AND ?",
    )?;
    for span in spans.query_map(instances, |row| <(Key, Key, Key)>::try_from(row))? {
        add_rows(connection, new.query(span?)?)?;
    }
    let mut old = connection.prepare_cached(
        "SELECT instance, value FROM old_variable WHERE instance BETWEEN ? AND ? AND instance != 0",
    )?;
    add_rows(connection, old.query(instances)?)
}

fn add_rows(connection: &Connection, mut rows: Rows<'_>) -> rusqlite::Result<()> {
    while let Some(row) = rows.next()? {
        add(connection, row.get(0)?, row.get_ref(1)?.as_str_or_null()?.unwrap_or_default())?;
    }
    Ok(())
}

fn add(connection: &Connection, instance: Key, json: &str) -> rusqlite::Result<()> {
    for (id, hash) in references(json) {
        connection.prepare_cached(INSERT)?.execute((instance, id, hash))?;
    }
    Ok(())
}
