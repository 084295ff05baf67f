//! Compares a broker's response with the expected result.

use serde_json::{Value, json};

use super::probe::{Probe, Query, TEXT_VARIABLE, VALUE_VARIABLE};
use super::table::Case;

/// A broker's response to a probe.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Response {
    /// The expression was refused when it was deployed.
    Refused,
    /// An instance of the process ended with these variables.
    Variables(serde_json::Map<String, Value>),
    /// Whether the unary tests matched.
    Hit(bool),
    /// The evaluation failed.
    Failed,
}

/// The result of the comparison.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The result is the expected one.
    Agrees,
    /// The result is Camunda's documented one, or the case needs a newer Camunda.
    Known(String),
    /// Any other result.
    Differs(String),
    /// The case was not run, for this reason.
    Skipped(String),
}

/// Compares a response with its case.
pub(crate) fn judge(case: &Case, probe: &Probe, response: &Response) -> Verdict {
    let found = shown(response);
    let expected = expected_of(case, &case.expected);
    if found == expected {
        return match wrong_variable(probe, response) {
            Some(difference) => Verdict::Differs(difference),
            None => Verdict::Agrees,
        };
    }
    if case
        .camunda_result
        .as_ref()
        .is_some_and(|camunda_result| found == expected_of(case, camunda_result))
    {
        return Verdict::Known(found);
    }
    match &case.since {
        Some(version) => Verdict::Known(format!("{found} (Camunda has it since {version})")),
        None => Verdict::Differs(found),
    }
}

/// Whether a retry with a longer timeout may have another result.
pub(crate) fn needs_retry(case: &Case, response: &Response) -> bool {
    let found = shown(response);
    found == "FAIL" && case.expected != "FAIL" && case.camunda_result.as_deref() != Some("FAIL")
}

/// An expected result in the form that a probe returns: a decision table does not distinguish false from null, and
/// strings in a list are quoted but not escaped.
fn expected_of(case: &Case, result: &str) -> String {
    if case.unary && result == "null" {
        return "false".to_owned();
    }
    match serde_json::from_str::<Value>(result) {
        Ok(Value::String(text)) => format!("\"{text}\""),
        _ => result.to_owned(),
    }
}

/// A response in the notation of the tables.
fn shown(response: &Response) -> String {
    match response {
        Response::Refused => "PARSE".to_owned(),
        Response::Failed => "FAIL".to_owned(),
        Response::Hit(hit) => hit.to_string(),
        Response::Variables(variables) => match variables.get(TEXT_VARIABLE) {
            None => "FAIL".to_owned(),
            Some(Value::String(list)) => {
                let inside = list.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
                inside.unwrap_or(list).to_owned()
            }
            Some(other) => format!("{other}, which is not a string"),
        },
    }
}

/// How the result variable differs from the expected one, if it does.
fn wrong_variable(probe: &Probe, response: &Response) -> Option<String> {
    let (Query::Expression { expected: Some(expected), .. }, Response::Variables(variables)) =
        (&probe.query, response)
    else {
        return None;
    };
    match variables.get(VALUE_VARIABLE) {
        Some(found) if same(found, expected) => None,
        Some(found) => Some(format!("the variable {found} instead of {expected}")),
        None => Some(format!("no variable instead of {expected}")),
    }
}

/// Equality of JSON as clients read it: 1 and 1.0 are the same number.
fn same(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Number(left), Value::Number(right)) => left.as_f64() == right.as_f64(),
        (Value::Array(left), Value::Array(right)) => {
            left.len() == right.len()
                && left.iter().zip(right).all(|(left, right)| same(left, right))
        }
        (Value::Object(left), Value::Object(right)) => {
            left.len() == right.len()
                && left.iter().all(|(key, value)| right.get(key).is_some_and(|it| same(value, it)))
        }
        (left, right) => left == right,
    }
}

/// A case and its result as JSON.
pub(crate) fn as_json(case: &Case, found: &str) -> Value {
    json!({
        "place": case.place,
        "expression": case.text,
        "variables": case.variables,
        "unaryTests": case.unary,
        "expected": case.expected,
        "found": found,
    })
}
