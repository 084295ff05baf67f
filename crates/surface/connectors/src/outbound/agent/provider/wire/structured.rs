//! Fits a JSON Schema to the structured output of Anthropic and Bedrock. The response is validated against the original.

use serde_json::{Map, Value, json};

/// Constraints that they reject. The model gets them as part of the description.
const UNSUPPORTED: [&str; 13] = [
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
    "minLength",
    "maxLength",
    "maxItems",
    "uniqueItems",
    "contains",
    "minProperties",
    "maxProperties",
    "not",
];

/// The values of `format` that they accept.
const FORMATS: [&str; 10] =
    ["date-time", "time", "date", "duration", "email", "hostname", "uri", "ipv4", "ipv6", "uuid"];

fn is_unsupported(keyword: &str, value: &Value) -> bool {
    match keyword {
        "minItems" => value.as_u64().is_none_or(|it| it > 1),
        "format" => FORMATS.iter().all(|it| value != it),
        other => UNSUPPORTED.contains(&other),
    }
}

pub(super) fn fitted(schema: &Value) -> Value {
    let members = match schema {
        Value::Object(members) => members,
        Value::Array(schemas) => return schemas.iter().map(fitted).collect(),
        other => return other.clone(),
    };
    let (mut result, mut constraints) = (json!({}), Map::new());
    for (keyword, value) in members {
        match (keyword.as_str(), value) {
            _ if is_unsupported(keyword, value) => {
                drop(constraints.insert(keyword.clone(), value.clone()))
            }
            ("properties" | "$defs" | "definitions", Value::Object(named)) => {
                result[keyword] =
                    named.iter().map(|(name, it)| (name.clone(), fitted(it))).collect();
            }
            ("oneOf", _) => result["anyOf"] = fitted(value),
            ("items" | "anyOf" | "allOf", _) => result[keyword] = fitted(value),
            _ => result[keyword] = value.clone(),
        }
    }
    let is_object = crate::data::media::items(&schema["type"]).iter().any(|it| it == "object");
    if is_object && schema["additionalProperties"].is_null() {
        result["additionalProperties"] = false.into();
    }
    if !constraints.is_empty() {
        let description = schema["description"].as_str().unwrap_or_default();
        result["description"] =
            format!("{description}\n\n{}", Value::Object(constraints)).trim().into();
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constraints_move_into_the_description_but_properties_of_their_names_stay() {
        let number = json!({"type": "integer", "description": "A score", "minimum": 1});
        let list = json!({"type": "array", "minItems": 1, "items": {"type": ["object", "null"], "maxProperties": 2}});
        let schema = json!({"type": "object", "properties": {"minimum": number, "list": list}});
        let item = json!({"type": ["object", "null"], "additionalProperties": false, "description": r#"{"maxProperties":2}"#});
        let properties = json!({
            "minimum": {"type": "integer", "description": "A score\n\n{\"minimum\":1}"},
            "list": {"type": "array", "minItems": 1, "items": item},
        });
        assert_eq!(
            fitted(&schema),
            json!({"type": "object", "properties": properties, "additionalProperties": false})
        );
    }
}
