//! Scans of packed rows: in key order, or grouped by an indexed column first.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use rusqlite::types::{FromSql, ValueRef};
use rusqlite::{Connection, Params};

use super::block::{Block, PackedRow};
use super::{ELEMENT_ID, Table, index, store};
use crate::limits::BLOCKS_CACHED_MAX;

/// Reads the blocks of a table, and caches them decoded. It must not outlive the statement that uses it.
pub(super) struct Reader {
    connection: Rc<Connection>,
    table: &'static Table,
    /// By id; the end of the table has the id [`i64::MAX`].
    cache: RefCell<BTreeMap<i64, Cached>>,
}

struct Cached {
    /// The lowest key that is known to lead to it.
    lowest: i64,
    block: Option<Rc<Block>>,
}

impl Reader {
    pub(super) fn new(connection: Rc<Connection>, table: &'static Table) -> Self {
        Self { connection, table, cache: RefCell::default() }
    }

    /// See [`store::find`].
    fn find(&self, key: i64) -> rusqlite::Result<Option<Rc<Block>>> {
        let mut cache = self.cache.borrow_mut();
        if let Some((_, cached)) = cache.range(key..).next().filter(|(_, it)| it.lowest <= key) {
            return Ok(cached.block.clone());
        }
        if cache.len() >= BLOCKS_CACHED_MAX {
            cache.clear();
        }
        let block = store::find(&self.connection, self.table, key)?.map(Rc::new);
        let (id, first) = block.as_ref().map_or((i64::MAX, key), |it| (it.id, it.keys[0]));
        cache.insert(id, Cached { lowest: first.min(key), block: block.clone() });
        Ok(block)
    }

    /// The result of a query for a minimum or a maximum.
    fn select<T: FromSql>(&self, sql: &str, values: impl Params) -> rusqlite::Result<Option<T>> {
        self.connection.prepare_cached(sql)?.query_row(values, |row| row.get(0))
    }

    /// The group that follows another one; the first one for `None`.
    fn next_group(
        &self,
        order: GroupOrder,
        last: Option<&Group>,
    ) -> rusqlite::Result<Option<Group>> {
        let (next, beyond) = if order.is_descending { ("max", "<") } else { ("min", ">") };
        let instances = || format!("SELECT {next}(instance) FROM packed_by_instance");
        let ids = || format!("SELECT {next}(element_id) FROM block_by_element WHERE kind = ?");
        let kind = self.table.index;
        Ok(match last {
            None if order.is_by_instance => self.select(&instances(), [])?.map(Group::Instance),
            None => self.select(&ids(), [kind])?.map(Group::ElementId),
            Some(Group::Instance(key)) => {
                let sql = format!("{} WHERE instance {beyond} ?", instances());
                self.select(&sql, [key])?.map(Group::Instance)
            }
            Some(Group::ElementId(id)) => {
                let sql = format!("{} AND element_id {beyond} ?", ids());
                self.select(&sql, (kind, id))?.map(Group::ElementId)
            }
        })
    }
}

/// The rows that have one value in an indexed column.
pub(super) enum Group {
    Instance(i64),
    ElementId(String),
}

/// An order of all groups of one column.
#[derive(Clone, Copy)]
pub(super) struct GroupOrder {
    /// Or else by element id.
    pub(super) is_by_instance: bool,
    pub(super) is_descending: bool,
}

/// The rows of a scan, and their order.
#[derive(Default)]
pub(super) struct Selection {
    /// The lowest and the highest key.
    pub(super) bounds: (i64, i64),
    /// The order of the keys.
    pub(super) is_descending: bool,
    /// The only group; with `order`, the current one.
    pub(super) group: Option<Group>,
    pub(super) order: Option<GroupOrder>,
}

/// Where the next rows of a group are.
#[derive(Default)]
enum Source {
    #[default]
    End,
    /// In the blocks from this id on, in the direction of the scan.
    Blocks(i64),
    /// At these keys, the next one last.
    Keys(Vec<i64>),
}

/// A position in the rows of a table. The default is at the end.
#[derive(Default)]
pub(super) struct Scan {
    selection: Selection,
    source: Source,
    /// The current block, with the indexes of its current and remaining rows.
    current: Option<(Rc<Block>, Range<usize>)>,
}

impl Scan {
    /// A scan at its first row.
    pub(super) fn new(reader: &Reader, selection: Selection) -> rusqlite::Result<Self> {
        let mut scan = Self { selection, ..Self::default() };
        if scan.selection.order.is_none() {
            scan.start_group(reader)?;
        }
        scan.advance(reader).map(|()| scan)
    }

    fn start_group(&mut self, reader: &Reader) -> rusqlite::Result<()> {
        let Selection { bounds: (low, high), is_descending, ref group, .. } = self.selection;
        self.source = if let Some(Group::Instance(instance)) = group {
            let mut keys = index::of_instance(&reader.connection, reader.table, *instance)?;
            keys.retain(|key| (low..=high).contains(key));
            if !is_descending {
                keys.reverse();
            }
            Source::Keys(keys)
        } else if is_descending {
            // The highest key may be in a block with a higher id.
            Source::Blocks(reader.find(high)?.map_or(high, |it| it.id))
        } else {
            Source::Blocks(low)
        };
        Ok(())
    }

    /// The current row; `None` at the end.
    pub(super) fn row(&self) -> Option<PackedRow<'_>> {
        let (block, rows) = self.current.as_ref().filter(|(_, rows)| !rows.is_empty())?;
        Some(block.row(if self.selection.is_descending { rows.end - 1 } else { rows.start }))
    }

    /// Moves to the next row.
    pub(super) fn advance(&mut self, reader: &Reader) -> rusqlite::Result<()> {
        loop {
            if let Some((_, rows)) = &mut self.current {
                _ = if self.selection.is_descending { rows.next_back() } else { rows.next() };
            }
            while self.row().is_none() {
                self.current = self.next_block(reader)?;
                if self.current.is_none() && !self.next_group(reader)? {
                    return Ok(());
                }
            }
            let Some(Group::ElementId(id)) = &self.selection.group else { return Ok(()) };
            if self.row().is_some_and(|it| it.value(ELEMENT_ID) == ValueRef::from(id.as_str())) {
                return Ok(());
            }
        }
    }

    /// False if there is none.
    fn next_group(&mut self, reader: &Reader) -> rusqlite::Result<bool> {
        let Some(order) = self.selection.order else { return Ok(false) };
        let Some(group) = reader.next_group(order, self.selection.group.as_ref())? else {
            return Ok(false);
        };
        self.selection.group = Some(group);
        self.start_group(reader).map(|()| true)
    }

    /// The next block of the group, with the indexes of the rows that may belong to it.
    fn next_block(
        &mut self,
        reader: &Reader,
    ) -> rusqlite::Result<Option<(Rc<Block>, Range<usize>)>> {
        let Selection { bounds: (low, high), is_descending, .. } = self.selection;
        let from = match &mut self.source {
            Source::End => return Ok(None),
            Source::Blocks(from) => *from,
            Source::Keys(keys) => {
                while let Some(key) = keys.pop() {
                    if let Some(block) = reader.find(key)? {
                        return Ok(Some(between(block, key, key)));
                    }
                }
                return Ok(None);
            }
        };
        let block = self.block_id(reader, from)?.map_or(Ok(None), |id| reader.find(id))?;
        self.source = match &block {
            Some(it) if !is_descending && it.id < high => Source::Blocks(it.id + 1),
            Some(it) if is_descending && it.keys[0] > low => {
                Source::Blocks(it.keys[0].min(from) - 1)
            }
            _ => Source::End,
        };
        Ok(block.map(|block| between(block, low, high)))
    }

    /// A key that leads to the group's first block from this id on.
    fn block_id(&self, reader: &Reader, from: i64) -> rusqlite::Result<Option<i64>> {
        let is_descending = self.selection.is_descending;
        match &self.selection.group {
            Some(Group::ElementId(id)) => {
                let sql = if is_descending {
                    "SELECT max(block) FROM block_by_element WHERE kind = ? AND element_id = ? AND block <= ?"
                } else {
                    "SELECT min(block) FROM block_by_element WHERE kind = ? AND element_id = ? AND block >= ?"
                };
                reader.select(sql, (reader.table.index, id, from))
            }
            _ if is_descending => {
                let sql = ["SELECT max(id) FROM ", reader.table.blocks, " WHERE id <= ?"].concat();
                reader.select(&sql, [from])
            }
            _ => Ok(Some(from)),
        }
    }
}

/// A block with the indexes of its keys from `low` to `high`.
fn between(block: Rc<Block>, low: i64, high: i64) -> (Rc<Block>, Range<usize>) {
    let start = block.keys.partition_point(|key| *key < low);
    let end = block.keys.partition_point(|key| *key <= high);
    (block, start..end)
}
