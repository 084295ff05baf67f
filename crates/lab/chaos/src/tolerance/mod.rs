//! Tolerances: the results that a probe may return.

pub(crate) mod check;
mod decimal;
pub(crate) mod jsonpath;
pub(crate) mod pattern;

use serde_json::Value;

use crate::provider::http::with_header_spelling;
use crate::python;
use crate::template::Scope;
use decimal::decimal;

/// The result of applying a tolerance.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Judgement {
    /// Whether the result is within it.
    Met(bool),
    /// This probe decides.
    Probe(Value),
    /// The Chaos Toolkit ends with an exception here.
    Crash(String),
}

/// Checks the output of a probe against a tolerance.
pub(crate) fn judge(tolerance: &Value, output: &Value, scope: &Scope) -> Judgement {
    // A string may be a placeholder for a value of any type.
    let substituted = tolerance.is_string().then(|| scope.substitute(tolerance));
    let tolerance = substituted.as_ref().unwrap_or(tolerance);
    let met = match tolerance {
        Value::Number(number) if number.is_f64() => Ok(false),
        Value::Number(_) => Ok(python::equal(output.get("status").unwrap_or(output), tolerance)),
        Value::Array(list) => within_list(list, output),
        Value::Object(_) => match tolerance["type"].as_str() {
            Some("probe") => return Judgement::Probe(tolerance.clone()),
            Some("regex") => within_regex(tolerance, output, scope),
            Some("jsonpath") => within_path(tolerance, output, scope),
            Some("range") => within_range(tolerance, output),
            _ => Ok(false),
        },
        Value::Null => Ok(false),
        other => Ok(python::equal(output, other)),
    };
    met.map_or_else(Judgement::Crash, Judgement::Met)
}

fn within_list(list: &[Value], output: &Value) -> Result<bool, String> {
    let member = |value: &Value| list.iter().any(|item| python::equal(item, value));
    if let Some(status) = output.get("status") {
        return Ok(member(status));
    }
    let [low, high] = list else { return Ok(member(output)) };
    match (python::order(low, output), python::order(output, high)) {
        (Some(first), _) if first.is_gt() => Ok(false),
        (Some(_), Some(second)) => Ok(second.is_le()),
        _ => Err(format!(
            "'<=' not supported between instances of '{}' and '{}'",
            python::type_name(low),
            python::type_name(output)
        )),
    }
}

/// The part of the result named by `target`; the whole result if there is no `target` or no such part.
fn target<'a>(tolerance: &Value, output: &'a Value) -> Result<&'a Value, String> {
    let Some(target) = tolerance["target"].as_str().filter(|t| !t.is_empty()) else {
        return Ok(output);
    };
    match output {
        Value::Object(map) => Ok(map.get(target).unwrap_or(output)),
        other => Err(format!("'{}' object has no attribute 'get'", python::type_name(other))),
    }
}

fn within_regex(tolerance: &Value, output: &Value, scope: &Scope) -> Result<bool, String> {
    let pattern = scope.substitute(&tolerance["pattern"]);
    let value = target(tolerance, output)?;
    let (Value::String(pattern), Value::String(text)) = (&pattern, value) else {
        return Err(format!(
            "expected string or bytes-like object, got '{}'",
            python::type_name(value)
        ));
    };
    pattern::search(pattern, text)
}

fn within_path(tolerance: &Value, output: &Value, scope: &Scope) -> Result<bool, String> {
    let path = scope.substitute(&tolerance["path"]);
    let path = path.as_str().unwrap_or("");
    let output = &with_header_spelling(output, path);
    let path = jsonpath::Path::parse(path)?;
    let value = target(tolerance, output)?.clone();
    // A string is parsed as JSON if possible.
    let value = match &value {
        Value::String(text) => serde_json::from_str(text).unwrap_or(value),
        _ => value,
    };
    let found = Value::Array(path.values(&value));
    let count = found.as_array().map_or(0, Vec::len);
    let mut met = count > 0;
    if let Some(wanted) = tolerance.get("count").filter(|wanted| !wanted.is_null()) {
        met = python::equal(&Value::from(count), wanted);
    }
    if let Some(expect) = tolerance.get("expect") {
        let expect = scope.substitute(expect);
        let expect = if expect.is_array() { expect } else { Value::Array(vec![expect]) };
        met = python::equal(&found, &expect);
    }
    Ok(met)
}

fn within_range(tolerance: &Value, output: &Value) -> Result<bool, String> {
    let value = target(tolerance, output)?;
    if matches!(value, Value::Object(_) | Value::Array(_) | Value::Null) {
        let kind = python::type_name(value);
        return Err(format!("conversion from {kind} to Decimal is not supported"));
    }
    let bound = |index: usize| tolerance.get("range")?.get(index).and_then(decimal);
    let (Some(value), Some(low), Some(high)) = (decimal(value), bound(0), bound(1)) else {
        return Ok(false);
    };
    Ok(low <= value && value <= high)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn judged(tolerance: Value, output: Value) -> Judgement {
        let configuration = json!({"n": 0, "word": "ready", "path": "$.a"});
        let scope = Scope {
            configuration: configuration.as_object().cloned().expect("a map"),
            ..Scope::default()
        };
        judge(&tolerance, &output, &scope)
    }

    fn process(status: i64, stdout: &str) -> Value {
        json!({"status": status, "stdout": stdout, "stderr": ""})
    }

    #[test]
    fn scalars() {
        for (tolerance, output, met) in [
            (json!(0), process(0, ""), true),
            (json!(0), process(1, ""), false),
            (json!(0), json!(0), true),
            (json!(1), json!(true), true),
            (json!(true), json!(1), true),
            (json!(true), process(1, ""), false),
            (json!("ready"), json!("ready"), true),
            (json!("${word}"), json!("ready"), true),
            (json!("${n}"), process(0, ""), true),
            (json!("ready"), process(0, "ready"), false),
            (json!(null), json!(null), false),
            (json!([0, 3]), process(3, ""), true),
            (json!([0, 3]), process(1, ""), false),
            (json!([1, 5]), json!(3.5), true),
            (json!([1, 5]), json!(6), false),
            (json!(["a", "c"]), json!("b"), true),
            (json!([1, 2, 3]), json!(2), true),
            (json!([1, 2, 3]), json!(5), false),
        ] {
            assert_eq!(judged(tolerance.clone(), output), Judgement::Met(met), "{tolerance}");
        }
        assert!(matches!(judged(json!([1, 5]), json!("x")), Judgement::Crash(_)));
    }

    #[test]
    fn patterns() {
        for (tolerance, met) in [
            (json!({"type": "regex", "pattern": "^${word}", "target": "stdout"}), true),
            (json!({"type": "regex", "pattern": "^eady", "target": "stdout"}), false),
            (json!({"type": "regex", "pattern": "x", "target": "stderr"}), false),
        ] {
            let output = process(0, "ready\n");
            assert_eq!(judged(tolerance.clone(), output), Judgement::Met(met), "{tolerance}");
        }
        let without_target = json!({"type": "regex", "pattern": "x"});
        assert!(matches!(judged(without_target.clone(), process(0, "x")), Judgement::Crash(_)));
        assert_eq!(judged(without_target, json!("x")), Judgement::Met(true));
    }

    #[test]
    fn paths() {
        let output = process(0, r#"{"a": [1, 2]}"#);
        for (tolerance, met) in [
            (json!({"path": "$.a[*]"}), true),
            (json!({"path": "$.b"}), false),
            (json!({"path": "$.a[*]", "count": 2}), true),
            (json!({"path": "$.a[*]", "count": 1}), false),
            (json!({"path": "$.b", "count": 0}), true),
            (json!({"path": "$.a[*]", "expect": [1, 2]}), true),
            (json!({"path": "$.a[0]", "expect": 1}), true),
            (json!({"path": "$.a[0]", "expect": 2, "count": 1}), false),
            (json!({"path": "${path}", "expect": [[1, 2]]}), true),
        ] {
            let mut full = tolerance.clone();
            full["type"] = json!("jsonpath");
            full["target"] = json!("stdout");
            assert_eq!(judged(full, output.clone()), Judgement::Met(met), "{tolerance}");
        }
        let whole = json!({"type": "jsonpath", "path": "$.status"});
        assert_eq!(judged(whole, output), Judgement::Met(true));
    }

    #[test]
    fn ranges() {
        let range = json!({"type": "range", "range": [1, 5.5], "target": "stdout"});
        assert_eq!(judged(range.clone(), process(0, "5.5\n")), Judgement::Met(true));
        assert_eq!(judged(range.clone(), process(0, "5.6")), Judgement::Met(false));
        assert_eq!(judged(range.clone(), process(0, "many")), Judgement::Met(false));
        let whole = json!({"type": "range", "range": [1, 5]});
        assert!(matches!(judged(whole, process(0, "")), Judgement::Crash(_)));
    }

    #[test]
    fn a_probe_is_asked() {
        let probe = json!({"type": "probe", "name": "x"});
        assert_eq!(judged(probe.clone(), json!(1)), Judgement::Probe(probe));
    }
}
