//! Filters on variables: a name or a path, and operators whose operands are JSON in a string.

use serde_json::Value as Json;
use skep_search::{Cell, Condition, Value};
use skep_transcode::{document_to_msgpack, msgpack_to_json};

use super::{Field, filter, members};
use crate::service::validate::excerpt;

/// Appends the conditions on a list of variables, or the problems with them.
pub(super) fn read(
    field: &Field,
    wanted: &Json,
    conditions: &mut Vec<Condition>,
    problems: &mut Vec<String>,
) {
    let Json::Array(variables) = wanted else {
        problems.push(format!("Expected an array of {{name, value}} for {}", field.name));
        return;
    };
    for variable in variables {
        let known = problems.len();
        for (member, _) in members(variable, "a filter on a variable", problems) {
            if member != "name" && member != "value" {
                problems.push(format!(
                    "unknown field '{}' in {}; expected name and value",
                    excerpt(member),
                    field.name
                ));
            }
        }
        let name = variable["name"].as_str().unwrap_or_default();
        let mut read = Vec::new();
        if !name.is_empty() && !variable["value"].is_null() {
            filter::operators(field, &variable["value"], &mut read, problems);
        }
        if read.is_empty() && problems.len() == known {
            problems.push(format!("Expected name and value of each variable in {}", field.name));
        }
        for mut condition in read {
            condition.operands = condition.operands.iter().flat_map(spellings).collect();
            conditions.push(condition.on_variable(name));
        }
    }
}

/// The operand of `$gt`, `$gte`, `$lt` or `$lte`.
pub(super) fn bound(operator: &str, operand: &Json) -> Result<Value, String> {
    let json = match operand {
        Json::String(text) => serde_json::from_str(text).unwrap_or_default(),
        other => other.clone(),
    };
    if json.is_number() || json.is_string() {
        return Ok(Value::from(json.to_string().as_str()));
    }
    Err(format!(
        r#"Expected a number or a string as JSON for {operator} of a variable, like "10" or "\"2026-01-31\"", but found {}"#,
        excerpt(&operand.to_string())
    ))
}

/// A value in its stored form, plus the other spelling of an integer: `1` equals `1.0`. Anything
/// that is not JSON, such as a pattern, is unchanged.
fn spellings(value: &Value) -> Vec<Value> {
    let Cell::Text(text) = value.cell() else { return vec![value.clone()] };
    let document = document_to_msgpack(&format!("{{\"\":{text}}}"));
    let document = document.and_then(|document| msgpack_to_json(&document)).unwrap_or_default();
    let stored =
        document.strip_prefix("{\"\":").and_then(|json| json.strip_suffix('}')).unwrap_or(text);
    let other =
        stored.parse::<f64>().ok().filter(|number| number.fract() == 0.0).and_then(|number| {
            let whole = format!("{number:.0}");
            match stored.parse::<i128>() {
                // A large integer may have no float that is equal to it.
                Ok(_) => (whole == stored).then(|| format!("{number:?}")),
                Err(_) => Some(whole),
            }
        });
    std::iter::once(stored).chain(other.as_deref()).map(Value::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_numbers_have_two_spellings() {
        for (typed, expected) in [
            ("10", &["10", "10.0"][..]),
            ("1e1", &["10.0", "10"]),
            ("10.5", &["10.5"]),
            ("9007199254740993", &["9007199254740993"]),
            ("{ \"a\": 1 }", &["{\"a\":1}"]),
            ("inf", &["inf"]),
            ("*a*", &["*a*"]),
        ] {
            let expected: Vec<Value> = expected.iter().copied().map(Value::from).collect();
            assert_eq!(spellings(&typed.into()), expected, "{typed}");
        }
    }
}
