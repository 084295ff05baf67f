//! The shapes of response bodies, and their translation to JSON Schema.
//!
//! Responses are written straight to text and have no Rust types to derive a schema from. The tests
//! check every response that they receive against these declarations.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};
use skep_search::FieldKind;
use skep_view::entity::Format as EntityFormat;
use skep_view::{Entity, Values};

use crate::service::query::statistics::{Format, Report};

/// The shape of a JSON value.
#[derive(Clone, Copy)]
pub(crate) enum Schema {
    Any,
    Text,
    Integer,
    Boolean,
    /// A 64-bit integer as a decimal string.
    Key,
    /// An RFC 3339 timestamp.
    Time,
    /// Bytes that are not JSON.
    File,
    Choice(&'static [&'static str]),
    Nullable(&'static Schema),
    /// A property that may be absent.
    Optional(&'static Schema),
    List(&'static Schema),
    /// An object with arbitrary property names.
    Map(&'static Schema),
    Object(&'static [(&'static str, Schema)]),
    /// An object with more properties.
    Extended(&'static Schema, &'static [(&'static str, Schema)]),
    /// A page of search results.
    Page(&'static Schema),
    /// A row of an entity.
    Row(&'static Entity, Values),
    /// An item of a report.
    Group(&'static Report),
    /// A schema under `components`.
    Named(&'static str, &'static Schema),
    Described(&'static str, &'static Schema),
}

const PAGE: Schema = Schema::Named(
    "Page",
    &Schema::Object(&[
        (
            "totalItems",
            Schema::Described("The number of matches, counted up to a limit.", &Schema::Integer),
        ),
        ("hasMoreTotalItems", Schema::Described("The count reached that limit.", &Schema::Boolean)),
        ("startCursor", Schema::Described("For `page.before`.", &Schema::Nullable(&Schema::Text))),
        ("endCursor", Schema::Described("For `page.after`.", &Schema::Nullable(&Schema::Text))),
    ]),
);

const ACTIVITY: Schema = Schema::Named(
    "JobActivity",
    &Schema::Object(&[
        ("count", Schema::Integer),
        ("lastUpdatedAt", Schema::Nullable(&Schema::Time)),
    ]),
);

/// The named schemas of a document.
#[derive(Default)]
pub(super) struct Components(pub(super) BTreeMap<String, Value>);

impl Components {
    /// Stores a schema under a name, and returns a reference to it.
    pub(super) fn named(&mut self, name: &str, schema: Value) -> Value {
        let stored = self.0.entry(name.to_owned()).or_insert_with(|| schema.clone());
        debug_assert_eq!(*stored, schema, "two schemas are named {name}");
        json!({"$ref": format!("#/components/schemas/{name}")})
    }

    pub(super) fn render(&mut self, schema: Schema) -> Value {
        match schema {
            Schema::Any => json!({}),
            Schema::Text => json!({"type": "string"}),
            Schema::Integer => json!({"type": "integer", "format": "int64"}),
            Schema::Boolean => json!({"type": "boolean"}),
            Schema::Key => self.named("Key", json!({"type": "string", "pattern": "^-?[0-9]+$"})),
            Schema::Time => json!({"type": "string", "format": "date-time"}),
            Schema::File => json!({"type": "string", "format": "binary"}),
            Schema::Choice(names) => json!({"type": "string", "enum": names}),
            Schema::Nullable(inner) => nullable(self.render(*inner)),
            Schema::Optional(inner) => self.render(*inner),
            Schema::List(item) => json!({"type": "array", "items": self.render(*item)}),
            Schema::Map(value) => {
                json!({"type": "object", "additionalProperties": self.render(*value)})
            }
            Schema::Object(properties) => self.extend(object([]), properties),
            Schema::Extended(base, properties) => {
                let base = self.render(*base);
                self.extend(base, properties)
            }
            Schema::Page(item) => self.page(*item),
            Schema::Row(entity, values) => self.row(entity, values),
            Schema::Group(report) => {
                object(report.columns.iter().map(|it| (it.name, self.render(of_column(it.format)))))
            }
            Schema::Named(name, inner) => {
                let inner = self.render(*inner);
                self.named(name, inner)
            }
            Schema::Described(description, inner) => {
                let mut inner = self.render(*inner);
                inner["description"] = description.into();
                inner
            }
        }
    }

    pub(super) fn page(&mut self, item: Schema) -> Value {
        let items = json!({"type": "array", "items": self.render(item)});
        object([("items", items), ("page", self.render(PAGE))])
    }

    fn extend(&mut self, mut object: Value, properties: &[(&str, Schema)]) -> Value {
        for &(name, schema) in properties {
            object["properties"][name] = self.render(schema);
            if !matches!(schema, Schema::Optional(_))
                && let Some(required) = object["required"].as_array_mut()
            {
                required.push(name.into());
            }
        }
        object
    }

    fn row(&mut self, entity: &Entity, values: Values) -> Value {
        let fields = entity.result_fields(values);
        let is_listed_form = fields.len() == entity.result_fields(Values::Cut).len();
        let row = object(fields.iter().map(|field| {
            let schema = self.render(match field.format {
                EntityFormat::Value(kind) => of_field(kind),
                EntityFormat::Object => Schema::Map(&Schema::Any),
                EntityFormat::Objects => Schema::List(&Schema::Map(&Schema::Any)),
            });
            (field.name, if field.nullable { nullable(schema) } else { schema })
        }));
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
        FieldKind::Key => Schema::Key,
        FieldKind::Time => Schema::Time,
        FieldKind::Integer => Schema::Integer,
        FieldKind::Boolean => Schema::Boolean,
        FieldKind::Choice(names) | FieldKind::Each(names) => Schema::Choice(names),
        FieldKind::All => Schema::List(&Schema::Text),
        FieldKind::OpaqueKey | FieldKind::Text | FieldKind::Prose | FieldKind::Variables => {
            Schema::Text
        }
        FieldKind::Or => Schema::Any,
    }
}

fn of_column(format: Format) -> Schema {
    match format {
        Format::Text => Schema::Text,
        Format::OptionalText => Schema::Nullable(&Schema::Text),
        Format::Key => Schema::Key,
        Format::Integer | Format::Distinct => Schema::Integer,
        Format::Boolean => Schema::Boolean,
        Format::Time => Schema::Time,
        Format::Choice(names) => Schema::Choice(names),
        Format::Activity => ACTIVITY,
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
