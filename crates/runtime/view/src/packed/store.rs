//! Reads, appends and rewrites blocks.

use rusqlite::types::ValueRef;
use rusqlite::{Connection, OptionalExtension, Transaction, params_from_iter};

use super::block::{Block, Encoder, PackedRow};
use super::index::{self, Entries};
use super::{ELEMENT_ID, INSTANCE, Table};

/// The block that would have this key, or else the next one.
pub(super) fn find(
    connection: &Connection,
    table: &Table,
    key: i64,
) -> rusqlite::Result<Option<Block>> {
    let sql = ["SELECT id, data FROM ", table.blocks, " WHERE id >= ? ORDER BY id"].concat();
    let mut select = connection.prepare_cached(&sql)?;
    select.query_row([key], |row| Block::decode(row.get(0)?, row.get(1)?)).optional()
}

/// The keys up to which a table has rows.
#[derive(Clone, Copy)]
pub(crate) struct Extent {
    /// No packed row has a higher key.
    pub(crate) packed: u64,
    /// No plain row has a higher key.
    pub(crate) plain: u64,
}

impl Extent {
    pub(crate) fn of(connection: &Connection, table: &Table) -> rusqlite::Result<Self> {
        let Table { blocks, plain, .. } = table;
        let sql = format!(
            "SELECT coalesce((SELECT max(id) FROM {blocks}), 0), coalesce((SELECT max(key) FROM {plain}), 0)"
        );
        let mut select = connection.prepare_cached(&sql)?;
        select.query_row([], |row| Ok(Self { packed: row.get(0)?, plain: row.get(1)? }))
    }

    /// Whether a row with this key can be appended to the blocks: it is not stored, and follows all that are.
    pub(crate) fn precedes(self, key: u64) -> bool {
        key > self.packed.max(self.plain)
    }
}

/// Appends rows to the blocks of a table.
#[must_use = "the last block is written by `finish`"]
pub(crate) struct Appender<'a> {
    connection: &'a Connection,
    table: &'a Table,
    entries: &'a mut Entries,
    encoder: Encoder,
    /// The last key in the encoder.
    last: Option<i64>,
    /// The element ids in the encoder.
    ids: Vec<ValueRef<'a>>,
}

impl<'a> Appender<'a> {
    pub(crate) fn new(
        connection: &'a Connection,
        table: &'a Table,
        entries: &'a mut Entries,
    ) -> Self {
        let encoder = Encoder::new(table.layout);
        Self { connection, table, entries, encoder, last: None, ids: Vec::new() }
    }

    /// Appends a row, which must have a value in each indexed column. Keys must ascend, beyond the table's [`Extent`].
    #[inline(always)]
    pub(crate) fn push(&mut self, key: i64, values: &[ValueRef<'a>]) -> rusqlite::Result<()> {
        loop {
            let length = self.encoder.bytes().len();
            self.encoder.push(key, values);
            if self.encoder.bytes().len() <= self.table.block_bytes || self.last.is_none() {
                break;
            }
            self.write(length)?;
        }
        self.last = Some(key);
        if let Some(table) = self.table.index {
            self.entries.add_row(table, values[INSTANCE].as_i64()?, key);
            self.ids.push(values[ELEMENT_ID]);
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> rusqlite::Result<()> {
        self.write(self.encoder.bytes().len())
    }

    /// Writes the first bytes of the encoder as a block.
    fn write(&mut self, length: usize) -> rusqlite::Result<()> {
        let Some(id) = self.last.take() else { return Ok(()) };
        let sql = ["INSERT INTO ", self.table.blocks, " VALUES (?, ?)"].concat();
        self.connection.prepare_cached(&sql)?.execute((id, &self.encoder.bytes()[..length]))?;
        if let Some(table) = self.table.index {
            self.entries.add_block(table, id, self.ids.drain(..));
        }
        self.encoder.clear();
        Ok(())
    }
}

/// Removes the rows that `is_removed` selects from the blocks that overlap some key ranges, and returns their number. The
/// ranges are inclusive, and sorted by their start.
pub(crate) fn remove(
    connection: &Connection,
    table: &Table,
    ranges: impl IntoIterator<Item = (i64, i64)>,
    mut is_removed: impl FnMut(PackedRow<'_>) -> rusqlite::Result<bool>,
) -> rusqlite::Result<usize> {
    let (mut removed, mut done) = (0, i64::MIN);
    for (first, last) in ranges {
        while done < last {
            let Some(block) = find(connection, table, first.max(done + 1))? else {
                return Ok(removed);
            };
            let mut kept = Vec::new();
            for row in block.rows() {
                if !is_removed(row)? {
                    kept.push(row);
                }
            }
            if kept.len() < block.keys.len() {
                rewrite(connection, table, &block, &kept)?;
            }
            (removed, done) = (removed + block.keys.len() - kept.len(), block.id);
        }
    }
    Ok(removed)
}

/// Like [`remove`], for sorted keys. `removed` sees each row that was found.
pub(crate) fn remove_keys(
    connection: &Connection,
    table: &Table,
    keys: &[i64],
    mut removed: impl FnMut(PackedRow<'_>) -> rusqlite::Result<()>,
) -> rusqlite::Result<usize> {
    remove(connection, table, keys.iter().map(|key| (*key, *key)), |row| {
        let is_listed = keys.binary_search(&row.key()).is_ok();
        if is_listed { removed(row).map(|()| true) } else { Ok(false) }
    })
}

/// Encodes a block again, so that its dictionary keeps nothing of the rows that are gone.
fn rewrite(
    connection: &Connection,
    table: &Table,
    block: &Block,
    kept: &[PackedRow<'_>],
) -> rusqlite::Result<()> {
    if kept.is_empty() {
        let sql = ["DELETE FROM ", table.blocks, " WHERE id = ?"].concat();
        connection.prepare_cached(&sql)?.execute([block.id])?;
    } else {
        let (mut encoder, mut values) = (Encoder::new(block.layout), Vec::new());
        for row in kept {
            values.clear();
            values.extend(row.values());
            encoder.push(row.key(), &values);
        }
        let sql = ["UPDATE ", table.blocks, " SET data = ? WHERE id = ?"].concat();
        connection.prepare_cached(&sql)?.execute((encoder.bytes(), block.id))?;
    }
    let Some(table) = table.index else { return Ok(()) };
    let before = index::element_ids(block.rows().map(|it| it.value(ELEMENT_ID)));
    let after = index::element_ids(kept.iter().map(|it| it.value(ELEMENT_ID)));
    for id in before.into_iter().filter(|id| !after.contains(id)) {
        let sql = "DELETE FROM block_by_element WHERE kind = ? AND element_id = ? AND block = ?";
        let id = ValueRef::Text(id);
        connection.prepare_cached(sql)?.execute((table, id, block.id))?;
    }
    Ok(())
}

/// Those of some ascending keys that may be packed: they are within the extent of the blocks, and not plain.
pub(crate) fn candidates(
    connection: &Connection,
    table: &Table,
    keys: impl Iterator<Item = u64>,
) -> rusqlite::Result<Vec<i64>> {
    let extent = Extent::of(connection, table)?;
    let sql = ["SELECT 1 FROM ", table.plain, " WHERE key = ?"].concat();
    let (mut is_plain, mut found) = (connection.prepare_cached(&sql)?, Vec::new());
    for key in keys.take_while(|key| *key <= extent.packed) {
        if !is_plain.exists([key])? {
            found.push(key.cast_signed());
        }
    }
    Ok(found)
}

/// Makes the rows with these ascending keys plain, so that they can be updated. The plain table must have the same columns.
/// `removed` sees each packed row.
pub(crate) fn unpack(
    connection: &Connection,
    table: &Table,
    keys: impl Iterator<Item = u64>,
    mut removed: impl FnMut(PackedRow<'_>) -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    let keys = candidates(connection, table, keys)?;
    let count = remove_keys(connection, table, &keys, |row| {
        removed(row)?;
        let Table { plain, columns, .. } = table;
        let (names, places) = (columns.join(", "), ", ?".repeat(columns.len()));
        let sql = format!("INSERT INTO {plain} (key, {names}) VALUES (?{places})");
        let values = (0..columns.len()).map(|column| row.value(column));
        let values = [ValueRef::Integer(row.key())].into_iter().chain(values);
        let values = params_from_iter(values);
        connection.prepare_cached(&sql)?.execute(values).map(drop)
    });
    count.map(drop)
}

/// Adds the index entries of up to `blocks_max` blocks after the id `after`, and returns the last id.
pub(crate) fn reindex(
    transaction: &Transaction<'_>,
    table: &Table,
    after: i64,
    blocks_max: usize,
) -> rusqlite::Result<Option<i64>> {
    let Some(number) = table.index else { return Ok(None) };
    let (mut entries, mut last) = (Entries::default(), None);
    for _ in 0..blocks_max {
        let Some(block) = find(transaction, table, last.unwrap_or(after) + 1)? else { break };
        for row in block.rows() {
            entries.add_row(number, row.value(INSTANCE).as_i64()?, row.key());
        }
        let ids = block.rows().map(|it| it.value(ELEMENT_ID));
        entries.add_block(number, block.id, ids);
        last = Some(block.id);
    }
    entries.write(transaction).map(|()| last)
}
