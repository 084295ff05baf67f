//! The file: bytes are checked when they are read, and nodes that were read lately are kept.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use skep_env::DiskFile;

use super::node::Node;
use super::place::Place;
use crate::limits::STATE_NODE_BYTES;
use crate::state::StateError;

/// The file of a store.
pub(super) struct Pages {
    pub(super) file: Arc<dyn DiskFile>,
    pub(super) folder: PathBuf,
    /// Apart, so that reading many rows does not push out the way to them.
    branches: Kept,
    leaves: Kept,
}

impl Pages {
    pub(super) fn new(file: Arc<dyn DiskFile>, folder: &Path, cache_bytes: usize) -> Self {
        let branches = Kept::new(cache_bytes / 4);
        let leaves = Kept::new(cache_bytes - cache_bytes / 4);
        Self { file, folder: folder.to_owned(), branches, leaves }
    }

    pub(super) fn damaged(&self, reason: impl Into<String>) -> StateError {
        StateError::Corrupt { path: self.folder.clone(), reason: reason.into() }
    }

    pub(super) fn failed(&self, action: &'static str) -> impl Fn(io::Error) -> StateError + '_ {
        move |error| StateError::of_disk(&self.folder, action, error)
    }

    /// The bytes at a place, which are those that were written there.
    pub(super) fn read(&self, place: Place) -> Result<Vec<u8>, StateError> {
        let at = || format!("{} bytes at byte {}", place.bytes, place.offset());
        // Before memory is taken for it.
        let len = self.file.len_bytes().map_err(self.failed("measure"))?;
        if place.offset() + u64::from(place.bytes) > len {
            return Err(self.damaged(format!("the file ends before the {}", at())));
        }
        let mut bytes = vec![0; place.bytes as usize];
        self.file.read_exact_at(place.offset(), &mut bytes).map_err(self.failed("read"))?;
        if crc32c::crc32c(&bytes) == place.crc {
            return Ok(bytes);
        }
        Err(self.damaged(format!("checksum mismatch in the {}", at())))
    }

    /// The node at a place.
    pub(super) fn node(&self, place: Place) -> Result<Arc<Node>, StateError> {
        let kept = self.branches.get(place).or_else(|| self.leaves.get(place));
        if let Some(node) = kept {
            return Ok(node);
        }
        let node = Arc::new(self.node_once(place)?);
        let kept = if node.is_leaf() { &self.leaves } else { &self.branches };
        kept.put(place, node.clone());
        Ok(node)
    }

    /// Something else is written to a block: a node that was there is not taken for it, whatever the checksums are.
    pub(super) fn forget(&self, block: u32) {
        for kept in [&self.branches, &self.leaves] {
            kept.forget(block);
        }
    }

    /// The node at a place, which is not read again.
    pub(super) fn node_once(&self, place: Place) -> Result<Node, StateError> {
        let node = Node::parse(self.read(place)?);
        node.ok_or_else(|| {
            self.damaged(format!("there is no valid B-tree node at byte {}", place.offset()))
        })
    }
}

/// Nodes in memory: each has one slot where it can be, so that nothing has to be put in order.
struct Kept {
    slots: Vec<Slot>,
    bytes: AtomicUsize,
    bytes_max: usize,
    /// The slot that is emptied next when large nodes take more than their share.
    next_out: AtomicUsize,
}

type Slot = Mutex<Option<(Place, Arc<Node>)>>;

impl Kept {
    fn new(bytes_max: usize) -> Self {
        let slots = (0..(bytes_max / STATE_NODE_BYTES).max(1)).map(|_| Slot::default()).collect();
        Self { slots, bytes: AtomicUsize::new(0), bytes_max, next_out: AtomicUsize::new(0) }
    }

    fn slot(&self, block: u32) -> &Slot {
        // Neighbours in the file are used together and get slots of their own.
        &self.slots[block as usize % self.slots.len()]
    }

    fn get(&self, place: Place) -> Option<Arc<Node>> {
        let slot = self.slot(place.block).lock();
        slot.as_ref().filter(|(kept, _)| *kept == place).map(|(_, node)| node.clone())
    }

    fn put(&self, place: Place, node: Arc<Node>) {
        if node.bytes() > self.bytes_max / 8 {
            // It would push out too many others.
            return;
        }
        self.bytes.fetch_add(node.bytes(), Ordering::Relaxed);
        self.exchange(self.slot(place.block), Some((place, node)), |_| true);
        while self.bytes.load(Ordering::Relaxed) > self.bytes_max {
            let out = self.next_out.fetch_add(1, Ordering::Relaxed) % self.slots.len();
            self.exchange(&self.slots[out], None, |_| true);
        }
    }

    fn forget(&self, block: u32) {
        self.exchange(self.slot(block), None, |kept| kept.block == block);
    }

    /// Puts something else into a slot, if what is there may go.
    fn exchange(
        &self,
        slot: &Slot,
        other: Option<(Place, Arc<Node>)>,
        may_go: impl Fn(Place) -> bool,
    ) {
        let mut slot = slot.lock();
        if slot.as_ref().is_none_or(|(kept, _)| may_go(*kept)) {
            let before = std::mem::replace(&mut *slot, other);
            self.bytes.fetch_sub(before.map_or(0, |(_, node)| node.bytes()), Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_env::{Disk, MemoryDisk, OpenMode};

    use super::super::node::{Entries, Payload};
    use super::*;

    #[test]
    fn large_nodes_take_no_more_memory_than_others() {
        let disk = MemoryDisk::new();
        disk.create_dir(Path::new("/state")).expect("folder");
        let file = disk.open(Path::new("/state/file"), OpenMode::Create).expect("file");
        let pages = Pages::new(file, Path::new("/state"), 1024 * 1024);
        let put = |block: u32, key_bytes: usize| {
            let mut entries = Entries::new(true);
            entries.push([&vec![1; key_bytes], &block.to_le_bytes()], Payload::Here(b""));
            let mut node = Vec::new();
            entries.encode(0, 1, &mut node);
            pages.file.write_at(u64::from(block) * 4096, &node).expect("write");
            let place = Place { block, bytes: node.len() as u32, crc: crc32c::crc32c(&node) };
            pages.node(place).expect("node");
            place
        };
        for block in 0..200 {
            put(block * 20, 60_000);
            assert!(pages.leaves.bytes.load(Ordering::Relaxed) <= 1024 * 1024);
        }
        let place = put(4000, 100);
        assert!(pages.leaves.get(place).is_some(), "there is room for small ones");
        pages.forget(place.block);
        assert!(pages.leaves.get(place).is_none());
        let bytes = |slot: &Slot| slot.lock().as_ref().map_or(0, |(_, node)| node.bytes());
        let sum: usize = pages.leaves.slots.iter().map(bytes).sum();
        assert_eq!(pages.leaves.bytes.load(Ordering::Relaxed), sum);
    }
}
