//! PROCESS: definitions and the names of their elements.

use std::collections::BTreeMap;

use skep_protocol::{Key, ProcessIntent, ProcessRecord};

use crate::batch::{Batch, Element};
use crate::entity::state::DefinitionState;

pub(super) fn fold(batch: &mut Batch, key: Key, intent: ProcessIntent, value: &ProcessRecord) {
    let state = match intent {
        ProcessIntent::Created => DefinitionState::Active,
        ProcessIntent::Deleting => DefinitionState::Draining,
        ProcessIntent::Deleted => DefinitionState::Deleted,
    };
    batch.set_tenant(key, &value.tenant_id);
    let row = batch.process_definitions.entry(key).or_default();
    row.state = Some(state.number());
    if intent != ProcessIntent::Created {
        return;
    }
    batch.bytes += value.resource.len();
    row.copy(value);
    // A model that the engine runs always parses. Otherwise ids stand in for names.
    let text = skep_text::xml(&value.resource).unwrap_or_default();
    let processes = skep_bpmn::parse_deployed(&text).unwrap_or_default();
    if let Some(process) = processes.iter().find(|process| *process.id == *value.bpmn_process_id) {
        row.name = Some(process.name.to_string());
        row.has_start_form = Some(process.start_form.is_some());
        let mut properties = shown_properties(&text);
        for element in &process.elements {
            let properties = properties.remove(&*element.id);
            let element_row = Element { name: element.name.to_string(), properties };
            batch.elements.insert((key, element.id.to_string()), element_row);
        }
    }
}

/// The extension properties that searches for message subscriptions use, as JSON objects by element.
fn shown_properties(text: &str) -> BTreeMap<String, String> {
    let mut properties: BTreeMap<String, serde_json::Map<String, serde_json::Value>> =
        BTreeMap::new();
    for property in skep_bpmn::properties(text) {
        if property.name == "inbound.type" || property.name.starts_with("io.camunda.tool:") {
            let of_element = properties.entry(property.element_id).or_default();
            of_element.insert(property.name, property.value.into());
        }
    }
    let json = |(id, of_element)| (id, serde_json::Value::Object(of_element).to_string());
    properties.into_iter().map(json).collect()
}
