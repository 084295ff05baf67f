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
            assert_eq!(evaluation.warnings.len(), count, "{}", expression.text());
        }
    }
}
