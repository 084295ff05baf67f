//! Templates of indices: what the fields of records are, so that they can be searched. They are made of the tables of
//! records, and so know every field.

use serde_json::{Map, Value, json};
use skep_protocol::fields::{Field, Fields};
use skep_protocol::{Payload, ValueType};

use super::settings::{Flavour, Settings};

/// Letters of a text that are indexed: longer ones are kept, and not found by their content.
const INDEXED_LETTERS_MAX: u32 = 8_191;

/// Lists of records that are searched by their fields. In others users' own names would become fields.
const SEARCHED_LISTS: [&str; 6] = [
    "processesMetadata",
    "decisionsMetadata",
    "decisionRequirementsMetadata",
    "formMetadata",
    "resourceMetadata",
    "mappingInstructions",
];

/// Value types with most records, whose indices are spread over more shards.
const LARGE: [ValueType; 3] = [ValueType::ProcessInstance, ValueType::Job, ValueType::Variable];

fn keyword() -> Value {
    json!({"type": "keyword", "ignore_above": INDEXED_LETTERS_MAX})
}

/// Kept as it is, and not searched.
fn kept() -> Value {
    json!({"type": "object", "enabled": false})
}

/// What all indices share: the fields around the value.
pub(super) fn of_all(settings: &Settings) -> Value {
    let kind = |kind: &str| json!({"type": kind});
    let mut properties = Map::new();
    for (names, property) in [
        (&["position", "sourceRecordPosition", "key", "sequence"][..], kind("long")),
        (&["operationReference", "batchOperationReference"], kind("long")),
        (&["partitionId", "recordVersion"], kind("integer")),
        (&["timestamp"], kind("date")),
        (&["recordType", "valueType", "intent", "rejectionType", "brokerVersion"], kind("keyword")),
        (&["rejectionReason"], kind("text")),
        (&["authorizations"], kept()),
    ] {
        properties.extend(names.iter().map(|name| ((*name).to_owned(), property.clone())));
    }
    let mut index = json!({"number_of_shards": 1, "number_of_replicas": settings.replicas});
    if let Some(retention) = &settings.retention
        && settings.flavour == Flavour::Elasticsearch
    {
        index["lifecycle"] = json!({"name": retention.policy});
    }
    json!({"template": {
        "settings": {"index": index},
        "mappings": {"dynamic": "strict", "properties": properties},
    }})
}

/// The template of one value type, for the indices of this version.
pub(super) fn of_type(settings: &Settings, example: &Payload) -> Value {
    let value_type = example.value_type();
    let shards = settings.shards.unwrap_or(if LARGE.contains(&value_type) { 3 } else { 1 });
    // A later field is kept, and does not stop the export.
    let value = json!({"dynamic": false, "properties": properties(example.fields())});
    json!({
        "index_patterns": [format!("{}_*", settings.index_of_version(value_type))],
        "composed_of": [settings.prefix],
        "priority": settings.priority,
        "template": {
            "settings": {"index": {"number_of_shards": shards}},
            "aliases": {settings.alias(value_type): {}},
            "mappings": {"properties": {"value": value}},
        },
    })
}

fn properties(fields: &dyn Fields) -> Map<String, Value> {
    let mut properties = Map::new();
    fields.visit(&mut |name, field| {
        if let Some(property) = property(name, field) {
            properties.insert(name.to_owned(), property);
        }
    });
    properties
}

/// What a field is; none when its example does not say it, and it is not searched.
fn property(name: &str, field: Field<'_>) -> Option<Value> {
    Some(match field {
        Field::Text(_)
        | Field::Texts(_)
        | Field::Names(_)
        | Field::Value(_)
        | Field::RecordTenant
        | Field::ItemKey => keyword(),
        Field::Integer(_)
        | Field::Number(_)
        | Field::Key(_)
        | Field::Keys(_)
        | Field::SmallNumbers(_)
        | Field::ElementPath(_)
        | Field::DefinitionPath(_)
        | Field::CallPath(_) => json!({"type": "long"}),
        Field::Flag(_) => json!({"type": "boolean"}),
        Field::Each(inner, _) => json!({"properties": {inner: keyword()}}),
        Field::EachOfType(_, inner, _) => {
            json!({"properties": {"type": keyword(), inner: keyword()}})
        }
        Field::Records(_) if SEARCHED_LISTS.contains(&name) => {
            json!({"type": "object", "dynamic": true})
        }
        Field::Document(_)
        | Field::Headers(_)
        | Field::Bytes(_)
        | Field::ManyBytes(_)
        | Field::Command(..)
        | Field::Records(_) => kept(),
        Field::Record(Some(inner)) => json!({"properties": properties(inner)}),
        Field::Record(None) => return None,
    })
}
