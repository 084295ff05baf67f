//! Turns a case into a probe: the expressions to evaluate, their variables, and the expected result variable.

use std::collections::BTreeMap;

use skep_feel::{Environment, Expression, NoVariables, Value};

use super::table::Case;

/// The result as text: `string([result])`.
pub(crate) const TEXT_VARIABLE: &str = "skepText";
/// The result itself, as the broker stores it.
pub(crate) const VALUE_VARIABLE: &str = "skepValue";
/// The timeout of a probe, as an ISO 8601 duration.
pub(crate) const TIMEOUT_VARIABLE: &str = "skepPatience";
/// The input of unary tests.
const INPUT_VARIABLE: &str = "skepInput";

/// A case, ready to be deployed.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Probe {
    /// The index of the case.
    pub(crate) case: usize,
    /// The expression or unary tests.
    pub(crate) query: Query,
    /// The variables that the probe starts with.
    pub(crate) variables: serde_json::Map<String, serde_json::Value>,
}

/// What a probe evaluates.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Query {
    /// A process evaluates expressions.
    Expression {
        /// Evaluates to the result as text.
        text: String,
        /// Evaluates to the result itself; `None` if a variable cannot hold it (a function, a range).
        value: Option<String>,
        /// The expected value of that variable; `None` if Skep's own result differs from the table's.
        expected: Option<serde_json::Value>,
    },
    /// A decision table evaluates unary tests against an input.
    UnaryTests {
        /// The input expression.
        input: String,
        /// The tests.
        tests: String,
    },
}

/// The probe of a case, or the reason to skip it.
pub(crate) fn probe(number: usize, case: &Case) -> Result<Probe, String> {
    if ["now(", "today("].iter().any(|clock| case.text.contains(clock)) {
        return Err("the result depends on the clock".to_owned());
    }
    let values = values_of(&case.variables)
        .ok_or_else(|| "the variables are not a FEEL context".to_owned())?;
    let json = as_json(&values);
    if case.unary && json.is_none() && values.len() > 1 {
        return Err("unary tests with variables that JSON cannot represent".to_owned());
    }
    let query = if case.unary {
        Query::UnaryTests {
            input: match (&json, values.contains_key("?")) {
                (Some(_), _) | (None, false) => INPUT_VARIABLE.to_owned(),
                (None, true) => format!("get value({}, \"?\")", case.variables),
            },
            tests: case.text.clone(),
        }
    } else {
        let inner = match json {
            Some(_) => case.text.clone(),
            None => within(&values, case),
        };
        let expected = variable_of(case, &values);
        // Invalid text is also evaluated alone, because the brackets around it could make it valid.
        let alone = expected.is_some() || Expression::parse(&case.text).is_err();
        Query::Expression {
            // The line break ends a comment at the end of the case.
            text: format!("string([({inner}\n)])"),
            value: alone.then_some(inner),
            expected,
        }
    };
    let mut variables = json.unwrap_or_default();
    if let Some(input) = variables.remove("?") {
        variables.insert(INPUT_VARIABLE.to_owned(), input);
    }
    Ok(Probe { case: number, query, variables })
}

/// The variables of a case; none if they are no context.
fn values_of(text: &str) -> Option<BTreeMap<String, Value>> {
    let expression = Expression::parse(if text.is_empty() { "{}" } else { text }).ok()?;
    let value = expression.evaluate(&NoVariables, &Environment::at(0)).ok()?.value;
    let entries = value.as_context()?.entries().iter();
    Some(entries.map(|(key, value)| (key.to_string(), value.clone())).collect())
}

/// The variables as JSON; none if that cannot hold one of them (a date, a range).
fn as_json(values: &BTreeMap<String, Value>) -> Option<serde_json::Map<String, serde_json::Value>> {
    values
        .iter()
        .map(|(name, value)| {
            let json = stored(value).filter(|_| !holds_more_than_json(value))?;
            Some((name.clone(), json))
        })
        .collect()
}

/// A value as JSON, after a round trip through MessagePack.
fn stored(value: &Value) -> Option<serde_json::Value> {
    let stored = Value::from_msgpack(&value.to_msgpack()).ok()?;
    serde_json::from_str(&stored.to_json()).ok()
}

/// Whether the value changes in that round trip.
fn holds_more_than_json(value: &Value) -> bool {
    Value::from_msgpack(&value.to_msgpack()).ok().as_ref() != Some(value)
}

/// The case's expression inside a context that defines its variables by FEEL.
fn within(values: &BTreeMap<String, Value>, case: &Case) -> String {
    let mut context = String::from("{");
    for name in values.keys() {
        let key = serde_json::Value::from(name.as_str());
        context.push_str(&format!("{key}: get value({}, {key}), ", case.variables));
    }
    format!("{context}skepResult: {}\n}}.skepResult", case.text)
}

/// The expected result variable, by Skep's own evaluation.
fn variable_of(case: &Case, values: &BTreeMap<String, Value>) -> Option<serde_json::Value> {
    let expression = Expression::parse(&case.text).ok()?;
    let value = expression.evaluate(values, &Environment::at(0)).ok()?.value;
    let shown = shown(&value);
    (shown == case.expected && !holds_code(&value)).then(|| stored(&value)).flatten()
}

/// A value as the tables show it.
pub(super) fn shown(value: &Value) -> String {
    match value {
        Value::String(_) => value.to_json(),
        value => value.to_string(),
    }
}

/// Whether a function or a range is in the value, which no variable holds.
fn holds_code(value: &Value) -> bool {
    let mut open = vec![value.clone()];
    while let Some(value) = open.pop() {
        match &value {
            Value::Function(_) | Value::Range(_) => return true,
            Value::List(list) => open.extend(list.iter()),
            Value::Context(context) => {
                open.extend(context.entries().iter().map(|(_, value)| value.clone()));
            }
            _ => {}
        }
    }
    false
}
