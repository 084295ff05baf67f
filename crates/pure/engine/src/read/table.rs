//! Searches in the rows of a table, a slice at a time.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::ControlFlow;

use prost::Message;
use skep_protocol::access::Rights;
use skep_protocol::{Key, NO_KEY};
use skep_search::{Cell, Condition, Kind, Row, Search, Test};

use super::lookup::Lookup;
use super::page::{Draft, Page};
use super::walk::Walk;
use crate::limits::LIKE_BYTES_PER_ROW;
use crate::state::{ElementInstance, Rows, State, TableValue};

/// Rows of a table that can be searched, as they are found.
pub(super) trait Entity: Row + Message + Default + Debug + Clone {
    /// A row as the table has it.
    type Stored: TableValue;

    /// Where they are.
    fn table(state: &State) -> &impl Rows<Key, Self::Stored>;

    /// Whether a caller with these rights may read a row.
    fn is_readable(stored: &Self::Stored, rights: &Rights) -> bool;

    /// How a filter on this field narrows the scan.
    fn index_hint(field: i32) -> IndexHint;

    /// The stored value of a field that is not [`IndexHint::Added`].
    fn stored_cell(key: Key, stored: &Self::Stored, field: i32) -> Cell<'_>;

    /// The size of the parts of a stored row that can be large.
    fn payload_bytes(_: &Self::Stored) -> usize {
        0
    }

    /// The row, without what is added.
    fn new(key: Key, stored: &Self::Stored) -> Self;

    /// Adds what is not in the stored row.
    fn complete(&mut self, lookup: &mut Lookup<'_>);

    /// The scope whose variables a field is about.
    fn scope(&self, _: i32) -> Key {
        NO_KEY
    }

    /// Whether a row of the table is one of them.
    fn is_one(_: &Self::Stored) -> bool {
        true
    }

    /// How many there are, when that is known.
    fn count(_: &State) -> Option<u64> {
        None
    }

    /// Whether several rows are made of one that is stored, by [`Entity::parts`].
    const IS_PART: bool = false;

    /// The rows that a complete one is taken apart into.
    fn parts(self, _: &mut Lookup<'_>) -> Vec<Self> {
        vec![self]
    }

    /// The row that belongs to an element instance. `None`: those of a process instance are found by looking
    /// at all rows.
    const OF_ELEMENT: Option<fn(Key, &ElementInstance) -> Key> = None;
}

/// How a filter on a field narrows the scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IndexHint {
    /// It is the key of the table.
    Key,
    /// It is the key of something older, and younger keys are greater.
    Older,
    /// The same, of the process instance.
    Instance,
    /// It does not narrow the scan.
    Nothing,
    /// It does not narrow the scan: only a complete row has it.
    Added,
}

/// A row of the table, where it is.
struct Seen<'a, T: Entity>(Key, &'a T::Stored);

impl<T: Entity> Row for Seen<'_, T> {
    fn cell(&self, field: i32) -> Cell<'_> {
        match T::index_hint(field) {
            IndexHint::Added => Cell::Missing,
            _ => T::stored_cell(self.0, self.1, field),
        }
    }
}

/// Which rows are looked at.
enum Source {
    /// Those of the table, by ascending key.
    Table {
        /// The next one; `None` when all were.
        next: Option<Key>,
        /// No row from this key on can fulfil the conditions.
        end: Option<Key>,
    },
    /// Those of the element instances of some process instances.
    Elements(Walk, fn(Key, &ElementInstance) -> Key),
}

/// A search under way.
pub(super) struct Searching<T: Entity> {
    source: Source,
    draft: Draft<T>,
    /// Conditions or order ask for what only complete rows have.
    needs_complete: bool,
    started: bool,
    /// Every row that can be on the page was offered to it.
    is_chosen: bool,
}

impl<T: Entity> Searching<T> {
    pub(super) fn new(search: Search) -> Self {
        let source = source::<T>(&search);
        let by_key = search
            .order
            .first()
            .is_some_and(|first| T::index_hint(first.field) == IndexHint::Key && !first.descending);
        let in_order = by_key && matches!(source, Source::Table { .. });
        let needs_complete =
            T::IS_PART || search.fields().any(|field| T::index_hint(field) == IndexHint::Added);
        Self {
            source,
            draft: Draft::new(search, in_order),
            needs_complete,
            started: false,
            is_chosen: false,
        }
    }

    /// Goes on for a slice; gives the page when it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Page<T>> {
        if !std::mem::replace(&mut self.started, true)
            && self.draft.search.conditions.is_empty()
            && lookup.rights.is_none()
            && let Some(total) = T::count(lookup.state)
        {
            self.draft.count_is(total);
        }
        if !self.is_chosen {
            self.is_chosen = self.draft.has_all() || self.look_on(lookup);
            if self.is_chosen {
                self.draft.finish();
            }
            return None;
        }
        let is_complete = self.needs_complete;
        self.draft.complete(lookup, |row, lookup| {
            if !is_complete {
                row.complete(lookup);
                lookup.spend(COMPLETED_ROWS);
            }
        })
    }

    /// Looks at the next rows; true when there are no more.
    fn look_on(&mut self, lookup: &mut Lookup<'_>) -> bool {
        let state = lookup.state;
        let (first, end) = match &mut self.source {
            Source::Table { next, end } => {
                let Some(first) = next.take() else { return true };
                let behind = self.draft.begins_behind().map_or(NO_KEY, |key| {
                    // The page before may have ended between two parts.
                    key.saturating_add(u64::from(!T::IS_PART))
                });
                (first.max(behind), *end)
            }
            Source::Elements(walk, of_element) => {
                let of_element = *of_element;
                let elements = walk.next(state, lookup.left());
                let is_last = elements.is_empty();
                for element in elements {
                    let row = state.element_instances.read(&element, |it| of_element(element, it));
                    lookup.spend(1);
                    if let Some(key) = row
                        && let Some(stored) = T::table(state).get(&key)
                    {
                        self.look(key, &stored, lookup);
                    }
                }
                return is_last || self.draft.has_all();
            }
        };
        let mut stopped_at = None;
        T::table(state).scan(&first, end.as_ref(), &mut |key, stored| {
            if lookup.is_over() {
                stopped_at = Some(*key);
                return ControlFlow::Break(());
            }
            self.look(*key, stored, lookup);
            if self.draft.has_all() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        self.source = Source::Table { next: stopped_at, end };
        stopped_at.is_none()
    }

    fn look(&mut self, key: Key, stored: &T::Stored, lookup: &mut Lookup<'_>) {
        let row = Seen::<T>(key, stored);
        let search = &self.draft.search;
        lookup.spend(COMPLETED_ROWS + work(search, &row));
        lookup.spend(T::payload_bytes(stored) / LIKE_BYTES_PER_ROW);
        if lookup.rights.is_some_and(|rights| !T::is_readable(stored, rights)) {
            return;
        }
        let mut told =
            search.conditions.iter().filter(|it| T::index_hint(it.field) != IndexHint::Added);
        if !T::is_one(stored) || !told.all(|condition| condition.holds(row.cell(condition.field))) {
            return;
        }
        if !self.needs_complete {
            if search.any.is_empty() || search.matches(&row) {
                self.draft.offer(&row, || T::new(key, stored));
            }
            return;
        }
        let mut row = T::new(key, stored);
        row.complete(lookup);
        for row in row.parts(lookup) {
            let search = &self.draft.search;
            lookup.spend(1 + work(search, &row));
            if search.is_met(|condition| holds(condition, &row, lookup)) {
                self.draft.offer(&row, || row.clone());
            }
        }
    }
}

/// Looks at a row that take as long as completing one.
pub(super) const COMPLETED_ROWS: usize = 4;

/// Whether a complete row, or a variable of its scope, fulfils a condition.
fn holds<T: Entity>(condition: &Condition, row: &T, lookup: &mut Lookup<'_>) -> bool {
    if condition.variable.is_empty() {
        return condition.holds(row.cell(condition.field));
    }
    let is_match = condition.variable_names().any(|name| {
        let Some(variable) = lookup.state.variable(row.scope(condition.field), name) else {
            return false;
        };
        let value = skep_feel::Value::from_msgpack_shared(variable.value)
            .map_or_else(|_| "null".to_owned(), |value| value.to_json());
        let compared = value.len() + condition.bytes_compared(Cell::Missing);
        lookup.spend(1 + compared / LIKE_BYTES_PER_ROW);
        condition.is_match(name, &value)
    });
    is_match != condition.value_test().is_negated()
}

/// How many rows the comparisons with this one count for: long texts take long to compare with patterns.
pub(super) fn work(search: &Search, row: &impl Row) -> usize {
    let conditions = search.conditions.iter();
    let compared = conditions.map(|condition| condition.bytes_compared(row.cell(condition.field)));
    compared.sum::<usize>() / LIKE_BYTES_PER_ROW
}

/// The rows that can fulfil the conditions, or some more.
fn source<T: Entity>(search: &Search) -> Source {
    let (mut first, mut end) = (NO_KEY, None);
    for condition in search.conditions.iter().filter(|condition| condition.test() == Test::In) {
        match (T::index_hint(condition.field), T::OF_ELEMENT) {
            (IndexHint::Key, _) => {
                first = first.max(keys(condition).min().unwrap_or_default());
                let last = keys(condition).max().map_or(NO_KEY, |last| last.saturating_add(1));
                end = Some(end.map_or(last, |end: Key| end.min(last)));
            }
            (IndexHint::Instance, Some(of_element)) => {
                let instances: BTreeSet<Key> = keys(condition).collect();
                let walk =
                    if T::IS_PART { Walk::through(instances) } else { Walk::into(instances) };
                return Source::Elements(walk, of_element);
            }
            (IndexHint::Older | IndexHint::Instance, _) => {
                first = first.max(keys(condition).min().unwrap_or_default());
            }
            (IndexHint::Nothing | IndexHint::Added, _) => {}
        }
    }
    Source::Table { next: Some(first), end }
}

/// The keys that a condition names.
pub(super) fn keys(condition: &Condition) -> impl Iterator<Item = Key> {
    condition.operands.iter().filter_map(|operand| match operand.kind {
        Some(Kind::Number(key)) => Some(key.cast_unsigned()),
        _ => None,
    })
}
