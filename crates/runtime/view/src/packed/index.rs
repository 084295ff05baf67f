//! The indexes of packed elements and jobs: keys by process instance, and blocks by element id.

use rusqlite::types::ValueRef;
use rusqlite::{Connection, Row, Transaction};

use super::Table;
use super::block::corrupt;
use crate::limits::KEYS_LISTED_MAX;
use crate::radix;
use crate::schema::row;
use crate::varint;

/// A packed row of an instance: its key, and the number of its table.
pub(crate) type Entry = (i64, u8);

/// New index entries, which are written together.
#[derive(Default)]
pub(crate) struct Entries {
    by_instance: Vec<(i64, Entry)>,
    by_element: Vec<(u8, Vec<u8>, i64)>,
}

impl Entries {
    pub(super) fn add_row(&mut self, table: u8, instance: i64, key: i64) {
        self.by_instance.push((instance, (key, table)));
    }

    pub(super) fn add_block<'a>(
        &mut self,
        table: u8,
        block: i64,
        ids: impl Iterator<Item = ValueRef<'a>>,
    ) {
        self.by_element.extend(element_ids(ids).into_iter().map(|id| (table, id.to_vec(), block)));
    }

    /// A list has a varint for each key: twice its zigzag-encoded delta to the one before, plus the number of its table.
    pub(crate) fn write(mut self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        radix::sort_by_key(&mut self.by_instance, |(instance, _)| instance.cast_unsigned());
        let instances = self.by_instance.chunk_by(|one, next| one.0 == next.0);
        let lists: Vec<_> = instances.flat_map(|it| it.chunks(KEYS_LISTED_MAX)).collect();
        let mut bytes = Vec::new();
        let sql = "INSERT OR FAIL INTO packed_by_instance VALUES $rows";
        row::write(transaction, sql, 3, lists.into_iter(), |parameters, list| {
            let (instance, (first, _)) = list[0];
            bytes.clear();
            let mut before = first;
            for &(_, (key, table)) in list {
                varint::write(varint::zigzag(key - before) << 1 | u64::from(table), &mut bytes);
                before = key;
            }
            parameters.bind(&instance)?;
            parameters.bind(&(first - instance))?;
            parameters.bind(&bytes)
        })?;
        self.by_element.sort_unstable();
        let sql = "INSERT OR FAIL INTO block_by_element VALUES $rows";
        row::write(transaction, sql, 3, self.by_element.iter(), |parameters, (table, id, block)| {
            parameters.bind(table)?;
            parameters.bind(&ValueRef::Text(id))?;
            parameters.bind(block)
        })
    }
}

/// Appends the entries of a row of `packed_by_instance`.
pub(crate) fn read_list(row: &Row<'_>, entries: &mut Vec<Entry>) -> rusqlite::Result<()> {
    let instance: i64 = row.get(0)?;
    let (mut key, mut list) = (instance.wrapping_add(row.get(1)?), row.get_ref(2)?.as_blob()?);
    while !list.is_empty() {
        let number = varint::read(&mut list);
        let number = number.ok_or_else(|| corrupt(&format!("the index of instance {instance}")))?;
        key = key.wrapping_add(varint::unzigzag(number >> 1));
        entries.push((key, (number & 1) as u8));
    }
    Ok(())
}

/// The keys among some entries that belong to a table, in order.
pub(crate) fn keys_of(table: &Table, entries: &[Entry]) -> Vec<i64> {
    let own = entries.iter().filter(|(_, number)| Some(*number) == table.index);
    let mut keys: Vec<i64> = own.map(|(key, _)| *key).collect();
    keys.sort_unstable();
    keys.dedup();
    keys
}

/// The keys that an instance has in a table, in order.
pub(super) fn of_instance(
    connection: &Connection,
    table: &Table,
    instance: i64,
) -> rusqlite::Result<Vec<i64>> {
    let mut lists =
        connection.prepare_cached("SELECT * FROM packed_by_instance WHERE instance = ?")?;
    let (mut lists, mut entries) = (lists.query([instance])?, Vec::new());
    while let Some(list) = lists.next()? {
        read_list(list, &mut entries)?;
    }
    Ok(keys_of(table, &entries))
}

/// The distinct element ids of some rows.
pub(super) fn element_ids<'a>(values: impl Iterator<Item = ValueRef<'a>>) -> Vec<&'a [u8]> {
    let mut ids: Vec<&[u8]> = Vec::new();
    for id in values.filter_map(|it| it.as_bytes().ok()) {
        // A block has few ids, and most differ in length.
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    ids
}
