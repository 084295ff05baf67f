//! Exact decimal numbers for range tolerances.

use bigdecimal::BigDecimal;
use serde_json::Value;

use crate::limits::DECIMAL_CHARS_MAX;

/// Python's `Decimal(value)`: a number, a boolean, or a string that is a number with optional whitespace around it.
pub(crate) fn decimal(value: &Value) -> Option<BigDecimal> {
    match value {
        Value::Bool(truth) => Some(u8::from(*truth).into()),
        Value::Number(number) if number.is_f64() => number.as_f64()?.try_into().ok(),
        Value::Number(number) => number.as_i128().map(BigDecimal::from),
        // bigdecimal accepts a sign after the point.
        Value::String(text) if text.contains(".-") || text.contains(".+") => None,
        Value::String(text) if text.trim().len() <= DECIMAL_CHARS_MAX => {
            text.trim().replace('_', "").parse().ok()
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::cmp::Ordering;

    use serde_json::json;

    use super::*;

    #[test]
    fn numbers_and_texts_are_compared_exactly() {
        let decimal = |value: Value| decimal(&value).expect("a number");
        for (a, b, order) in [
            (json!(1), json!("1.0"), Ordering::Equal),
            (json!(" 12\n"), json!(12), Ordering::Equal),
            (json!("1e3"), json!(1000), Ordering::Equal),
            (json!(0.1), json!("0.1"), Ordering::Greater),
            (json!("-5"), json!(3), Ordering::Less),
            (json!("-5"), json!("-6"), Ordering::Greater),
            (json!("0.09"), json!("0.1"), Ordering::Less),
            (json!("99999999999999999999.1"), json!("99999999999999999999.2"), Ordering::Less),
            (json!(0), json!("-0"), Ordering::Equal),
            (json!(0), json!("0.001"), Ordering::Less),
            (json!("1e999999999999"), json!(7), Ordering::Greater),
            (json!(true), json!(1), Ordering::Equal),
            (json!("1_000"), json!(1000), Ordering::Equal),
        ] {
            assert_eq!(decimal(a.clone()).cmp(&decimal(b.clone())), order, "{a} and {b}");
        }
    }

    #[test]
    fn what_is_no_number_is_none() {
        for value in [
            json!("x"),
            json!(""),
            json!(null),
            json!([1]),
            json!("1.2.3"),
            json!("--1"),
            json!(".-5"),
        ] {
            assert_eq!(decimal(&value), None, "{value}");
        }
    }
}
