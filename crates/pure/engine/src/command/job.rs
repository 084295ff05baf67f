//! Commands on one job.

use skep_protocol::{Command, JobIntent, JobKind, JobRecord, Key, ListenerEvent, NO_KEY, Payload};

use super::business_id;
use super::job_retry::{fail, offer_again, shorten, undeliverable};
use super::rejection::{
    Verdict, invalid_argument, invalid_state, job_verb, missing_target, not_found,
};
use crate::behavior::user_task::check_dates;
use crate::behavior::{precondition, variables};
use crate::context::Context;
use crate::execution::error::{Thrown, unhandled};
use crate::state::step::Step;
use crate::state::{Job, JobState};
use crate::value::document;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: JobIntent,
    value: &JobRecord,
) -> Verdict {
    let verb = job_verb(intent).ok_or_else(|| {
        invalid_argument(format!("Expected a job command, but JOB {} is not one", intent.name()))
    })?;
    let key = command.key;
    let strings = &mut context.outcome.strings;
    let job = context
        .state
        .jobs
        .read(&key, |job| Job { record: strings.copy_job(&job.record), state: job.state });
    let job = job.ok_or_else(|| missing_target(command))?;
    if !document::is_valid(&value.variables) {
        return Err(invalid_argument(format!(
            "Expected to {verb} job with key '{key}', but its variables are not one MessagePack map"
        )));
    }
    if let Some(state) = forbidden_state(intent, &job, value) {
        return Err(invalid_state(format!(
            "Expected to {verb} job with key '{key}', but it is in state '{state}'"
        )));
    }
    let token = &job.record.lease_token;
    let answers = matches!(intent, JobIntent::Complete | JobIntent::Fail | JobIntent::ThrowError);
    let is_stale = answers && !token.is_empty() && *token != value.lease_token
        || !value.lease_token.is_empty() && *token != value.lease_token;
    if is_stale {
        return Err(invalid_state(format!(
            "Expected to {verb} job with key '{key}', but the lease token is missing or stale: another worker may \
             hold the lease"
        )));
    }
    match intent {
        JobIntent::Complete => complete(context, command, job, value)?,
        JobIntent::Fail => fail(context, command, job, value),
        JobIntent::ThrowError => throw_error(context, command, job, value)?,
        JobIntent::UpdateRetries | JobIntent::UpdateTimeout | JobIntent::Update => {
            update(context, command, intent, job, value)?;
        }
        JobIntent::Yield if !value.error_message.is_empty() => {
            undeliverable(context, command, job, value);
        }
        _ => offer_again(context, command, intent, job)?,
    }
    Ok(())
}

/// The state's name when the job is in one that does not allow the command.
fn forbidden_state(intent: JobIntent, job: &Job, value: &JobRecord) -> Option<&'static str> {
    match intent {
        // A worker may respond after its deadline, unless another one has responded.
        JobIntent::Complete | JobIntent::Fail | JobIntent::ThrowError => {
            if job.is(JobState::Failed) {
                Some("FAILED")
            } else if job.is(JobState::ErrorThrown) {
                Some("ERROR_THROWN")
            } else {
                None
            }
        }
        JobIntent::TimeOut | JobIntent::Yield if !job.is(JobState::Activated) => {
            Some("not ACTIVATED")
        }
        // A deadline says which activation is meant; a later one belongs to another worker.
        JobIntent::TimeOut | JobIntent::Yield
            if value.deadline_ms != 0 && value.deadline_ms != job.record.deadline_ms =>
        {
            Some("ACTIVATED by a later activation")
        }
        JobIntent::RecurAfterBackoff if !job.is(JobState::Failed) => Some("not FAILED"),
        _ => None,
    }
}

fn complete(context: &mut Context<'_>, command: &Command, job: Job, value: &JobRecord) -> Verdict {
    let key = job.record.element_instance_key;
    let kind = job.record.kind();
    let (event, number) = (job.record.listener_event, job.record.listener_index);
    check_result(&job.record, value).map_err(invalid_argument)?;
    let subject = || format!("job with key '{}'", command.key);
    precondition::check(&context.state, key, value.precondition.as_deref(), subject)?;
    if corrects_modeled_assignee(context, &job.record, value) {
        let reason = "Expected a creating listener to correct the assignee only when the model sets none, but it sets \
                      one. Correct it in an assigning listener";
        return Err(invalid_argument(reason));
    }
    if kind == JobKind::AdHocSubProcess
        && let Some(id) =
            value.result.as_deref().and_then(|result| context.unknown_choice(key, result))
    {
        return Err(not_found(format!(
            "Expected to activate elements of the ad-hoc sub-process without incoming flows, but '{id}' is not \
             one. Choose from adHocSubProcessElements"
        )));
    }
    if !value.business_id.is_empty() {
        let instance = job.record.process_instance_key;
        let assigned = business_id::assignment(context, instance, &value.business_id)?;
        context.event(instance, assigned);
    }
    context.settle_history(command.key, Some(&job.record.lease_token));
    let process_instance_key = job.record.process_instance_key;
    // The history shows a denial. Other results have records of their own.
    let result = value.result.as_ref().filter(|result| result.denied).cloned();
    let completed = JobRecord { result, ..job.record };
    context.event_with(command.key, |_| Payload::Job(JobIntent::Completed, completed));
    let response = JobRecord { process_instance_key, ..JobRecord::default() };
    context.respond_accepted(command.key, Payload::Job(JobIntent::Completed, response));
    let variables = value.variables.clone();
    match kind {
        JobKind::BpmnElement => context.step(Step::Complete { key, variables }),
        JobKind::ExecutionListener => {
            take_from_listener(context, key, event, &variables);
            context.step(Step::Listened { key, event, next: number + 1 });
        }
        JobKind::TaskListener => context.task_listener_done(key, number, value.result.as_deref()),
        JobKind::AdHocSubProcess => {
            let result = value.result.as_deref().cloned().unwrap_or_default();
            context.ad_hoc_decided(key, &result, &variables);
        }
    }
    Ok(())
}

fn corrects_modeled_assignee(context: &Context<'_>, job: &JobRecord, value: &JobRecord) -> bool {
    let mut corrected = value.result.iter().flat_map(|result| &result.corrected_attributes);
    let state = &context.state;
    job.listener_event() == ListenerEvent::Creating
        && corrected.any(|name| name == "assignee")
        && state
            .element_instances
            .read(&job.element_instance_key, |it| it.user_task_key)
            .and_then(|key| state.user_tasks.read(&key, |task| !task.record.assignee.is_empty()))
            == Some(true)
}

/// Rejects a result or variables that this kind of job would ignore.
fn check_result(job: &JobRecord, value: &JobRecord) -> Result<(), String> {
    let kind = job.kind();
    let has_variables = || document::entries(&value.variables).is_some_and(|it| !it.is_empty());
    if kind == JobKind::TaskListener && has_variables() {
        return Err(
            "Expected a task listener job to be completed without variables, but it has some. Set them when the \
             user task is completed"
                .to_owned(),
        );
    }
    let Some(result) = value.result.as_deref() else { return Ok(()) };
    match kind {
        JobKind::TaskListener => {}
        JobKind::AdHocSubProcess
            if result.completion_condition_fulfilled && !result.activate_elements.is_empty() =>
        {
            return Err(
                "Expected the result to fulfil the completion condition or to activate elements, \
                 but it does both; leave out one"
                    .to_owned(),
            );
        }
        JobKind::AdHocSubProcess => return Ok(()),
        JobKind::BpmnElement | JobKind::ExecutionListener => {
            return Err(format!(
                "Expected a job of kind {} to be completed without a result, but it has one. Leave it out",
                kind.name()
            ));
        }
    }
    check_dates(&result.due_date, &result.follow_up_date)?;
    let event = job.listener_event();
    let cannot_deny = matches!(event, ListenerEvent::Creating | ListenerEvent::Canceling);
    if result.denied && cannot_deny {
        return Err(format!(
            "Expected to complete a task listener job, but the event {} cannot be denied",
            event.name()
        ));
    }
    if result.denied && !result.corrected_attributes.is_empty() {
        return Err(
            "Expected a listener to deny or to correct, but it does both; leave out one".to_owned()
        );
    }
    Ok(())
}

fn throw_error(
    context: &mut Context<'_>,
    command: &Command,
    job: Job,
    value: &JobRecord,
) -> Verdict {
    if matches!(job.record.kind(), JobKind::ExecutionListener | JobKind::TaskListener) {
        return Err(invalid_state(format!(
            "Expected to throw an error for job with key '{}', but listener jobs cannot throw errors. Fail the job instead.",
            command.key
        )));
    }
    let mut record = job.record;
    record.error_code.clone_from(&value.error_code);
    record.error_message = shorten(&value.error_message);
    let key = record.element_instance_key;
    let caught = context.find_catch(key, Thrown::Error(&record.error_code));
    context.settle_history(command.key, None);
    context.accept(command.key, Payload::Job(JobIntent::ErrorThrown, record.clone()));
    let throw = Step::ThrowError {
        key,
        job_key: command.key,
        code: record.error_code.clone(),
        message: record.error_message.clone(),
        variables: value.variables.clone(),
    };
    match caught {
        Ok(Err(known)) => {
            let problem = unhandled(&record.error_code, &record.error_message, &known);
            context.stop_job_at(command.key, problem.retry_with(throw));
        }
        _ => context.step(throw),
    }
    Ok(())
}

fn update(
    context: &mut Context<'_>,
    command: &Command,
    intent: JobIntent,
    job: Job,
    value: &JobRecord,
) -> Verdict {
    let key = command.key;
    let changes_retries = intent == JobIntent::UpdateRetries || value.changes_retries;
    let changes_timeout = intent == JobIntent::UpdateTimeout || value.changes_timeout;
    if changes_retries && value.retries < 1 {
        return Err(invalid_argument(format!(
            "Expected to update retries for job with key '{key}' with a positive amount of retries, but the amount given was '{}'",
            value.retries
        )));
    }
    if changes_timeout && !job.is(JobState::Activated) {
        return Err(invalid_state(format!(
            "Expected to update the timeout of job with key '{key}', but it has no deadline: it is not activated"
        )));
    }
    let mut record = job.record;
    record.changes_priority = value.changes_priority;
    if value.changes_priority {
        record.priority = value.priority;
    }
    record.changes_retries = changes_retries;
    record.changes_timeout = changes_timeout;
    if changes_retries {
        record.retries = value.retries;
    }
    if changes_timeout {
        record.timeout_ms = value.timeout_ms;
        record.deadline_ms = context.now_ms.saturating_add(value.timeout_ms);
    }
    let done = match intent {
        JobIntent::UpdateRetries => JobIntent::RetriesUpdated,
        JobIntent::UpdateTimeout => JobIntent::TimeoutUpdated,
        _ => JobIntent::Updated,
    };
    context.accept(key, Payload::Job(done, record));
    Ok(())
}

/// Sets the variables of an execution listener: an end listener's propagate to the flow scope, the others are local.
fn take_from_listener(context: &mut Context<'_>, key: Key, event: i32, document: &bytes::Bytes) {
    let Ok(entries) = variables::entries(document) else { return };
    let around = context.state.element_instances.read(&key, |it| {
        // An iteration holds the variable of its output element itself.
        if it.record.loop_counter > 0 { key } else { it.record.flow_scope_key }
    });
    match around {
        Some(around) if event == ListenerEvent::End as i32 && around != NO_KEY => {
            context.merge(around, entries);
        }
        Some(_) => context.set_local_all(key, entries),
        None => {}
    }
}
