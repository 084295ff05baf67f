//! Binds the row types of `skep_rest_model` to the view's entities, which write those rows without them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::Value;
use skep_rest_model::search::{ProcessDefinition, ProcessInstance, Variable};
use skep_search::FieldKind;
use skep_view::entity::{Format, PROCESS_DEFINITIONS, PROCESS_INSTANCES, VARIABLES};
use skep_view::{Entity, Values};

/// Asserts that `T` has exactly the entity's fields and `extensions`, with the same JSON types and nullability.
pub(crate) fn assert_is_row_of<T: JsonSchema>(entity: &Entity, extensions: &[&str]) {
    let settings = SchemaSettings::draft2020_12().with(|it| it.inline_subschemas = true);
    let schema = settings.for_serialize().into_generator().into_root_schema_for::<T>().to_value();
    let properties = schema["properties"].as_object().unwrap().iter();
    let properties = properties.filter(|(name, _)| !extensions.contains(&name.as_str()));
    let typed: BTreeMap<_, _> = properties.map(|(name, it)| (name.as_str(), type_of(it))).collect();

    let declared = entity.result_fields(Values::Cut).into_iter().map(|field| {
        let kind = match field.format {
            Format::Value(FieldKind::Key) => "key",
            Format::Value(FieldKind::Time) => "date-time",
            Format::Value(FieldKind::Integer) => "int64",
            Format::Value(FieldKind::Boolean) => "boolean",
            Format::Value(FieldKind::All) | Format::Objects | Format::Warnings => "array",
            Format::Value(_) => "string",
            Format::Object => "object",
        };
        (field.name, (kind, field.nullable))
    });
    assert_eq!(typed, declared.collect(), "{}", entity.name);
}

/// The type of a property, and whether it is nullable.
fn type_of(schema: &Value) -> (&str, bool) {
    let kind = schema["type"].get(0).unwrap_or(&schema["type"]);
    let kind = schema.get("format").unwrap_or(kind).as_str().unwrap();
    (if schema["pattern"].is_string() { "key" } else { kind }, schema["type"][1] == "null")
}

/// `service/query/state` tests the rows that the engine's state has too.
#[test]
fn the_rows_that_clients_read_are_those_of_the_view() {
    assert_is_row_of::<ProcessDefinition>(&PROCESS_DEFINITIONS, &[]);
    assert_is_row_of::<ProcessInstance>(&PROCESS_INSTANCES, &[]);
    assert_is_row_of::<Variable>(&VARIABLES, &[]);
}
