//! Validation of tolerances, with the Chaos Toolkit's messages.

use serde_json::Value;

use super::{jsonpath, pattern};
use crate::python;

/// A tolerance's error, if any, as a relative path and a message. The caller validates probe tolerances as activities.
pub(crate) fn check(tolerance: &Value) -> Option<(&'static str, String)> {
    match tolerance {
        Value::Object(map) => match map.get("type").and_then(Value::as_str) {
            Some("probe") => None,
            Some("regex") => check_pattern(tolerance),
            Some("jsonpath") => check_path(tolerance),
            Some("range") => check_range(tolerance),
            _ => {
                let text = python::text(&tolerance["type"]);
                Some(("/type", format!("hypothesis probe tolerance type '{text}' is unsupported")))
            }
        },
        Value::Number(number) if number.is_f64() => Some(("", UNKNOWN.to_owned())),
        Value::Null => Some(("", UNKNOWN.to_owned())),
        _ => None,
    }
}

const UNKNOWN: &str = "hypothesis probe tolerance must either be an integer, a string, a boolean or a \
                       pair of values for boundaries. It can also be a dictionary which is a probe \
                       activity definition that takes an argument called `value` with the value of \
                       the probe itself to be validated";

fn check_pattern(tolerance: &Value) -> Option<(&'static str, String)> {
    let Some(given) = tolerance.get("pattern") else { return missing("regex", "pattern") };
    let problem = match given {
        Value::String(text) => format!("{text} seems invalid: {}", pattern::compile(text).err()?),
        other => format!("{} has an invalid type", python::text(other)),
    };
    Some(("/pattern", format!("hypothesis probe tolerance pattern {problem}")))
}

fn check_path(tolerance: &Value) -> Option<(&'static str, String)> {
    let problem = match tolerance.get("path") {
        None => return missing("jsonpath", "path"),
        Some(Value::String(text)) if text.trim().is_empty() => "cannot be empty".to_owned(),
        Some(Value::String(text)) if jsonpath::Path::parse(text).is_ok() => return None,
        Some(Value::String(text)) => format!("{} is invalid", text.trim()),
        Some(other) => format!("{} has an invalid type", python::text(other)),
    };
    Some(("/path", format!("hypothesis probe tolerance JSON path {problem}")))
}

fn check_range(tolerance: &Value) -> Option<(&'static str, String)> {
    let message = match tolerance.get("range") {
        None => return missing("range", "range"),
        Some(Value::Array(bounds)) => match bounds.as_slice() {
            [low, _] if !is_number(low) => "hypothesis range lower boundary must be a number",
            [_, high] if !is_number(high) => "hypothesis range upper boundary must be a number",
            [_, _] => return None,
            _ => "hypothesis range sequence must be made of two values",
        },
        Some(_) => "hypothesis range must be a sequence",
    };
    Some(("/range", message.to_owned()))
}

fn is_number(value: &Value) -> bool {
    value.is_number() || value.is_boolean()
}

fn missing(kind: &str, key: &str) -> Option<(&'static str, String)> {
    Some(("", format!("hypothesis {kind} probe tolerance must have a `{key}` key")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn good_ones_pass() {
        for tolerance in [
            json!(0),
            json!(true),
            json!("x"),
            json!([1, 2]),
            json!({"type": "regex", "pattern": "a+"}),
            json!({"type": "jsonpath", "path": "$.a"}),
            json!({"type": "range", "range": [0, 1.5]}),
            json!({"type": "probe"}),
        ] {
            assert_eq!(check(&tolerance), None, "{tolerance}");
        }
    }

    #[test]
    fn bad_ones_are_named() {
        for (tolerance, part) in [
            (json!(1.5), "must either be an integer"),
            (json!(null), "must either be an integer"),
            (json!({"type": "what"}), "type 'what' is unsupported"),
            (json!({}), "type 'None' is unsupported"),
            (json!({"type": "regex"}), "must have a `pattern` key"),
            (json!({"type": "regex", "pattern": "("}), "pattern ( seems invalid"),
            (json!({"type": "regex", "pattern": 1}), "pattern 1 has an invalid type"),
            (json!({"type": "jsonpath"}), "must have a `path` key"),
            (json!({"type": "jsonpath", "path": " "}), "cannot be empty"),
            (json!({"type": "jsonpath", "path": "a"}), "JSON path a is invalid"),
            (json!({"type": "range"}), "must have a `range` key"),
            (json!({"type": "range", "range": 1}), "must be a sequence"),
            (json!({"type": "range", "range": [1]}), "made of two values"),
            (json!({"type": "range", "range": ["a", 1]}), "lower boundary"),
            (json!({"type": "range", "range": [1, "a"]}), "upper boundary"),
        ] {
            let (_, message) = check(&tolerance).expect("a finding");
            assert!(message.contains(part), "{tolerance}: {message}");
        }
    }
}
