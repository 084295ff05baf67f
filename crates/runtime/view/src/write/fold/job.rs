//! JOB and JOB_BATCH.

use skep_protocol::{JobBatchRecord, JobIntent, JobRecord, Key};

use crate::batch::Batch;
use crate::entity::Job;
use crate::entity::state::JobState;
use crate::schema::row::Id;

pub(super) fn fold(batch: &mut Batch, key: Key, now: i64, intent: JobIntent, value: &JobRecord) {
    if matches!(intent, JobIntent::Created | JobIntent::Completed | JobIntent::Canceled)
        && value.job_type == skep_bpmn::job_types::USER_TASK
    {
        batch.job_tasks.insert(key);
    }
    let row = batch.jobs.row(key);
    let state = match intent {
        JobIntent::Created => {
            row.copy(value).created = Some(now);
            JobState::Created
        }
        JobIntent::Migrated => {
            row.definition = Some(value.process_definition_key);
            row.element_id = Some(Id::new(&value.element_id));
            JobState::Migrated
        }
        JobIntent::Completed => {
            row.ended = Some(now);
            if let Some(result) = value.result.as_ref().filter(|result| result.denied) {
                row.is_denied = Some(true);
                row.denied_reason = Some(result.denied_reason.clone());
            }
            JobState::Completed
        }
        JobIntent::Canceled => {
            row.ended = Some(now);
            // The engine removes a job that threw an error by cancelling it.
            if value.error_code.is_empty() { JobState::Canceled } else { JobState::ErrorThrown }
        }
        JobIntent::ErrorThrown => {
            row.failed = Some(now);
            row.error_code = Some(value.error_code.clone());
            row.error_message = Some(value.error_message.clone());
            row.deadline = Some(0);
            JobState::ErrorThrown
        }
        JobIntent::Failed => {
            row.failed = Some(now);
            row.copy_failure(value);
            row.deadline = Some(0);
            JobState::Failed
        }
        JobIntent::RetriesUpdated => {
            row.retries = Some(value.retries);
            JobState::RetriesUpdated
        }
        JobIntent::TimeoutUpdated => {
            row.deadline = Some(value.deadline_ms);
            JobState::TimeoutUpdated
        }
        JobIntent::Updated => update(row, value),
        JobIntent::TimedOut => {
            row.deadline = Some(0);
            JobState::TimedOut
        }
        // The job is activatable again.
        JobIntent::RecurredAfterBackoff | JobIntent::Yielded => {
            row.deadline = Some(0);
            JobState::Created
        }
        // Commands are never folded.
        JobIntent::Complete
        | JobIntent::TimeOut
        | JobIntent::Fail
        | JobIntent::UpdateRetries
        | JobIntent::Cancel
        | JobIntent::ThrowError
        | JobIntent::RecurAfterBackoff
        | JobIntent::Yield
        | JobIntent::UpdateTimeout
        | JobIntent::Update => return,
    };
    row.state = Some(state.number());
    row.updated = Some(now);
}

/// The state names the first of retries, timeout and priority that changed.
fn update(row: &mut Job, value: &JobRecord) -> JobState {
    let mut state = JobState::PriorityUpdated;
    if value.changes_priority {
        row.priority = Some(value.priority);
    }
    if value.changes_timeout {
        row.deadline = Some(value.deadline_ms);
        state = JobState::TimeoutUpdated;
    }
    if value.changes_retries {
        row.retries = Some(value.retries);
        state = JobState::RetriesUpdated;
    }
    state
}

/// Applies the activation of jobs.
pub(super) fn fold_activated(batch: &mut Batch, now: i64, value: &JobBatchRecord) {
    for key in &value.job_keys {
        let row = batch.jobs.row(*key);
        row.worker = Some(Id::new(&value.worker));
        row.deadline = Some(value.deadline_ms);
        row.updated = Some(now);
    }
}
