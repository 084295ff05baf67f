//! Changing the tree: what changes is written anew to free places, from the leaves up; nothing that counts is written over.
//!
//! The changes of a commit go through the tree once, in the order of their keys. A node that they reach is taken apart, its
//! entries go on with the changes, and new nodes are made of them. A node that became small takes its neighbour in.

use skep_env::IncrementalSync;

use super::node::{Entries, Node, Payload, common};
use super::pages::Pages;
use super::place::{BLOCK_BYTES, Place, blocks_of};
use super::space::Space;
use crate::limits::{STATE_NODE_BYTES, STATE_VALUE_IN_NODE_BYTES_MAX, STATE_WRITE_BYTES};
use crate::state::StateError;

/// A key of the tree, and what it gets; None removes it.
pub(super) type TreeChange = (Vec<u8>, Option<Vec<u8>>);

/// Blocks: where they begin, and how many.
pub(super) type Blocks = (u32, u32);

/// What one commit writes.
pub(super) struct Writing<'a> {
    pages: &'a Pages,
    pub(super) space: &'a mut Space,
    /// Taken from the free space; given back when the commit fails.
    pub(super) taken: Vec<Blocks>,
    /// Not needed any more when the commit counts.
    pub(super) retired: Vec<Blocks>,
    /// What is to be written from a block on.
    buffer: Vec<u8>,
    buffer_block: u32,
    sync: IncrementalSync,
    node: Vec<u8>,
}

impl<'a> Writing<'a> {
    pub(super) fn new(pages: &'a Pages, space: &'a mut Space) -> Self {
        let (taken, retired, buffer, sync, node) = Default::default();
        Self { pages, space, taken, retired, buffer, buffer_block: 0, sync, node }
    }

    /// Takes free blocks.
    pub(super) fn take(&mut self, blocks: u32) -> Result<u32, StateError> {
        let block = self.space.take(blocks).ok_or_else(|| StateError::Full {
            path: self.pages.folder.clone(),
            reason: "the state store is limited to 16 TiB".to_owned(),
        })?;
        self.taken.push((block, blocks));
        Ok(block)
    }

    /// Writes bytes to a free place.
    pub(super) fn put(&mut self, bytes: &[u8]) -> Result<Place, StateError> {
        let block = self.take(blocks_of(bytes.len()))?;
        self.put_at(block, bytes)
    }

    /// Writes bytes to blocks that were taken for them.
    pub(super) fn put_at(&mut self, block: u32, bytes: &[u8]) -> Result<Place, StateError> {
        self.pages.forget(block);
        let follows = self.buffer_block as usize + self.buffer.len() / BLOCK_BYTES;
        if block as usize != follows || self.buffer.len() >= STATE_WRITE_BYTES {
            self.flush()?;
            self.buffer_block = block;
        }
        let end = self.buffer.len() + blocks_of(bytes.len()) as usize * BLOCK_BYTES;
        self.buffer.extend_from_slice(bytes);
        self.buffer.resize(end, 0);
        Ok(Place { block, bytes: bytes.len() as u32, crc: crc32c::crc32c(bytes) })
    }

    /// Hands what is left to the system.
    pub(super) fn flush(&mut self) -> Result<(), StateError> {
        if !self.buffer.is_empty() {
            let offset = u64::from(self.buffer_block) * BLOCK_BYTES as u64;
            let written = self.pages.file.write_at(offset, &self.buffer);
            written.map_err(self.pages.failed("write"))?;
            let synced = self.sync.wrote(self.buffer.len(), || self.pages.file.sync_data());
            synced.map_err(self.pages.failed("sync"))?;
            self.buffer.clear();
        }
        Ok(())
    }

    /// What is at a place is not needed after this commit.
    pub(super) fn retire(&mut self, place: Place) {
        self.retired.push((place.block, place.blocks()));
    }

    /// The tree after these changes, which are in the order of their keys.
    pub(super) fn change(
        &mut self,
        tree: Option<Place>,
        changes: &[TreeChange],
    ) -> Result<Option<Place>, StateError> {
        if changes.is_empty() {
            return Ok(tree);
        }
        let mut entries = match tree {
            Some(place) => {
                self.retire(place);
                let root = self.pages.node_once(place)?;
                let mut entries = Entries::new(root.is_leaf());
                self.merge(&root, &[], changes, &mut entries)?;
                entries
            }
            None => {
                let mut entries = Entries::new(true);
                self.insert(changes, &mut entries)?;
                entries
            }
        };
        // As many levels as it takes until there is one node.
        while entries.is_leaf() || entries.len() > 1 {
            let mut above = Entries::new(false);
            self.pack(&mut entries, &[], &mut above)?;
            entries = above;
        }
        Ok(entries.last_place())
    }

    /// The entries of a node after the changes that concern it. `bound` is what led to it: keys from there on are its own.
    fn merge(
        &mut self,
        node: &Node,
        bound: &[u8],
        changes: &[TreeChange],
        entries: &mut Entries,
    ) -> Result<(), StateError> {
        if node.is_leaf() {
            self.merge_leaf(node, changes, entries)
        } else {
            self.merge_branch(node, bound, changes, entries)
        }
    }

    fn merge_leaf(
        &mut self,
        leaf: &Node,
        changes: &[TreeChange],
        entries: &mut Entries,
    ) -> Result<(), StateError> {
        let mut next = 0;
        let stay = |entries: &mut Entries, from: usize, to: usize| {
            for at in from..to {
                entries.push([leaf.prefix(), leaf.rest(at)], leaf.payload(at));
            }
        };
        for change in changes {
            // Rows are mostly appended, or deleted in runs. Neither needs a search.
            let (at, found) = if next == leaf.len() {
                (next, false)
            } else if leaf.has_key_at(next, &change.0) {
                (next, true)
            } else {
                leaf.find(&change.0)
            };
            stay(entries, next, at);
            next = at;
            if found {
                if let Payload::There(place) = leaf.payload(at) {
                    self.retire(place);
                }
                next += 1;
            }
            self.insert(std::slice::from_ref(change), entries)?;
        }
        stay(entries, next, leaf.len());
        Ok(())
    }

    fn insert(&mut self, changes: &[TreeChange], entries: &mut Entries) -> Result<(), StateError> {
        for (key, value) in changes {
            match value {
                Some(value) if value.len() > STATE_VALUE_IN_NODE_BYTES_MAX => {
                    let place = self.put(value)?;
                    entries.push([key, &[]], Payload::There(place));
                }
                Some(value) => entries.push([key, &[]], Payload::Here(value)),
                None => {}
            }
        }
        Ok(())
    }

    fn merge_branch(
        &mut self,
        branch: &Node,
        branch_bound: &[u8],
        mut changes: &[TreeChange],
        entries: &mut Entries,
    ) -> Result<(), StateError> {
        // The entries of children that were taken apart, and the lower bound of the first of them.
        let mut below: Option<Entries> = None;
        let (mut bound, mut key) = (Vec::new(), Vec::new());
        for at in 0..branch.len() {
            let mut count = changes.len();
            if at + 1 < branch.len() {
                branch.key_into(at + 1, &mut key);
                count = changes.partition_point(|(changed, _)| *changed < key);
            }
            let (mine, later) = changes.split_at(count);
            changes = later;
            if at == 0 {
                // The first child may have got keys below its own bound.
                key.clear();
                key.extend_from_slice(branch_bound);
            } else {
                branch.key_into(at, &mut key);
            }
            let is_small =
                |below: &Entries| below.len() > 0 && below.weight() < STATE_NODE_BYTES / 4;
            if mine.is_empty() && !below.as_ref().is_some_and(is_small) {
                if let Some(below) = &mut below {
                    self.pack(below, &bound, entries)?;
                }
                entries.push([&key, &[]], branch.payload(at));
                continue;
            }
            let place = branch.child(at);
            self.retire(place);
            let child = self.pages.node_once(place)?;
            let below = below.get_or_insert_with(|| Entries::new(child.is_leaf()));
            if below.len() == 0 {
                bound.clone_from(&key);
            }
            self.merge(&child, &key, mine, below)?;
        }
        match &mut below {
            Some(below) => self.pack(below, &bound, entries),
            None => Ok(()),
        }
    }

    /// Makes nodes of entries, and entries of the level above of the nodes; `bound` is the least for the first node.
    fn pack(
        &mut self,
        entries: &mut Entries,
        bound: &[u8],
        above: &mut Entries,
    ) -> Result<(), StateError> {
        let mut from = 0;
        let mut node = std::mem::take(&mut self.node);
        while from < entries.len() {
            let to = entries.cut(from, STATE_NODE_BYTES);
            entries.encode(from, to, &mut node);
            let place = self.put(&node)?;
            let first = entries.key(from);
            // A prefix of the first key, so that no branch keeps a part of a key that was deleted.
            let bound = match from.checked_sub(1) {
                _ if !entries.is_leaf() => first,
                None if first.starts_with(bound) => bound,
                None => &first[..=common(bound, first)],
                // The shortest one that is above all before it.
                Some(before) => &first[..=common(entries.key(before), first)],
            };
            above.push([bound, &[]], Payload::There(place));
            from = to;
        }
        self.node = node;
        entries.clear();
        Ok(())
    }
}
