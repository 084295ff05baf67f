//! The tenant of a command that names its subject by key.
//!
//! Such a request has no tenant of its own. The command takes that of its subject before it is written, so that
//! the command, its rejection and the events that copy it are the tenant's records.

use skep_protocol::{Command, Key, NO_KEY, Payload};

use crate::state::State;

/// Gives a command the tenant of the entity that its key names, if that exists.
pub(crate) fn inherit(state: &State, command: &mut Command) {
    if let Some(tenant_id) = of_subject(state, command) {
        command.payload.set_tenant_id(tenant_id);
    }
}

fn of_subject(state: &State, command: &Command) -> Option<String> {
    let key = &command.key;
    let of_element =
        |key: &Key| state.element_instances.read(key, |it| it.record.tenant_id.clone());
    let key_or = |other: Key| if *key == NO_KEY { other } else { *key };
    match &command.payload {
        Payload::Job(..) => state.jobs.read(key, |it| it.record.tenant_id.clone()),
        Payload::UserTask(..) => state.user_tasks.read(key, |it| it.record.tenant_id.clone()),
        Payload::Incident(..) => state.incidents.read(key, |it| it.tenant_id.clone()),
        Payload::ProcessInstanceBatch(..) => state.batches.read(key, |it| it.tenant_id.clone()),
        Payload::Timer(_, value) => {
            state.timers.read(&(value.element_instance_key, *key), |it| it.tenant_id.clone())
        }
        Payload::ProcessInstance(..)
        | Payload::ProcessInstanceBusinessId(..)
        | Payload::HistoryDeletion(..) => of_element(key),
        Payload::ProcessInstanceModification(_, value) => {
            of_element(&key_or(value.process_instance_key))
        }
        Payload::ProcessInstanceMigration(_, value) => {
            of_element(&key_or(value.process_instance_key))
        }
        Payload::AdHocSubProcessInstruction(_, value) => {
            of_element(&key_or(value.ad_hoc_sub_process_instance_key))
        }
        Payload::VariableDocument(_, value) => of_element(&value.scope_key),
        Payload::ResourceDeletion(_, value) => of_resource(state, value.resource_key),
        _ => None,
    }
}

fn of_resource(state: &State, key: Key) -> Option<String> {
    state
        .processes
        .read(&key, |it| it.tenant_id.clone())
        .or_else(|| state.decision_requirements.read(&key, |it| it.tenant_id.clone()))
        .or_else(|| state.forms.read(&key, |it| it.tenant_id.clone()))
        .or_else(|| state.resources.read(&key, |it| it.tenant_id.clone()))
}
