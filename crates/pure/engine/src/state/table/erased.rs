//! The layer of most tables: a B-tree from encoded keys to boxed rows of any type.
//!
//! It is compiled once, not for each of a hundred tables. In return a lookup encodes its key, and a new row is an allocation.

use std::any::Any;
use std::collections::{BTreeMap, btree_map};
use std::marker::PhantomData;
use std::ops::Bound;

use super::TableValue;
use super::layer::{Layer, Slot, is_within};
use crate::state::key::{KeyBytes, TableKey};

/// A key with its slot.
trait AnyRow: Any + Send + Sync {
    fn duplicate(&self) -> Box<dyn AnyRow>;
}

impl<K: TableKey, V: TableValue> AnyRow for (K, Slot<V>) {
    fn duplicate(&self) -> Box<dyn AnyRow> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn AnyRow> {
    fn clone(&self) -> Self {
        self.duplicate()
    }
}

#[cold]
fn wrong_type() -> ! {
    unreachable!("a layer belongs to one table, whose rows have one type")
}

fn typed<K: TableKey, V: TableValue>(row: &dyn AnyRow) -> &(K, Slot<V>) {
    let Some(row) = (row as &dyn Any).downcast_ref() else { wrong_type() };
    row
}

fn typed_mut<K: TableKey, V: TableValue>(row: &mut dyn AnyRow) -> &mut (K, Slot<V>) {
    let Some(row) = (row as &mut dyn Any).downcast_mut() else { wrong_type() };
    row
}

fn into_typed<K: TableKey, V: TableValue>(row: Box<dyn AnyRow>) -> (K, Slot<V>) {
    let Ok(row) = (row as Box<dyn Any>).downcast() else { wrong_type() };
    *row
}

#[derive(Clone, Default)]
pub(crate) struct Erased(BTreeMap<KeyBytes, Box<dyn AnyRow>>);

// Not inlined, or each table would have its copy of the B-tree's code again.
impl Erased {
    #[inline(never)]
    fn get(&self, key: &[u8]) -> Option<&dyn AnyRow> {
        Some(&**self.0.get(key)?)
    }

    #[inline(never)]
    fn get_mut(&mut self, key: &[u8]) -> Option<&mut dyn AnyRow> {
        Some(&mut **self.0.get_mut(key)?)
    }

    #[inline(never)]
    fn insert(&mut self, key: KeyBytes, row: Box<dyn AnyRow>) -> Option<Box<dyn AnyRow>> {
        self.0.insert(key, row)
    }

    #[inline(never)]
    fn remove(&mut self, key: &[u8]) -> Option<Box<dyn AnyRow>> {
        self.0.remove(key)
    }

    #[inline(never)]
    fn last(&self) -> Option<&dyn AnyRow> {
        Some(&**self.0.last_key_value()?.1)
    }

    #[inline(never)]
    fn rows_from(&self, lower: Bound<KeyBytes>) -> Rows<'_> {
        Rows(self.0.range((lower, Bound::Unbounded)))
    }

    #[inline(never)]
    fn each_row(&mut self, change: &mut dyn FnMut(&mut dyn AnyRow)) {
        self.0.values_mut().for_each(|row| change(&mut **row));
    }
}

struct Rows<'a>(btree_map::Range<'a, KeyBytes, Box<dyn AnyRow>>);

impl<'a> Rows<'a> {
    #[inline(never)]
    fn next_row(&mut self) -> Option<&'a dyn AnyRow> {
        Some(&**self.0.next()?.1)
    }
}

/// The slots up to a bound.
struct Slots<'a, K, V> {
    rows: Rows<'a>,
    upper: Bound<&'a K>,
    marker: PhantomData<V>,
}

impl<'a, K: TableKey, V: TableValue> Iterator for Slots<'a, K, V> {
    type Item = (&'a K, &'a Slot<V>);

    fn next(&mut self) -> Option<Self::Item> {
        let (key, slot) = typed(self.rows.next_row()?);
        if is_within(key, self.upper) { Some((key, slot)) } else { None }
    }
}

impl<K: TableKey, V: TableValue> Layer<K, V> for Erased {
    fn slot(&self, key: &K) -> Option<&Slot<V>> {
        // Most tables are empty most of the time.
        if self.0.is_empty() {
            return None;
        }
        Some(&typed::<K, V>(self.get(&key.encoded())?).1)
    }

    fn slot_mut(&mut self, key: &K) -> Option<&mut Slot<V>> {
        Some(&mut typed_mut::<K, V>(self.get_mut(&key.encoded())?).1)
    }

    fn set_slot(&mut self, key: K, slot: Slot<V>) -> Option<Slot<V>> {
        Some(into_typed::<K, V>(self.insert(key.encoded(), Box::new((key, slot)))?).1)
    }

    fn take_slot(&mut self, key: &K) -> Option<(K, Slot<V>)> {
        if self.0.is_empty() {
            return None;
        }
        Some(into_typed(self.remove(&key.encoded())?))
    }

    fn slots<'a>(
        &'a self,
        lower: Bound<&'a K>,
        upper: Bound<&'a K>,
    ) -> impl Iterator<Item = (&'a K, &'a Slot<V>)> {
        Slots { rows: self.rows_from(lower.map(K::encoded)), upper, marker: PhantomData }
    }

    fn each_slot(&mut self, change: &mut dyn FnMut(&mut Slot<V>)) {
        self.each_row(&mut |row| change(&mut typed_mut::<K, V>(row).1));
    }

    fn has_slots(&self) -> bool {
        !self.0.is_empty()
    }

    fn last_key(&self) -> Option<&K> {
        Some(&typed::<K, V>(self.last()?).0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::table::layer::Tree;

    type Key = (String, i64);

    fn rows(layer: &impl Layer<Key, u32>, from: &Key, to: &Key) -> Vec<(Key, Option<u32>)> {
        let slots = layer.slots(Bound::Excluded(from), Bound::Included(to));
        slots.map(|(key, slot)| (key.clone(), slot.value)).collect()
    }

    /// The results of one operation, and what can be read after it.
    fn apply(
        layer: &mut impl Layer<Key, u32>,
        operation: usize,
        [key, other]: &[Key; 2],
        number: u32,
    ) -> String {
        let slot = Slot { value: Some(number), fresh: true, weight: 0 };
        let before = match operation {
            0..3 => layer.set_slot(key.clone(), slot).map(|it| it.value),
            3 => layer.slot_mut(key).map(|it| it.value.take()),
            _ => layer.take_slot(key).map(|(_, it)| it.value),
        };
        let (mut values, found) = (Vec::new(), layer.slot(other).map(|it| it.value));
        layer.each_slot(&mut |it| values.push(it.value));
        let copy = layer.clone();
        format!("{:?}", (before, found, values, rows(&copy, key, other), layer.last_key()))
    }

    #[test]
    fn it_agrees_with_a_typed_b_tree() {
        let texts = ["", "\0", "a", "a\0", "ä", &"longer than the inline bytes".repeat(2)];
        let mut chance = skep_random::Chance::new(1);
        let (mut erased, mut typed) = (Erased::default(), Tree::<Key, u32>::new());
        for number in 0..2_000 {
            let keys = [(); 2].map(|()| {
                (texts[chance.below(texts.len())].to_owned(), chance.below(9) as i64 - 4)
            });
            let operation = chance.below(6);
            assert_eq!(
                apply(&mut erased, operation, &keys, number),
                apply(&mut typed, operation, &keys, number)
            );
        }
    }
}
