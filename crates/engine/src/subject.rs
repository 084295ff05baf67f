//! What commands are about: a process, or the message, signal or decision that they name.
//!
//! Whoever decides in which order commands have their turn asks this, so that one heavy process holds up its
//! own commands and not those of others.

use skep_protocol::{Command, Key, Payload, Record};

use crate::state::State;

/// What the records of a command are about.
#[must_use]
pub fn subject(records: &[Record]) -> Option<&str> {
    records.iter().find_map(|record| named(&record.payload))
}

/// What a command is about that was not processed yet: the same as [`subject`] says of its records.
/// Timers and queued slices belong to their root process.
pub(crate) fn subject_of(state: &State, command: &Command) -> Option<String> {
    if let Some(name) = named(&command.payload) {
        return Some(name.to_owned());
    }
    let of_instance = |key: &Key| {
        state.element_instances.read(key, |instance| instance.record.bpmn_process_id.clone())
    };
    let of_definition =
        |key: &Key| state.processes.read(key, |process| process.bpmn_process_id.clone());
    let key = &command.key;
    match &command.payload {
        Payload::Job(..) => state.jobs.read(key, |job| job.record.bpmn_process_id.clone()),
        Payload::Incident(..) => state.incidents.read(key, |it| it.bpmn_process_id.clone()),
        Payload::ProcessInstance(..) => of_instance(key),
        Payload::VariableDocument(_, value) => of_instance(&value.scope_key),
        Payload::ProcessInstanceCreation(_, value) => of_definition(&value.process_definition_key),
        Payload::ProcessInstanceBatch(..) => state.lane_of_batch(*key),
        Payload::Timer(_, timer) => state.lane_of_timer(timer.element_instance_key, *key),
        _ => None,
    }
}

/// The name that a value itself has of what it is about.
fn named(payload: &Payload) -> Option<&str> {
    let name = match payload {
        Payload::ProcessInstanceCreation(_, value) => &value.bpmn_process_id,
        Payload::ProcessInstance(_, value) => &value.bpmn_process_id,
        Payload::Job(_, value) => &value.bpmn_process_id,
        Payload::Incident(_, value) => &value.bpmn_process_id,
        Payload::Message(_, value) => &value.name,
        Payload::Signal(_, value) => &value.signal_name,
        Payload::DecisionEvaluation(_, value) => &value.decision_id,
        _ => return None,
    };
    Some(name.as_str()).filter(|name| !name.is_empty())
}
