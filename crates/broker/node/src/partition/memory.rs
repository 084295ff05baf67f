//! The memory budget of each replica of a node. It follows the number of replicas.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use crate::limits::{CHANGES_SHARE, MODEL_CACHE_SHARE};

/// Bytes; clones share the value.
#[derive(Clone)]
pub(crate) struct MemoryShare(Arc<AtomicUsize>);

impl MemoryShare {
    pub(crate) fn new(bytes: usize) -> Self {
        Self(Arc::new(bytes.into()))
    }

    pub(crate) fn set(&self, bytes: usize) {
        self.0.store(bytes, Relaxed);
    }

    /// Changes from which a checkpoint is due.
    pub(super) fn dirty_bytes(&self) -> usize {
        self.0.load(Relaxed) / CHANGES_SHARE
    }

    pub(super) fn model_cache_bytes(&self) -> usize {
        self.0.load(Relaxed) / MODEL_CACHE_SHARE
    }
}
