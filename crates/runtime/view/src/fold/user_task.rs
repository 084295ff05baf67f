//! USER_TASK.

use skep_feel::msgpack::append_json;
use skep_protocol::{Key, UserTaskIntent, UserTaskRecord};

use super::{headers, list};
use crate::batch::Batch;
use crate::entity::state::TaskState;
use crate::task_snapshot::EndedTask;

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: UserTaskIntent,
    value: &UserTaskRecord,
) {
    let state = match intent {
        UserTaskIntent::Creating => TaskState::Creating,
        UserTaskIntent::Created
        | UserTaskIntent::Assigned
        | UserTaskIntent::Updated
        | UserTaskIntent::Migrated
        | UserTaskIntent::CompletionDenied
        | UserTaskIntent::AssignmentDenied
        | UserTaskIntent::UpdateDenied => TaskState::Created,
        UserTaskIntent::Assigning | UserTaskIntent::Claiming => TaskState::Assigning,
        UserTaskIntent::Updating => TaskState::Updating,
        UserTaskIntent::Completing => TaskState::Completing,
        UserTaskIntent::Completed => TaskState::Completed,
        UserTaskIntent::Canceling => TaskState::Canceling,
        UserTaskIntent::Canceled => TaskState::Canceled,
        // A listener's corrections take effect with the transition that it listens to.
        UserTaskIntent::Corrected
        | UserTaskIntent::Complete
        | UserTaskIntent::Assign
        | UserTaskIntent::Claim
        | UserTaskIntent::Update => return,
    };
    if matches!(state, TaskState::Completed | TaskState::Canceled) {
        note_end(batch, key, value);
    }
    let row = batch.user_tasks.entry(key).or_default();
    // A migration may come while listeners run.
    if intent != UserTaskIntent::Migrated {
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
    row.instance = Some(value.process_instance_key);
    row.definition = Some(value.process_definition_key);
    row.element_id = Some(value.element_id.clone());
    row.element = Some(value.element_instance_key);
    row.assignee = Some(value.assignee.clone());
    row.candidate_groups = Some(list(&value.candidate_groups));
    row.candidate_users = Some(list(&value.candidate_users));
    row.due = Some(time(&value.due_date));
    row.follow_up = Some(time(&value.follow_up_date));
    row.form = Some(value.form_key);
    row.external_form = Some(value.external_form_reference.clone());
    row.priority = Some(value.priority);
    row.headers = Some(headers(&value.headers));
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

/// A task's date in epoch milliseconds; 0 if it has none.
fn time(date: &str) -> i64 {
    date.parse::<jiff::Timestamp>().map_or(0, jiff::Timestamp::as_millisecond)
}
