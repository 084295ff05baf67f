//! The layer of element instances and jobs, which a command looks up dozens of times: a slab of slots, a B-tree for their
//! order, and a direct-mapped cache in front of it.

use std::collections::BTreeMap;
use std::ops::Bound;

use skep_protocol::Key;

use super::TableValue;
use super::layer::{Layer, Slot, is_within};

/// Entries of the cache. Keys are consecutive, so the rows of the last so many keys never share one.
const HINTS: usize = 2_048;

/// Entries for which an empty slab keeps memory.
const IDLE_ENTRIES: usize = 64;

type Entry<V> = Option<(Key, Slot<V>)>;

#[derive(Clone, Default)]
pub(crate) struct ByKey<V> {
    /// The position of each key in `entries`.
    positions: BTreeMap<Key, usize>,
    entries: Vec<Entry<V>>,
    /// The positions of the empty entries.
    free: Vec<usize>,
    /// By the lowest bits of a key: the position that was last written for such a key. Empty until the first write.
    hints: Vec<u32>,
}

impl<V> ByKey<V> {
    /// The position of a key, if the cache has it.
    #[inline]
    fn hinted(&self, key: Key) -> Option<usize> {
        let at = *self.hints.get(key as usize % HINTS)? as usize;
        (self.entries.get(at)?.as_ref()?.0 == key).then_some(at)
    }

    #[inline]
    fn position(&self, key: Key) -> Option<usize> {
        self.hinted(key).or_else(|| self.positions.get(&key).copied())
    }

    #[inline]
    fn slot_at(&self, at: usize) -> Option<&Slot<V>> {
        self.entries.get(at)?.as_ref().map(|(_, slot)| slot)
    }

    /// The entry of a key, to write to. The cache has it afterwards.
    #[inline]
    fn entry_mut(&mut self, key: Key, at: usize) -> Option<&mut Entry<V>> {
        if let Some(hint) = self.hints.get_mut(key as usize % HINTS) {
            *hint = at as u32;
        }
        self.entries.get_mut(at)
    }

    /// The position of a key; that of an empty entry if the key is new.
    fn position_or_free(&mut self, key: Key) -> usize {
        if self.hints.is_empty() {
            self.hints = vec![0; HINTS];
        }
        *self.positions.entry(key).or_insert_with(|| {
            self.free.pop().unwrap_or_else(|| {
                self.entries.push(None);
                self.entries.len() - 1
            })
        })
    }
}

impl<V: TableValue> Layer<Key, V> for ByKey<V> {
    #[inline]
    fn slot(&self, key: &Key) -> Option<&Slot<V>> {
        self.slot_at(self.position(*key)?)
    }

    #[inline]
    fn slot_mut(&mut self, key: &Key) -> Option<&mut Slot<V>> {
        let at = self.position(*key)?;
        self.entry_mut(*key, at)?.as_mut().map(|(_, slot)| slot)
    }

    fn set_slot(&mut self, key: Key, slot: Slot<V>) -> Option<Slot<V>> {
        let at = self.hinted(key).unwrap_or_else(|| self.position_or_free(key));
        let Some(entry) = self.entry_mut(key, at) else { unreachable!("{at} is outside the slab") };
        entry.replace((key, slot)).map(|(_, old)| old)
    }

    fn take_slot(&mut self, key: &Key) -> Option<(Key, Slot<V>)> {
        let at = self.positions.remove(key)?;
        let taken = self.entries.get_mut(at)?.take();
        self.free.push(at);
        if self.positions.is_empty() {
            self.entries.clear();
            self.entries.shrink_to(IDLE_ENTRIES);
            self.free.clear();
            self.free.shrink_to(IDLE_ENTRIES);
        }
        taken
    }

    fn slots<'a>(
        &'a self,
        lower: Bound<&'a Key>,
        upper: Bound<&'a Key>,
    ) -> impl Iterator<Item = (&'a Key, &'a Slot<V>)> {
        let rest = self.positions.range::<Key, _>((lower, Bound::Unbounded));
        rest.take_while(move |(key, _)| is_within(*key, upper))
            .filter_map(move |(key, at)| Some((key, self.slot_at(*at)?)))
    }

    fn slots_mut(&mut self) -> impl Iterator<Item = &mut Slot<V>> {
        self.entries.iter_mut().flatten().map(|(_, slot)| slot)
    }

    fn has_slots(&self) -> bool {
        !self.positions.is_empty()
    }

    fn last_key(&self) -> Option<&Key> {
        self.positions.last_key_value().map(|(key, _)| key)
    }

    fn overhead_bytes(&self) -> usize {
        self.free.len() * size_of::<Entry<V>>()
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
            // With few keys the slab is often empty.
            let spread = 1 + chance.below(8);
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
                assert_eq!(layer.slots_mut().count(), plain.len(), "seed {seed}");
                assert_eq!(layer.entries.len(), plain.len() + layer.free.len(), "seed {seed}");
            }
        }
    }
}
