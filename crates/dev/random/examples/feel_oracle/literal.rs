//! Canonical FEEL literals: one text for each value and type. The driver's `Literals.java` writes
//! the same, so equal texts mean equal values of the same type.
//!
//! The texts are built from the fields of a value, not by `string`, which is under test. They omit
//! the scale of a number and the order of context entries; `string` and `get entries` expose both.

use skep_feel::Value;
use skep_feel::temporal::{Date, TimeOfDay, Zone};

/// Numbers with a larger exponent are written in scientific notation.
const PLAIN_EXPONENT_MAX: u64 = 60;

/// The decimal exponent of a nanosecond.
const NANO: i64 = -9;

pub(crate) fn of(value: &Value) -> String {
    match value {
        Value::Null => "null".into(),
        Value::Boolean(value) => value.to_string(),
        Value::Number(value) => number(&value.to_string()),
        Value::String(text) => string(text),
        Value::Date(value) => format!("date(\"{}\")", date(*value)),
        Value::Time(value) => format!("time(\"{}\")", time(value.local, value.zone.as_ref())),
        Value::DateTime(value) => {
            let time = time(value.time, value.zone.as_ref());
            format!("date and time(\"{}T{time}\")", date(value.date))
        }
        Value::DaysTimeDuration(value) => {
            let nanoseconds = value.0.as_nanos();
            let seconds = decimal(&nanoseconds.unsigned_abs().to_string(), NANO);
            format!("duration(\"{}PT{seconds}S\")", sign(nanoseconds < 0))
        }
        Value::YearsMonthsDuration(value) => {
            format!("duration(\"{}P{}M\")", sign(value.0 < 0), value.0.unsigned_abs())
        }
        Value::List(list) => {
            format!("[{}]", list.iter().map(|item| of(&item)).collect::<Vec<_>>().join(", "))
        }
        Value::Context(context) => {
            let entries = context.entries().iter();
            let mut entries: Vec<String> =
                entries.map(|(key, value)| format!("{}: {}", string(key), of(value))).collect();
            entries.sort();
            format!("{{{}}}", entries.join(", "))
        }
        Value::Range(range) => {
            let open = if range.start_included { '[' } else { '(' };
            let close = if range.end_included { ']' } else { ')' };
            format!("{open}{}..{}{close}", of(&range.start), of(&range.end))
        }
        Value::Function(_) => "function".into(),
    }
}

fn sign(is_negative: bool) -> &'static str {
    if is_negative { "-" } else { "" }
}

/// The canonical form of a number's display text, such as `-1.50E+3`.
fn number(text: &str) -> String {
    let (mantissa, exponent) = text.split_once('E').unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let exponent: i64 = exponent.parse().expect("a number displays an integer exponent");
    let digits = format!("{}{fraction}", whole.trim_start_matches('-'));
    format!(
        "{}{}",
        sign(whole.starts_with('-')),
        decimal(&digits, exponent - fraction.len() as i64)
    )
}

/// `digits` times ten to the `exponent`, without leading or trailing zeros.
fn decimal(digits: &str, exponent: i64) -> String {
    let significant = digits.trim_end_matches('0');
    let exponent = exponent + (digits.len() - significant.len()) as i64;
    let significant = significant.trim_start_matches('0');
    let places = exponent.unsigned_abs() as usize;
    if significant.is_empty() {
        "0".into()
    } else if exponent.unsigned_abs() > PLAIN_EXPONENT_MAX {
        format!("{significant}E{exponent}")
    } else if exponent >= 0 {
        format!("{significant}{}", "0".repeat(places))
    } else {
        let padded = format!("{significant:0>width$}", width = places + 1);
        let (whole, fraction) = padded.split_at(padded.len() - places);
        format!("{whole}.{fraction}")
    }
}

fn string(text: &str) -> String {
    let unit = |unit: u16| match u8::try_from(unit) {
        Ok(byte @ (b'"' | b'\\')) => format!("\\{}", char::from(byte)),
        Ok(byte @ b' '..=b'~') => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    format!("\"{}\"", text.encode_utf16().map(unit).collect::<String>())
}

fn date(date: Date) -> String {
    let sign = if date.year() > 9999 { "+" } else { sign(date.year() < 0) };
    format!("{sign}{:04}-{:02}-{:02}", date.year().unsigned_abs(), date.month(), date.day())
}

fn time(time: TimeOfDay, zone: Option<&Zone>) -> String {
    let fraction = decimal(&time.nanosecond().to_string(), NANO);
    let zone = match zone {
        None => String::new(),
        Some(Zone::Offset(seconds)) => offset(*seconds),
        Some(named) => format!("@{}", named.name().expect("a named zone has a name")),
    };
    let (hour, minute, second) = (time.hour(), time.minute(), time.second());
    format!("{hour:02}:{minute:02}:{second:02}{}{zone}", fraction.trim_start_matches('0'))
}

fn offset(seconds: i32) -> String {
    let (sign, total) = (if seconds < 0 { '-' } else { '+' }, seconds.unsigned_abs());
    let short = format!("{sign}{:02}:{:02}", total / 3600, total / 60 % 60);
    match (total, total % 60) {
        (0, _) => "Z".into(),
        (_, 0) => short,
        (_, seconds) => format!("{short}:{seconds:02}"),
    }
}

#[cfg(test)]
mod tests {
    use crate::case::Case;
    use crate::skep::Skep;

    #[test]
    fn outcomes_keep_types_apart() {
        let skep = Skep::new(crate::VARIABLES).unwrap();
        for (expression, expected) in [
            (r#""2020-01-01""#, r#""2020-01-01""#),
            (r#"@"2020-01-01""#, r#"date("2020-01-01")"#),
            (r#"[@"P0D", @"P0Y"]"#, r#"[duration("PT0S"), duration("P0M")]"#),
            (r#"@"-PT1M0.5S""#, r#"duration("-PT60.5S")"#),
            (r#"@"10:00:00.50-01:30""#, r#"time("10:00:00.5-01:30")"#),
            ("[1.50, -0.001, 1200, 10 ** 70]", "[1.5, -0.001, 1200, 1E70]"),
            (r#"{b: "😀", a: "null"}"#, r#"{"a": "null", "b": "\ud83d\ude00"}"#),
            ("1 / 0", "null"),
            ("assert(1, false)", "fails"),
            ("1 +", "does not parse"),
        ] {
            assert_eq!(skep.evaluate(&Case::Expression(expression.into())).unwrap(), expected);
        }
    }
}
