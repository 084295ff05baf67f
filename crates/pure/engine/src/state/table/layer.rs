//! The ordered maps that hold a table's changes in memory.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::rows::StoredValue;
use crate::state::TableKey;

/// A row, or a tombstone.
#[derive(Clone, Debug)]
pub(crate) struct Slot<V> {
    pub(super) value: Option<V>,
    /// Neither frozen nor in the backing.
    pub(super) fresh: bool,
    /// Estimated bytes of memory.
    pub(super) weight: u32,
}

/// An ordered map from keys to slots.
pub(crate) trait Layer<K: TableKey, V: StoredValue>:
    Default + Clone + Send + Sync + 'static
{
    fn slot(&self, key: &K) -> Option<&Slot<V>>;

    fn slot_mut(&mut self, key: &K) -> Option<&mut Slot<V>>;

    /// Returns the slot that it replaces.
    fn set_slot(&mut self, key: K, slot: Slot<V>) -> Option<Slot<V>>;

    fn take_slot(&mut self, key: &K) -> Option<(K, Slot<V>)>;

    fn slots<'a>(
        &'a self,
        lower: Bound<&'a K>,
        upper: Bound<&'a K>,
    ) -> impl Iterator<Item = (&'a K, &'a Slot<V>)>;

    fn each_slot(&mut self, change: &mut dyn FnMut(&mut Slot<V>));

    fn has_slots(&self) -> bool;

    fn last_key(&self) -> Option<&K>;

    /// Estimated bytes of memory besides the weights of the slots.
    fn overhead_bytes(&self) -> usize {
        0
    }

    /// Forgets how to undo the changes of many slots at once, which the layer logs itself.
    fn commit_bulk(&mut self) {}

    /// Undoes those of them that followed the table's first `row_entries` undo entries, and adjusts the sum of all
    /// weights. Returns whether there were any.
    fn undo_bulk(&mut self, _row_entries: usize, _weights: &mut usize) -> bool {
        false
    }
}

/// One B-tree: the layer of the type-erased tables, and of the indexes that every job writes.
pub(crate) type Tree<K, V> = BTreeMap<K, Slot<V>>;

pub(super) fn is_within<K: Ord>(key: &K, upper: Bound<&K>) -> bool {
    match upper {
        Bound::Included(upper) => key <= upper,
        Bound::Excluded(upper) => key < upper,
        Bound::Unbounded => true,
    }
}

impl<K: TableKey, V: StoredValue> Layer<K, V> for Tree<K, V> {
    fn slot(&self, key: &K) -> Option<&Slot<V>> {
        self.get(key)
    }

    fn slot_mut(&mut self, key: &K) -> Option<&mut Slot<V>> {
        self.get_mut(key)
    }

    fn set_slot(&mut self, key: K, slot: Slot<V>) -> Option<Slot<V>> {
        self.insert(key, slot)
    }

    fn take_slot(&mut self, key: &K) -> Option<(K, Slot<V>)> {
        self.remove_entry(key)
    }

    fn slots<'a>(
        &'a self,
        lower: Bound<&'a K>,
        upper: Bound<&'a K>,
    ) -> impl Iterator<Item = (&'a K, &'a Slot<V>)> {
        // One descent instead of the two of a bounded range.
        let rest = self.range::<K, _>((lower, Bound::Unbounded));
        rest.take_while(move |(key, _)| is_within(*key, upper))
    }

    fn each_slot(&mut self, change: &mut dyn FnMut(&mut Slot<V>)) {
        self.values_mut().for_each(change);
    }

    fn has_slots(&self) -> bool {
        !self.is_empty()
    }

    fn last_key(&self) -> Option<&K> {
        self.last_key_value().map(|(key, _)| key)
    }
}
