//! Erasure: overwrites the free blocks, which keep deleted and replaced rows until they are reused.
//!
//! A commit pads what it writes, and makes each separator key a prefix of a live key. Earlier releases left separators of
//! deleted keys, so the first erasure after a start looks for those, and writes the rows below them again.

use super::change::TreeChange;
use super::node::Payload;
use super::pages::Pages;
use super::place::{BLOCK_BYTES, Place};
use super::{DiskStore, Meta, Writer, bytes_of};
use crate::erasure::{ErasureProgress, ErasureStep};
use crate::limits::STATE_ERASURE_BYTES;
use crate::state::StateError;

/// The progress of a store's erasure.
#[derive(Debug)]
pub(super) struct Erasure {
    /// The first key whose separators are unchecked.
    unchecked_from: Option<Vec<u8>>,
    /// It erases what the commits up to this one have freed.
    generation: u64,
    /// The first block that may still have some of that; `None` when it is done.
    next_block: Option<u32>,
}

impl Default for Erasure {
    fn default() -> Self {
        Self { unchecked_from: Some(Vec::new()), generation: 0, next_block: Some(0) }
    }
}

impl Erasure {
    fn begin(&mut self, generation: u64) {
        if std::mem::replace(&mut self.generation, generation) != generation {
            self.next_block = Some(0);
        }
    }
}

impl DiskStore {
    pub(super) fn erasure_step(
        &self,
        writer: &mut Writer,
        step: ErasureStep,
    ) -> Result<ErasureProgress, StateError> {
        let root = writer.begin(&self.pages, self.current.read().root)?;
        if let Some(next) = writer.erasure.unchecked_from.clone() {
            let (pages, rows) = (&*self.pages, Vec::new());
            let mut check = SeparatorCheck { pages, next, budget_bytes: STATE_ERASURE_BYTES, rows };
            let is_done = root.tree.map_or(Ok(true), |tree| check.visit(tree, &[]))?;
            if !check.rows.is_empty() {
                let meta = root.meta.map(|it| pages.read(it)).transpose()?;
                self.write_changes(
                    writer,
                    check.rows,
                    meta.as_deref().map_or(Meta::Remove, Meta::Set),
                )?;
            }
            writer.erasure.unchecked_from = (!is_done).then_some(check.next);
            writer.erasure.begin(self.current.read().root.generation);
            return Ok(ErasureProgress::More);
        }
        if step == ErasureStep::Begin {
            writer.erasure.begin(root.generation);
        }
        let oldest_read = writer.held.first().map(|(version, _)| version.upgrade());
        if oldest_read
            .is_some_and(|it| it.is_none_or(|it| it.root.generation < writer.erasure.generation))
        {
            return Ok(ErasureProgress::Blocked);
        }
        let Some(block) = writer.erasure.next_block else { return Ok(ErasureProgress::Done) };
        writer.erasure.next_block = self.zero_free_blocks(writer, block)?;
        Ok(ErasureProgress::More)
    }

    /// Durably zeroes some free blocks from this one on. Returns where to continue.
    fn zero_free_blocks(&self, writer: &Writer, mut block: u32) -> Result<Option<u32>, StateError> {
        let (file, failed) = (&self.pages.file, self.pages.failed("erase"));
        let (mut budget, mut bytes) = ((STATE_ERASURE_BYTES / BLOCK_BYTES) as u32, Vec::new());
        while budget > 0
            && let Some((first, count)) = writer.space.free_from(block)
        {
            let count = count.min(budget);
            bytes.resize(count as usize * BLOCK_BYTES, 0);
            file.read_exact_at(bytes_of(first), &mut bytes).map_err(&failed)?;
            if bytes.iter().fold(0, |all, byte| all | byte) != 0 {
                bytes.fill(0);
                file.write_at(bytes_of(first), &bytes).map_err(&failed)?;
            }
            (block, budget) = (first + count, budget - count);
        }
        let end = bytes_of(writer.space.end());
        if file.len_bytes().map_err(&failed)? > end {
            // A commit has failed to shrink the file.
            file.set_len(end).map_err(&failed)?;
        }
        file.sync_data().map_err(&failed)?;
        Ok((budget == 0).then_some(block))
    }
}

/// Finds the leaves with a separator that is no prefix of their first key.
struct SeparatorCheck<'a> {
    pages: &'a Pages,
    next: Vec<u8>,
    budget_bytes: usize,
    /// The first row of each.
    rows: Vec<TreeChange>,
}

impl SeparatorCheck<'_> {
    /// Whether it came to the end of this node. `separators` are those of the branches that begin with it.
    fn visit(&mut self, place: Place, separators: &[Vec<u8>]) -> Result<bool, StateError> {
        let (node, mut key) = (self.pages.node_once(place)?, Vec::new());
        if node.is_leaf() {
            node.key_into(0, &mut key);
            if self.budget_bytes == 0 {
                self.next = key;
                return Ok(false);
            }
            self.budget_bytes = self.budget_bytes.saturating_sub(node.bytes());
            if !separators.iter().all(|it| key.starts_with(it)) {
                let value = match node.payload(0) {
                    Payload::Here(value) => value.to_vec(),
                    Payload::There(place) => self.pages.read(place)?,
                };
                self.budget_bytes = self.budget_bytes.saturating_sub(value.len());
                self.rows.push((key, Some(value)));
            }
            return Ok(true);
        }
        for at in node.way_to(&self.next)..node.len() {
            node.key_into(at, &mut key);
            let above = if at == 0 { separators } else { &[] };
            if !self.visit(node.child(at), &[above, std::slice::from_ref(&key)].concat())? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests;
