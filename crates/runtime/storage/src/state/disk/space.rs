//! Which blocks of the file are free.

use std::collections::{BTreeMap, BTreeSet};

use super::change::Blocks;

/// Free blocks that lie together are one run.
#[derive(Debug, Clone, Default)]
struct Runs {
    /// Start to length.
    runs: BTreeMap<u32, u32>,
    /// (length, start): the smallest run that is enough is found at once, however many there are.
    sizes: BTreeSet<(u32, u32)>,
    blocks: u32,
}

impl Runs {
    fn insert(&mut self, (start, length): Blocks) {
        self.runs.insert(start, length);
        self.sizes.insert((length, start));
        self.blocks += length;
    }

    fn remove(&mut self, (start, length): Blocks) {
        self.runs.remove(&start);
        self.sizes.remove(&(length, start));
        self.blocks -= length;
    }

    fn take(&mut self, blocks: u32) -> Option<u32> {
        let (length, start) = self.sizes.range((blocks, 0)..).next().copied()?;
        self.remove((start, length));
        if length > blocks {
            self.insert((start + blocks, length - blocks));
        }
        Some(start)
    }

    fn give(&mut self, (mut start, mut length): Blocks) {
        let before = self.runs.range(..start).next_back().map(|(start, length)| (*start, *length));
        if let Some(before) = before.filter(|before| before.0 + before.1 == start) {
            self.remove(before);
            (start, length) = (before.0, before.1 + length);
        }
        if let Some(after) = self.runs.get(&(start + length)).copied() {
            self.remove((start + length, after));
            length += after;
        }
        self.insert((start, length));
    }

    fn last(&self) -> Option<Blocks> {
        self.runs.last_key_value().map(|(start, length)| (*start, *length))
    }

    fn iter(&self) -> impl Iterator<Item = Blocks> {
        self.runs.iter().map(|(start, length)| (*start, *length))
    }
}

/// The blocks of a file.
#[derive(Debug, Clone)]
pub(super) struct Space {
    near: Runs,
    /// Those from `limit` on, taken only when there are no others.
    far: Runs,
    limit: u32,
    /// Blocks of the file, free or not.
    end: u32,
}

impl Space {
    /// So many blocks, none of them free.
    pub(super) fn full(end: u32) -> Self {
        Self { near: Runs::default(), far: Runs::default(), limit: u32::MAX, end }
    }

    pub(super) fn end(&self) -> u32 {
        self.end
    }

    pub(super) fn free_blocks(&self) -> u32 {
        self.near.blocks + self.far.blocks
    }

    /// From this block on nothing is taken while there is something else.
    pub(super) fn keep_free(&mut self, limit: u32) {
        if limit == self.limit {
            return;
        }
        let free: Vec<_> = self.near.iter().chain(self.far.iter()).collect();
        *self = Self { limit, ..Self::full(self.end) };
        for run in free {
            self.give(run);
        }
    }

    /// Takes blocks that lie together; the file grows when there are none.
    pub(super) fn take(&mut self, blocks: u32) -> Option<u32> {
        if let Some(start) = self.near.take(blocks).or_else(|| self.far.take(blocks)) {
            return Some(start);
        }
        let start = self.end;
        self.end = self.end.checked_add(blocks)?;
        Some(start)
    }

    /// Gives blocks back.
    pub(super) fn give(&mut self, (start, length): Blocks) {
        let near = self.limit.saturating_sub(start).min(length);
        if near > 0 {
            self.near.give((start, near));
        }
        if near < length {
            self.far.give((start + near, length - near));
        }
    }

    /// The file ends where the last block in use does.
    pub(super) fn trim(&mut self) {
        for runs in [&mut self.far, &mut self.near] {
            if let Some(last) = runs.last().filter(|last| last.0 + last.1 == self.end) {
                runs.remove(last);
                self.end = last.0;
            }
        }
    }

    /// The first free blocks from this one on.
    pub(super) fn free_from(&self, block: u32) -> Option<Blocks> {
        [&self.near, &self.far].into_iter().find_map(|Runs { runs, .. }| {
            let mut candidates =
                runs.range(..block).next_back().into_iter().chain(runs.range(block..));
            let (start, length) = candidates.find(|(start, length)| *start + *length > block)?;
            let first = block.max(*start);
            Some((first, start + length - first))
        })
    }

    /// What is not free, from `first` on.
    pub(super) fn used(&self, first: u32) -> Vec<Blocks> {
        let mut used = Vec::new();
        let mut from = first;
        for (start, length) in self.near.iter().chain(self.far.iter()).chain([(self.end, 0)]) {
            if start > from {
                used.push((from, start - from));
            }
            from = start + length;
        }
        used
    }

    /// A bit for each block, set when it is free or will be (`and`): a 32 000th of the file. Returns it with the end of
    /// what is in use.
    pub(super) fn map(&self, and: &[Blocks]) -> (Vec<u8>, u32) {
        let mut map = vec![0; (self.end as usize).div_ceil(8)];
        for (start, length) in self.near.iter().chain(self.far.iter()).chain(and.iter().copied()) {
            for block in start..start + length {
                map[block as usize / 8] |= 1 << (block % 8);
            }
        }
        let end = (0..self.end).rev().find(|block| !is_free(&map, *block));
        (map, end.map_or(0, |last| last + 1))
    }

    /// What a map says of so many blocks.
    pub(super) fn of_map(map: &[u8], end: u32) -> Option<Self> {
        if map.len() < (end as usize).div_ceil(8) {
            return None;
        }
        let mut space = Self::full(end);
        let mut run: Option<u32> = None;
        for block in 0..=end {
            match (run, block < end && is_free(map, block)) {
                (None, true) => run = Some(block),
                (Some(start), false) => {
                    space.near.insert((start, block - start));
                    run = None;
                }
                _ => {}
            }
        }
        Some(space)
    }
}

fn is_free(map: &[u8], block: u32) -> bool {
    map[block as usize / 8] & 1 << (block % 8) != 0
}

#[cfg(test)]
mod tests {
    use super::*;

    fn free(space: &Space) -> Vec<Blocks> {
        space.near.iter().chain(space.far.iter()).collect()
    }

    #[test]
    fn space_that_is_given_back_grows_together_and_is_taken_where_it_fits_best() {
        let mut space = Space::full(10);
        for block in [2, 4, 3, 7] {
            space.give((block, 1));
        }
        assert_eq!(free(&space), [(2, 3), (7, 1)]);
        assert_eq!(space.used(0), [(0, 2), (5, 2), (8, 2)]);
        let (map, end) = space.map(&[]);
        assert_eq!(free(&Space::of_map(&map, end).expect("a map")), free(&space));
        assert!(Space::of_map(&map, 20).is_none(), "of another file");
        assert_eq!(space.map(&[(8, 2)]).1, 7, "nothing is in use behind");
        assert_eq!(space.take(1), Some(7));
        assert_eq!(space.take(2), Some(2));
        assert_eq!(space.take(2), Some(10), "the file grows");
        space.give((10, 2));
        space.trim();
        assert_eq!((space.end(), space.free_blocks()), (10, 1));
    }

    #[test]
    fn what_is_to_stay_free_is_taken_last() {
        let mut space = Space::full(20);
        space.give((8, 8));
        space.keep_free(12);
        assert_eq!(free(&space), [(8, 4), (12, 4)]);
        assert_eq!((space.take(3), space.take(2), space.take(1)), (Some(8), Some(12), Some(11)));
        space.give((16, 4));
        space.give((11, 1));
        space.trim();
        assert_eq!((space.end(), free(&space)), (14, vec![(11, 1)]));
        space.keep_free(u32::MAX);
        assert_eq!(free(&space), [(11, 1)]);
    }
}
