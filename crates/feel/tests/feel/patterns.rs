//! The shortcuts of the pattern matchers change no result, and keep long texts within the budget.

use std::collections::BTreeMap;

use skep_feel::{Environment, Expression, Value};
use skep_random::feel::choices::Random;
use skep_random::feel::patterns;

fn evaluate(expression: &str, text: &str, pattern: &str) -> String {
    let variables =
        BTreeMap::from([("t".to_owned(), Value::from(text)), ("p".to_owned(), pattern.into())]);
    let evaluation =
        Expression::parse(expression).unwrap().evaluate(&variables, &Environment::at(0));
    evaluation.unwrap_or_else(|error| panic!("{pattern}: {error}")).value.to_json()
}

/// A back-reference rules out the memoization. An exponential alternative makes backtracking give way to the automaton.
#[test]
fn automaton_memoization_and_plain_backtracking_agree() {
    let mut random = Random(66);
    for round in 0..10_000 {
        let body = format!("({})", patterns::pattern(&mut random, 2));
        let text = patterns::text(&mut random);
        let result = |pattern: String| {
            evaluate(r#"[matches(t, p), replace(t, p, "[$1]")]"#, &text, &pattern)
        };
        let plain = result(format!(r"{body}(?<z>)\k<z>"));
        assert_eq!(result(format!("{body}()")), plain, "{body} in {text:?}");
        // That is slow, so the unit tests of the automaton compare more.
        if round % 200 == 0 {
            let exponential = "(?:|)".repeat(14);
            assert_eq!(result(format!("{exponential}#|{body}")), plain, "{body} in {text:?}");
        }
    }
}

#[test]
fn a_leading_repetition_is_linear_in_a_long_line() {
    let text = format!("{}urgent é e\u{301}\n", "some wörds ".repeat(10_000));
    for (pattern, expected) in [
        (r".*\binvoice\b.*", false),
        (r".*\burgent\b.*", true),
        (".*invoice.*$", false),
        (".*some.*invoice.*$", false),
        ("(?=.*urgent)(?=.*invoice)", false),
        ("^(?!.*invoice).*urgent", true),
        (r"(?=.*\d)", false),
    ] {
        assert_eq!(evaluate("matches(t, p)", &text, pattern), expected.to_string(), "{pattern}");
    }
}
