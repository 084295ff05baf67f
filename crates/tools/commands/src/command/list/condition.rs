//! `--where`: parses a condition on a variable into a search filter.

use serde_json::{Value, json};

/// Operators as typed and in the REST API, the longer ones first.
const OPERATORS: [(&str, &str); 8] = [
    ("!=", "$notIn"),
    (">=", "$gte"),
    ("<=", "$lte"),
    ("==", "$in"),
    ("=", "$in"),
    (">", "$gt"),
    ("<", "$lt"),
    ("~", "$like"),
];

/// The characters of operators.
const SIGNS: [char; 5] = ['=', '!', '<', '>', '~'];

/// Reads `amount>=10` or `customer.id=C7` as an item of the filter `variables`.
pub(super) fn parse(text: &str) -> Result<Value, String> {
    let (name, rest) = name(text.trim())?;
    let operator = OPERATORS
        .iter()
        .find_map(|(sign, operator)| Some((*operator, rest.strip_prefix(sign)?.trim())));
    let (operator, value) = operator.ok_or_else(usage)?;
    if value.starts_with(SIGNS) {
        return Err(format!("{}; double-quote a value that starts with an operator", usage()));
    }
    let json = serde_json::from_str::<Value>(value).ok();
    if json.is_none() && value.starts_with('\'') && value.ends_with('\'') {
        return Err("write a string without quotes, or in double quotes".to_owned());
    }
    if json.is_none() && value.starts_with('"') {
        return Err("unterminated string; escape a double quote inside it as \\\"".to_owned());
    }
    let string = Value::from(value).to_string();
    let operand = match (operator, json) {
        // 4711 is a number or a string.
        ("$in" | "$notIn", Some(Value::String(_))) => json!([value]),
        ("$in" | "$notIn", Some(_)) => json!([value, string]),
        ("$in" | "$notIn", None) => json!([string]),
        _ if value.is_empty() => return Err(usage()),
        ("$like", Some(Value::String(part))) => contains(&part),
        ("$like", _) => contains(value),
        (_, Some(Value::Number(_) | Value::String(_))) => json!(value),
        (_, None) if is_date(value) => json!(string),
        _ => {
            return Err(format!(
                "'{value}' cannot be compared with < or >; use a number, a date like 2026-01-31, or a string in double quotes"
            ));
        }
    };
    Ok(json!({"name": name, "value": {operator: operand}}))
}

/// The name or path, and what follows it.
fn name(text: &str) -> Result<(&str, &str), String> {
    if let Some(quoted) = text.strip_prefix('`') {
        let (name, rest) =
            quoted.split_once('`').filter(|(name, _)| !name.is_empty()).ok_or_else(usage)?;
        return Ok((name, rest.trim_start()));
    }
    let (name, rest) = text.split_at(text.find(SIGNS).ok_or_else(usage)?);
    let name = name.trim_end();
    if name.is_empty() {
        return Err(usage());
    }
    let is_odd = |it: char| "[]()*\"'".contains(it);
    if name.contains(is_odd)
        || name.starts_with("$.")
        || name.starts_with("not ")
        || name.split('.').any(str::is_empty)
    {
        return Err(format!(
            "'{name}' is not a variable name or a path like customer.id or items.0.sku; put other names in backticks"
        ));
    }
    if has_second_condition(rest) {
        return Err(
            "give each condition its own --where, or put the value in double quotes".to_owned()
        );
    }
    Ok((name, rest))
}

/// Whether an unquoted value contains a second condition, as in `1 and b=2`.
fn has_second_condition(rest: &str) -> bool {
    let value = rest.trim_start_matches(SIGNS).trim().to_lowercase();
    let continues =
        |word: &&str| value.split_once(*word).is_some_and(|(_, more)| more.contains(SIGNS));
    !value.starts_with(['"', '{', '[']) && [" and ", " or ", "&&", "||", ","].iter().any(continues)
}

fn is_date(text: &str) -> bool {
    let shape = text.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte });
    shape.take(10).eq(*b"0000-00-00")
}

/// A pattern for values with this part in their JSON.
fn contains(part: &str) -> Value {
    let escaped = part.replace('\\', "\\\\").replace('*', "\\*").replace('?', "\\?");
    format!("*{escaped}*").into()
}

fn usage() -> String {
    "expected a name, one of = != < <= > >= ~, and a value, for example 'amount>=10' or customer.id=C7".to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_become_filters() {
        for (typed, name, value) in [
            ("total = 30", "total", json!({"$in": ["30", "\"30\""]})),
            ("total==true", "total", json!({"$in": ["true", "\"true\""]})),
            ("customer.id=C7", "customer.id", json!({"$in": ["\"C7\""]})),
            ("id=\"7\"", "id", json!({"$in": ["\"7\""]})),
            ("url=a?b=c", "url", json!({"$in": ["\"a?b=c\""]})),
            ("note=", "note", json!({"$in": ["\"\""]})),
            ("name=Smith and Sons", "name", json!({"$in": ["\"Smith and Sons\""]})),
            ("land!=DE", "land", json!({"$notIn": ["\"DE\""]})),
            ("amount>=10", "amount", json!({"$gte": "10"})),
            ("amount < -1.5", "amount", json!({"$lt": "-1.5"})),
            ("due<=2026-01-31", "due", json!({"$lte": "\"2026-01-31\""})),
            ("name>\"M\"", "name", json!({"$gt": "\"M\""})),
            ("note~50*", "note", json!({"$like": "*50\\**"})),
            ("`a > b` = x", "a > b", json!({"$in": ["\"x\""]})),
        ] {
            assert_eq!(parse(typed), Ok(json!({"name": name, "value": value})), "{typed}");
        }
    }

    #[test]
    fn what_is_not_understood_is_an_error() {
        for typed in [
            "total",
            "=3",
            "a!3",
            "a=>3",
            "a<>3",
            "a===3",
            "a>",
            "a>=ten",
            "a<true",
            "a..b=1",
            "a.=1",
            "a[0]=1",
            "$.a=1",
            "not a=1",
            "a=1 and b=2",
            "a=1,b=2",
            "a='x'",
            "a=\"x",
            "`a=1",
        ] {
            assert!(parse(typed).is_err(), "{typed}");
        }
    }
}
