//! Range scans that collect, search or count. Each stops at the row that decides it, because every row is charged.

use std::marker::PhantomData;
use std::ops::ControlFlow;

use skep_protocol::Key;

use super::Rows;
use crate::state::TableKey;

/// A key that begins with the key of its owner.
pub(crate) trait OwnedKey: TableKey {
    /// The smallest key of an owner.
    fn first_of(owner: Key) -> Self;
}

impl<B: TableKey> OwnedKey for (Key, B) {
    fn first_of(owner: Key) -> Self {
        (owner, B::smallest())
    }
}

impl<B: TableKey, C: TableKey> OwnedKey for (Key, B, C) {
    fn first_of(owner: Key) -> Self {
        (owner, B::smallest(), C::smallest())
    }
}

/// The rows of a table in a range of keys, ascending.
pub(crate) struct Scan<'a, T, K, V> {
    table: &'a T,
    from: K,
    to: Option<K>,
    rows_max: usize,
    values: PhantomData<V>,
}

impl<'a, T: Rows<K, V>, K: TableKey, V> Scan<'a, T, K, V> {
    pub(super) fn new(table: &'a T, from: K, to: Option<K>) -> Self {
        Self { table, from, to, rows_max: usize::MAX, values: PhantomData }
    }

    /// Reads at most so many rows.
    pub(crate) fn take(self, rows_max: usize) -> Self {
        Self { rows_max, ..self }
    }

    #[inline]
    pub(crate) fn find_map<R>(self, mut find: impl FnMut(&K, &V) -> Option<R>) -> Option<R> {
        let (mut found, mut left) = (None, self.rows_max);
        if left > 0 && self.to.as_ref().is_none_or(|to| self.from < *to) {
            self.table.scan(&self.from, self.to.as_ref(), &mut |key, value| {
                (found, left) = (find(key, value), left - 1);
                if found.is_some() || left == 0 {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
        }
        found
    }

    pub(crate) fn any(self, mut holds: impl FnMut(&K, &V) -> bool) -> bool {
        self.find_map(|key, value| holds(key, value).then_some(())).is_some()
    }

    pub(crate) fn first_key(self) -> Option<K> {
        self.find_map(|key, _| Some(key.clone()))
    }

    pub(crate) fn for_each(self, mut visit: impl FnMut(&K, &V)) {
        self.any(|key, value| {
            visit(key, value);
            false
        });
    }

    pub(crate) fn filter_map<R>(self, mut map: impl FnMut(&K, &V) -> Option<R>) -> Vec<R> {
        let mut all = Vec::new();
        self.for_each(|key, value| all.extend(map(key, value)));
        all
    }

    pub(crate) fn map<R>(self, mut map: impl FnMut(&K, &V) -> R) -> Vec<R> {
        self.filter_map(|key, value| Some(map(key, value)))
    }

    pub(crate) fn keys(self) -> Vec<K> {
        self.map(|key, _| key.clone())
    }

    pub(crate) fn count(self) -> usize {
        self.map(|_, _| ()).len()
    }
}

impl<T: Rows<(Key, Key), V>, V: Clone> Scan<'_, T, (Key, Key), V> {
    /// The rows, each with the second part of its key.
    pub(crate) fn entries(self) -> Vec<(Key, V)> {
        self.map(|(_, key), value| (*key, value.clone()))
    }
}
