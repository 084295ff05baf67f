//! The state at the last checkpoint, for readers that start after the log was compacted.

use std::sync::Arc;

use skep_engine::Retelling;
use skep_feed::{Place, StateError, Telling};
use skep_protocol::Record;

use crate::state::{CheckpointSnapshot, Store};

/// A pinned checkpoint that a reader starts from.
pub(super) struct CheckpointState {
    place: Place,
    purge_position: u64,
    retelling: Retelling,
}

impl CheckpointState {
    /// Pins the last checkpoint; `None` while the store has no complete state.
    pub(super) fn pin(store: &Store) -> Result<Option<Box<dyn Telling>>, StateError> {
        let Some(snapshot) = CheckpointSnapshot::of(store).map_err(unreadable)? else {
            return Ok(None);
        };
        let next = snapshot.meta.entry.index + 1;
        let retelling = Retelling::new(Arc::new(snapshot)).map_err(unreadable)?;
        let place = Place { next, position: retelling.position() };
        let purge_position = retelling.purge_position().map_err(unreadable)?;
        Ok(Some(Box::new(Self { place, purge_position, retelling })))
    }
}

fn unreadable(error: impl std::fmt::Display) -> StateError {
    StateError(error.to_string())
}

impl Telling for CheckpointState {
    fn place(&self) -> Place {
        self.place
    }

    fn purge_position(&self) -> u64 {
        self.purge_position
    }

    fn page(&mut self) -> Result<Option<Vec<Record>>, StateError> {
        self.retelling.page().map_err(unreadable)
    }
}
