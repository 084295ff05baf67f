//! The table of warnings in `docs/reference/feel.md`.

use std::collections::BTreeMap;

use skep_feel::{Environment, Expression, Value};

#[test]
fn tests_for_absence_warn_of_a_missing_name_but_not_of_null() {
    let variables = BTreeMap::from([
        ("empty".to_owned(), Value::Null),
        ("order".to_owned(), Value::from_json(r#"{"id": 1}"#).unwrap()),
    ]);
    for idiom in ["is defined(X)", "X = null", "X != null", "get or else(X, 1)"] {
        for (operand, count) in [
            ("missing", 1),
            ("order.missing", 1),
            ("empty.id", 1),
            ("empty", 0),
            (r#"get value(order, "missing")"#, 0),
        ] {
            let expression = Expression::parse(&idiom.replace('X', operand)).unwrap();
            let evaluation = expression.evaluate(&variables, &Environment::at(0)).unwrap();
            let mut warnings = evaluation.warnings;
            assert_eq!(warnings.len(), count, "{}", expression.text());
            expression.remove_expected(&mut warnings);
            assert_eq!(warnings, [], "{}", expression.text());
        }
    }
}

#[test]
fn only_the_tested_operand_is_expected_to_be_missing() {
    for (text, left) in [
        ("null = missing", vec![]),
        ("[{a: 1}][note = null]", vec![]),
        ("for item in [{a: 1}] return is defined(item.note)", vec![]),
        ("get or else(missing, fallback)", vec!["fallback"]),
        ("if missing = null then missing else 1", vec!["missing"]),
        ("missing = 1", vec!["missing"]),
        ("is defined([1][index])", vec!["index"]),
    ] {
        let expression = Expression::parse(text).unwrap();
        let evaluation = expression.evaluate(&BTreeMap::new(), &Environment::at(0)).unwrap();
        let mut warnings = evaluation.warnings;
        expression.remove_expected(&mut warnings);
        let parts: Vec<&str> = warnings.iter().map(|it| &text[it.span.clone()]).collect();
        assert_eq!(parts, left, "{text}");
    }
}
