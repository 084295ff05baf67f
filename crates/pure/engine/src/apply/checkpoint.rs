//! CHECKPOINT.

use skep_protocol::{CheckpointIntent, CheckpointRecord};

use crate::state::State;
use crate::state::checkpoint_order::is_after;

pub(crate) fn apply(state: &mut State, intent: CheckpointIntent, value: &CheckpointRecord) {
    match intent {
        CheckpointIntent::Created => {
            let last = state.meta.checkpoint_id;
            // Earlier releases ordered all ids as numbers.
            let follows = value.checkpoint_id > last || is_after(value.checkpoint_id, last);
            assert!(follows, "checkpoint {} after {last}", value.checkpoint_id);
            state.meta.checkpoint_id = value.checkpoint_id;
            state.meta.checkpoint_position = value.checkpoint_position;
        }
        CheckpointIntent::Create | CheckpointIntent::Ignored => {}
    }
}
