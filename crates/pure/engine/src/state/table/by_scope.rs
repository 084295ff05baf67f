//! The layer of the variables table (ADR 50). A scope's rows are created, read and removed together, so each scope has a
//! collection of its own, which is installed or removed in one step with one undo entry.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::mem::{replace, swap, take};
use std::ops::{Bound, ControlFlow};

use skep_protocol::Key;

use super::layer::{Layer, Slot, Tree, is_within};
use super::{TableValue, TypedTable};
use crate::limits::SCOPE_ROWS_MOVED_MAX;
use crate::state::budget::RowMeter;
use crate::state::{Name, TableKey};

/// A scope, and a name in it.
type Scoped = (Key, Name);

type Row<V> = (Scoped, Slot<V>);

/// Rows for which a scope may have unused memory: the smallest `BTreeMap` has room for so many.
const SPARE_ROWS: usize = 11;

fn first_key(scope: Key) -> Scoped {
    (scope, Name::default())
}

fn by_name<V>(one: &Row<V>, other: &Row<V>) -> Ordering {
    one.0.1.cmp(&other.0.1)
}

fn search<V>(rows: &[Row<V>], name: &Name) -> Result<usize, usize> {
    rows.binary_search_by(|row| row.0.1.cmp(name))
}

/// The weight of a row in a vector.
fn row_weight<V>(heap_bytes: usize) -> u32 {
    u32::try_from(size_of::<Row<V>>() + heap_bytes).unwrap_or(u32::MAX)
}

/// The slots of one scope: a sorted vector, until an insertion would move too many rows or a rare operation needs a B-tree.
#[derive(Clone)]
enum Rows<V> {
    Sorted(Vec<Row<V>>),
    Tree(Tree<Scoped, V>),
}

impl<V> Default for Rows<V> {
    fn default() -> Self {
        Self::Sorted(Vec::new())
    }
}

impl<V: TableValue> Rows<V> {
    /// Converts the rows to a B-tree, unless they are one.
    fn tree(&mut self) -> &mut Tree<Scoped, V> {
        if let Self::Sorted(rows) = self {
            let tree = take(rows).into_iter().collect();
            *self = Self::Tree(tree);
        }
        match self {
            Self::Tree(tree) => tree,
            Self::Sorted(_) => unreachable!("the rows have been converted"),
        }
    }

    /// Both forms, one of which is empty.
    fn parts(&self) -> (&[Row<V>], Option<&Tree<Scoped, V>>) {
        match self {
            Self::Sorted(rows) => (rows.as_slice(), None),
            Self::Tree(tree) => (&[], Some(tree)),
        }
    }

    fn iter(&self) -> impl Iterator<Item = (&Scoped, &Slot<V>)> {
        let (sorted, tree) = self.parts();
        sorted.iter().map(|row| (&row.0, &row.1)).chain(tree.into_iter().flatten())
    }

    fn range<'a>(
        &'a self,
        lower: Bound<&'a Scoped>,
        upper: Bound<&'a Scoped>,
    ) -> impl Iterator<Item = (&'a Scoped, &'a Slot<V>)> {
        let (sorted, tree) = self.parts();
        let start = match lower {
            Bound::Included(lower) => sorted.partition_point(|row| row.0 < *lower),
            Bound::Excluded(lower) => sorted.partition_point(|row| row.0 <= *lower),
            Bound::Unbounded => 0,
        };
        let sorted = sorted.iter().skip(start).map(|row| (&row.0, &row.1));
        sorted
            .take_while(move |(key, _)| is_within(*key, upper))
            .chain(tree.into_iter().flat_map(move |tree| tree.slots(lower, upper)))
    }

    fn weight(&self) -> usize {
        self.iter().map(|(_, slot)| slot.weight as usize).sum()
    }
}

/// The undo entry of a whole scope.
#[derive(Clone)]
struct Replaced<V> {
    scope: Key,
    before: Option<Rows<V>>,
    /// The table's undo entries for single rows that precede it.
    row_entries: usize,
}

/// The slots of each scope that has any.
#[derive(Clone, Default)]
pub(crate) struct ByScope<V> {
    scopes: BTreeMap<Key, Rows<V>>,
    undo: Vec<Replaced<V>>,
}

impl<V: TableValue> ByScope<V> {
    /// Replaces all slots of a scope, and adjusts the sum of all weights.
    fn exchange(
        &mut self,
        scope: Key,
        rows: Option<Rows<V>>,
        weights: &mut usize,
    ) -> Option<Rows<V>> {
        *weights += rows.as_ref().map_or(0, Rows::weight);
        let before = match rows {
            Some(rows) => self.scopes.insert(scope, rows),
            None => self.scopes.remove(&scope),
        };
        *weights = weights.saturating_sub(before.as_ref().map_or(0, Rows::weight));
        before
    }
}

impl<V: TableValue> Layer<Scoped, V> for ByScope<V> {
    fn slot(&self, key: &Scoped) -> Option<&Slot<V>> {
        match self.scopes.get(&key.0)? {
            Rows::Sorted(rows) => rows.get(search(rows, &key.1).ok()?).map(|row| &row.1),
            Rows::Tree(tree) => tree.get(key),
        }
    }

    fn slot_mut(&mut self, key: &Scoped) -> Option<&mut Slot<V>> {
        self.scopes.get_mut(&key.0)?.tree().get_mut(key)
    }

    fn set_slot(&mut self, key: Scoped, slot: Slot<V>) -> Option<Slot<V>> {
        self.scopes.entry(key.0).or_default().tree().insert(key, slot)
    }

    fn take_slot(&mut self, key: &Scoped) -> Option<(Scoped, Slot<V>)> {
        let tree = self.scopes.get_mut(&key.0)?.tree();
        let taken = tree.remove_entry(key);
        if tree.is_empty() {
            self.scopes.remove(&key.0);
        }
        taken
    }

    fn slots<'a>(
        &'a self,
        lower: Bound<&'a Scoped>,
        upper: Bound<&'a Scoped>,
    ) -> impl Iterator<Item = (&'a Scoped, &'a Slot<V>)> {
        let first = match lower {
            Bound::Included((scope, _)) | Bound::Excluded((scope, _)) => *scope,
            Bound::Unbounded => Key::MIN,
        };
        self.scopes
            .range(first..)
            .take_while(move |(scope, _)| is_within(&first_key(**scope), upper))
            .flat_map(move |(_, rows)| rows.range(lower, upper))
    }

    fn each_slot(&mut self, change: &mut dyn FnMut(&mut Slot<V>)) {
        self.scopes.values_mut().for_each(|rows| rows.tree().each_slot(change));
    }

    fn has_slots(&self) -> bool {
        !self.scopes.is_empty()
    }

    fn last_key(&self) -> Option<&Scoped> {
        match self.scopes.last_key_value()?.1 {
            Rows::Sorted(rows) => rows.last().map(|row| &row.0),
            Rows::Tree(tree) => tree.last_key(),
        }
    }

    fn overhead_bytes(&self) -> usize {
        self.scopes.len() * SPARE_ROWS * size_of::<Row<V>>()
    }

    fn commit_bulk(&mut self) {
        self.undo.clear();
    }

    fn undo_bulk(&mut self, row_entries: usize, weights: &mut usize) -> bool {
        let entries = self.undo.len();
        while let Some(last) = self.undo.pop_if(|last| last.row_entries >= row_entries) {
            self.exchange(last.scope, last.before, weights);
        }
        self.undo.len() < entries
    }
}

/// Rows of one scope for [`TypedTable::insert_batch`], in any order.
#[derive(Default)]
pub(crate) struct ScopeBatch<V>(Vec<Row<V>>);

impl<V> ScopeBatch<V> {
    /// Rows that most scopes stay below.
    const USUAL_ROWS: usize = 16;

    pub(crate) fn with_capacity(rows: usize) -> Self {
        Self(Vec::with_capacity(rows))
    }

    /// `None` while it has no rows.
    #[inline]
    pub(crate) fn scope(&self) -> Option<Key> {
        self.0.last().map(|row| row.0.0)
    }

    #[inline]
    pub(crate) fn push(&mut self, scope: Key, name: &str, value: V) {
        assert!(self.scope().is_none_or(|other| other == scope), "a batch has one scope");
        if self.0.capacity() == 0 {
            self.0.reserve(Self::USUAL_ROWS);
        }
        let slot = Slot { value: Some(value), fresh: true, weight: 0 };
        self.0.push(((scope, Name::new(name)), slot));
    }
}

/// Finds rows of one scope, without a search for names that come in order.
pub(crate) struct ScopeCursor<'a, V> {
    rows: &'a [Row<V>],
    next: usize,
    meter: &'a RowMeter,
}

impl<'a, V> ScopeCursor<'a, V> {
    #[inline]
    pub(crate) fn find(&mut self, name: &[u8]) -> Option<&'a V> {
        let rows = self.rows;
        let at = match rows.get(self.next) {
            Some(row) if row.0.1.as_bytes() == name => self.next,
            _ => rows.binary_search_by(|row| row.0.1.as_bytes().cmp(name)).ok()?,
        };
        self.next = at + 1;
        self.meter.charge();
        rows.get(at)?.1.value.as_ref()
    }
}

impl<V: TableValue> TypedTable<Scoped, V, ByScope<V>> {
    /// `None` unless all rows of the scope are recent and in a sorted vector.
    pub(crate) fn cursor(&self, scope: Key) -> Option<ScopeCursor<'_, V>> {
        let (rows, tree) = self.recent.scopes.get(&scope).map(Rows::parts).unwrap_or_default();
        let is_complete = tree.is_none() && self.is_above_older_layers(&first_key(scope));
        is_complete.then_some(ScopeCursor { rows, next: 0, meter: &self.meter })
    }

    /// Whether a scope certainly has no slot in any layer.
    pub(crate) fn is_new_scope(&self, scope: Key) -> bool {
        !self.recent.scopes.contains_key(&scope) && self.is_above_older_layers(&first_key(scope))
    }

    /// Visits the rows of a scope, by name.
    pub(crate) fn scan_scope(
        &self,
        scope: Key,
        mut visit: impl FnMut(&Name, &V) -> ControlFlow<()>,
    ) {
        let from = first_key(scope);
        if !self.is_above_older_layers(&from) {
            let to = first_key(scope.saturating_add(1));
            self.scan(&from, Some(&to), &mut |key, value| visit(&key.1, value));
        } else if let Some(rows) = self.recent.scopes.get(&scope) {
            let _ = rows.iter().try_for_each(|(key, slot)| {
                self.meter.charge();
                match &slot.value {
                    Some(value) => visit(&key.1, value),
                    None => ControlFlow::Continue(()),
                }
            });
        }
    }

    /// Sums a measure over the rows of a scope that have changed since the last checkpoint.
    pub(crate) fn sum_recent(&self, scope: Key, measure: impl Fn(&Name, &V) -> usize) -> usize {
        let Some(rows) = self.recent.scopes.get(&scope) else { return 0 };
        rows.iter().filter_map(|(key, slot)| Some(measure(&key.1, slot.value.as_ref()?))).sum()
    }

    /// As [`TypedTable::insert`], but a sorted vector stays one if that is cheap.
    pub(crate) fn insert_in_scope(&mut self, key: Scoped, value: V) {
        let (fresh, weight) =
            (self.is_fresh(&key), row_weight::<V>((self.row_type.heap_bytes)(&value)));
        let Rows::Sorted(rows) = self.recent.scopes.entry(key.0).or_default() else {
            return self.insert(key, value);
        };
        let old = match search(rows, &key.1) {
            Ok(at) => rows.get_mut(at).map(|(_, slot)| {
                let fresh = slot.fresh;
                replace(slot, Slot { value: Some(value), fresh, weight })
            }),
            Err(at) if rows.len() - at <= SCOPE_ROWS_MOVED_MAX => {
                if rows.len() == rows.capacity() {
                    // No weight counts spare capacity, so it does not double.
                    rows.reserve_exact(4 + rows.len() / 4);
                }
                rows.insert(at, (key.clone(), Slot { value: Some(value), fresh, weight }));
                None
            }
            Err(_) => return self.insert(key, value),
        };
        self.used.add(self.id);
        self.reveal(&key);
        let before = old.as_ref().map_or(0, |old| old.weight as usize);
        self.recent_bytes = (self.recent_bytes + weight as usize).saturating_sub(before);
        self.undo.push((key, old));
    }

    /// Equals [`TypedTable::insert`] of each row in turn. Into a new scope it is one step.
    pub(crate) fn insert_batch(&mut self, batch: ScopeBatch<V>) {
        let Some(scope) = batch.scope() else { return };
        let mut rows = batch.0;
        if !self.is_new_scope(scope) {
            for (key, slot) in rows {
                if let Some(value) = slot.value {
                    self.insert_in_scope(key, value);
                }
            }
            return;
        }
        if !rows.is_sorted_by(|one, next| by_name(one, next).is_lt()) {
            rows.sort_by(by_name);
            // The last row of a name wins.
            rows.dedup_by(|later, kept| {
                let is_repeated = later.0 == kept.0;
                if is_repeated {
                    swap(later, kept);
                }
                is_repeated
            });
        }
        rows.shrink_to_fit();
        for (_, slot) in &mut rows {
            slot.weight = row_weight::<V>(slot.value.as_ref().map_or(0, self.row_type.heap_bytes));
        }
        self.replace_scope(scope, Some(Rows::Sorted(rows)));
    }

    /// Removes all rows of a scope.
    pub(crate) fn remove_scope(&mut self, scope: Key) {
        // The keys that an older layer may have.
        let mut keys: Vec<Scoped> = Vec::new();
        if let Some(rows) = self.recent.scopes.get(&scope) {
            keys.extend(rows.iter().filter(|row| !row.1.fresh).map(|row| row.0.clone()));
            self.replace_scope(scope, None);
        }
        let from = first_key(scope);
        if !self.is_above_older_layers(&from) {
            self.scan(&from, Some(&first_key(scope + 1)), &mut |key, _| {
                keys.push(key.clone());
                ControlFlow::Continue(())
            });
        }
        if keys.is_empty() {
            return;
        }
        keys.sort();
        keys.dedup();
        let weight = row_weight::<V>(0);
        let tombstone = |key: Scoped| (key, Slot { value: None, fresh: false, weight });
        self.replace_scope(scope, Some(Rows::Sorted(keys.into_iter().map(tombstone).collect())));
    }

    /// Replaces the recent slots of a scope.
    fn replace_scope(&mut self, scope: Key, rows: Option<Rows<V>>) {
        self.used.add(self.id);
        if let Some(written) = &mut self.written {
            for rows in rows.iter().chain(self.recent.scopes.get(&scope)) {
                written.extend(rows.iter().map(|row| row.0.encoded()));
            }
        }
        let before = self.recent.exchange(scope, rows, &mut self.recent_bytes);
        self.recent.undo.push(Replaced { scope, before, row_entries: self.undo.len() });
        self.reveal_all();
    }
}
