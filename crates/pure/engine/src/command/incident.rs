//! INCIDENT RESOLVE: sets the variables of the command, and repeats exactly the step that failed.

use skep_protocol::{
    Command, ErrorType, IncidentIntent, IncidentRecord, NO_KEY, Payload, Rejection, RejectionType,
};

use super::rejection::{Verdict, entries_of, invalid_argument, invalid_state, missing_target};
use crate::context::{Context, Effect};
use crate::state::step::Step;
use crate::state::{JobState, Lifecycle};

pub(super) fn resolve(
    context: &mut Context<'_>,
    command: &Command,
    value: &IncidentRecord,
) -> Verdict {
    let key = command.key;
    let incident = context.state.incidents.get(&key).ok_or_else(|| missing_target(command))?;
    let needs_retries = matches!(
        incident.error_type(),
        ErrorType::JobNoRetries
            | ErrorType::ExecutionListenerNoRetries
            | ErrorType::TaskListenerNoRetries
            | ErrorType::AdHocSubProcessNoRetries
    );
    if incident.job_key != NO_KEY && needs_retries {
        let retries = context.state.jobs.get(&incident.job_key).map_or(0, |job| job.record.retries);
        if retries <= 0 {
            return Err(invalid_state(format!(
                "Expected to resolve incident with key '{key}', but job with key '{}' has no retries left. \
                 Update its retries first.",
                incident.job_key
            )));
        }
    }
    let step = Step::decode(incident.retry_step.clone());
    if step.is_none() && !incident.retry_step.is_empty() {
        // Keep the incident: it is the only sign that the instance is blocked.
        let reason = format!(
            "Expected to resolve incident with key '{key}', but the step to retry cannot be read: a newer release \
             wrote it, or the state is corrupt. The incident remains active. Resolve it with the newer release, \
             or cancel the process instance with key '{}'.",
            incident.process_instance_key
        );
        return Err(Rejection::new(RejectionType::ProcessingError, reason));
    }
    let variables = entries_of(&value.variables)?;
    if !variables.is_empty() {
        let scopes = [incident.variable_scope_key, incident.element_instance_key];
        let Some(scope) =
            scopes.into_iter().find(|it| context.state.element_instances.contains(it))
        else {
            return Err(invalid_argument(format!(
                "Expected to set variables for incident with key '{key}', but it belongs to no process instance. \
                 Resolve it without variables."
            )));
        };
        context.merge(scope, variables);
    }
    context.accept(key, Payload::Incident(IncidentIntent::Resolved, incident.clone()));
    match step {
        Some(Step::ThrowError { job_key, .. }) if job_key != NO_KEY => context.replace_job(job_key),
        Some(step) => context.step(step),
        None if incident.element_instance_key == NO_KEY => {
            context.resume_start_timer(incident.process_definition_key, key)
        }
        None => repeat(context, &incident),
    }
    Ok(())
}

/// Repeats what the state of the element or job says.
fn repeat(context: &mut Context<'_>, incident: &IncidentRecord) {
    if incident.job_key != NO_KEY {
        if let Some(job) =
            context.state.jobs.get(&incident.job_key).filter(|job| job.is(JobState::Activatable))
        {
            context.effect(Effect::JobsAvailable { job_type: job.record.job_type });
        }
        return;
    }
    let key = incident.element_instance_key;
    match context.state.element_instances.get(&key) {
        Some(instance) if instance.is(Lifecycle::Activating) => {
            // The first released version did not note whether the inputs are mapped: they are, unless
            // that is what failed.
            let again = incident.error_type() != ErrorType::IoMappingError;
            context.step(Step::Activate { key, again })
        }
        Some(instance) if instance.is(Lifecycle::Completing) => {
            context.step(Step::ResumeCompletion { key })
        }
        _ => {}
    }
}
