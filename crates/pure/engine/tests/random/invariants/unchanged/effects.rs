//! The observable effects of a step. Keys are normalised, because an intervention shifts them.

use std::collections::BTreeMap;

use skep_engine::read::WaitState;
use skep_feel::Value;
use skep_protocol::*;

use super::gates;

/// Turns records into effects.
#[derive(Default)]
pub(super) struct Effects {
    /// Element id and serial number of every element instance so far.
    names: BTreeMap<Key, String>,
}

impl Effects {
    /// Names the active element instances, as if they had just begun.
    pub(super) fn of_active(history: &skep_check::History) -> Self {
        let elements = history.elements.iter().enumerate();
        let names =
            elements.map(|(at, (key, it))| (*key, format!("{}#{at}", it.record.element_id)));
        Self { names: names.collect() }
    }

    /// Incidents are not among them: see [`Effects::at_rest`].
    pub(super) fn of(&mut self, record: &Record) -> Option<String> {
        if record.record_type != RecordType::Event {
            return None;
        }
        use ProcessInstanceIntent::*;
        let intent = record.payload.intent_name();
        Some(match &record.payload {
            Payload::ProcessInstance(ElementActivating, value) => {
                let name = format!("{}#{}", value.element_id, self.names.len());
                self.names.insert(record.key, name.clone());
                format!("{name} begins in {}", self.name(value.flow_scope_key))
            }
            Payload::ProcessInstance(ElementCompleted | ElementTerminated, _) => {
                format!("{} {intent}", self.name(record.key))
            }
            Payload::ProcessInstance(SequenceFlowTaken, value) => value.element_id.clone(),
            Payload::Variable(_, value) if value.name != gates::VARIABLE => {
                let content = Value::from_msgpack(&value.value).unwrap();
                format!("{}: {} = {content:?}", self.name(value.scope_key), value.name)
            }
            Payload::Job(JobIntent::Created, value) => {
                format!("job {} of {}", value.job_type, self.name(value.element_instance_key))
            }
            Payload::UserTask(UserTaskIntent::Migrated, _) => return None,
            Payload::UserTask(_, value) => {
                format!("task of {} {intent}", self.name(value.element_instance_key))
            }
            _ => return None,
        })
    }

    /// Where everything stands after a step.
    pub(super) fn at_rest<'a>(
        &self,
        waits: &[WaitState],
        incidents: impl Iterator<Item = &'a IncidentRecord>,
    ) -> Vec<String> {
        let waits = waits.iter().map(|it| {
            let (name, wait) = (self.name(it.element_instance_key), &it.wait);
            let what = (wait.kind(), &wait.name, &wait.correlation_key, wait.due_ms);
            format!("{name} waits at {} for {what:?}", it.element_id)
        });
        let incidents = incidents
            .map(|it| format!("{} has {:?}", self.name(it.element_instance_key), it.error_type()));
        let mut all: Vec<String> = waits.chain(incidents).collect();
        all.sort();
        all
    }

    fn name(&self, element_instance_key: Key) -> &str {
        self.names.get(&element_instance_key).map_or("nothing", String::as_str)
    }
}
