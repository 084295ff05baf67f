use std::collections::BTreeMap;

use super::*;
use crate::{Environment, Value};

/// The results are those of Operaton's JUEL. `cargo xtask operaton-test --only expressions` compares random ones.
#[test]
fn a_translation_has_the_result_of_its_juel() {
    for (juel, cases) in [
        ("${!empty x && x}", &[("null", "false"), ("false", "false"), ("true", "true")][..]),
        ("${empty x}", &[("\"\"", "true"), ("[]", "true"), ("{}", "true"), ("0", "false")]),
        ("${!x}", &[("null", "true"), ("false", "true"), ("true", "false")]),
        ("${x > 5}", &[("null", "false"), ("5", "false"), ("5.5", "true")]),
        ("${!(x > 5)}", &[("null", "true"), ("6", "false")]),
        ("${x.a <= x.b}", &[("{}", "true"), (r#"{"a":1}"#, "false"), (r#"{"a":1,"b":1}"#, "true")]),
        ("${x == 'true'}", &[("true", "true"), ("\"true\"", "true"), ("null", "false")]),
        ("${x != '1'}", &[("1", "false"), ("\"2\"", "true"), ("null", "true")]),
        ("${x + 1}", &[("null", "1"), ("2", "3")]),
        ("${x % 3}", &[("-7", "-1"), ("7", "1")]),
        ("${2 * (x - 1) - -x}", &[("3", "7")]),
        ("${(x ? 1 : 2) + 1}", &[("null", "3"), ("true", "2")]),
        ("${x == 1 == true}", &[("1", "true"), ("2", "false")]),
        ("${x.size() > 0}", &[("null", "false"), ("[]", "false"), ("[1]", "true")]),
        ("${x.size()}", &[("{}", "0"), (r#"{"a":1}"#, "1")]),
        ("${x.matches('a|b+')}", &[("\"bb\"", "true"), ("\"ab\"", "false")]),
        (
            "${x.contains('b')}",
            &[("\"abc\"", "true"), (r#"["abc"]"#, "false"), (r#"["b"]"#, "true")],
        ),
        ("${!x.isEmpty()}", &[("\"\"", "false"), ("[1]", "true")]),
        ("${x[0]['a-b']}", &[(r#"[{"a-b":7}]"#, "7"), ("[]", "null")]),
        ("${x.prop('in').stringValue()}", &[(r#"{"in":"a"}"#, "\"a\"")]),
        ("${x == 'it\\'s \"a\\\\b\"'}", &[(r#""it's \"a\\b\"""#, "true")]),
        ("a-${x}#{'}'}", &[("null", "\"a-}\""), ("7", "\"a-7}\""), ("\"b\"", "\"a-b}\"")]),
        ("${loopCounter * x}", &[("3", "0")]),
    ] {
        let feel = from_juel(juel).unwrap_or_else(|| panic!("{juel}"));
        for (x, expected) in cases {
            let variables = [("x", *x), ("loopCounter", "1")]
                .map(|(name, json)| (name.to_owned(), Value::from_json(json).unwrap()));
            let expression = Expression::parse(&feel).unwrap();
            let result = expression.evaluate(&BTreeMap::from(variables), &Environment::at(0));
            assert_eq!(result.unwrap().value.to_json(), *expected, "{juel} is {feel}; x = {x}");
        }
    }
}

#[test]
fn translations_are_readable() {
    for (theirs, feel) in [
        ("#{ n }", "n"),
        ("${amount > 100 && !vip}", "amount != null and amount > 100 and vip != true"),
        ("${country eq 'DE' or not (a == 1)}", "country = \"DE\" or not(a = 1)"),
        ("${!status.equals('paid')}", "not(status = \"paid\")"),
        ("${execution.getVariable('order-id')}", "`order-id`"),
        ("${execution.processBusinessKey}", "camunda.processInstance.businessId"),
        ("${nrOfCompletedInstances >= 2}", "numberOfCompletedInstances >= 2"),
        ("${dateTime().plusWeeks(1).toDate()}", "now() + duration(\"P7D\")"),
        ("done === true || late", "done = true or late"),
        ("country == 'DE'", "country = \"DE\""),
        ("!(a) && (b || c)", "not(a) and (b or c)"),
        ("x % 2 == 0", "modulo(x, 2) = 0"),
        ("ok ? 'yes' : 'no'", "if ok then \"yes\" else \"no\""),
        ("country = “DE” and n ≥ –5", "country = \"DE\" and n >= -5"),
    ] {
        assert_eq!(to_feel(theirs).as_deref(), Some(feel), "{theirs}");
    }
}

#[test]
fn feel_and_ambiguous_text_have_no_translation() {
    let deep = format!("!{}a", "(".repeat(10_000));
    let exponential = format!("${{a{}}}", " % b".repeat(400));
    for text in [
        "n",
        "a > 1 and b",
        "",
        "${",
        "${bean.check(order)}",
        "${order.getTotal()}",
        "${execution}",
        "${execution.currentActivityId}",
        "${n.equals(5)}",
        "${list[i]}",
        "${'a' + b}",
        "${due < now()}",
        "now() == 3",
        "${a}-${b}",
        "a ==",
        "${a, b}",
        "'a\\nb'",
        &deep,
        &exponential,
        &"!".repeat(1_900),
    ] {
        assert_eq!(to_feel(text), None, "{text}");
    }
    for template in ["${a", "\\${a}", "at ${now()}", "a ${bean.run()}"] {
        assert_eq!(from_juel(template), None, "{template}");
    }
}

#[test]
fn cells_of_decision_tables_are_translated() {
    for (theirs, feel) in [
        ("== \"big\"", "\"big\""),
        ("'big'", "\"big\""),
        ("„big“", "\"big\""),
        ("!= 5", "not(5)"),
        ("${n}", "n"),
    ] {
        assert_eq!(to_unary_tests(theirs).as_deref(), Some(feel), "{theirs}");
    }
    assert_eq!(to_unary_tests("> 5"), None);
}
