//! Copies the readable rows of a damaged database into a new one. A row on a page with a wrong checksum is never copied.

use std::path::Path;
use std::sync::Weak;

use rusqlite::types::Value;
use rusqlite::{Connection, Transaction, params_from_iter};
use skep_protocol::FeatureLevel;

use crate::database::{Database, open_reader};
use crate::error::ViewError;
use crate::files::{SALVAGING, StagedFile};
use crate::limits::{
    BLOCKS_REINDEXED, BYTES_WAITING_MAX, PROGRESS_HANDLER_STEPS, ROWS_WAITING_MAX,
};
use crate::packed::{self, integrity::undecodable, store::reindex};
use crate::retention::deletion;
use crate::schema;
use crate::schema::coverage::{Coverage, Gap};
use crate::term;

/// Tables that are computed from others, so that their damage loses nothing.
const DERIVED: &[&str] = &[
    "block_by_element",
    "body_count",
    "change_log",
    "document_reference",
    "erasure",
    "job_assignment",
    "packed_by_instance",
    "retention_audit",
    "rollup",
    "rollup_deleted",
    "state_count",
    "term_page",
    "term_run",
    "transfer",
    "variable_span",
];

/// Makes the maintenance count all rows again, as after a schema migration, and gives each variable a span of its own.
const RECOMPUTE: &str = "
    DELETE FROM state_count; DELETE FROM rollup; DELETE FROM term_page; DELETE FROM term_run; DELETE FROM variable_span;
    DELETE FROM block_by_element; DELETE FROM packed_by_instance;
    UPDATE place SET bodies_position = NULL, assignments_position = NULL, rolled_up_from = 1 + max(
        coalesce((SELECT max(key) FROM process_instance), -1),
        coalesce((SELECT max(key) FROM element_instance), -1),
        coalesce((SELECT max(id) FROM element_block), -1),
        coalesce((SELECT max(key) FROM incident), -1));
    UPDATE place SET counted_from = rolled_up_from;
    UPDATE erasure SET unscanned_from = 0, sweeps = 1 + max(sweeps, coalesce((SELECT max(sweep) FROM deleted_instance), 0));
    INSERT INTO variable_span SELECT scope, 0, key, 0 FROM new_variable;
    INSERT INTO variable_span SELECT instance, 1, key, 0 FROM new_variable WHERE scope != instance;";

/// The result of a salvage.
pub(crate) struct Salvaged {
    pub(crate) file: StagedFile,
    /// The log position of the damaged database, unless that is unreadable.
    pub(crate) position: Option<u64>,
    /// The tables that have lost rows which cannot be computed again.
    pub(crate) lossy_tables: Vec<String>,
}

/// Salvages a database into a file beside it. It stops when `wanted` is dropped.
pub(crate) fn run(
    path: &Path,
    level: FeatureLevel,
    wanted: Weak<()>,
) -> Result<Salvaged, ViewError> {
    let mut source = open_reader(path)?;
    source.progress_handler(PROGRESS_HANDLER_STEPS, Some(move || wanted.strong_count() == 0))?;
    // SQLite then accepts a truncated file, and a schema that is readable only in part.
    source.pragma_update(None, "writable_schema", true)?;
    let version = schema::version(&source, &path.display().to_string())?;
    if !schema::is_latest(version) || columns(&source, "process_instance")?.is_empty() {
        return Err(ViewError::Corrupt(
            "its schema is unreadable, or of an earlier release".to_owned(),
        ));
    }
    let file = StagedFile::create(path, SALVAGING)?;
    let target = Database::open_at(file.path(), level)?;
    if version >= schema::PACKED_VERSION {
        target.start_packing()?;
    }
    // Damage can keep a file of an earlier release from getting those tables, and this column with them.
    let has_retention = columns(&source, "place")?.iter().any(|it| it == "clock_lag");
    let mut lossy_tables = Vec::new();
    for (table, has_rowid) in target.transact(|it| tables(it))? {
        let is_unused = (!target.packs_rows() && schema::PACKED_VERSION_TABLES.contains(&&*table))
            || (!has_retention && (table.starts_with("retention") || table == "undercount"));
        if !is_unused && !copy_table(&source, &target, &table, has_rowid)? {
            lossy_tables.push(table);
        }
    }
    for rows in target.transact(|it| undecodable(it))? {
        target.transact(|it| rows.delete(it))?;
        lossy_tables.push(rows.table.to_owned());
    }
    lossy_tables.sort_unstable();
    lossy_tables.dedup();
    // A definition without a row there belongs to the default tenant, whose users could then read its instances.
    if lossy_tables.iter().any(|table| table == "definition_tenant") {
        return Err(ViewError::Corrupt("the tenants of its definitions are unreadable".to_owned()));
    }
    if !lossy_tables.is_empty() {
        target.transact(|it| it.execute_batch(RECOMPUTE))?;
        let mut after = Some(0);
        while let Some(key) = after {
            after = target.transact(|it| index_variables(it, key))?;
        }
        for table in packed::TABLES {
            let mut after = Some(0);
            while let Some(id) = after {
                after = target.transact(|it| reindex(it, table, id, BLOCKS_REINDEXED))?;
            }
        }
    }
    lossy_tables.retain(|table| !DERIVED.contains(&table.as_str()));
    let has_position = !lossy_tables.iter().any(|table| table == "place");
    let position = has_position.then_some(target.written()?.position);
    // Free pages may never have been written, and would have no checksum.
    while target.vacuum()? {}
    target.flush_wal()?;
    Ok(Salvaged { file, position, lossy_tables })
}

/// Records that a salvaged database lacks rows of this part of the log, and has to be seeded from the partition's state.
pub(crate) fn record_loss(
    file: &StagedFile,
    level: FeatureLevel,
    gap: Gap,
) -> Result<(), ViewError> {
    let database = Database::open_at(file.path(), level)?;
    database.transact(|it| {
        Coverage::load(it)?.with_gap(gap).store_gaps(it)?;
        deletion::doom_orphans(it)?;
        it.execute_batch(
            "UPDATE place SET is_seeding = 1, next_entry = 0, position = 0, entry_after = NULL",
        )
    })?;
    database.flush_wal().map(drop)
}

/// The tables of the history, and whether each has row ids. The maintenance builds the zone maps again.
fn tables(connection: &Connection) -> rusqlite::Result<Vec<(String, bool)>> {
    let mut all = connection.prepare(
        "SELECT name, NOT wr FROM pragma_table_list WHERE schema = 'main' AND type = 'table'
         AND name NOT GLOB 'sqlite_*' AND name NOT GLOB 'zone*' AND name != 'rollback_window' ORDER BY name",
    )?;
    all.query_map([], |row| row.try_into())?.collect()
}

/// Empty for a table that is missing.
fn columns(connection: &Connection, table: &str) -> rusqlite::Result<Vec<String>> {
    let mut names = Vec::new();
    connection.pragma(None, "table_info", table, |row| row.get(1).map(|name| names.push(name)))?;
    Ok(names)
}

/// Returns whether all rows were readable.
fn copy_table(
    source: &Connection,
    target: &Database,
    table: &str,
    has_rowid: bool,
) -> Result<bool, ViewError> {
    let mut columns = columns(source, table)?;
    if columns.is_empty() {
        return Ok(false);
    }
    // The first column is the integer by which the table's b-tree is ordered.
    columns.splice(..0, has_rowid.then(|| "rowid".to_owned()));
    let (order, list) = (&columns[0], columns.join(", "));
    let values = vec!["?"; columns.len()].join(", ");
    let select = format!(
        "SELECT {list} FROM {table} NOT INDEXED WHERE {order} BETWEEN ? AND ? ORDER BY {order}"
    );
    let insert = format!("INSERT OR REPLACE INTO {table} ({list}) VALUES ({values})");
    TableCopy { source, target, select, insert }.run()
}

/// The copy of one table.
struct TableCopy<'a> {
    source: &'a Connection,
    target: &'a Database,
    select: String,
    insert: String,
}

/// The outcome of a scan.
struct Scan {
    /// The key of the last row that it copied.
    last: Option<i64>,
    /// It ended at a damaged page.
    is_broken: bool,
}

impl TableCopy<'_> {
    /// Scans forward. At a damaged page it gallops until a key is readable again, and scans back from there.
    fn run(&self) -> Result<bool, ViewError> {
        let first = self.scan(i64::MIN, i64::MAX, "ASC")?;
        if !first.is_broken {
            return Ok(true);
        }
        let (mut readable, mut step) = (first.last.unwrap_or(0), 1_i64);
        while let Some(probe) = readable.checked_add(step) {
            let ahead = self.scan(probe, i64::MAX, "ASC")?;
            if ahead.is_broken && ahead.last.is_none() {
                let Some(longer) = step.checked_mul(2) else { break };
                step = longer;
                continue;
            }
            self.scan(readable, probe, "DESC")?;
            let Some(last) = ahead.last.filter(|_| ahead.is_broken) else { break };
            (readable, step) = (last, 1);
        }
        Ok(false)
    }

    fn scan(&self, from: i64, to: i64, direction: &str) -> Result<Scan, ViewError> {
        let mut select = self.source.prepare_cached(&format!("{} {direction}", self.select))?;
        let width = select.column_count();
        let mut rows = select.query([from, to])?;
        let (mut batch, mut bytes, mut last) = (Vec::new(), 0, None);
        let is_broken = loop {
            let row = match rows.next().map_err(ViewError::from) {
                Ok(Some(row)) => row,
                Ok(None) => break false,
                Err(error) if error.is_damage() => break true,
                Err(error) => return Err(error),
            };
            last = Some(row.get(0)?);
            let values = (0..width).map(|index| row.get(index));
            let values = values.collect::<rusqlite::Result<Vec<Value>>>()?;
            bytes += values.iter().map(heap_bytes).sum::<usize>();
            batch.push(values);
            if batch.len() >= ROWS_WAITING_MAX || bytes >= BYTES_WAITING_MAX {
                self.write(std::mem::take(&mut batch))?;
                bytes = 0;
            }
        };
        self.write(batch)?;
        Ok(Scan { last, is_broken })
    }

    fn write(&self, rows: Vec<Vec<Value>>) -> Result<(), ViewError> {
        self.target.transact(|transaction| {
            let mut insert = transaction.prepare_cached(&self.insert)?;
            rows.into_iter().try_for_each(|row| insert.execute(params_from_iter(row)).map(drop))
        })
    }
}

fn heap_bytes(value: &Value) -> usize {
    match value {
        Value::Text(text) => text.len(),
        Value::Blob(blob) => blob.len(),
        Value::Null | Value::Integer(_) | Value::Real(_) => 0,
    }
}

/// Adds the terms of some variables after this key, and returns the last one.
fn index_variables(transaction: &Transaction<'_>, after: u64) -> rusqlite::Result<Option<u64>> {
    let mut next = transaction.prepare_cached(
        "SELECT term(name, value), key FROM new_variable WHERE key > ? ORDER BY key LIMIT ?",
    )?;
    let rows = next.query_map((after, ROWS_WAITING_MAX), |row| row.try_into())?;
    let rows = rows.collect::<rusqlite::Result<Vec<(Option<u32>, u64)>>>()?;
    let terms: Vec<_> = rows.iter().filter_map(|(sum, key)| Some(((*sum)?, *key))).collect();
    term::add(transaction, terms)?;
    Ok(rows.last().map(|(_, key)| *key))
}
