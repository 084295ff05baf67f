//! A replica's state: the engine's interface, the state store, checkpoints and positions.

mod engine;
mod position;
mod reader_positions;
mod snapshot;
mod store;
mod stored_meta;

pub use engine::{EngineFactory, StateChanges, StateMachine};
pub(crate) use position::Committed;
pub use position::Processed;
pub(crate) use reader_positions::{CheckpointedPositions, POSITIONS_FILE};
pub(crate) use snapshot::CheckpointSnapshot;
pub use store::{Checkpoint, Store};
pub use stored_meta::{StoreError, StoredMeta};
