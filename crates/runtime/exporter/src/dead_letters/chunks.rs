//! Dead letters as replicated values. A large one is split into chunks, and keys are reused.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use bytes::Bytes;
use prost::Message;

use super::DeadLetter;
use crate::limits::DEAD_LETTER_CHUNK_BYTES;

skep_protocol::messages! {
    /// One replicated value. Position and time identify its dead letter.
    #[derive(Eq)]
    struct Chunk {
        position: u64 = 1,
        rejected_at_ms: i64 = 2,
        index: u64 = 3,
        count: u64 = 4,
        bytes: Bytes = 5,
        /// Not 0 in the value that is no dead letter, but the range of overtaken records from `position` to here.
        overtaken_to: u64 = 6,
    }
}

/// Allocates keys, and collects the writes that are not committed yet.
#[derive(Debug)]
pub(super) struct Chunks {
    /// Unused keys below `end`.
    free: BTreeSet<u64>,
    end: u64,
    /// The records that a look-ahead may have overtaken, and the key of that value.
    overtaken: Option<(RangeInclusive<u64>, u64)>,
    /// An empty value removes its key.
    pub(super) uncommitted: BTreeMap<u64, Bytes>,
}

impl Chunks {
    /// The complete dead letters with their keys. An incomplete one is erased: either its removal was interrupted, or
    /// its insertion was, and then the log was not acknowledged and the record is sent again.
    pub(super) fn load(stored: BTreeMap<u64, Bytes>) -> (Self, Vec<(DeadLetter, Vec<u64>)>) {
        let end = stored.last_key_value().map_or(0, |(key, _)| key + 1);
        let free = (0..end).filter(|key| !stored.contains_key(key)).collect();
        let mut chunks = Self { free, end, overtaken: None, uncommitted: BTreeMap::new() };
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for (key, value) in stored {
            // A value in another format belongs to a later release, and stays.
            let Ok(chunk) = Chunk::decode(value) else { continue };
            if chunk.overtaken_to > 0 {
                chunks.overtaken = Some((chunk.position..=chunk.overtaken_to, key));
            } else if chunk.count > 0 {
                groups
                    .entry((chunk.position, chunk.rejected_at_ms))
                    .or_default()
                    .push((key, chunk));
            }
        }
        let mut letters = Vec::new();
        for mut group in groups.into_values() {
            group.sort_by_key(|(_, chunk)| chunk.index);
            let (keys, group): (Vec<u64>, Vec<Chunk>) = group.into_iter().unzip();
            if group.iter().any(|chunk| chunk.count != group.len() as u64) {
                chunks.erase(keys);
                continue;
            }
            let parts: Vec<&[u8]> = group.iter().map(|chunk| &*chunk.bytes).collect();
            letters.extend(DeadLetter::decode(&*parts.concat()).ok().map(|letter| (letter, keys)));
        }
        (chunks, letters)
    }

    /// Returns the keys that hold the dead letter.
    pub(super) fn write(&mut self, letter: &DeadLetter) -> Vec<u64> {
        let encoded = Bytes::from(letter.encode_to_vec());
        let parts = encoded.chunks(DEAD_LETTER_CHUNK_BYTES);
        let (position, rejected_at_ms, count) =
            (letter.position, letter.rejected_at_ms, parts.len() as u64);
        let write = |(index, part)| {
            let bytes = encoded.slice_ref(part);
            let chunk = Chunk { position, rejected_at_ms, index, count, bytes, overtaken_to: 0 };
            let key = self.allocate();
            self.uncommitted.insert(key, chunk.encode_to_vec().into());
            key
        };
        (0..).zip(parts).map(write).collect()
    }

    fn allocate(&mut self) -> u64 {
        let key = self.free.pop_first().unwrap_or(self.end);
        self.end = self.end.max(key + 1);
        key
    }

    pub(super) fn overtaken(&self) -> Option<RangeInclusive<u64>> {
        self.overtaken.as_ref().map(|(range, _)| range.clone())
    }

    pub(super) fn set_overtaken(&mut self, range: Option<RangeInclusive<u64>>) {
        let key = self.overtaken.take().map(|(_, key)| key);
        let Some(range) = range else { return self.erase(key.into_iter().collect()) };
        let key = key.unwrap_or_else(|| self.allocate());
        let chunk =
            Chunk { position: *range.start(), overtaken_to: *range.end(), ..Chunk::default() };
        self.uncommitted.insert(key, chunk.encode_to_vec().into());
        self.overtaken = Some((range, key));
    }

    pub(super) fn erase(&mut self, keys: Vec<u64>) {
        for key in keys {
            self.uncommitted.insert(key, Bytes::new());
            self.free.insert(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn letter(position: u64, bytes: usize) -> DeadLetter {
        DeadLetter { position, json: "x".repeat(bytes), ..DeadLetter::default() }
    }

    #[test]
    fn a_partly_committed_dead_letter_is_erased_and_its_keys_are_reused() {
        let (mut chunks, _) = Chunks::load(BTreeMap::new());
        let (large, small) = (letter(7, 2 * DEAD_LETTER_CHUNK_BYTES), letter(9, 1));
        assert_eq!((chunks.write(&large), chunks.write(&small)), (vec![0, 1, 2], vec![3]));
        let mut stored = chunks.uncommitted;
        let whole = Chunks::load(stored.clone()).1;
        assert!(whole == [(large, vec![0, 1, 2]), (small.clone(), vec![3])]);

        stored.remove(&1);
        let (mut chunks, letters) = Chunks::load(stored);
        assert_eq!(letters, [(small, vec![3])]);
        assert_eq!(chunks.uncommitted, [(0, Bytes::new()), (2, Bytes::new())].into());
        assert_eq!(chunks.write(&letter(11, 3 * DEAD_LETTER_CHUNK_BYTES)), [0, 1, 2, 4]);
    }
}
