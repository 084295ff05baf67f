//! Infers the element that set a variable, which the variable's record does not name (ADR 78).
//!
//! The engine runs one transition of one element at a time, so a variable belongs to the transition whose records surround
//! it. Output collections are the exception: the engine may write them later, between the records of other elements.

use std::collections::BTreeMap;

use skep_protocol::{
    ElementType, ErrorType, IncidentIntent, JobIntent, JobKind, Key, MultiInstanceIntent, Payload,
    ProcessInstanceIntent, ProcessInstanceRecord, Record, VariableRecord,
};

/// The attribution state within the events of one command.
#[derive(Debug, Default)]
pub(super) struct Attribution {
    /// The position of that command.
    source_position: u64,
    transition: Option<Transition>,
    /// The multi-instance bodies whose output collections the command may still write, with their element ids.
    bodies: BTreeMap<Key, String>,
}

/// The part of an element's lifecycle that the engine is running.
#[derive(Debug)]
struct Transition {
    instance: Key,
    element: Key,
    element_id: String,
    writes: Writes,
}

/// The scopes that a transition can write to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Writes {
    /// Only the element's own.
    Local,
    /// Also those around it.
    Outward,
    /// Like `Outward`, after a multi-instance body has collected the element's output.
    Collected,
}

macro_rules! transition {
    ($value:ident, $element:expr, $writes:expr) => {
        Transition {
            instance: $value.process_instance_key,
            element: $element,
            element_id: $value.element_id.clone(),
            writes: $writes,
        }
    };
}

impl Attribution {
    /// Follows an event of `command`.
    pub(super) fn observe(&mut self, event: &Record, command: Option<&Record>) {
        // A batch operation runs a command for each item, and only then continues their elements, as its own events.
        if self.source_position != event.source_position {
            *self = Self { source_position: event.source_position, ..Self::default() };
        }
        match &event.payload {
            Payload::ProcessInstance(intent, value) => self.element(event.key, *intent, value),
            Payload::Job(intent, job) => {
                // The result of an element's own job follows its ELEMENT_COMPLETING. Task listeners set no variables.
                let writes = match (intent, job.kind()) {
                    (
                        JobIntent::Completed,
                        JobKind::ExecutionListener | JobKind::AdHocSubProcess,
                    ) => Some(Writes::Outward),
                    (JobIntent::Failed, _) => Some(Writes::Local),
                    _ => None,
                };
                self.transition = writes.map(|it| transition!(job, job.element_instance_key, it));
            }
            // The element continues without another lifecycle record.
            Payload::Incident(IncidentIntent::Resolved, incident) => {
                // Terminations resolve incidents too.
                let is_next = command.is_some_and(|it| it.key == event.key);
                let may_be_completing = matches!(
                    incident.error_type(),
                    ErrorType::IoMappingError | ErrorType::ExtractValueError
                );
                let writes =
                    if is_next && may_be_completing { Writes::Outward } else { Writes::Local };
                self.transition =
                    Some(transition!(incident, incident.element_instance_key, writes));
            }
            Payload::Incident(..) => self.transition = None,
            Payload::MultiInstance(MultiInstanceIntent::OutputCollected, value) => {
                let iteration = self.transition.as_mut();
                if let Some(iteration) = iteration.filter(|it| it.writes == Writes::Outward) {
                    iteration.writes = Writes::Collected;
                    // A body has the element id of its iterations.
                    self.bodies.insert(value.element_instance_key, iteration.element_id.clone());
                }
            }
            _ => {}
        }
    }

    fn element(&mut self, key: Key, intent: ProcessInstanceIntent, value: &ProcessInstanceRecord) {
        use ProcessInstanceIntent as Intent;
        let writes = match (value.element_type(), intent) {
            (ElementType::Process, _) => None,
            (_, Intent::ElementActivating) => Some(Writes::Local),
            (_, Intent::ElementCompleting) => Some(Writes::Outward),
            (
                ElementType::MultiInstanceBody,
                Intent::ElementActivated | Intent::ElementTerminating,
            ) => {
                self.bodies.insert(key, value.element_id.clone());
                None
            }
            _ => None,
        };
        self.transition = writes.map(|it| transition!(value, key, it));
    }

    /// The key and the id of the element that set a variable. `None` if no element did, or the records are ambiguous.
    pub(super) fn setter(&self, variable: &VariableRecord) -> Option<(Key, &str)> {
        let scope = variable.scope_key;
        let transition =
            self.transition.as_ref().filter(|it| it.instance == variable.process_instance_key);
        if let Some(body) = self.bodies.get(&scope) {
            // The result of an element in the body may have the name of the collection.
            let is_ambiguous = transition.is_some_and(|it| it.writes == Writes::Outward);
            return (!is_ambiguous).then_some((scope, body));
        }
        let transition = transition.filter(|it| it.writes != Writes::Local || it.element == scope);
        transition.map(|it| (it.element, it.element_id.as_str()))
    }
}
