//! The memory budget of each replica of a node. It follows the number of replicas.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use crate::limits::{CHANGES_SHARE, MODEL_CACHE_SHARE};

/// A memory budget in bytes. Clones share the value.
#[derive(Clone)]
pub struct MemoryShare(Arc<AtomicUsize>);

impl MemoryShare {
    /// A budget of so many bytes.
    pub fn new(bytes: usize) -> Self {
        Self(Arc::new(bytes.into()))
    }

    /// Changes the budget of all clones.
    pub fn set(&self, bytes: usize) {
        self.0.store(bytes, Relaxed);
    }

    /// The size of dirty state at which a checkpoint is due.
    pub(super) fn dirty_bytes(&self) -> usize {
        self.0.load(Relaxed) / CHANGES_SHARE
    }

    pub(super) fn model_cache_bytes(&self) -> usize {
        self.0.load(Relaxed) / MODEL_CACHE_SHARE
    }
}
