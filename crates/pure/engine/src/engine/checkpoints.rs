//! State checkpoints: changes are frozen, written by the caller, and then read from the store.

use std::sync::Arc;

use super::Engine;
use crate::state::{BackingError, Checkpoint};

impl Engine {
    /// Position as of which the backing store holds the state (from its meta bytes).
    #[must_use]
    pub fn stored_position(&self) -> u64 {
        self.stored_position
    }

    /// Estimated bytes of state in memory that no checkpoint holds yet.
    #[must_use]
    pub fn dirty_bytes(&self) -> usize {
        self.partition.state.recent_bytes()
    }

    /// Freezes what changed since the last checkpoint; `None` while one is under way or nothing changed.
    pub fn begin_checkpoint(&mut self) -> Option<Arc<Checkpoint>> {
        if self.checkpoint.is_some()
            || self.partition.state.meta.last_position == self.stored_position
        {
            return None;
        }
        let checkpoint = Arc::new(self.partition.state.freeze());
        self.checkpoint = Some(Arc::clone(&checkpoint));
        Some(checkpoint)
    }

    /// The checkpoint that was begun is durable in the backing store: reads go there now.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn end_checkpoint(&mut self) -> Result<(), BackingError> {
        if let Some(checkpoint) = self.checkpoint.take() {
            self.partition.state.thaw()?;
            self.stored_position = checkpoint.position();
        }
        Ok(())
    }

    /// Aborts a checkpoint that could not be written. Its changes go into the next one, except for rows deleted since.
    pub fn abandon_checkpoint(&mut self) {
        if let Some(checkpoint) = self.checkpoint.take() {
            drop(checkpoint);
            self.partition.state.unfreeze();
        }
    }
}
