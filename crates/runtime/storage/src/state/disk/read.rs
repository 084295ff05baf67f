//! Reading: from the root down to the rows, as of one commit.

use std::ops::ControlFlow;
use std::sync::Arc;

use super::node::{Node, Payload};
use super::pages::Pages;
use super::place::Place;
use super::root::Root;
use crate::state::{StateError, StateView, Visit};

/// The state as of one commit. What it needs is not written over while somebody has it.
pub(super) struct Version {
    pub(super) root: Root,
}

/// A view of a store; also what the store itself reads with.
pub(super) struct DiskView {
    pub(super) pages: Arc<Pages>,
    pub(super) version: Arc<Version>,
}

/// A row of the tree: its leaf, and where in it.
type Way = Vec<(Arc<Node>, usize)>;

/// A table and a key as one key of the tree.
pub(super) fn tree_key(table: u8, key: &[u8]) -> Vec<u8> {
    let mut whole = Vec::with_capacity(1 + key.len());
    whole.push(table);
    whole.extend_from_slice(key);
    whole
}

impl DiskView {
    fn value(&self, payload: Payload<'_>) -> Result<Vec<u8>, StateError> {
        match payload {
            Payload::Here(value) => Ok(value.to_vec()),
            Payload::There(place) => self.pages.read(place),
        }
    }

    /// The way to the first row that is not below `key`; its last step may be behind the end of a leaf.
    fn way_to(&self, key: &[u8]) -> Result<Way, StateError> {
        let mut way = Vec::new();
        let mut next = self.version.root.tree;
        while let Some(place) = next {
            let node = self.pages.node(place)?;
            let at = if node.is_leaf() { node.find(key).0 } else { node.way_to(key) };
            next = (!node.is_leaf()).then(|| node.child(at));
            way.push((node, at));
        }
        Ok(way)
    }

    /// From the end of one leaf to the beginning of the next.
    fn next_leaf(&self, way: &mut Way) -> Result<(), StateError> {
        way.pop();
        while let Some((node, at)) = way.last_mut() {
            *at += 1;
            if *at < node.len() {
                let place = node.child(*at);
                return self.descend(way, place, |_| 0);
            }
            way.pop();
        }
        Ok(())
    }

    /// From before the beginning of one leaf to the end of the one before.
    fn leaf_before(&self, way: &mut Way) -> Result<(), StateError> {
        way.pop();
        while let Some((node, at)) = way.last_mut() {
            if *at > 0 {
                *at -= 1;
                let place = node.child(*at);
                return self.descend(way, place, |node| node.len() - 1);
            }
            way.pop();
        }
        Ok(())
    }

    fn descend(
        &self,
        way: &mut Way,
        place: Place,
        side: impl Fn(&Node) -> usize,
    ) -> Result<(), StateError> {
        let mut next = Some(place);
        while let Some(place) = next {
            let node = self.pages.node(place)?;
            let at = side(&node);
            next = (!node.is_leaf()).then(|| node.child(at));
            way.push((node, at));
        }
        Ok(())
    }
}

impl StateView for DiskView {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, StateError> {
        let key = tree_key(table, key);
        let mut next = self.version.root.tree;
        while let Some(place) = next {
            let node = self.pages.node(place)?;
            if node.is_leaf() {
                let (at, found) = node.find(&key);
                return found.then(|| self.value(node.payload(at))).transpose();
            }
            next = Some(node.child(node.way_to(&key)));
        }
        Ok(None)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut Visit<'_>,
    ) -> Result<(), StateError> {
        let from = tree_key(table, from);
        let to = match to {
            Some(to) => Some(tree_key(table, to)),
            None => table.checked_add(1).map(|next| vec![next]),
        };
        let mut way = self.way_to(&from)?;
        let mut key = Vec::new();
        while let Some((leaf, at)) = way.last_mut() {
            if *at == leaf.len() {
                self.next_leaf(&mut way)?;
                continue;
            }
            leaf.key_into(*at, &mut key);
            if to.as_ref().is_some_and(|to| key >= *to) {
                return Ok(());
            }
            let key = key.split_at(1).1;
            let flow = match leaf.payload(*at) {
                Payload::Here(value) => visit(key, value),
                Payload::There(place) => visit(key, &self.pages.read(place)?),
            };
            if matches!(flow, ControlFlow::Break(())) {
                return Ok(());
            }
            *at += 1;
        }
        Ok(())
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, StateError> {
        let mut way = match table.checked_add(1) {
            Some(next) => self.way_to(&[next])?,
            None => {
                let mut way = Vec::new();
                if let Some(tree) = self.version.root.tree {
                    self.descend(&mut way, tree, Node::end)?;
                }
                way
            }
        };
        // The first row of the tables above: the one before it may be in the leaf before.
        match way.last_mut() {
            Some((_, 0)) => self.leaf_before(&mut way)?,
            Some((_, at)) => *at -= 1,
            None => {}
        }
        let Some((leaf, at)) = way.last() else { return Ok(None) };
        let mut key = Vec::new();
        leaf.key_into(*at, &mut key);
        Ok((key[0] == table).then(|| key.split_off(1)))
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, StateError> {
        self.version.root.meta.map(|place| self.pages.read(place)).transpose()
    }
}
