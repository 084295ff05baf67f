//! Detects JSON numbers that lose integer digits as doubles. The rule is that of variables in the REST API.
//!
//! Such a number may be an id. A payload may contain it, and an expression may compute with it, but its rounded value
//! must not be stored or sent.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::LazyLock;

use regex::Regex;
use skep_feel::msgpack::loses_digits;

const NUMBER: &str = r"[0-9]+(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?";

/// The numbers of a JSON text that parsing would round.
pub(crate) fn inexact_numbers(json: &str) -> impl Iterator<Item = &str> {
    static LONG: LazyLock<Regex> = LazyLock::new(|| pattern("[0-9.]{18}"));
    static TOKEN: LazyLock<Regex> =
        LazyLock::new(|| pattern(&format!(r#""(?:[^"\\]|\\.)*"|-?{NUMBER}"#)));
    // Most texts have no candidate, and need not be tokenized.
    let json = if LONG.is_match(json) { json } else { "" };
    TOKEN.find_iter(json).map(|it| it.as_str()).filter(|it| is_inexact(it))
}

fn pattern(source: &str) -> Regex {
    Regex::new(source).expect("a valid pattern")
}

fn is_inexact(token: &str) -> bool {
    token.parse::<f64>().is_ok_and(|value| loses_digits(token, value))
        && token.parse::<u64>().is_err()
        && token.parse::<i64>().is_err()
}

fn magnitude(token: &str) -> Option<u64> {
    token.parse::<f64>().ok().map(|it| it.abs().to_bits())
}

/// The doubles that the inexact numbers of a payload have become.
#[derive(Default)]
pub(crate) struct Rounded(BTreeSet<u64>);

impl Rounded {
    pub(crate) fn of(json: &str) -> Self {
        let mut rounded = Self::default();
        rounded.add(json);
        rounded
    }

    pub(crate) fn add(&mut self, json: &str) {
        self.0.extend(inexact_numbers(json).filter_map(magnitude));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Fails if `output` has one of them, as a number or within a string. The error quotes no digit, which may be secret.
    pub(crate) fn check(&self, payload: &str, output: &impl Display) -> Result<(), String> {
        static UNSIGNED: LazyLock<Regex> = LazyLock::new(|| pattern(NUMBER));
        let is_rounded = |token: &str| {
            magnitude(token).is_some_and(|it| self.0.contains(&it))
                && token.parse().is_ok_and(|value| !loses_digits(token, value))
        };
        if self.is_empty()
            || !UNSIGNED.find_iter(&output.to_string()).any(|it| is_rounded(it.as_str()))
        {
            return Ok(());
        }
        Err(format!(
            "{payload} has a number with more than 17 digits that would lose precision; pass it as a string, or do not \
             map it"
        ))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::data::feel::{Feel, Scope};

    #[test]
    fn only_a_copy_of_a_rounded_number_is_rejected() {
        for number in ["12345678901234567890123", "-9223372036854775809", "9007199254740993.25"] {
            let json = format!(r#"{{"n":{number},"text":"{number}","max":18446744073709551615}}"#);
            let scope = Scope::of(&json.parse::<Value>().unwrap());
            for (expression, is_rejected) in [
                ("n", true),
                ("{a: [n]}", true),
                (r#""order-" + string(n) + ".""#, true),
                ("[text, max, n > 1, n / 1000]", false),
            ] {
                let output =
                    Feel::parse("it", expression).unwrap().unwrap().evaluate(&scope).unwrap();
                assert_eq!(
                    Rounded::of(&json).check("it", &output).is_err(),
                    is_rejected,
                    "{output}"
                );
            }
        }
    }
}
