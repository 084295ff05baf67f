//! PROCESS_INSTANCE_MIGRATION: moves a running process instance to another definition. Validation precedes all changes;
//! keys, variables, jobs and due dates are preserved.

mod compensation;
mod held;
mod joins;
mod messages;
mod plan;
mod starts;
mod user_tasks;

use std::sync::Arc;

use skep_protocol::{
    Command, IncidentIntent, IncidentRecord, JobIntent, JobRecord, Key,
    MessageStartEventSubscriptionIntent, MessageStartEventSubscriptionRecord, Payload,
    ProcessInstanceIntent, ProcessInstanceMigrationIntent, ProcessInstanceMigrationRecord,
    UserTaskIntent, UserTaskRecord,
};

use self::compensation::move_compensation;
use self::joins::move_tokens;
use self::plan::Moved;
use self::starts::move_starts;
use super::modification::refusal;
use super::rejection::{Verdict, invalid_state, not_found, running_instance};
use crate::behavior::subscription::MovedEvents;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::definitions::Definition;
use crate::state::step::Step;
use crate::state::target;

pub(super) fn migrate(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceMigrationRecord,
) -> Verdict {
    let (key, instance) = (target::key(command), running_instance(&context.state, command)?);
    let target_key = value.target_process_definition_key;
    let target = context.deployed_definition(&instance.record.tenant_id, target_key);
    let Some(target) = target else {
        return Err(not_found(format!(
            "Expected to migrate process instance '{key}' to process definition '{target_key}', but no such \
             process definition was found"
        )));
    };
    let plan = plan::plan(context, key, &target, value).map_err(|blockers| {
        invalid_state(refusal(&format!("Expected to migrate process instance '{key}'"), &blockers))
    })?;
    let done = Payload::ProcessInstanceMigration(
        ProcessInstanceMigrationIntent::Migrated,
        ProcessInstanceMigrationRecord { process_instance_key: key, ..value.clone() },
    );
    if value.dry_run {
        // In this order: later searches wait for the position in the response, so it has to exist.
        context.forget_command();
        context.respond_accepted(key, done);
        return Ok(());
    }
    let old = instance.record.process_definition_key;
    context.event(key, done.clone());
    for element in plan.elements {
        move_element(context, element);
    }
    move_compensation(context, plan.compensation);
    context.migrate_agents(key, &target, &value.mapping_instructions);
    context.respond_accepted(key, done);
    context.move_claim(&instance.record, &target.process.id);
    move_message_lock(context, key, &target);
    context.start_blocked_message(&instance.record);
    if old != target_key {
        context.forget_drained_definition(old);
    }
    Ok(())
}

/// The definition that an element instance gets.
fn with_definition(
    current: &Current,
    definition: &Arc<Definition>,
    index: skep_bpmn::model::ElementIndex,
) -> Current {
    let mut instance = current.instance.clone();
    let record = &mut instance.record;
    let path = record.element_id.find('#').map(|at| record.element_id.split_off(at));
    let id = &definition.process.element(index).id;
    record.element_id = format!("{id}{}", path.unwrap_or_default());
    record.bpmn_process_id = definition.process.id.to_string();
    record.version = definition.version;
    record.process_definition_key = definition.key;
    record.tokens_taken = 0;
    record.join_element_id.clear();
    Current { key: current.key, instance, definition: Arc::clone(definition), index }
}

fn move_element(context: &mut Context<'_>, moved: Moved) {
    let Moved { next, events, waits, tokens, starts, user_task } = moved;
    // The handlers of its scope wait for this start event, and its successor would not subscribe them.
    if !context.subscribes_after(next.element())
        && context.current(next.key).is_ok_and(|old| context.subscribes_after(old.element()))
    {
        context.step(Step::Subscribe { key: next.flow_scope_key() });
    }
    context.move_waits(&next, &events);
    let record = (*next.instance.record).clone();
    let intent = ProcessInstanceIntent::ElementMigrated;
    context.event(next.key, Payload::ProcessInstance(intent, record));
    move_tokens(context, &next, tokens);
    move_starts(context, starts);
    context.renew_choice(&next);
    if user_task.is_some() {
        context.cancel_job(next.instance.job_key);
    }
    move_job(context, &next);
    move_user_task(context, &next);
    let incidents = [
        context.state.incidents_by_element.get(&next.key),
        context.state.incidents_by_job.get(&next.instance.job_key),
    ];
    for incident in incidents.into_iter().flatten() {
        move_incident(context, &next, incident, &events);
    }
    if let Some(waits) = waits {
        context.open_waits(&next, waits);
    }
    if let Some(record) = user_task {
        context.attempt(next.key, |context| context.create_user_task(record));
    }
}

/// The correlation key that started an instance follows it to another process id, and is free in the old one.
fn move_message_lock(context: &mut Context<'_>, key: Key, target: &Definition) {
    let lock = context.state.message_locks_held.get(&key);
    let Some(lock) = lock.filter(|lock| *lock.bpmn_process_id != *target.process.id) else {
        return;
    };
    let record = MessageStartEventSubscriptionRecord {
        process_definition_key: target.key,
        bpmn_process_id: target.process.id.to_string(),
        correlation_key: lock.correlation_key.clone(),
        process_instance_key: key,
        tenant_id: target.tenant_id.clone(),
        ..MessageStartEventSubscriptionRecord::default()
    };
    let intent = MessageStartEventSubscriptionIntent::Migrated;
    context.event(key, Payload::MessageStartEventSubscription(intent, record));
    context.start_next_by_message(&lock);
}

fn move_job(context: &mut Context<'_>, next: &Current) {
    let key = next.instance.job_key;
    let Some(job) = context.state.jobs.get(&key) else { return };
    let record = JobRecord {
        element_id: next.instance.record.element_id.clone(),
        bpmn_process_id: next.instance.record.bpmn_process_id.clone(),
        process_definition_version: next.instance.record.version,
        process_definition_key: next.instance.record.process_definition_key,
        ..job.record
    };
    context.event(key, Payload::Job(JobIntent::Migrated, record));
}

fn move_user_task(context: &mut Context<'_>, next: &Current) {
    let key = next.instance.user_task_key;
    let Some(task) = context.state.user_tasks.get(&key) else { return };
    let record = UserTaskRecord {
        element_id: next.instance.record.element_id.clone(),
        bpmn_process_id: next.instance.record.bpmn_process_id.clone(),
        process_definition_version: next.instance.record.version,
        process_definition_key: next.instance.record.process_definition_key,
        ..task.record
    };
    context.event(key, Payload::UserTask(UserTaskIntent::Migrated, Box::new(record)));
}

fn move_incident(context: &mut Context<'_>, next: &Current, key: Key, events: &MovedEvents) {
    let Some(incident) = context.state.incidents.get(&key) else { return };
    let retry_step = match Step::decode(incident.retry_step.clone()) {
        Some(Step::RepeatTimer { key, element_id, due_date_ms, repetitions, counted_from_ms }) => {
            let element_id = events.get(&element_id).cloned().unwrap_or(element_id);
            Step::RepeatTimer { key, element_id, due_date_ms, repetitions, counted_from_ms }
                .encode()
        }
        _ => incident.retry_step.clone(),
    };
    let record = IncidentRecord {
        element_id: next.instance.record.element_id.clone(),
        bpmn_process_id: next.instance.record.bpmn_process_id.clone(),
        process_definition_key: next.instance.record.process_definition_key,
        retry_step,
        ..incident
    };
    context.event(key, Payload::Incident(IncidentIntent::Migrated, record));
}
