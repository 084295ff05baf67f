//! The schema of a search request, from the same fields and operators that its parser uses.

use serde_json::{Map, Value, json};
use skep_search::{Field, FieldKind};
use skep_view::Entity;

use super::schema::{Components, of_field, type_name};
use crate::limits::{FILTER_ALTERNATIVES_MAX, SEARCH_PAGE_DEFAULT, SEARCH_WINDOW_MAX};
use crate::service::query::statistics::Report;
use crate::service::query::supported_operators;

/// The source of the fields that a search request can name.
#[derive(Clone, Copy)]
pub(crate) enum Searchable {
    Entity(&'static Entity),
    /// A report, and the string filters that its handler reads itself, with their descriptions.
    Report(&'static Report, &'static [(&'static str, &'static str)]),
    Fields(fn() -> Vec<Field>),
}

impl Searchable {
    fn fields(self) -> Vec<Field> {
        match self {
            Self::Entity(entity) => entity.fields(),
            Self::Report(report, _) => report.fields(),
            Self::Fields(fields) => fields(),
        }
    }

    /// The schema of the request body, and whether a body is required.
    pub(super) fn request(self, components: &mut Components) -> (Value, bool) {
        let filter = self.filter(components);
        let is_required = !filter["required"].is_null();
        let mut request =
            closed(json!({"filter": filter, "page": components.named("PageRequest", page())}));
        let fields = self.fields();
        let sortable = fields.iter().filter(|it| it.sorts && !it.name.is_empty());
        let sortable: Vec<&str> = sortable.map(|it| it.name).collect();
        if !sortable.is_empty() {
            let mut order = closed(json!({
                "field": {"type": "string", "enum": sortable},
                "order": {"type": "string", "enum": ["ASC", "DESC"], "default": "ASC"},
            }));
            order["required"] = json!(["field"]);
            request["properties"]["sort"] = json!({"type": "array", "items": order});
        }
        if is_required {
            request["required"] = json!(["filter"]);
        }
        (request, is_required)
    }

    pub(super) fn filter(self, components: &mut Components) -> Value {
        let (alternatives, fields): (Vec<Field>, Vec<Field>) = (self.fields().into_iter())
            .filter(|field| field.filters)
            .partition(|field| matches!(field.kind, FieldKind::Or));
        let conditions =
            fields.iter().map(|it| (it.name.to_owned(), condition(it.kind, components)));
        let mut filter = closed(conditions.collect::<Map<_, _>>().into());
        for field in alternatives {
            filter["properties"][field.name] = json!({
                "description": "Alternatives, at least one of which must match as well.",
                "type": "array",
                "maxItems": FILTER_ALTERNATIVES_MAX,
                "items": filter,
            });
        }
        match self {
            Self::Entity(entity) => {
                return components.named(&format!("{}Filter", type_name(entity)), filter);
            }
            Self::Report(report, extra) => {
                for &(name, description) in extra {
                    filter["properties"][name] =
                        json!({"type": "string", "description": description});
                }
                if !report.required.is_empty() {
                    filter["required"] = json!(report.required);
                }
            }
            Self::Fields(_) => {}
        }
        filter
    }
}

/// An object that has no other properties than these.
fn closed(properties: Value) -> Value {
    json!({"type": "object", "properties": properties, "additionalProperties": false})
}

fn page() -> Value {
    let number = |description: &str| json!({"description": description, "type": "integer", "minimum": 0, "maximum": SEARCH_WINDOW_MAX});
    let mut page = closed(json!({
        "limit": number("The page size."),
        "from": number("An offset. `from` plus `limit` must not exceed the maximum."),
        "after": {"description": "The `endCursor` of the previous page.", "type": "string"},
        "before": {"description": "The `startCursor` of the next page.", "type": "string"},
    }));
    page["properties"]["limit"]["default"] = SEARCH_PAGE_DEFAULT.into();
    page["description"] = "At most one of `from`, `after` and `before`.".into();
    page
}

/// The filter on one field.
fn condition(kind: FieldKind, components: &mut Components) -> Value {
    let name = match kind {
        FieldKind::All => {
            let items = condition(FieldKind::Text, components);
            return json!({"type": "array", "items": items, "description": "All of these."});
        }
        FieldKind::Each(names) => {
            // Listeners have their event types in lower case, and `all` for all of them.
            let description = format!("Each filter must match one of: {}.", names.join(", "));
            let items = condition(FieldKind::Text, components);
            return json!({"description": description, "type": "array", "items": items});
        }
        FieldKind::Variables => {
            let mut variable = closed(json!({
                "name": {"description": "A variable name, or a path into its value.", "type": "string"},
                "value": operators(kind, components),
            }));
            variable["required"] = json!(["name", "value"]);
            variable["description"] = "Each operand is JSON inside a string.".into();
            return json!({"type": "array", "items": components.named("VariableCondition", variable)});
        }
        FieldKind::Labels => {
            let description = "A filter for each name. Its operands are strings or numbers.";
            return json!({"description": description, "type": "object", "additionalProperties": operators(kind, components)});
        }
        FieldKind::Choice(_) | FieldKind::Or => return operators(kind, components),
        FieldKind::Key => "KeyCondition",
        FieldKind::OpaqueKey | FieldKind::Text => "StringCondition",
        FieldKind::Prose => "FullTextCondition",
        FieldKind::Time => "TimeCondition",
        FieldKind::Integer => "IntegerCondition",
        FieldKind::Boolean => "BooleanCondition",
    };
    let schema = operators(kind, components);
    components.named(name, schema)
}

/// A plain value, or an object of operators that must all hold.
fn operators(kind: FieldKind, components: &mut Components) -> Value {
    let value = components.render(of_field(kind));
    let operand = |operator: &str| match operator {
        "$in" | "$notIn" => json!({"type": "array", "items": value}),
        "$exists" => json!({"type": "boolean"}),
        "$like" => json!({"description": "`*` matches any characters, `?` one.", "type": "string"}),
        "$gt" | "$gte" | "$lt" | "$lte" if matches!(kind, FieldKind::Variables) => {
            json!({"type": ["string", "number"]})
        }
        _ => value.clone(),
    };
    let operators = supported_operators(kind).iter().map(|it| ((*it).to_owned(), operand(it)));
    json!({"anyOf": [value, closed(operators.collect::<Map<_, _>>().into())]})
}
