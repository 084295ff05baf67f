//! Value traits, row type descriptors and the read interface of typed and type-erased tables.

use std::ops::ControlFlow;

use prost::{DecodeError, Message};
use skep_protocol::Key;

use super::query::{OwnedKey, Scan};
use super::{Layer, Table, TypedTable};
use crate::state::TableKey;

/// A value of a table.
pub(crate) trait TableValue:
    Message + Default + Clone + PartialEq + Send + Sync + 'static
{
}

impl<T: Message + Default + Clone + PartialEq + Send + Sync + 'static> TableValue for T {}

/// A value in a layer: a [`TableValue`], or one whose type is erased.
pub(crate) trait StoredValue: Clone + Send + Sync + 'static {
    fn to_bytes(&self) -> Vec<u8>;
}

impl<V: TableValue> StoredValue for V {
    fn to_bytes(&self) -> Vec<u8> {
        self.encode_to_vec()
    }
}

/// The descriptor of a table's key and value types, which survives type erasure.
pub(super) struct RowType<K, V> {
    pub(super) decode: fn(&[u8]) -> Result<V, DecodeError>,
    /// Validates a stored key, if `K::decode` does not.
    pub(super) is_key: fn(&[u8]) -> bool,
    pub(super) describe: fn(&K) -> String,
    /// The sizes of the types.
    pub(super) key_bytes: usize,
    pub(super) value_bytes: usize,
    /// Estimates the bytes that a value has on the heap.
    pub(super) heap_bytes: fn(&V) -> usize,
}

impl<K: TableKey, V: TableValue> RowType<K, V> {
    pub(super) fn typed() -> Self {
        Self {
            decode: |bytes| V::decode(bytes),
            is_key: |_| true,
            describe: |key| format!("{key:?}"),
            key_bytes: size_of::<K>(),
            value_bytes: size_of::<V>(),
            heap_bytes: V::encoded_len,
        }
    }
}

impl<K, V> RowType<K, V> {
    /// Estimated bytes of memory of a row, or of a tombstone.
    pub(super) fn weight(&self, value: Option<&V>) -> u32 {
        // Node overhead of the map and the small allocations of a value, measured on element instances.
        let value_bytes = value.map_or(0, |value| self.value_bytes + (self.heap_bytes)(value));
        u32::try_from(96 + self.key_bytes + value_bytes).unwrap_or(u32::MAX)
    }
}

/// The reads of a [`Table`] or a [`TypedTable`], for code that takes either.
pub(crate) trait Rows<K: TableKey, V>: Sized {
    fn get(&self, key: &K) -> Option<V>;

    fn first(&self) -> Option<(K, V)>;

    fn scan(&self, from: &K, to: Option<&K>, visit: &mut dyn FnMut(&K, &V) -> ControlFlow<()>);

    /// The rows in `from..to`.
    fn between(&self, from: K, to: K) -> Scan<'_, Self, K, V> {
        Scan::new(self, from, Some(to))
    }

    /// The rows whose keys begin with this one.
    fn under(&self, owner: Key) -> Scan<'_, Self, K, V>
    where
        K: OwnedKey,
    {
        self.between(K::first_of(owner), K::first_of(owner.saturating_add(1)))
    }

    /// All rows.
    fn whole(&self) -> Scan<'_, Self, K, V> {
        Scan::new(self, K::smallest(), None)
    }
}

macro_rules! inherent_reads {
    () => {
        fn get(&self, key: &K) -> Option<V> {
            self.get(key)
        }

        fn first(&self) -> Option<(K, V)> {
            self.first()
        }

        fn scan(&self, from: &K, to: Option<&K>, visit: &mut dyn FnMut(&K, &V) -> ControlFlow<()>) {
            self.scan(from, to, visit);
        }
    };
}

impl<K: TableKey, V: TableValue> Rows<K, V> for Table<K, V> {
    inherent_reads!();
}

impl<K: TableKey, V: TableValue, L: Layer<K, V>> Rows<K, V> for TypedTable<K, V, L> {
    inherent_reads!();
}
