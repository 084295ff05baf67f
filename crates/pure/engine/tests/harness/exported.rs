//! Records of a script as exporters write them.

use std::collections::BTreeSet;

use skep_exporter::{RecordWriter, append_value, repeat_commands};
use skep_protocol::fields::Field;
use skep_protocol::*;

use super::world::World;

/// What the version in golden files is, whatever the version of the workspace.
const VERSION: &str = "8.6.0";

/// Shows the events about these elements, each with its value; those that follow each other with the same value stand on
/// one line. Variables are those of their scopes.
pub(crate) fn show_events(world: &mut World, elements: &[String]) {
    let log = exported(world);
    let instances: BTreeSet<Key> =
        log.iter().filter_map(|record| instance(record, elements)).collect();
    let mut lines: Vec<(String, String)> = Vec::new();
    for record in log.iter().filter(|record| record.record_type == RecordType::Event) {
        if !is_about(&record.payload, elements, &instances) {
            continue;
        }
        let mut value = format!("{} ", record.payload.value_type().name());
        append_value(record.key, &record.payload, &mut value);
        let intent = record.payload.intent_name();
        match lines.last_mut().filter(|(_, last)| *last == value) {
            Some((intents, _)) => *intents += &format!(" {intent}"),
            None => lines.push((intent.to_owned(), value)),
        }
    }
    for (intents, value) in lines {
        let (value_type, value) = value.split_once(' ').unwrap();
        world.print(format!("{value_type} {intents} {value}"));
    }
}

/// Shows the last records, whole.
pub(crate) fn show_last(world: &mut World, count: usize) {
    let writer = RecordWriter { partition: 1, version: VERSION };
    let records = exported(world);
    for record in &records[records.len().saturating_sub(count)..] {
        let mut json = String::new();
        writer.append(record, &mut json);
        world.print(json);
    }
}

/// All records as exporters read them, partition by partition.
fn exported(world: &World) -> Vec<Record> {
    let mut logs: Vec<Vec<Record>> = world.logs().map(<[Record]>::to_vec).collect();
    logs.iter_mut().for_each(|log| repeat_commands(log));
    logs.concat()
}

fn instance(record: &Record, elements: &[String]) -> Option<Key> {
    match &record.payload {
        Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, value)
            if elements.contains(&value.element_id) =>
        {
            Some(record.key)
        }
        _ => None,
    }
}

/// Whether a field names one of the elements or their instances.
fn is_about(payload: &Payload, elements: &[String], instances: &BTreeSet<Key>) -> bool {
    let mut found = match payload {
        Payload::ProcessInstanceCreation(_, value) => elements.contains(&value.bpmn_process_id),
        Payload::ProcessInstanceResult(_, value) => elements.contains(&value.bpmn_process_id),
        _ => false,
    };
    payload.fields().visit(&mut |name, field| {
        found |= match field {
            Field::Text(text) => {
                let names_element = ["lementId", "ventId", "ctivityId", "andlerId"];
                names_element.iter().any(|end| name.ends_with(end))
                    && elements.iter().any(|element| element == text)
            }
            Field::Key(key) => {
                matches!(name, "scopeKey" | "elementInstanceKey") && instances.contains(&key)
            }
            _ => false,
        };
    });
    found
}
