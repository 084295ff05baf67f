//! PROCESS_INSTANCE_MIGRATION: a running process instance goes on with another definition. Everything is checked before
//! anything changes; keys, variables, jobs and due dates stay.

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
    MessageStartEventSubscriptionIntent, MessageStartEventSubscriptionRecord, NO_KEY, Payload,
    ProcessInstanceIntent, ProcessInstanceMigrationIntent, ProcessInstanceMigrationRecord,
    RejectionType, UserTaskIntent, UserTaskRecord,
};

use super::modification::refusal;
use crate::context::Context;
use crate::definitions::Definition;
use crate::element::Current;
use crate::step::Step;
use crate::trigger::MovedEvents;
use plan::Moved;

pub(super) fn migrate(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceMigrationRecord,
) {
    let key = if command.key == NO_KEY { value.process_instance_key } else { command.key };
    let Some(instance) = context.process_instance(key) else {
        let reason = match context.termination_status(key) {
            Some(status) => format!("Expected to migrate process instance '{key}', but {status}"),
            None => format!(
                "Expected to migrate process instance but no process instance found with key '{key}'"
            ),
        };
        return context.reject(command, RejectionType::NotFound, reason);
    };
    let target_key = value.target_process_definition_key;
    let target = context.deployed_definition(&instance.record.tenant_id, target_key);
    let Some(target) = target else {
        let reason = format!(
            "Expected to migrate process instance '{key}' to process definition '{target_key}', but no such \
             process definition was found"
        );
        return context.reject(command, RejectionType::NotFound, reason);
    };
    let plan = match plan::plan(context, key, &target, value) {
        Ok(plan) => plan,
        Err(blockers) => {
            let expected = format!("Expected to migrate process instance '{key}'");
            let reason = refusal(&expected, &blockers);
            return context.reject(command, RejectionType::InvalidState, reason);
        }
    };
    let done = Payload::ProcessInstanceMigration(
        ProcessInstanceMigrationIntent::Migrated,
        ProcessInstanceMigrationRecord { process_instance_key: key, ..value.clone() },
    );
    if value.dry_run {
        // In this order: later searches wait for the position in the response, so it has to exist.
        context.forget_command();
        return context.respond_accepted(key, done);
    }
    let old = instance.record.process_definition_key;
    context.event(key, done.clone());
    for element in plan.elements {
        context.move_element(element);
    }
    context.move_compensation(plan.compensation);
    context.migrate_agents(key, &target, &value.mapping_instructions);
    context.respond_accepted(key, done);
    context.move_claim(&instance.record, &target.process.id);
    context.move_message_lock(key, &target);
    context.start_blocked_message(&instance.record);
    if old != target_key {
        context.forget_drained_definition(old);
    }
}

impl Context<'_> {
    fn move_element(&mut self, moved: Moved) {
        let Moved { next, events, waits, tokens, starts, user_task } = moved;
        // The handlers of its scope wait for this start event, and its successor would not subscribe them.
        if !self.subscribes_after(next.element())
            && self.current(next.key).is_ok_and(|old| self.subscribes_after(old.element()))
        {
            self.step(Step::Subscribe { key: next.flow_scope_key() });
        }
        self.move_waits(&next, &events);
        let record = (*next.instance.record).clone();
        let intent = ProcessInstanceIntent::ElementMigrated;
        self.event(next.key, Payload::ProcessInstance(intent, record));
        self.move_tokens(&next, tokens);
        self.move_starts(starts);
        self.renew_choice(&next);
        if user_task.is_some() {
            self.cancel_job(next.instance.job_key);
        }
        self.move_job(&next);
        self.move_user_task(&next);
        let incidents = [
            self.state.incidents_by_element.get(&next.key),
            self.state.incidents_by_job.get(&next.instance.job_key),
        ];
        for incident in incidents.into_iter().flatten() {
            self.move_incident(&next, incident, &events);
        }
        if let Some(waits) = waits {
            self.open_waits(&next, waits);
        }
        if let Some(record) = user_task {
            self.attempt(next.key, |context| context.create_user_task(record));
        }
    }

    /// The correlation key that started an instance follows it to another process id, and is free in the old one.
    fn move_message_lock(&mut self, key: Key, target: &Definition) {
        let lock = self.state.message_locks_held.get(&key);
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
        self.event(key, Payload::MessageStartEventSubscription(intent, record));
        self.start_next_by_message(&lock);
    }

    fn move_job(&mut self, next: &Current) {
        let key = next.instance.job_key;
        let Some(job) = self.state.jobs.get(&key) else { return };
        let record = JobRecord {
            element_id: next.instance.record.element_id.clone(),
            bpmn_process_id: next.instance.record.bpmn_process_id.clone(),
            process_definition_version: next.instance.record.version,
            process_definition_key: next.instance.record.process_definition_key,
            ..job.record
        };
        self.event(key, Payload::Job(JobIntent::Migrated, record));
    }

    fn move_user_task(&mut self, next: &Current) {
        let key = next.instance.user_task_key;
        let Some(task) = self.state.user_tasks.get(&key) else { return };
        let record = UserTaskRecord {
            element_id: next.instance.record.element_id.clone(),
            bpmn_process_id: next.instance.record.bpmn_process_id.clone(),
            process_definition_version: next.instance.record.version,
            process_definition_key: next.instance.record.process_definition_key,
            ..task.record
        };
        self.event(key, Payload::UserTask(UserTaskIntent::Migrated, Box::new(record)));
    }

    fn move_incident(&mut self, next: &Current, key: Key, events: &MovedEvents) {
        let Some(incident) = self.state.incidents.get(&key) else { return };
        let retry_step = match Step::decode(incident.retry_step.clone()) {
            Some(Step::RepeatTimer {
                key,
                element_id,
                due_date_ms,
                repetitions,
                counted_from_ms,
            }) => {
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
        self.event(key, Payload::Incident(IncidentIntent::Migrated, record));
    }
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
