//! An ordered map for the rows that most records change.

use std::collections::BTreeMap;
use std::ops::RangeFrom;

use skep_protocol::Key;

/// Rows by key. Keys are assigned in ascending order, so new rows are appended, and most updates are near the end.
#[derive(Debug, Default)]
pub(crate) struct RowMap<R> {
    /// Ascending. They are stored apart from the rows, so that a lookup touches few cache lines.
    keys: Vec<Key>,
    rows: Vec<R>,
    /// Rows that came after one with a higher key: mostly updates of stored rows.
    late: BTreeMap<Key, R>,
}

impl<R: Default> RowMap<R> {
    pub(crate) fn len(&self) -> usize {
        self.rows.len() + self.late.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn get(&self, key: Key) -> Option<&R> {
        self.index_of(key).map(|index| &self.rows[index]).or_else(|| self.late.get(&key))
    }

    /// The row with this key, which is added if it is missing.
    pub(crate) fn row(&mut self, key: Key) -> &mut R {
        if self.keys.last().is_none_or(|last| *last < key) {
            self.keys.push(key);
            self.rows.resize_with(self.keys.len(), R::default);
        }
        match self.index_of(key) {
            Some(index) => &mut self.rows[index],
            None => self.late.entry(key).or_default(),
        }
    }

    /// An exponential search from the end.
    fn index_of(&self, key: Key) -> Option<usize> {
        let mut width = 1;
        while width < self.keys.len() && self.keys[self.keys.len() - width] > key {
            width *= 8;
        }
        let start = self.keys.len().saturating_sub(width);
        self.keys[start..].binary_search(&key).ok().map(|index| start + index)
    }

    /// The rows from a key on, in order.
    pub(crate) fn range(&self, range: RangeFrom<Key>) -> impl Iterator<Item = (&Key, &R)> {
        let start = self.keys.partition_point(|key| *key < range.start);
        let mut appended = self.keys[start..].iter().zip(&self.rows[start..]).peekable();
        let mut late = self.late.range(range).peekable();
        std::iter::from_fn(move || {
            let next = appended.peek().map(|(key, _)| **key);
            late.next_if(|(key, _)| next.is_none_or(|next| **key < next))
                .or_else(|| appended.next())
        })
    }

    /// An empty map in the same buffers. New ones would be copied as they grow, and each of their pages would fault.
    pub(crate) fn recycled(mut self) -> Self {
        self.keys.shrink_to(4 * self.keys.len());
        self.rows.shrink_to(4 * self.rows.len());
        self.keys.clear();
        self.rows.clear();
        self.late.clear();
        self
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    #[test]
    fn it_behaves_like_a_btree_map() {
        let (mut random, mut map) = (SmallRng::seed_from_u64(1), RowMap::<u64>::default());
        for steps in [0_u64, 1, 9, 700, 70] {
            let mut plain = BTreeMap::<Key, u64>::new();
            for step in 0..steps {
                let distance = [0, 3, 1_000][random.random_range(0..3)];
                let key = (step * 2).saturating_sub(random.random_range(0..=distance));
                *map.row(key) += step;
                *plain.entry(key).or_default() += step;
            }
            assert_eq!((map.len(), map.is_empty()), (plain.len(), plain.is_empty()));
            for key in 0..=2 * steps {
                assert_eq!(map.get(key), plain.get(&key), "{key}");
                assert!(map.range(key..).eq(plain.range(key..)), "{key}");
            }
            map = map.recycled();
        }
    }
}
