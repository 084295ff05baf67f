//! Collects the rows that a transaction adds and removes.
//!
//! Temporary triggers report plain rows, whichever statement changes them, and even while the other triggers are off. The code
//! that packs or removes a packed row reports it here. Both have only the connection at hand, so the changes are in a
//! thread-local for the time of the transaction.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::LazyLock;

use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::ValueRef;
use rusqlite::{Connection, Transaction};

use super::source::{self, ELEMENTS, INSTANCES, JOBS, SOURCES, Source};
use super::summary::{Bound, Label, Summary, Visit};
use super::{Leaf, store, tally};
use crate::packed::block::PackedRow;
use crate::packed::{self, Table};

thread_local! {
    /// `None` outside a transaction, and during a purge.
    static CHANGES: RefCell<Option<Changes>> = const { RefCell::new(None) };
}

/// The change of one node.
#[derive(Clone)]
pub(super) struct Change {
    pub(super) summary: Summary,
    /// The removed values of the field whose bound is kept tight.
    pub(super) erased: Bound,
}

impl Change {
    pub(super) fn new(source: &Source) -> Self {
        Self { summary: Summary::new(source.bounds()), erased: Bound::default() }
    }
}

/// The changes of one transaction. Its labels number the elements as `elements` does, not as the database.
#[derive(Default)]
pub(super) struct Changes {
    pub(super) leaves: [BTreeMap<Leaf, Change>; SOURCES.len()],
    pub(super) elements: BTreeMap<Box<[u8]>, u32>,
    pub(super) tally: tally::Changes,
}

impl Changes {
    /// Adds a row with a `sign` of 1, and removes it with -1. `fact` returns the values of [`Source::facts`].
    #[inline]
    fn add<'a>(
        &mut self,
        source: &Source,
        sign: i64,
        facts: usize,
        fact: impl Fn(usize) -> ValueRef<'a>,
    ) -> rusqlite::Result<()> {
        let number = |index| if let ValueRef::Integer(it) = fact(index) { Some(it) } else { None };
        let (key, state) = (fact(source::KEY).as_i64()?, number(source::STATE));
        let leaf = Leaf::of(key, number(source::DEFINITION), state, number(source::ENDED));
        let Change { summary, erased } =
            self.leaves[source.number].entry(leaf).or_insert_with(|| Change::new(source));
        summary.count += sign;
        if sign > 0 {
            for (index, bound) in summary.bounds.iter_mut().enumerate() {
                bound.include(fact(source::KEY + index));
            }
        } else if let Some(index) = source.erased_bound() {
            erased.include(fact(source::KEY + index));
        }
        for (index, position) in (source::KEY + source.bounds()..facts).enumerate() {
            if let Some(label) = Label::of_hash(index, fact(position)) {
                summary.counters.add(label, sign);
            }
        }
        if source.number == INSTANCES.number {
            self.tally.add_instance(key, leaf, sign);
        }
        let ValueRef::Text(id) = fact(source::ELEMENT_ID) else { return Ok(()) };
        let next = self.elements.len() as u32;
        let known = self.elements.get(id).copied();
        let element = known.unwrap_or_else(|| *self.elements.entry(id.into()).or_insert(next));
        summary.counters.add(Label::of_element(element, Visit::Any), sign);
        if let Some(instance) = number(source::INSTANCE) {
            self.tally.add_element(instance, element, (state, number(source::KIND)), sign);
        }
        Ok(())
    }
}

/// Runs the statements of a transaction, and updates the zones for what they have changed.
pub(crate) fn track<T>(
    transaction: &Transaction<'_>,
    change: impl FnOnce() -> rusqlite::Result<T>,
) -> rusqlite::Result<T> {
    let outer = CHANGES.replace(Some(Changes::default()));
    let result = change();
    let changes = CHANGES.replace(outer).unwrap_or_default();
    result.and_then(|result| store::apply(transaction, changes).map(|()| result))
}

/// Runs statements that delete all rows and all zones. The earlier changes of the transaction are dropped too.
pub(crate) fn discard(purge: impl FnOnce() -> rusqlite::Result<()>) -> rusqlite::Result<()> {
    let earlier = CHANGES.take();
    let result = purge();
    CHANGES.set(earlier.map(|_| Changes::default()));
    result
}

fn with(add: impl FnOnce(&mut Changes) -> rusqlite::Result<()>) -> rusqlite::Result<()> {
    CHANGES.with_borrow_mut(|changes| changes.as_mut().map_or(Ok(()), add))
}

/// Says that no element instance has a higher key yet, so that the elements of a later process instance need no lookup.
pub(crate) fn note_last_element(key: i64) {
    CHANGES.with_borrow_mut(|changes| {
        changes.iter_mut().for_each(|it| _ = it.tally.last_element.get_or_insert(key));
    });
}

/// Where a fact of a packed row is.
#[derive(Clone, Copy)]
enum Place {
    Null,
    Key,
    Column(usize),
    /// A column in which 0 stands for NULL.
    NonZero(usize),
}

/// The arguments of a fact of the form `nullif(column, constant)`.
fn nullif_arguments(fact: &str) -> Option<(&str, &str)> {
    fact.strip_prefix("nullif(")?.strip_suffix(')')?.split_once(", ")
}

fn places(source: &Source, table: &Table) -> Vec<Place> {
    let column = |sql: &str| table.column(&sql[source.alias.len() + 1..]);
    let place = |sql: String| match nullif_arguments(&sql) {
        Some((sql, "0")) => Place::NonZero(column(sql)),
        _ if sql == "NULL" => Place::Null,
        _ if sql == source.key => Place::Key,
        _ => Place::Column(column(&sql)),
    };
    source.facts().into_iter().map(place).collect()
}

/// Reports a packed element or job. `value` returns its columns.
#[inline]
pub(crate) fn note_packed<'a>(
    table: &Table,
    sign: i64,
    key: i64,
    value: impl Fn(usize) -> ValueRef<'a>,
) -> rusqlite::Result<()> {
    static PLACES: LazyLock<[Vec<Place>; 2]> =
        LazyLock::new(|| [places(&ELEMENTS, &packed::ELEMENTS), places(&JOBS, &packed::JOBS)]);
    let (source, places) =
        if table.plain == ELEMENTS.table { (&ELEMENTS, &PLACES[0]) } else { (&JOBS, &PLACES[1]) };
    let fact = |index: usize| match places[index] {
        Place::Key => ValueRef::Integer(key),
        Place::NonZero(column) if value(column) == ValueRef::Integer(0) => ValueRef::Null,
        Place::Column(column) | Place::NonZero(column) => value(column),
        Place::Null => ValueRef::Null,
    };
    with(|changes| changes.add(source, sign, places.len(), fact))
}

/// Reports an element or a job that leaves its block.
pub(crate) fn note_unpacked(table: &Table, row: PackedRow<'_>) -> rusqlite::Result<()> {
    note_packed(table, -1, row.key(), |column| row.value(column))
}

/// The SQL function `note_row(source, sign, facts...)`, which reports a plain row and returns 1.
fn note_row(call: &mut Context<'_>) -> rusqlite::Result<u8> {
    let (source, sign) = (SOURCES[call.get::<usize>(0)?], call.get(1)?);
    with(|changes| changes.add(source, sign, call.len() - 2, |index| call.get_raw(index + 2)))?;
    Ok(1)
}

/// The call of [`note_row`] for a row of a source.
pub(super) fn note_sql(source: &Source, sign: i64, facts: &[String]) -> String {
    format!("note_row({}, {sign}, {})", source.number, facts.join(", "))
}

/// Makes a writing connection report the changes of plain rows.
pub(crate) fn add_triggers(connection: &Connection) -> rusqlite::Result<()> {
    connection.create_scalar_function("note_row", -1, FunctionFlags::SQLITE_UTF8, note_row)?;
    for source in SOURCES {
        let Source { table, alias, condition, .. } = source;
        let of = |row: &str, sql: &str| sql.replace(&format!("{alias}."), &format!("{row}."));
        let facts = source.facts();
        let [remove, add] = [("old", -1), ("new", 1)].map(|(row, sign)| {
            of(row, &format!("SELECT {} WHERE {condition};", note_sql(source, sign, &facts)))
        });
        let facts = format!("({}, {condition})", facts.join(", "));
        let (before, after) = (of("old", &facts), of("new", &facts));
        connection.execute_batch(&format!(
            "CREATE TEMP TRIGGER IF NOT EXISTS {table}_inserted AFTER INSERT ON {table} BEGIN {add} END;
             CREATE TEMP TRIGGER IF NOT EXISTS {table}_removed AFTER DELETE ON {table} BEGIN {remove} END;
             CREATE TEMP TRIGGER IF NOT EXISTS {table}_updated AFTER UPDATE ON {table} WHEN {before} IS NOT {after}
             BEGIN {remove} {add} END;"
        ))?;
    }
    Ok(())
}
