//! CHECKPOINT CREATE: this partition's position in a consistent cut of all partitions, for backups.
//!
//! An inter-partition command carries its sender's last checkpoint. A receiver that lacks it creates it first
//! ([`crate::Engine::checkpoint_before`]), so a cut never contains a receive without its send. The reverse is harmless:
//! a command in flight at the cut is unacknowledged in the sender's state, and is retried. A duplicate or older
//! checkpoint is ignored, and the response names the latest one.

use skep_protocol::{CheckpointIntent, CheckpointRecord, Command, NO_KEY, Payload};

use crate::context::{Context, Effect};
use crate::state::checkpoint_order::is_after;

pub(super) fn create(context: &mut Context<'_>, value: &CheckpointRecord) {
    let (last, position) =
        (context.state.meta.checkpoint_id, context.state.meta.checkpoint_position);
    let is_new = is_after(value.checkpoint_id, last);
    let (id, position) = if is_new {
        (value.checkpoint_id, context.state.meta.last_position + 1)
    } else {
        (last, position)
    };
    let record = CheckpointRecord { checkpoint_id: id, checkpoint_position: position };
    let intent = if is_new { CheckpointIntent::Created } else { CheckpointIntent::Ignored };
    context.accept(NO_KEY, Payload::Checkpoint(intent, record));
    if id == value.checkpoint_id && id != 0 {
        context.effect(Effect::CheckpointCreated { id, position });
    }
}

/// The command that makes the checkpoint which `command` was sent behind.
pub(crate) fn before(last: u64, command: &Command) -> Option<Command> {
    is_after(command.checkpoint_id, last).then(|| {
        let record = CheckpointRecord {
            checkpoint_id: command.checkpoint_id,
            ..CheckpointRecord::default()
        };
        Command::new(NO_KEY, Payload::Checkpoint(CheckpointIntent::Create, record))
    })
}
