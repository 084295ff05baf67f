//! The subject of a command: a process, or the message, signal or decision that it names.
//!
//! The fair scheduler queues commands by subject, so that an expensive process delays only its own commands. The same
//! name in two tenants is two subjects.

use std::borrow::Cow;

use skep_protocol::{Command, Key, Payload, Record};

use super::{State, TenantName};

/// The subject of a command's records: an opaque string.
#[must_use]
pub fn subject(records: &[Record]) -> Option<Cow<'_, str>> {
    records.iter().find_map(|record| named(&record.payload))
}

/// The subject of an unprocessed command. It equals [`subject`] of the command's records.
/// Timers and queued slices belong to their root process.
pub(crate) fn subject_of(state: &State, command: &Command) -> Option<String> {
    if let Some(name) = named(&command.payload) {
        return Some(name.into_owned());
    }
    let owned = |tenant_id: &str, name: &str| qualified(tenant_id, name).into_owned();
    let of_lane = |lane: TenantName| owned(lane.tenant_id(), lane.name());
    let of_instance = |key: &Key| {
        state
            .element_instances
            .read(key, |it| owned(&it.record.tenant_id, &it.record.bpmn_process_id))
    };
    let of_definition =
        |key: &Key| state.processes.read(key, |it| owned(&it.tenant_id, &it.bpmn_process_id));
    let key = &command.key;
    match &command.payload {
        Payload::Job(..) => {
            state.jobs.read(key, |it| owned(&it.record.tenant_id, &it.record.bpmn_process_id))
        }
        Payload::Incident(..) => {
            state.incidents.read(key, |it| owned(&it.tenant_id, &it.bpmn_process_id))
        }
        Payload::ProcessInstance(..) => of_instance(key),
        Payload::VariableDocument(_, value) => of_instance(&value.scope_key),
        Payload::ProcessInstanceCreation(_, value) => of_definition(&value.process_definition_key),
        Payload::ProcessInstanceBatch(..) => state.lane_of_batch(*key).map(of_lane),
        Payload::Timer(_, timer) => {
            state.lane_of_timer(timer.element_instance_key, *key).map(of_lane)
        }
        _ => None,
    }
}

/// The name that a value itself has of what it is about.
fn named(payload: &Payload) -> Option<Cow<'_, str>> {
    let name = match payload {
        Payload::ProcessInstanceCreation(_, value) => &value.bpmn_process_id,
        Payload::ProcessInstanceImport(_, value) => &value.bpmn_process_id,
        Payload::ProcessInstance(_, value) => &value.bpmn_process_id,
        Payload::Job(_, value) => &value.bpmn_process_id,
        Payload::Incident(_, value) => &value.bpmn_process_id,
        Payload::Message(_, value) => &value.name,
        Payload::Signal(_, value) => &value.signal_name,
        Payload::DecisionEvaluation(_, value) => &value.decision_id,
        _ => return None,
    };
    (!name.is_empty()).then(|| qualified(payload.tenant_id().unwrap_or_default(), name))
}

/// A distinct text for each pair of tenant and name. The common case needs no allocation.
fn qualified<'a>(tenant_id: &str, name: &'a str) -> Cow<'a, str> {
    if tenant_id.is_empty() && !name.starts_with('\0') {
        return Cow::Borrowed(name);
    }
    Cow::Owned(format!("\0{}:{tenant_id}{name}", tenant_id.len()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_name_is_the_subject_of_another_tenant() {
        let imitation = qualified("red", "order");
        let pairs = [("", "order"), ("red", "order"), ("re", "dorder"), ("", &*imitation)];
        let subjects = BTreeSet::from(pairs.map(|(tenant_id, name)| qualified(tenant_id, name)));
        assert_eq!(subjects.len(), pairs.len());
    }
}
