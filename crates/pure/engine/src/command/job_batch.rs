//! JOB_BATCH ACTIVATE: activates jobs of one type for a worker.

use bytes::Bytes;
use skep_protocol::{
    Command, ErrorType, Feature, JobBatchIntent, JobBatchRecord, JobKind, JobRecord, Key, NO_KEY,
    Payload, TraceContext, UserTaskRecord,
};

use super::job_permit;
use super::job_selection::select;
use super::rejection::{Verdict, invalid_argument};
use crate::apply::lease_token;
use crate::behavior::job::header;
use crate::behavior::secrets::locate_secrets;
use crate::context::{ActivatedJob, Context, Response};
use crate::limits::{JOBS_RESPONSE_BYTES_MAX, JOBS_TOO_LARGE_MAX};
use crate::model::problem::Problem;
use crate::state::{ElementInstance, Job};
use crate::value::buffers::refill;
use crate::value::job::length_without_variables;
use crate::value::json_length::{json_length, json_length_max};

pub(super) fn activate(
    context: &mut Context<'_>,
    command: &Command,
    value: &JobBatchRecord,
) -> Verdict {
    if value.job_type.trim().is_empty() || value.timeout_ms < 1 || value.jobs_max < 1 {
        let reason = "Expected to activate jobs with a type, a timeout and a maximum greater than zero, but one of them is not";
        return Err(invalid_argument(reason));
    }
    let limit = match usize::try_from(value.response_bytes_max) {
        Ok(0) | Err(_) => JOBS_RESPONSE_BYTES_MAX,
        Ok(limit) => limit,
    };
    job_permit::before_activation(context, value, command.caller.rights().map(|it| &**it));
    let mut batch = collect(context, command, value, limit);
    if batch.jobs.is_empty() && batch.too_large.is_empty() && batch.unresolvable.is_empty() {
        // Nothing happened: not worth a record, which a thousand idle workers would write each second.
        context.forget_command();
        let truncated = batch.truncated;
        context.respond(Response::Jobs { jobs: Vec::new(), truncated });
        return Ok(());
    }
    for (key, job, bytes) in &batch.too_large {
        let message = format!(
            "The job with key '{key}' can not be activated, because with {bytes} bytes it is larger than the configured \
             message size (per default is 4 MB). Try to reduce the size by reducing the number of fetched variables \
             or modifying the variable values."
        );
        context.raise_for_job(
            *key,
            &job.record,
            Problem::new(ErrorType::MessageSizeExceeded, message),
        );
    }
    for (key, job, message) in batch.unresolvable {
        context.raise_for_job(
            key,
            &job.record,
            Problem::new(ErrorType::SecretResolutionError, message),
        );
    }
    let key = context.next_key();
    let has_lease_id = value.with_lease && context.feature_level >= Feature::LEASE_ID.level;
    let record = JobBatchRecord {
        lease_id: if has_lease_id { key } else { NO_KEY },
        job_keys: batch.jobs.iter().map(|job| job.key).collect(),
        deadline_ms: batch.deadline_ms,
        truncated: batch.truncated,
        ..value.clone()
    };
    if value.with_lease {
        batch.jobs.iter_mut().for_each(|it| it.job.lease_token = lease_token(it.key, &record));
    }
    context.event(key, Payload::JobBatch(JobBatchIntent::Activated, record));
    context.respond(Response::Jobs { jobs: batch.jobs, truncated: batch.truncated });
    Ok(())
}

/// Jobs for which a batch reserves memory at once: the size limit of the response may admit few of those selected.
const JOBS_RESERVED_MAX: usize = 128;

/// The bytes that are left of a response. Measuring variables as JSON takes a pass over them, so they count with an upper
/// bound until the difference matters.
struct ResponseBudget {
    bytes_left: usize,
    /// The variables that count with their bound.
    unmeasured: Vec<Bytes>,
}

impl ResponseBudget {
    /// Takes the bytes of a job, or returns its exact size if it does not fit.
    fn take(&mut self, other_bytes: usize, variables: &Bytes) -> Result<(), usize> {
        let bound = other_bytes + json_length_max(variables);
        while bound > self.bytes_left
            && let Some(earlier) = self.unmeasured.pop()
        {
            self.bytes_left += json_length_max(&earlier).saturating_sub(json_length(&earlier));
        }
        if bound <= self.bytes_left {
            self.bytes_left -= bound;
            self.unmeasured.push(variables.clone());
        } else {
            let bytes = other_bytes + json_length(variables);
            self.bytes_left = self.bytes_left.checked_sub(bytes).ok_or(bytes)?;
        }
        Ok(())
    }
}

#[derive(Default)]
struct Batch {
    jobs: Vec<ActivatedJob>,
    deadline_ms: i64,
    truncated: bool,
    /// Jobs that no answer could hold, with their sizes.
    too_large: Vec<(Key, Job, usize)>,
    /// Jobs whose secret references were changed, with the messages of their incidents.
    unresolvable: Vec<(Key, Job, String)>,
}

/// The user task that the job of a listener is about, as it will be.
fn user_task_of(context: &Context<'_>, job: &JobRecord) -> Option<Box<UserTaskRecord>> {
    if job.kind() != JobKind::TaskListener {
        return None;
    }
    let state = &context.state;
    let key = state.element_instances.read(&job.element_instance_key, |it| it.user_task_key)?;
    let task = state.user_tasks.get(&key)?;
    Some(Box::new(UserTaskRecord { precondition: None, ..task.next.unwrap_or(task.record) }))
}

/// Adds what only workers get of the process instance of a job.
fn describe_instance(context: &Context<'_>, key: Key, job: &mut JobRecord) {
    let instances = &context.state.element_instances;
    let instance = job.process_instance_key;
    if job.root_process_instance_key == NO_KEY {
        job.root_process_instance_key = context.state.root_process_instance_key(instance);
    }
    let names = |it: &ElementInstance| (it.record.tags.clone(), it.record.business_id.clone());
    (job.tags, job.business_id) = instances.read(&instance, names).unwrap_or_default();
    if context.state.predates_business_id(instance, key) {
        job.business_id.clear();
    }
    let traces = &context.state.trace_contexts;
    if !traces.is_unused()
        && let Some(trace) = traces.get(&job.root_process_instance_key)
    {
        add_trace_headers(job, trace);
    }
}

/// The model's own header wins. The two headers are only valid together.
fn add_trace_headers(job: &mut JobRecord, TraceContext { traceparent, tracestate }: TraceContext) {
    let headers = [header("traceparent", traceparent), header("tracestate", tracestate)];
    if !job.headers.iter().any(|own| headers.iter().any(|it| it.key == own.key)) {
        job.headers.extend(headers.into_iter().filter(|it| !it.value.is_empty()));
    }
}

/// Takes jobs in the order of their keys until the batch is full. Those that no answer could hold are
/// passed over; then there may be more behind them.
fn collect(
    context: &Context<'_>,
    command: &Command,
    value: &JobBatchRecord,
    limit: usize,
) -> Batch {
    let mut batch =
        Batch { deadline_ms: context.now_ms.saturating_add(value.timeout_ms), ..Batch::default() };
    let bytes_left = match usize::try_from(value.response_bytes_left) {
        Ok(0) | Err(_) => limit,
        Ok(left) => left.min(limit),
    };
    let mut budget = ResponseBudget { bytes_left, unmeasured: Vec::new() };
    let (keys, is_complete) =
        select(&context.state, value, command.caller.rights().map(|it| &**it));
    batch.truncated = !is_complete;
    batch.jobs.reserve(keys.len().min(JOBS_RESERVED_MAX));
    for key in keys {
        let Some(mut job) = context.state.jobs.read(&key, |job| job.copy()) else { continue };
        let user_task = user_task_of(context, &job.record);
        // A listener decides about variables that are not there yet.
        let coming = user_task.as_ref().map(|task| task.variables.clone()).unwrap_or_default();
        let variables = context.state.visible_variables_behind(
            &coming,
            job.record.element_instance_key,
            &value.fetch_variables,
        );
        if let Err(message) = locate_secrets(&context.state, &mut job.record, &variables) {
            batch.truncated = true;
            batch.unresolvable.push((key, job, message));
            if batch.unresolvable.len() == JOBS_TOO_LARGE_MAX {
                break;
            }
            continue;
        }
        describe_instance(context, key, &mut job.record);
        let other_bytes =
            length_without_variables(&job.record, &value.worker, user_task.as_deref());
        if let Err(bytes) = budget.take(other_bytes, &variables) {
            batch.truncated = true;
            if bytes <= limit {
                break;
            }
            batch.too_large.push((key, job, bytes));
            if batch.too_large.len() == JOBS_TOO_LARGE_MAX {
                break;
            }
            continue;
        }
        let record = &mut job.record;
        record.worker = refill(std::mem::take(&mut record.worker), &value.worker);
        record.deadline_ms = batch.deadline_ms;

        batch.jobs.push(ActivatedJob { key, job: job.record, variables, user_task });
    }
    batch
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_admits_the_jobs_that_exact_sizes_admit() {
        let documents = [30_u8, 200, 1, 90, 250, 7, 60].map(|length| {
            Bytes::from(
                [&[0x81, 0xa1, b'a', 0xd9, length][..], &vec![b'x'; length.into()]].concat(),
            )
        });
        for limit in 0..4_500 {
            let mut budget = ResponseBudget { bytes_left: limit, unmeasured: Vec::new() };
            let mut left = limit;
            for document in &documents {
                let bytes = 10 + json_length(document);
                let expected = if bytes <= left { Ok(()) } else { Err(bytes) };
                left = left.checked_sub(bytes).unwrap_or(left);
                assert_eq!(budget.take(10, document), expected, "limit {limit}");
            }
        }
    }
}
