//! JSON Schemas of responses: derived from the types of `skep_rest_model`, or from the columns of an entity or report.

use std::collections::BTreeMap;

use schemars::generate::SchemaSettings;
use schemars::transform::{ReplaceBoolSchemas, Transform};
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};
use skep_protocol::ClusterVariableRecord;
use skep_protocol::access::{PermissionType, ResourceType};
use skep_rest_model::search::{InstanceWarning, SearchResult};
use skep_rest_model::statistics::JobActivity;
use skep_rest_model::{File, Key, Object, Time};
use skep_search::FieldKind;
use skep_view::entity::{BATCH_STATES, BATCH_TYPES, ELEMENT_TYPES, Format as EntityFormat};
use skep_view::{Entity, Values};

use crate::service::query::identity::OWNER_TYPES;
use crate::service::query::statistics::{Format, Report};

/// The enums that the model refers to by name.
const ENUMS: [(&str, &[&str]); 7] = [
    ("BatchOperationState", BATCH_STATES),
    ("BatchOperationType", BATCH_TYPES),
    ("ClusterVariableScope", ClusterVariableRecord::SCOPES),
    ("ElementType", ELEMENT_TYPES),
    ("OwnerType", OWNER_TYPES),
    ("PermissionType", PermissionType::NAMES),
    ("ResourceType", ResourceType::NAMES),
];

/// The source of a schema.
#[derive(Clone, Copy)]
pub(crate) enum Schema {
    Type(fn(&mut SchemaGenerator) -> schemars::Schema),
    /// Bytes that are not JSON.
    File,
    Choice(&'static [&'static str]),
    /// A row of an entity.
    Row(&'static Entity, Values),
    /// An item of a report.
    Group(&'static Report),
}

impl Schema {
    pub(crate) const fn of<T: JsonSchema>() -> Self {
        Self::Type(SchemaGenerator::subschema_for::<T>)
    }
}

/// The named schemas of a document.
pub(super) struct Components {
    types: SchemaGenerator,
    others: BTreeMap<String, Value>,
}

impl Components {
    pub(super) fn new() -> Self {
        let mut settings = SchemaSettings::draft2020_12().for_serialize();
        settings.definitions_path = "/components/schemas".into();
        let settings = settings.with_transform(ReplaceBoolSchemas::default());
        Self { types: settings.into_generator(), others: BTreeMap::new() }
    }

    pub(super) fn finish(mut self) -> BTreeMap<String, Value> {
        for (name, values) in ENUMS {
            let schema = self.render(Schema::Choice(values));
            self.named(name, schema);
        }
        for (name, schema) in self.types.take_definitions(true) {
            self.named(&name, schema);
        }
        self.others
    }

    /// Stores a schema under a name, and returns a reference to it.
    pub(super) fn named(&mut self, name: &str, schema: Value) -> Value {
        let stored = self.others.entry(name.to_owned()).or_insert_with(|| schema.clone());
        debug_assert_eq!(*stored, schema, "two schemas are named {name}");
        json!({"$ref": format!("#/components/schemas/{name}")})
    }

    pub(super) fn render(&mut self, schema: Schema) -> Value {
        match schema {
            Schema::Type(derive) => {
                let mut schema = derive(&mut self.types);
                ReplaceBoolSchemas::default().transform(&mut schema);
                schema.to_value()
            }
            Schema::File => self.render(Schema::of::<File>()),
            Schema::Choice(names) => json!({"type": "string", "enum": names}),
            Schema::Row(entity, values) => self.row(entity, values),
            Schema::Group(report) => {
                let columns = report.columns.iter();
                let item = object(columns.map(|it| (it.name, self.render(of_column(it.format)))));
                self.named(&format!("{}Statistic", pascal_case(report.name())), item)
            }
        }
    }

    pub(super) fn page(&mut self, item: Schema) -> Value {
        let mut page = self.render(Schema::of::<SearchResult>());
        page["properties"]["items"]["items"] = self.render(item);
        page
    }

    fn row(&mut self, entity: &Entity, values: Values) -> Value {
        let fields = entity.result_fields(values);
        let is_listed_form = fields.len() == entity.result_fields(Values::Cut).len();
        let mut row = object(fields.iter().map(|field| {
            let schema = self.render(match field.format {
                EntityFormat::Value(kind) => of_field(kind),
                EntityFormat::Object => Schema::of::<Object>(),
                EntityFormat::Objects => Schema::of::<Vec<Object>>(),
                EntityFormat::Warnings => Schema::of::<Vec<InstanceWarning>>(),
            });
            (field.name, if field.nullable { nullable(schema) } else { schema })
        }));
        let required = fields.iter().filter(|it| !matches!(it.format, EntityFormat::Warnings));
        row["required"] = required.map(|it| it.name).collect();
        let suffix = if is_listed_form { "" } else { "Detail" };
        self.named(&format!("{}{suffix}", type_name(entity)), row)
    }
}

/// An object whose properties are all required.
fn object<'a>(properties: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
    let properties: Map<_, _> =
        properties.into_iter().map(|(name, it)| (name.to_owned(), it)).collect();
    json!({"type": "object", "required": properties.keys().collect::<Vec<_>>(), "properties": properties})
}

fn nullable(mut schema: Value) -> Value {
    if schema["type"].is_string() && schema["enum"].is_null() {
        schema["type"] = json!([schema["type"], "null"]);
        return schema;
    }
    json!({"anyOf": [schema, {"type": "null"}]})
}

/// The value of an entity's field.
pub(super) fn of_field(kind: FieldKind) -> Schema {
    match kind {
        FieldKind::Key => Schema::of::<Key>(),
        FieldKind::Time => Schema::of::<Time>(),
        FieldKind::Integer => Schema::of::<i64>(),
        FieldKind::Boolean => Schema::of::<bool>(),
        FieldKind::Choice(names) | FieldKind::Each(names) => Schema::Choice(names),
        FieldKind::All => Schema::of::<Vec<String>>(),
        FieldKind::OpaqueKey | FieldKind::Text | FieldKind::Prose | FieldKind::Variables => {
            Schema::of::<String>()
        }
        FieldKind::Labels | FieldKind::Or => Schema::of::<Value>(),
    }
}

fn of_column(format: Format) -> Schema {
    match format {
        Format::Text => Schema::of::<String>(),
        Format::OptionalText => Schema::of::<Option<String>>(),
        Format::Key => Schema::of::<Key>(),
        Format::Integer | Format::Distinct => Schema::of::<i64>(),
        Format::Boolean => Schema::of::<bool>(),
        Format::Time => Schema::of::<Time>(),
        Format::Choice(names) => Schema::Choice(names),
        Format::Activity => Schema::of::<JobActivity>(),
    }
}

/// `ProcessInstance` for the entity `process-instances`.
pub(super) fn type_name(entity: &Entity) -> String {
    let is_mass_noun = entity.name.ends_with("requirements");
    pascal_case(if is_mass_noun { entity.name } else { entity.name.trim_end_matches('s') })
}

pub(super) fn pascal_case(words: &str) -> String {
    let words = words.split(|it: char| !it.is_ascii_alphanumeric());
    let words = words.filter_map(|word| word.split_at_checked(1));
    words.map(|(first, rest)| first.to_uppercase() + rest).collect()
}
