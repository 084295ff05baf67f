//! The charge of an evaluation depends only on the expression and its input, and follows the work.

use std::collections::BTreeMap;

use skep_feel::{Budget, Environment, EvaluationError, Expression, Session, Value};
use skep_random::cached;
use skep_random::feel::choices::{Choices, Random};
use skep_random::feel::{expressions, values};

type Variables = BTreeMap<String, Value>;

/// Variables in MessagePack, as the engine has them.
fn packed(json: &str) -> Variables {
    let document = Value::from_json(json).unwrap();
    let entries = document.as_context().unwrap().entries().iter();
    entries
        .map(|(name, it)| (name.to_string(), Value::from_msgpack(&it.to_msgpack()).unwrap()))
        .collect()
}

fn run(
    expression: &Expression,
    variables: &Variables,
    budget: Budget,
) -> (Result<Value, EvaluationError>, u64) {
    let environment = Environment { budget, ..Environment::at(0) };
    let mut session = Session::new(&environment);
    (expression.evaluate_in(variables, &mut session), session.steps_spent())
}

fn steps(text: &str, variables: &Variables) -> u64 {
    let (value, steps) = run(&Expression::parse(text).unwrap(), variables, Budget::default());
    assert!(!value.unwrap().is_null(), "{text}");
    steps
}

fn decode_all(value: &Value) {
    match value {
        Value::List(list) => list.as_slice().iter().for_each(decode_all),
        Value::Context(context) => context.entries().iter().for_each(|it| decode_all(&it.1)),
        _ => {}
    }
}

/// Cold, after each of some evaluations, and with all values decoded.
fn assert_same_charge(expression: &Expression, variables: &Variables, repetitions: usize) {
    let budget = Budget { steps_max: 50_000, bytes_max: 1024 * 1024, ..Budget::default() };
    let outcome = || format!("{:?}", run(expression, variables, budget));
    let cold = outcome();
    for _ in 0..repetitions {
        assert_eq!(outcome(), cold, "{}", expression.text());
    }
    variables.values().for_each(decode_all);
    assert_eq!(outcome(), cold, "{}", expression.text());
}

#[test]
fn patterns_and_large_variables_cost_the_same_cold_and_warm() {
    for text in cached::EXPRESSIONS {
        let variables = packed(&cached::variables());
        assert_same_charge(&Expression::parse(text).unwrap(), &variables, 6);
        steps(text, &variables);
    }
}

#[test]
fn random_expressions_cost_the_same_cold_and_warm() {
    let mut random = Random(104);
    let record = format!(r#"{{"a": 1, "b": "{}", "c": [1, 2]}}"#, "x".repeat(150));
    let records = format!("[{}]", [&*record; 6].join(", "));
    let large =
        packed(&format!(r#"{{"list": {records}, "context": {{"a": {records}, "b": {record}}}}}"#));
    for _ in 0..3_000 {
        let bytes = random.bytes(200);
        let choices = &mut Choices::new(&bytes);
        let Ok(expression) = Expression::parse(&expressions::expression(choices)) else { continue };
        let names: Vec<&str> = expression.variables().iter().map(|name| &**name).collect();
        let mut variables = Variables::new();
        for (name, value) in values::variables(choices, &names) {
            let value = large.values().nth(random.below(4)).unwrap_or(&value);
            variables.extend(Value::from_msgpack(&value.to_msgpack()).map(|it| (name, it)));
        }
        assert_same_charge(&expression, &variables, 1);
    }
}

#[test]
fn only_a_dynamic_pattern_is_charged_for_compiling_and_only_once() {
    let variables = packed(r#"{"t": "Zoë Müller", "p": "^[\\p{L}\\p{N} .,-]{1,255}$"}"#);
    assert!(steps(r#"matches(t, "^[\p{L}\p{N} .,-]{1,255}$")"#, &variables) < 20);
    let once = steps("matches(t, p)", &variables);
    assert!(once > 1_000 && steps("for i in 1..20 return matches(t, p)", &variables) < 2 * once);
}

#[test]
fn linear_work_has_a_linear_charge() {
    let input = |rows: usize| {
        let page = "<tr><td>12</td><td>x</td></tr> ".repeat(rows);
        let items = vec![r#"{"price": 1}"#; rows].join(", ");
        packed(&format!(r#"{{"page": "{page}", "order": {{"items": [{items}]}}}}"#))
    };
    let (small, large) = (input(500), input(4_000));
    for text in [
        r#"replace(page, "<[^>]*>", "")"#,
        r#"replace(page, "(?s)<td>(.*?)</td>", "$1")"#,
        r#"split(page, "\s+")"#,
        r#"extract(page, "(?<=<td>)\d+")"#,
        r#"extract(page, "\w+@\w+")"#,
        "for i in 1..count(order.items) return order.items[i].price",
    ] {
        // A quadratic charge would be 64 times as high. Only the large text may pay for an automaton.
        let (small, large) = (steps(text, &small), steps(text, &large));
        assert!(large <= 20 * small, "{text}: {small} and {large}");
    }
}

#[test]
fn temporary_values_count_only_while_they_exist() {
    let budget = Budget { bytes_max: 64 * 1024, ..Budget::default() };
    let variables = packed(&format!(r#"{{"text": "{}"}}"#, "x".repeat(10_000)));
    let evaluate = |text: &str| run(&Expression::parse(text).unwrap(), &variables, budget).0;
    assert!(evaluate("for i in 1..100 return string length(text + text)").is_ok());
    for kept in ["text + text", "[text + text]", "{a: text + text}.a"] {
        let result = evaluate(&format!("count(for i in 1..100 return {kept})"));
        assert_eq!(result, Err(EvaluationError::BytesExceeded(budget.bytes_max)), "{kept}");
    }
}

#[test]
fn a_large_element_is_decoded_once() {
    let inner = format!("[{}]", vec!["1"; 1_000].join(", "));
    let variables = packed(&format!(r#"{{"list": [1, {inner}, 2], "context": {{"a": {inner}}}}}"#));
    let (list, context) =
        (variables["list"].as_list().unwrap(), variables["context"].as_context().unwrap());
    let address = |value: Option<Value>| value.unwrap().as_list().unwrap().as_slice().as_ptr();
    let (iterated, entry) = (list.iter().nth(1), context.get("a"));
    assert_eq!(address(iterated.clone()), address(list.get(1)));
    assert_eq!(address(entry.clone()), address(context.get("a")));
}

#[test]
fn any_number_of_constant_patterns_parse_and_are_not_charged() {
    let calls = (0..1_000)
        .map(|number| format!(r#"matches(t, "^[\p{{L}}\p{{N}} .,-]{{1,255}}{number}$")"#));
    let text = format!("[{}]", calls.collect::<Vec<_>>().join(", "));
    assert!(steps(&text, &packed(r#"{"t": "Zoë 7"}"#)) < 20_000);
    // Only their evaluation fails or gives null.
    assert!(Expression::parse(r#"[matches(t, "\X"), matches(t, "(")]"#).is_ok());
}

#[test]
fn a_warning_after_the_last_step_is_charged_in_full() {
    let (expression, variables) = (Expression::parse("1 + true").unwrap(), Variables::new());
    let (value, steps) = run(&expression, &variables, Budget::default());
    assert!(value.unwrap().is_null());
    let outcomes = (0..=steps)
        .map(|steps_max| run(&expression, &variables, Budget { steps_max, ..Budget::default() }));
    let charges = Vec::from_iter(outcomes.filter(|(value, _)| value.is_ok()).map(|(_, it)| it));
    assert!(charges.len() > 1 && charges.iter().all(|it| *it == steps), "{charges:?}");
}
