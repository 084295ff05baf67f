//! Parses the filter on one field: a plain value, or operators that must all hold.

use jiff::Timestamp;
use jiff::civil::date;
use jiff::fmt::temporal::Pieces;
use serde_json::Value as Json;
use skep_search::{Condition, Test, Value, is_like};

use super::{Field, Kind, labels, variables};

/// Appends the conditions on a field, or the problems with them.
pub(super) fn read(
    field: &Field,
    wanted: &Json,
    conditions: &mut Vec<Condition>,
    problems: &mut Vec<String>,
) {
    match field.kind {
        Kind::All => return all(field, wanted, conditions, problems),
        Kind::Each(choices) => {
            let one = Field { kind: Kind::Choice(choices), ..*field };
            match wanted {
                Json::Array(filters) => {
                    filters.iter().for_each(|filter| read(&one, filter, conditions, problems));
                }
                _ => problems.push(format!("Expected an array of filters for {}", field.name)),
            }
            return;
        }
        Kind::Variables => return variables::read(field, wanted, conditions, problems),
        Kind::Labels => return labels::read(field, wanted, conditions, problems),
        _ => {}
    }
    operators(field, wanted, conditions, problems);
}

/// Like [`read`], for a scalar field.
pub(super) fn operators(
    field: &Field,
    wanted: &Json,
    conditions: &mut Vec<Condition>,
    problems: &mut Vec<String>,
) {
    let Json::Object(operators) = wanted else {
        return add(field, "$eq", wanted, conditions, problems);
    };
    // The Java client sends empty lists beside the operator that it uses. On its own, an empty list
    // matches nothing.
    let is_empty = |operand: &Json| operand.as_array().is_some_and(Vec::is_empty);
    let means_more = operators.values().any(|operand| !operand.is_null() && !is_empty(operand));
    for (operator, operand) in operators {
        let says_nothing = operand.is_null() || (means_more && is_empty(operand));
        if !says_nothing {
            add(field, operator, operand, conditions, problems);
        }
    }
}

/// A list field that must contain all of these strings, or a match for each of these filters.
fn all(field: &Field, wanted: &Json, conditions: &mut Vec<Condition>, problems: &mut Vec<String>) {
    match wanted {
        Json::Array(texts) => {
            for text in texts {
                operators(field, text, conditions, problems);
            }
        }
        _ => problems.push(format!("Expected an array of strings for {}", field.name)),
    }
}

fn add(
    field: &Field,
    operator: &str,
    operand: &Json,
    conditions: &mut Vec<Condition>,
    problems: &mut Vec<String>,
) {
    match condition(field, operator, operand) {
        Ok(condition) => conditions.push(condition),
        Err(problem) => problems.push(problem),
    }
}

/// The operators that a field of this kind accepts.
pub(crate) fn supported_operators(kind: Kind) -> &'static [&'static str] {
    const ALL: &[&str] =
        &["$like", "$eq", "$neq", "$in", "$notIn", "$exists", "$gt", "$gte", "$lt", "$lte"];
    match kind {
        Kind::Variables | Kind::Labels => ALL,
        Kind::Time | Kind::Integer => &ALL[1..],
        Kind::Text | Kind::Prose | Kind::Key | Kind::OpaqueKey | Kind::Choice(_) => &ALL[..6],
        Kind::Boolean | Kind::All | Kind::Each(_) | Kind::Or => &ALL[1..6],
    }
}

fn condition(field: &Field, operator: &str, operand: &Json) -> Result<Condition, String> {
    let is_prose = matches!(field.kind, Kind::Prose);
    let is_text = matches!(field.kind, Kind::Text | Kind::Variables);
    let is_key = matches!(field.kind, Kind::Key | Kind::OpaqueKey);
    if !supported_operators(field.kind).contains(&operator) {
        return Err(format!("{} has no operator '{operator}'", field.name));
    }
    let with = |test: Test, operands| Condition {
        field: field.number,
        test: test as i32,
        operands,
        ..Condition::default()
    };
    let has_wildcards = operand.as_str().is_none_or(|it| it.contains(['*', '?', '\\']));
    let test = match operator {
        "$eq" | "$in" if is_prose => Test::Phrase,
        "$neq" | "$notIn" if is_prose => Test::NoPhrase,
        "$eq" | "$in" => Test::In,
        "$neq" | "$notIn" => Test::NotIn,
        "$exists" => {
            let exists = operand.as_bool().ok_or_else(|| {
                format!("Expected true or false for $exists of {}, but found {operand}", field.name)
            })?;
            return Ok(with(if exists { Test::Exists } else { Test::Missing }, Vec::new()));
        }
        "$gt" => Test::Above,
        "$gte" => Test::AtLeast,
        "$lt" => Test::Below,
        "$lte" => Test::AtMost,
        "$like" if is_prose => Test::LikeWord,
        // Equality can use an index.
        "$like" if is_text && !has_wildcards => Test::In,
        _ => Test::Like,
    };
    if let (Kind::Choice(choices), "$like", Json::String(pattern)) = (field.kind, operator, operand)
    {
        let operands = choices.iter().filter(|choice| is_like(choice, pattern));
        return Ok(with(Test::In, operands.map(|choice| Value::from(*choice)).collect()));
    }
    // Keys are strings to clients.
    if let (true, "$like", Json::String(pattern)) = (is_key, operator, operand) {
        return Ok(with(Test::Like, vec![Value::from(pattern.as_str())]));
    }
    let read = |json| match field.kind {
        Kind::Labels => labels::operand(field, test, json),
        _ => value(field, json),
    };
    let operands = match (operator, operand) {
        ("$in" | "$notIn", Json::Array(values)) => {
            values.iter().map(read).collect::<Result<_, _>>()?
        }
        ("$in" | "$notIn", _) => {
            return Err(format!("Expected an array for {operator} of {}", field.name));
        }
        (_, bound) if test.is_ordering() && matches!(field.kind, Kind::Variables) => {
            vec![variables::bound(operator, bound)?]
        }
        (_, one) => vec![read(one)?],
    };
    Ok(with(test, operands))
}

fn value(field: &Field, json: &Json) -> Result<Value, String> {
    let name = field.name;
    let expected = |what: &str| format!("Expected {what} for {name}, but found {json}");
    match (field.kind, json) {
        (Kind::Key, Json::String(text)) if let Ok(key) = text.parse::<i64>() => Ok(key.into()),
        // No key is negative.
        (Kind::OpaqueKey, Json::String(text)) => Ok(Value::from(text.parse().unwrap_or(-1_i64))),
        // Clients before 8.8 send keys as numbers.
        (Kind::Key | Kind::OpaqueKey | Kind::Integer, _) if let Some(number) = json.as_i64() => {
            Ok(number.into())
        }
        (Kind::Key, _) | (Kind::OpaqueKey, Json::Number(_)) => {
            Err(expected("a key in decimal digits"))
        }
        (Kind::Integer, _) => Err(expected("an integer")),
        (Kind::Text | Kind::Prose | Kind::All | Kind::Variables, Json::String(text)) => {
            Ok(Value::from(text.as_str()))
        }
        (Kind::Choice(choices), Json::String(text)) => {
            let chosen = choices.iter().find(|choice| choice.eq_ignore_ascii_case(text));
            let chosen =
                chosen.ok_or_else(|| expected(&format!("one of {}", choices.join(", "))))?;
            Ok(Value::from(*chosen))
        }
        (Kind::Time, Json::String(text)) if let Some(time) = epoch_ms(text) => Ok(time.into()),
        (Kind::Time, _) => Err(expected("an RFC 3339 timestamp like 2026-01-31T12:00:00Z")),
        (Kind::Boolean, Json::Bool(value)) => Ok(Value::from(i64::from(*value))),
        (Kind::Boolean, _) => Err(expected("true or false")),
        _ => Err(expected("a string")),
    }
}

/// An RFC 3339 timestamp in epoch milliseconds.
fn epoch_ms(text: &str) -> Option<i64> {
    if let Ok(time) = text.parse::<Timestamp>() {
        return Some(time.as_millisecond());
    }
    // A `Timestamp` ends before 9999-12-31, which is a common bound for "no end".
    let pieces = Pieces::parse(text).ok()?;
    let local = pieces.date().to_datetime(pieces.time()?);
    let local_ms = local.duration_since(date(1970, 1, 1).at(0, 0, 0, 0)).as_millis();
    Some(i64::try_from(local_ms).ok()? - i64::from(pieces.to_numeric_offset()?.seconds()) * 1_000)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn timestamps_reach_the_end_of_year_9999() {
        assert_eq!(epoch_ms("9999-12-31T23:59:59.999Z"), Some(253_402_300_799_999));
        assert_eq!(epoch_ms("9999-12-31T23:59:59+01:00"), Some(253_402_297_199_000));
        assert_eq!(epoch_ms("9999-12-31T23:59:59"), None);
        assert_eq!(epoch_ms("9999-12-31"), None);
    }

    #[test]
    fn empty_lists_beside_another_operator_mean_nothing() {
        let read = |wanted: Json| {
            let (mut conditions, mut problems) = (Vec::new(), Vec::new());
            read(&Field::new("name", 1, Kind::Text), &wanted, &mut conditions, &mut problems);
            assert!(problems.is_empty());
            conditions
        };
        let both = read(json!({"$eq": "a", "$in": [], "$notIn": []}));
        assert_eq!(both, read(json!("a")));
        assert!(read(json!({"$in": []})).iter().all(|condition| condition.operands.is_empty()));
        assert_eq!(read(json!({"$in": []})).len(), 1);
    }
}
