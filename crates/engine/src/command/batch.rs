//! PROCESS_INSTANCE_BATCH CONTINUE: takes up steps that did not fit an earlier slice.

use skep_protocol::{Command, Payload, ProcessInstanceBatchIntent, RejectionType};

use crate::context::Context;
use crate::step::Queued;

pub(super) fn go_on(context: &mut Context<'_>, command: &Command) {
    let Some(mut record) = context.state.batches.get(&command.key) else {
        let reason =
            format!("Expected to continue batch '{}', but it is already completed", command.key);
        context.reject(command, RejectionType::NotFound, reason);
        return;
    };
    for step in std::mem::take(&mut record.steps) {
        // Without it the instance would stand still and nobody would know: the failure becomes its incident.
        let queued = Queued::decode(step).unwrap_or_else(|| {
            panic!(
                "a step of batch {} cannot be read: the state is corrupt, or a newer release wrote it",
                command.key
            )
        });
        context.steps.push_back(queued);
    }
    context.event(
        command.key,
        Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Continued, record),
    );
}
