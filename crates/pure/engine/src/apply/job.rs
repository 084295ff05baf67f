//! JOB and JOB_BATCH.

use skep_protocol::{JobBatchRecord, JobIntent, JobRecord, Key, NO_KEY};

use crate::state::job_limits::JobStage;
use crate::state::{Job, JobState, State};

pub(crate) fn apply(state: &mut State, key: Key, intent: JobIntent, value: &JobRecord) {
    match intent {
        JobIntent::Created => {
            let job = state.new_job(value);
            state.jobs.insert_new(key, job);
            state.insert_activatable(value, key, true);
            state
                .element_instances
                .update(&value.element_instance_key, |instance| instance.job_key = key);
        }
        #[cfg(feature = "mutation")]
        JobIntent::Completed if crate::mutation::is("completed job is handed out again") => {
            change(state, key, JobState::Activatable, |_| {});
        }
        JobIntent::Completed | JobIntent::Canceled => remove(state, key),
        JobIntent::Failed => failed(state, key, value),
        JobIntent::TimedOut | JobIntent::RecurredAfterBackoff | JobIntent::Yielded => {
            change(state, key, JobState::Activatable, |job| {
                job.deadline_ms = 0;
                job.recurring_time_ms = 0;
                job.timeouts = value.timeouts;
                job.worker.clear();
            });
        }
        JobIntent::ErrorThrown => change(state, key, JobState::ErrorThrown, |job| {
            job.error_code.clone_from(&value.error_code);
            job.error_message.clone_from(&value.error_message);
            job.deadline_ms = 0;
        }),
        JobIntent::RetriesUpdated => {
            state.jobs.update(&key, |job| job.record.retries = value.retries)
        }
        JobIntent::Migrated => state.migrate_job(key, value),
        JobIntent::TimeoutUpdated => move_deadline(state, key, value.deadline_ms),
        JobIntent::Updated => {
            if value.changes_retries {
                state.jobs.update(&key, |job| job.record.retries = value.retries);
            }
            if value.changes_timeout {
                move_deadline(state, key, value.deadline_ms);
            }
            if value.changes_priority {
                let mut job = state.jobs.expect(&key);
                leave_indexes(state, key, &job);
                job.record.priority = value.priority;
                enter_indexes(state, key, &job);
                state.jobs.insert(key, job);
            }
        }
        JobIntent::Complete
        | JobIntent::TimeOut
        | JobIntent::Fail
        | JobIntent::UpdateRetries
        | JobIntent::Cancel
        | JobIntent::ThrowError
        | JobIntent::RecurAfterBackoff
        | JobIntent::Yield
        | JobIntent::UpdateTimeout
        | JobIntent::Update => {}
    }
}

fn failed(state: &mut State, key: Key, value: &JobRecord) {
    let target = if value.retries > 0 && value.recurring_time_ms == 0 {
        JobState::Activatable
    } else {
        JobState::Failed
    };
    change(state, key, target, |job| {
        job.copy_failure(value);
        (job.failures, job.timeouts) = (value.failures, value.timeouts);
        job.recurring_time_ms = value.recurring_time_ms;
        job.deadline_ms = 0;
        job.worker.clear();
    });
}

/// Moves a job to another state and keeps the indexes in step with it.
pub(super) fn change(
    state: &mut State,
    key: Key,
    target: JobState,
    change: impl FnOnce(&mut JobRecord),
) {
    let mut job = state.copy_of_job(key);
    let follows = match target {
        JobState::Activatable => !job.is(JobState::ErrorThrown),
        JobState::Activated | JobState::Failed | JobState::ErrorThrown => {
            job.is(JobState::Activatable) || job.is(JobState::Activated)
        }
    };
    assert!(follows, "job {key} is in state {}, which cannot transition to {target:?}", job.state);
    leave_indexes(state, key, &job);
    change(&mut job.record);
    job.state = target as i32;
    enter_indexes(state, key, &job);
    state.jobs.insert(key, job);
}

/// Moves a job to where the limit of its type puts it now. It loses its permit, unless it is active.
pub(super) fn reindex(state: &mut State, key: Key) {
    let job = state.jobs.expect(&key);
    leave_indexes(state, key, &job);
    enter_indexes(state, key, &job);
}

fn enter_indexes(state: &mut State, key: Key, job: &Job) {
    if job.is(JobState::Activatable) {
        state.insert_activatable(&job.record, key, false);
    } else if job.is(JobState::Activated) {
        state.job_deadlines.insert((job.record.deadline_ms, key), ());
        state.enter_pool(&job.record, key, JobStage::Active);
    } else if job.is(JobState::Failed) && job.record.recurring_time_ms > 0 {
        state.job_back_offs.insert((job.record.recurring_time_ms, key), ());
    }
}

fn leave_indexes(state: &mut State, key: Key, job: &Job) {
    if job.is(JobState::Activatable) {
        state.remove_activatable(&job.record, key);
    } else if job.is(JobState::Activated) {
        leave_active(state, key, job.record.deadline_ms);
    } else if job.record.recurring_time_ms > 0 {
        state.job_back_offs.remove(&(job.record.recurring_time_ms, key));
    }
}

fn leave_active(state: &mut State, key: Key, deadline_ms: i64) {
    state.job_deadlines.remove(&(deadline_ms, key));
    state.leave_pool(key);
}

fn remove(state: &mut State, key: Key) {
    // Most jobs end while they are activated, and leaving that index needs no copy of the row.
    let (element_key, deadline_ms, waiting) = state.jobs.take(&key, |job| {
        let waiting = (!job.is(JobState::Activated)).then(|| job.clone());
        (job.record.element_instance_key, job.record.deadline_ms, waiting)
    });
    match waiting {
        Some(job) => leave_indexes(state, key, &job),
        None => leave_active(state, key, deadline_ms),
    }
    if !state.job_pool_values.is_unused() {
        state.job_pool_values.remove_if_there(&key);
    }
    state.element_instances.update(&element_key, |instance| instance.job_key = NO_KEY);
}

fn move_deadline(state: &mut State, key: Key, deadline_ms: i64) {
    change(state, key, JobState::Activated, |job| job.deadline_ms = deadline_ms);
}

/// The lease token of a job in an activation; empty without a lease.
pub(crate) fn lease_token(key: Key, activation: &JobBatchRecord) -> String {
    match activation.lease_id {
        _ if !activation.with_lease => String::new(),
        NO_KEY => format!("{key}-{}", activation.deadline_ms),
        id => format!("{key}-{id}"),
    }
}

pub(crate) fn apply_batch(state: &mut State, value: &JobBatchRecord) {
    for key in &value.job_keys {
        change(state, *key, JobState::Activated, |job| {
            job.worker.clone_from(&value.worker);
            job.deadline_ms = value.deadline_ms;
            job.lease_token = lease_token(*key, value);
        });
        state.count_activation(*key);
    }
}
