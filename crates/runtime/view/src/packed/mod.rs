//! Packed rows: many variables, ended elements or ended jobs in one row of SQLite (ADR 78).
//!
//! A row is either *plain*, in its ordinary table, or packed in a [`block`], never both. Blocks hold disjoint key
//! ranges and are only appended. A packed row that changes becomes plain. Queries read both kinds through the views of
//! [`register`].

pub(crate) mod block;
pub(crate) mod index;
pub(crate) mod integrity;
mod scan;
pub(crate) mod store;
mod virtual_table;

use rusqlite::Connection;
use skep_protocol::Key;

use self::block::Layout;
use crate::entity::{ElementInstance, Job};
use crate::limits::{BLOCK_BYTES, VARIABLE_BLOCK_BYTES};
use crate::schema::row::Row;

/// A table that has packed rows.
#[derive(Debug)]
pub(crate) struct Table {
    /// The table of its plain rows.
    pub(crate) plain: &'static str,
    /// The table of its blocks.
    pub(crate) blocks: &'static str,
    /// The virtual table of its packed rows.
    name: &'static str,
    /// The columns after the key. Blocks identify them by position, so a new one goes to the end.
    pub(crate) columns: &'static [&'static str],
    layout: Layout,
    /// The size up to which a block is filled.
    block_bytes: usize,
    /// Its number in the indexes by instance and by element id, if it has those.
    index: Option<u8>,
}

/// Variables. They are found by the table `variable_span` and by terms, like plain ones.
pub(crate) const VARIABLES: Table = Table {
    plain: "variable_row",
    blocks: "variable_block",
    name: "packed_variable",
    columns: &["instance", "scope", "name", "value"],
    layout: Layout { columns: 4, texts: 0b1100, shared: 0b0100 },
    block_bytes: VARIABLE_BLOCK_BYTES,
    index: None,
};

/// Ended element instances.
pub(crate) const ELEMENTS: Table =
    Table::of::<ElementInstance>("element_block", "packed_element", 0);

/// Ended jobs.
pub(crate) const JOBS: Table = Table::of::<Job>("job_block", "packed_job", 1);

pub(crate) const TABLES: [&Table; 3] = [&VARIABLES, &ELEMENTS, &JOBS];

/// The column of the process instance's key, in every table.
pub(crate) const INSTANCE: usize = 0;

/// The column of the element id, in the tables that have indexes.
const ELEMENT_ID: usize = ELEMENTS.column("element_id");

const _: () = assert!(
    ELEMENTS.column("instance") == INSTANCE
        && JOBS.column("instance") == INSTANCE
        && JOBS.column("element_id") == ELEMENT_ID
);

impl Table {
    const fn of<R: Row>(blocks: &'static str, name: &'static str, index: u8) -> Self {
        let layout = Layout { columns: R::COLUMNS.len(), texts: R::TEXTS, shared: R::TEXTS };
        let (plain, columns, index) = (R::TABLE, R::COLUMNS, Some(index));
        Self { plain, blocks, name, columns, layout, block_bytes: BLOCK_BYTES, index }
    }

    /// The position of a column.
    pub(crate) const fn column(&self, name: &str) -> usize {
        let mut position = 0;
        while !self.columns[position].eq_ignore_ascii_case(name) {
            position += 1;
        }
        position
    }
}

/// The casts give all parts of a view the same affinity, without which SQLite does not merge them into a query.
const NEW_VARIABLES: &str = "SELECT key, CAST(key - distance AS INTEGER) AS instance,
    CAST(coalesce(scope, key - distance) AS INTEGER) AS scope, name, value FROM variable_row
    UNION ALL SELECT rowid, * FROM packed_variable";

/// Adds the virtual tables to a connection, and the views `all_element`, `all_job` and `all_variable` of plain and packed
/// rows. `new_variable` leaves out the variables of schema 1, which have no spans. The views are temporary, because other
/// programs and earlier releases lack the virtual tables.
pub(crate) fn register(connection: &Connection) -> rusqlite::Result<()> {
    for table in TABLES {
        virtual_table::register(connection, table)?;
    }
    for (view, Table { plain, name, columns, .. }) in [("all_element", ELEMENTS), ("all_job", JOBS)]
    {
        let columns = columns.join(", ");
        connection.execute_batch(&format!(
            "CREATE TEMP VIEW {view} AS SELECT key, {columns} FROM {plain} UNION ALL SELECT rowid, * FROM {name}"
        ))?;
    }
    connection.execute_batch(&format!(
        "CREATE TEMP VIEW new_variable AS {NEW_VARIABLES};
         CREATE TEMP VIEW all_variable AS {NEW_VARIABLES} UNION ALL SELECT * FROM old_variable"
    ))
}

/// Visits the key and these columns of up to `count` variables from a key on. Returns where to continue, if there may be more.
pub(crate) fn scan_variables(
    connection: &Connection,
    columns: &str,
    from: Key,
    count: usize,
    mut visit: impl FnMut(&rusqlite::Row<'_>) -> rusqlite::Result<()>,
) -> rusqlite::Result<Option<Key>> {
    let sql = format!("SELECT key, {columns} FROM all_variable WHERE key >= ? ORDER BY key");
    let mut select = connection.prepare_cached(&sql)?;
    let mut rows = select.query([from])?;
    for _ in 0..count {
        let Some(row) = rows.next()? else { return Ok(None) };
        visit(row)?;
    }
    rows.next()?.map(|row| row.get(0)).transpose()
}

#[cfg(test)]
mod tests;
