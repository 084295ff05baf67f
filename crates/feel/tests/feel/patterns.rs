//! The shortcuts of the pattern matchers change no result, and keep long texts within the budget.

use std::collections::BTreeMap;

use skep_feel::{Environment, Expression, Value};
use skep_random::feel::choices::Random;

fn evaluate(expression: &str, text: &str, pattern: &str) -> String {
    let variables =
        BTreeMap::from([("t".to_owned(), Value::from(text)), ("p".to_owned(), pattern.into())]);
    let evaluation =
        Expression::parse(expression).unwrap().evaluate(&variables, &Environment::at(0));
    evaluation.unwrap_or_else(|error| panic!("{pattern}: {error}")).value.to_json()
}

fn pick<'a>(random: &mut Random, from: &[&'a str]) -> &'a str {
    from[random.below(from.len())]
}

fn pattern(random: &mut Random, depth: usize) -> String {
    let term = |random: &mut Random| match random.below(if depth > 0 { 8 } else { 5 }) {
        0 => pick(random, &["^", "$", r"\b", r"\B", "|", "(?<=a)", "(?<!b.)"]).to_owned(),
        1..5 => {
            let class = pick(random, &["a", "b", ".", ".", "[ab]", r"\W"]);
            format!("{class}{}", pick(random, &["", "*", "*", "+", "{2,}", "?", "*?", "*+"]))
        }
        _ => {
            let open = pick(random, &["(", "(?=", "(?=", "(?!", "(?>"]);
            let quantifier = if open == "(" { pick(random, &["", "?", "*", "{2}"]) } else { "" };
            format!("{open}{}){quantifier}", pattern(random, depth - 1))
        }
    };
    (0..=random.below(3)).map(|_| term(random)).collect()
}

/// A look-ahead rules out the automaton, and a back-reference also the memoization.
#[test]
fn automaton_memoization_and_plain_backtracking_agree() {
    let mut random = Random(66);
    for _ in 0..10_000 {
        let body = format!("({})", pattern(&mut random, 2));
        let characters = ["a", "a", "a", "b", "b", " ", "é", "\n", "\u{301}"];
        let text: String = (0..random.below(10)).map(|_| pick(&mut random, &characters)).collect();
        let [automaton, memoized, plain] = ["()", "(?=)()", r"(?<z>)\k<z>"].map(|suffix| {
            evaluate(r#"[matches(t, p), replace(t, p, "[$1]")]"#, &text, &format!("{body}{suffix}"))
        });
        assert_eq!((&automaton, &memoized), (&plain, &plain), "{body} in {text:?}");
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
