//! What a plain scalar of YAML 1.2 means: `yes`, `010` and `1:30` are texts, `1e3` is a number.

use serde_json::{Number, Value};

use crate::scalar_1_1::unsigned;

/// The value of a scalar without quotes and tag.
pub(super) fn plain(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => Value::Bool(true),
        "false" | "False" | "FALSE" => Value::Bool(false),
        _ => number(text).unwrap_or_else(|| Value::String(text.to_owned())),
    }
}

/// The value of a scalar with a tag of YAML itself, such as `!!int`; nothing when they do not fit.
pub(super) fn tagged(tag: &str, text: &str) -> Option<Value> {
    let value = plain(text);
    match tag {
        "str" => Some(Value::String(text.to_owned())),
        "null" => Some(value).filter(Value::is_null),
        "bool" => Some(value).filter(Value::is_boolean),
        "int" => Some(value).filter(|value| value.is_i64() || value.is_u64()),
        "float" => float(text),
        // Dates and bytes have no value of their own in JSON.
        _ => Some(Value::String(text.to_owned())),
    }
}

fn number(text: &str) -> Option<Value> {
    // Somebody's 007 is a name.
    let (_, digits) = unsigned(text);
    let has_leading_zero = digits.len() > 1 && digits.starts_with('0');
    if has_leading_zero && digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    match integer(text) {
        // What JSON cannot hold stays as it is written.
        Some(integer) => Number::from_i128(integer).map(Value::Number),
        None => float(text),
    }
}

fn integer(text: &str) -> Option<i128> {
    let (negative, digits) = unsigned(text);
    let (radix, digits) = match digits.split_at_checked(2) {
        Some(("0x", digits)) => (16, digits),
        Some(("0o", digits)) => (8, digits),
        Some(("0b", digits)) => (2, digits),
        _ => (10, digits),
    };
    if digits.starts_with(['+', '-']) {
        return None;
    }
    let magnitude = i128::from_str_radix(digits, radix).ok()?;
    Some(if negative { -magnitude } else { magnitude })
}

/// What has no number in JSON is nothing.
fn float(text: &str) -> Option<Value> {
    let is_infinite = matches!(unsigned(text).1, ".inf" | ".Inf" | ".INF");
    if is_infinite || matches!(text, ".nan" | ".NaN" | ".NAN") {
        return Some(Value::Null);
    }
    let value = text.parse().ok().filter(|value: &f64| value.is_finite())?;
    Number::from_f64(value).map(Value::Number)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn scalars_are_numbers_only_when_they_are_written_as_such() {
        for (text, value) in [
            ("", json!(null)),
            ("nUll", json!("nUll")),
            ("True", json!(true)),
            ("yes", json!("yes")),
            ("+1", json!(1)),
            ("-0x1F", json!(-31)),
            ("0o17", json!(15)),
            ("0b101", json!(5)),
            ("010", json!("010")),
            ("1_000", json!("1_000")),
            ("1:30", json!("1:30")),
            ("1.", json!(1.0)),
            ("-.5", json!(-0.5)),
            ("1e3", json!(1000.0)),
            (".inf", json!(null)),
            ("inf", json!("inf")),
            ("+-1", json!("+-1")),
            ("0x-1", json!("0x-1")),
            ("1.2.3", json!("1.2.3")),
            ("18446744073709551615", json!(u64::MAX)),
            ("18446744073709551616", json!("18446744073709551616")),
            ("-", json!("-")),
            ("ä1", json!("ä1")),
        ] {
            assert_eq!(plain(text), value, "{text}");
        }
    }

    #[test]
    fn a_tag_decides() {
        assert_eq!(tagged("str", "12"), Some(json!("12")));
        assert_eq!(tagged("float", "1"), Some(json!(1.0)));
        assert_eq!(tagged("int", "x"), None);
        assert_eq!(tagged("bool", "yes"), None);
        assert_eq!(tagged("timestamp", "2026-01-01"), Some(json!("2026-01-01")));
    }
}
