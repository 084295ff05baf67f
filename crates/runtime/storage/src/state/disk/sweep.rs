//! Giving space back: when most of a file is free, what lies far behind moves to the front, some of it with each commit.
//!
//! A row that is written again, with the value that it has, takes its leaf and all nodes above it along. So it is enough to
//! name such rows, and the commit does the rest.

use super::change::TreeChange;
use super::node::Payload;
use super::pages::Pages;
use super::place::Place;
use super::space::Space;
use crate::limits::{STATE_SWEEP_BLOCKS_MIN, STATE_SWEEP_BYTES};
use crate::state::StateError;

/// How far a file was swept.
#[derive(Debug, Default)]
pub(super) struct Sweep {
    /// What begins from the first block on moves; the first key that was not looked at.
    pass: Option<(u32, Vec<u8>)>,
    /// The last commit ended a pass.
    has_ended: bool,
    /// Free blocks that the last pass left: the next one is for those that come on top.
    left: u32,
}

impl Sweep {
    /// Rows that the next commit has to write again, and the block from which on it should leave space free; nothing
    /// most of the time.
    pub(super) fn next(
        &mut self,
        pages: &Pages,
        tree: Option<Place>,
        space: &Space,
    ) -> Result<Option<(u32, Vec<TreeChange>)>, StateError> {
        let (free, end) = (space.free_blocks(), space.end());
        let is_worth_it =
            end > STATE_SWEEP_BLOCKS_MIN && free > end / 2 && free - self.left.min(free) > end / 4;
        if self.pass.is_none() && is_worth_it {
            let used = end - free;
            self.pass = Some((used + used / 4 + STATE_SWEEP_BLOCKS_MIN / 4, Vec::new()));
        }
        let Some((limit, next)) = &mut self.pass else { return Ok(None) };
        let limit = *limit;
        let mut search =
            Search { pages, limit, next, room_bytes: STATE_SWEEP_BYTES, rows: Vec::new() };
        let is_done = tree.map_or(Ok(true), |tree| search.look(tree, false))?;
        let rows = search.rows;
        if is_done {
            self.pass = None;
            self.has_ended = true;
        }
        Ok(Some((limit, rows)))
    }

    /// The commit counts.
    pub(super) fn committed(&mut self, space: &Space) {
        let free = space.free_blocks();
        self.left = if std::mem::take(&mut self.has_ended) { free } else { self.left.min(free) };
    }
}

/// Looks for what has to move.
struct Search<'a> {
    pages: &'a Pages,
    limit: u32,
    next: &'a mut Vec<u8>,
    room_bytes: usize,
    rows: Vec<TreeChange>,
}

impl Search<'_> {
    /// Whether it came to the end of a node. `moves`: a node above has to move.
    fn look(&mut self, place: Place, moves: bool) -> Result<bool, StateError> {
        let mut moves = moves || place.block >= self.limit;
        let node = self.pages.node_once(place)?;
        self.spend(node.bytes());
        let from = if node.is_leaf() { node.find(self.next).0 } else { node.way_to(self.next) };
        for at in from..node.len() {
            if self.room_bytes == 0 {
                node.key_into(at, self.next);
                return Ok(false);
            }
            if node.is_leaf() {
                let value = match node.payload(at) {
                    Payload::There(place) if moves || place.block >= self.limit => {
                        self.spend(place.bytes as usize);
                        self.pages.read(place)?
                    }
                    Payload::Here(value) if moves => value.to_vec(),
                    _ => continue,
                };
                moves = false;
                let mut key = Vec::new();
                node.key_into(at, &mut key);
                self.rows.push((key, Some(value)));
            } else if !self.look(node.child(at), std::mem::take(&mut moves))? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn spend(&mut self, bytes: usize) {
        self.room_bytes = self.room_bytes.saturating_sub(bytes);
    }
}
