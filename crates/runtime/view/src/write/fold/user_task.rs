//! USER_TASK.

use skep_feel::msgpack::append_json;
use skep_protocol::{Key, UserTaskIntent as Intent, UserTaskRecord};

use crate::batch::{Batch, EndedTask};
use crate::entity::state::TaskState;

pub(super) fn fold(batch: &mut Batch, key: Key, now: i64, intent: Intent, value: &UserTaskRecord) {
    let state = match intent {
        Intent::Creating => TaskState::Creating,
        Intent::Created
        | Intent::Assigned
        | Intent::Updated
        | Intent::Migrated
        | Intent::CompletionDenied
        | Intent::AssignmentDenied
        | Intent::UpdateDenied => TaskState::Created,
        Intent::Assigning | Intent::Claiming => TaskState::Assigning,
        Intent::Updating => TaskState::Updating,
        Intent::Completing => TaskState::Completing,
        Intent::Completed => TaskState::Completed,
        Intent::Canceling => TaskState::Canceling,
        Intent::Canceled => TaskState::Canceled,
        // A listener's corrections take effect with the transition that it listens to.
        Intent::Corrected | Intent::Complete | Intent::Assign | Intent::Claim | Intent::Update => {
            return;
        }
    };
    if matches!(state, TaskState::Completed | TaskState::Canceled) {
        note_end(batch, key, value);
    }
    let row = batch.user_tasks.entry(key).or_default();
    // A migration may come while listeners run.
    if intent != Intent::Migrated {
        row.state = Some(state.number());
    }
    match state {
        TaskState::Creating => row.created = Some(now),
        TaskState::Completed | TaskState::Canceled => row.ended = Some(now),
        TaskState::Created => {}
        TaskState::Assigning
        | TaskState::Updating
        | TaskState::Completing
        | TaskState::Canceling
        | TaskState::Failed => return,
    }
    row.copy(value);
}

fn note_end(batch: &mut Batch, key: Key, value: &UserTaskRecord) {
    let mut submitted = String::new();
    // A completion without variables has no document.
    if append_json(&value.variables, &mut submitted).is_err() {
        submitted.clear();
    }
    batch.bytes += submitted.len();
    batch.ended_tasks.push(EndedTask {
        key,
        instance: value.process_instance_key,
        element: value.element_instance_key,
        variables_before: batch.variables.len(),
        submitted,
    });
}
