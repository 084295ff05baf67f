//! The `summary` command: where the tokens are, so that a script can state an outcome without its records.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::*;

use super::world::World;

/// Prints the innermost active elements, the open incidents and the completed end events of all instances, each
/// sorted by element id.
pub(crate) fn show(world: &mut World) {
    let mut active: BTreeMap<Key, (String, [Key; 2])> = BTreeMap::new();
    let mut incidents = BTreeMap::new();
    let mut ended = Vec::new();
    let events = world.logs().flatten().filter(|record| record.record_type == RecordType::Event);
    for record in events {
        match &record.payload {
            Payload::ProcessInstance(
                ProcessInstanceIntent::ElementActivating | ProcessInstanceIntent::ElementMigrated,
                value,
            ) => {
                let parents = [value.flow_scope_key, value.parent_element_instance_key];
                active.insert(record.key, (value.element_id.clone(), parents));
            }
            Payload::ProcessInstance(ProcessInstanceIntent::ElementCompleted, value) => {
                active.remove(&record.key);
                if value.element_type == ElementType::EndEvent as i32 {
                    ended.push(value.element_id.clone());
                }
            }
            Payload::ProcessInstance(ProcessInstanceIntent::ElementTerminated, _) => {
                active.remove(&record.key);
            }
            Payload::Incident(IncidentIntent::Created, value) => {
                let kind = ErrorType::try_from(value.error_type).map_or("?", ErrorType::name);
                incidents.insert(record.key, format!("{} {kind}", value.element_id));
            }
            Payload::Incident(IncidentIntent::Resolved, _) => drop(incidents.remove(&record.key)),
            _ => {}
        }
    }
    let parents: BTreeSet<Key> = active.values().flat_map(|(_, parents)| *parents).collect();
    let innermost = active.into_iter().filter(|(key, _)| !parents.contains(key));
    let lists = [
        ("active", innermost.map(|(_, (id, _))| id).collect()),
        ("incidents", incidents.into_values().collect()),
        ("ended", ended),
    ];
    let mut parts = Vec::new();
    for (name, mut ids) in lists {
        ids.sort();
        if !ids.is_empty() {
            parts.push(format!("{name}: {}", ids.join(", ")));
        }
    }
    world.print(if parts.is_empty() { "nothing is active".to_owned() } else { parts.join("; ") });
}
