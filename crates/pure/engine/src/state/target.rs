//! The target of a command: the existing entity that it names by key.
//!
//! The command's tenant, its authorization and its audit log entry all come from this lookup, so they cannot disagree.

use skep_protocol::{
    AgentInstanceIntent, Command, Key, MessageIntent, NO_KEY, Payload, TimerIntent,
};

use super::State;
use crate::value::buffers::rare_text;

/// An entity that a command names.
#[derive(Clone, Copy)]
pub(crate) struct Target<'a> {
    pub(crate) tenant_id: &'a str,
    /// The process id or message name that authorizations on it name; empty if it has none.
    pub(crate) resource_id: &'a str,
    /// The element instance that it is or belongs to, or `NO_KEY`.
    pub(crate) element_instance_key: Key,
}

/// The key of a command's target; `NO_KEY` if the command creates its entity.
pub(crate) fn key(command: &Command) -> Key {
    match &command.payload {
        Payload::VariableDocument(_, value) => value.scope_key,
        Payload::ResourceDeletion(_, value) => value.resource_key,
        _ if command.key != NO_KEY => command.key,
        Payload::ProcessInstanceModification(_, value) => value.process_instance_key,
        Payload::ProcessInstanceMigration(_, value) => value.process_instance_key,
        Payload::AdHocSubProcessInstruction(_, value) => value.ad_hoc_sub_process_instance_key,
        Payload::BatchOperationLifecycle(_, value) => value.batch_operation_key,
        _ => NO_KEY,
    }
}

/// Reads a command's target, if that exists.
pub(crate) fn read<T>(
    state: &State,
    command: &Command,
    read: impl Fn(Target<'_>) -> T,
) -> Option<T> {
    let key = key(command);
    let of_process = |tenant_id: &str, resource_id: &str, element_instance_key| {
        read(Target { tenant_id, resource_id, element_instance_key })
    };
    let of_tenant = |tenant_id: &str| of_process(tenant_id, "", NO_KEY);
    match &command.payload {
        Payload::Job(..) => state.jobs.read(&key, |it| {
            of_process(
                &it.record.tenant_id,
                &it.record.bpmn_process_id,
                it.record.element_instance_key,
            )
        }),
        Payload::UserTask(..) => state.user_tasks.read(&key, |it| {
            of_process(
                &it.record.tenant_id,
                &it.record.bpmn_process_id,
                it.record.element_instance_key,
            )
        }),
        Payload::Incident(..) => state.incidents.read(&key, |it| {
            of_process(&it.tenant_id, &it.bpmn_process_id, it.element_instance_key)
        }),
        Payload::AgentInstance(AgentInstanceIntent::Update, _) => {
            state.agent_instances.read(&key, |it| {
                of_process(
                    &it.record.tenant_id,
                    &it.record.bpmn_process_id,
                    it.record.element_instance_key,
                )
            })
        }
        Payload::ProcessInstance(..)
        | Payload::AgentInstance(..)
        | Payload::ProcessInstanceBusinessId(..)
        | Payload::ProcessInstanceModification(..)
        | Payload::ProcessInstanceMigration(..)
        | Payload::HistoryDeletion(..)
        | Payload::AdHocSubProcessInstruction(..)
        | Payload::VariableDocument(..) => state
            .element_instances
            .read(&key, |it| of_process(&it.record.tenant_id, &it.record.bpmn_process_id, key)),
        Payload::ProcessInstanceBatch(..) => {
            state.batches.read(&key, |it| of_tenant(&it.tenant_id))
        }
        Payload::Timer(TimerIntent::Trigger, value) => {
            state.timers.read(&(value.element_instance_key, key), |it| of_tenant(&it.tenant_id))
        }
        Payload::Timer(_, value) => {
            let element = value.element_instance_key;
            let timer = state.timers.get(&(element, key))?;
            let of_timer = |id: &str| of_process(&timer.tenant_id, id, element);
            if element == NO_KEY {
                state
                    .processes
                    .read(&timer.process_definition_key, |it| of_timer(&it.bpmn_process_id))
            } else {
                state.element_instances.read(&element, |it| of_timer(&it.record.bpmn_process_id))
            }
        }
        Payload::Message(MessageIntent::Delete, _) => {
            state.messages.read(&key, |it| of_process(&it.tenant_id, &it.name, NO_KEY))
        }
        Payload::ResourceDeletion(..) => state
            .processes
            .read(&key, |it| of_tenant(&it.tenant_id))
            .or_else(|| state.decision_requirements.read(&key, |it| of_tenant(&it.tenant_id)))
            .or_else(|| state.read_form(key, |it| of_tenant(&it.tenant_id)))
            .or_else(|| state.resources.read(&key, |it| of_tenant(&it.tenant_id))),
        _ => None,
    }
}

/// Gives a command the tenant of its target, so that the command, its rejection and the events that copy it are that
/// tenant's records.
pub(crate) fn inherit_tenant(state: &State, command: &mut Command) {
    if let Some(tenant_id) = read(state, command, |it| rare_text(it.tenant_id)) {
        command.payload.set_tenant_id(tenant_id);
    }
}
