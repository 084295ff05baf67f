//! The layer of element instances and jobs, which a command looks up dozens of times: a slab of slots, a B-tree for their
//! order, and a direct-mapped cache in front of it.

use std::collections::BTreeMap;
use std::mem::replace;
use std::ops::Bound;

use skep_protocol::Key;

use super::TableValue;
use super::layer::{Layer, Slot, is_within};

/// Entries of the cache. Keys are consecutive, so the rows of the last so many keys never share one.
const HINTS: usize = 2_048;

/// The slab grows by so many entries at a time, so that no command has to move all of it.
const CHUNK_ENTRIES: usize = 64;

#[derive(Clone)]
enum Entry<V> {
    Used(Key, Slot<V>),
    /// With the position of the next free entry.
    Free(Option<usize>),
}

impl<V> Entry<V> {
    #[inline]
    fn slot_mut(&mut self) -> Option<&mut Slot<V>> {
        if let Self::Used(_, slot) = self { Some(slot) } else { None }
    }
}

#[derive(Clone, Default)]
pub(crate) struct ByKey<V> {
    /// The position of each key in the slab.
    positions: BTreeMap<Key, usize>,
    /// The slab. All chunks but the last are full.
    chunks: Vec<Vec<Entry<V>>>,
    first_free: Option<usize>,
    /// By the lowest bits of a key: the position that was last written for such a key. Empty until the first write.
    hints: Vec<u32>,
}

impl<V> ByKey<V> {
    #[inline]
    fn row(&self, at: usize) -> Option<(Key, &Slot<V>)> {
        match self.chunks.get(at / CHUNK_ENTRIES)?.get(at % CHUNK_ENTRIES)? {
            Entry::Used(key, slot) => Some((*key, slot)),
            Entry::Free(_) => None,
        }
    }

    #[inline]
    fn entry_mut(&mut self, at: usize) -> Option<&mut Entry<V>> {
        self.chunks.get_mut(at / CHUNK_ENTRIES)?.get_mut(at % CHUNK_ENTRIES)
    }

    /// Entries of the slab, used or free.
    fn slab_entries(&self) -> usize {
        self.chunks.split_last().map_or(0, |(last, full)| full.len() * CHUNK_ENTRIES + last.len())
    }

    /// The position of a key, if the cache has it.
    #[inline]
    fn hinted(&self, key: Key) -> Option<usize> {
        let at = *self.hints.get(key as usize % HINTS)? as usize;
        (self.row(at)?.0 == key).then_some(at)
    }

    #[inline]
    fn set_hint(&mut self, key: Key, at: usize) {
        if let Some(hint) = self.hints.get_mut(key as usize % HINTS) {
            *hint = at as u32;
        }
    }

    #[inline]
    fn position(&self, key: Key) -> Option<usize> {
        self.hinted(key).or_else(|| self.positions.get(&key).copied())
    }

    /// The position of a key. A new key gets the first free entry, or the one after the last.
    fn assign(&mut self, key: Key) -> usize {
        if self.hints.is_empty() {
            self.hints = vec![0; HINTS];
        }
        let free = self.first_free.unwrap_or_else(|| self.slab_entries());
        *self.positions.entry(key).or_insert(free)
    }

    fn push(&mut self, entry: Entry<V>) {
        if self.chunks.last().is_none_or(|last| last.len() == CHUNK_ENTRIES) {
            self.chunks.push(Vec::with_capacity(CHUNK_ENTRIES));
        }
        if let Some(last) = self.chunks.last_mut() {
            last.push(entry);
        }
    }
}

impl<V: TableValue> Layer<Key, V> for ByKey<V> {
    #[inline]
    fn slot(&self, key: &Key) -> Option<&Slot<V>> {
        self.row(self.position(*key)?).map(|(_, slot)| slot)
    }

    #[inline]
    fn slot_mut(&mut self, key: &Key) -> Option<&mut Slot<V>> {
        let at = self.position(*key)?;
        self.set_hint(*key, at);
        self.entry_mut(at)?.slot_mut()
    }

    fn set_slot(&mut self, key: Key, slot: Slot<V>) -> Option<Slot<V>> {
        let at = self.hinted(key).unwrap_or_else(|| self.assign(key));
        self.set_hint(key, at);
        let Some(entry) = self.entry_mut(at) else {
            self.push(Entry::Used(key, slot));
            return None;
        };
        match replace(entry, Entry::Used(key, slot)) {
            Entry::Used(_, old) => Some(old),
            Entry::Free(next) => {
                self.first_free = next;
                None
            }
        }
    }

    fn take_slot(&mut self, key: &Key) -> Option<(Key, Slot<V>)> {
        let at = self.positions.remove(key)?;
        let next = self.first_free.replace(at);
        let Entry::Used(key, slot) = replace(self.entry_mut(at)?, Entry::Free(next)) else {
            unreachable!("the key {key} has a free entry")
        };
        if self.positions.is_empty() {
            self.chunks.truncate(1);
            self.chunks.iter_mut().for_each(Vec::clear);
            self.first_free = None;
        }
        Some((key, slot))
    }

    fn slots<'a>(
        &'a self,
        lower: Bound<&'a Key>,
        upper: Bound<&'a Key>,
    ) -> impl Iterator<Item = (&'a Key, &'a Slot<V>)> {
        let rest = self.positions.range::<Key, _>((lower, Bound::Unbounded));
        rest.take_while(move |(key, _)| is_within(*key, upper))
            .filter_map(move |(key, at)| Some((key, self.row(*at)?.1)))
    }

    fn each_slot(&mut self, change: &mut dyn FnMut(&mut Slot<V>)) {
        self.chunks.iter_mut().flatten().filter_map(Entry::slot_mut).for_each(change);
    }

    fn has_slots(&self) -> bool {
        !self.positions.is_empty()
    }

    fn last_key(&self) -> Option<&Key> {
        self.positions.last_key_value().map(|(key, _)| key)
    }

    fn overhead_bytes(&self) -> usize {
        (self.slab_entries() - self.positions.len()) * size_of::<Entry<V>>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::table::layer::Tree;

    fn weight(slot: &Slot<u32>) -> u32 {
        slot.weight
    }

    fn rows(layer: &impl Layer<Key, u32>, from: Key, to: Key) -> Vec<(Key, u32)> {
        let slots = layer.slots(Bound::Excluded(&from), Bound::Included(&to));
        slots.map(|(key, slot)| (*key, slot.weight)).collect()
    }

    #[test]
    fn it_agrees_with_a_b_tree_also_where_keys_share_a_hint() {
        for seed in 0..20 {
            let mut chance = skep_random::Chance::new(seed);
            let (mut layer, mut plain) = (ByKey::<u32>::default(), Tree::<Key, u32>::new());
            // With few keys the slab is often empty, and with many it has several chunks.
            let (spread, mut most) = (if seed < 10 { 2 } else { 200 }, 0_usize);
            for number in 0..500 {
                let [key, other] =
                    [(); 2].map(|()| (chance.below(spread) + HINTS * chance.below(3)) as Key);
                let slot = Slot { value: Some(number), fresh: true, weight: number };
                match chance.below(5) {
                    0..2 => assert_eq!(
                        layer.set_slot(key, slot.clone()).as_ref().map(weight),
                        plain.insert(key, slot).as_ref().map(weight)
                    ),
                    2 => {
                        let slots = [layer.slot_mut(&key), plain.get_mut(&key)];
                        slots.into_iter().flatten().for_each(|slot| slot.weight = number);
                    }
                    _ => assert_eq!(
                        layer.take_slot(&key).map(|(key, slot)| (key, slot.weight)),
                        plain.remove(&key).map(|slot| (key, slot.weight))
                    ),
                }
                assert_eq!(layer.slot(&other).map(weight), plain.get(&other).map(weight));
                assert_eq!(rows(&layer, key, other), rows(&plain, key, other), "seed {seed}");
                assert_eq!(layer.last_key(), plain.keys().next_back(), "seed {seed}");
                let mut count = 0;
                layer.each_slot(&mut |_| count += 1);
                assert_eq!(count, plain.len(), "seed {seed}");
                most = if plain.is_empty() { 0 } else { most.max(plain.len()) };
                assert_eq!(layer.slab_entries(), most, "seed {seed}");
            }
        }
    }
}
