//! A job that was not done: it failed, timed out or was not delivered. It is retried, or gets an incident.

use skep_bpmn::retry_policy::{RetryPolicy, TIMEOUTS_MAX};
use skep_protocol::{Command, ErrorType, JobIntent, JobKind, JobRecord, Payload};

use super::rejection::{Verdict, invalid_state};
use crate::behavior::variables;
use crate::context::{Context, Effect};
use crate::limits::ERROR_MESSAGE_CHARS_MAX;
use crate::model::problem::Problem;
use crate::state::Job;

fn policy_of(job: &JobRecord) -> RetryPolicy {
    RetryPolicy::of(job.headers.iter().map(|it| (it.key.as_str(), it.value.as_str())))
}

/// The problem of a job that is not retried any more.
fn no_retries(job: &JobRecord, message: String) -> Problem {
    let error_type = match job.kind() {
        JobKind::BpmnElement => ErrorType::JobNoRetries,
        JobKind::ExecutionListener => ErrorType::ExecutionListenerNoRetries,
        JobKind::TaskListener => ErrorType::TaskListenerNoRetries,
        JobKind::AdHocSubProcess => ErrorType::AdHocSubProcessNoRetries,
    };
    Problem::new(error_type, message)
}

pub(super) fn fail(context: &mut Context<'_>, command: &Command, job: Job, value: &JobRecord) {
    let mut record = job.record;
    record.copy_failure(value);
    record.error_message = shorten(&value.error_message);
    let (policy, is_retried) = (policy_of(&record), value.retries > 0);
    record.retry_back_off_ms = match is_retried {
        true => policy.backoff_ms(value.retry_back_off_ms, record.failures),
        false => value.retry_back_off_ms,
    };
    record.recurring_time_ms = if is_retried && record.retry_back_off_ms > 0 {
        context.now_ms.saturating_add(record.retry_back_off_ms)
    } else {
        0
    };
    record.failures =
        if is_retried && policy.grows() { record.failures.saturating_add(1) } else { 0 };
    record.timeouts = 0;
    context.settle_history(command.key, None);
    context.accept(command.key, Payload::Job(JobIntent::Failed, record.clone()));
    if let Ok(entries) = variables::entries(&value.variables) {
        context.set_local_all(record.element_instance_key, entries);
    }
    if record.retries <= 0 {
        let message = if record.error_message.is_empty() {
            "No more retries left.".to_owned()
        } else {
            record.error_message.clone()
        };
        context.raise_for_job(command.key, &record, no_retries(&record, message));
    } else if record.recurring_time_ms == 0 {
        context.effect(Effect::JobsAvailable { job_type: record.job_type });
    }
}

/// The activation or back-off ended, or the job could not be delivered: it is activatable again.
pub(super) fn offer_again(
    context: &mut Context<'_>,
    command: &Command,
    intent: JobIntent,
    job: Job,
) -> Verdict {
    let too_early = match intent {
        JobIntent::TimeOut => job.record.deadline_ms > context.now_ms,
        JobIntent::RecurAfterBackoff => {
            job.record.recurring_time_ms == 0 || job.record.recurring_time_ms > context.now_ms
        }
        _ => false,
    };
    if too_early {
        return Err(invalid_state(format!(
            "Expected job with key '{}' to be due, but it is not",
            command.key
        )));
    }
    let done = match intent {
        JobIntent::TimeOut => JobIntent::TimedOut,
        JobIntent::RecurAfterBackoff => JobIntent::RecurredAfterBackoff,
        _ => JobIntent::Yielded,
    };
    let mut record = job.record;
    if intent == JobIntent::TimeOut
        && let Some(problem) = count_timeout(&mut record)
    {
        context.accept(command.key, Payload::Job(done, record.clone()));
        context.raise_for_job(command.key, &record, problem);
        return Ok(());
    }
    let job_type = record.job_type.clone();
    context.accept(command.key, Payload::Job(done, record));
    context.effect(Effect::JobsAvailable { job_type });
    Ok(())
}

/// Returns the problem of a job that has reached its limit of timeouts. The count then starts again.
fn count_timeout(job: &mut JobRecord) -> Option<Problem> {
    let max = policy_of(job).timeouts_max?;
    job.timeouts += 1;
    if job.timeouts < max {
        return None;
    }
    job.timeouts = 0;
    let message = format!(
        "Expected a worker to respond, but the job has reached its limit of consecutive timeouts: {max}, set by \
         the header '{TIMEOUTS_MAX}'. Check whether it crashes its worker or needs a longer timeout, then resolve \
         this incident."
    );
    Some(no_retries(job, message))
}

/// The gateway cannot put the secrets into the job. Its retries stay: no worker has seen it.
pub(super) fn undeliverable(
    context: &mut Context<'_>,
    command: &Command,
    job: Job,
    value: &JobRecord,
) {
    let error_type = if value.error_code == ErrorType::MessageSizeExceeded.name() {
        ErrorType::MessageSizeExceeded
    } else {
        ErrorType::SecretResolutionError
    };
    context.event(command.key, Payload::Job(JobIntent::Yielded, job.record.clone()));
    context.raise_for_job(
        command.key,
        &job.record,
        Problem::new(error_type, shorten(&value.error_message)),
    );
    context.respond_accepted(command.key, Payload::Job(JobIntent::Yielded, job.record));
}

pub(super) fn shorten(message: &str) -> String {
    message.chars().take(ERROR_MESSAGE_CHARS_MAX).collect()
}
