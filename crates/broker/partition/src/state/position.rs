//! Processed and committed positions.
//!
//! A leader's engine is ahead of the committed log by the rounds in flight. The two positions are
//! distinct types without a conversion: a [`Committed`] comes only from the store or from a
//! committed entry, and checkpoints, log readers and the status accept nothing else.

use crate::state::engine::StateMachine;

/// Position of the last record in an engine's state. A leader change may still undo it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Processed(u64);

impl Processed {
    pub(crate) fn new(position: u64) -> Self {
        Self(position)
    }

    /// The number of records that are not committed yet.
    pub(crate) fn ahead_of(self, committed: Committed) -> u64 {
        self.0.saturating_sub(committed.0)
    }
}

/// Position of a record that is durable on a quorum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Committed(u64);

impl Committed {
    /// Position of the engine's last checkpoint: the store holds committed state only.
    pub(crate) fn stored(engine: &impl StateMachine) -> Self {
        Self(engine.stored_position())
    }

    /// Position after a round whose entry was committed.
    pub(crate) fn after_round(last_position: Processed) -> Self {
        Self(last_position.0)
    }

    /// Position after the records of a committed entry. It never decreases: a checkpoint of an
    /// earlier release may already contain them.
    pub(crate) fn after_records(self, last_position: u64) -> Self {
        self.max(Self(last_position))
    }

    /// Whether everything up to `processed` is committed.
    pub(crate) fn covers(self, processed: Processed) -> bool {
        processed.0 <= self.0
    }

    /// Whether state as of `processed` is exactly the committed state.
    pub(crate) fn is_at(self, processed: Processed) -> bool {
        processed.0 == self.0
    }

    pub(crate) fn get(self) -> u64 {
        self.0
    }

    /// The conversion that must not exist: a mutation for the simulator to detect.
    #[cfg(feature = "mutation")]
    pub(crate) fn by_mistake(processed: Processed) -> Self {
        Self(processed.0)
    }
}
