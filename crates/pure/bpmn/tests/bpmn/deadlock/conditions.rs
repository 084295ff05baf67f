//! Paths that the conditions rule out.

use super::*;

/// A token for the join is made if `first` holds, and another is sent there if `second` does.
fn twice(first: &str, second: &str) -> String {
    format!(
        "start -> xor -> {{{first}}} and -> a -> join; and -> xor2; xor -> xor2;
        xor2 -> work -> xor3 -> {{{second}}} join; xor3 -> end"
    )
}

/// A branch leaves before the join unless the condition holds.
fn guarded(condition: &str) -> String {
    format!("start -> set -> and -> a -> join; and -> b -> xor -> {{{condition}}} join; xor -> end")
}

#[test]
fn equivalent_conditions_at_two_gateways_agree() {
    for (first, second) in [
        ("x", "x"),
        ("x", "x = true"),
        ("not(x)", "x = false"),
        ("order.total > 100", "not(order.total <= 100)"),
        ("n > 5", "n >= 6"),
        ("a < b", "b > a"),
        ("x and y", "not(not(y) or not(x))"),
        (r#"s in ("a", "b")"#, r#"s = "b" or s = "a""#),
        ("count(items) > 0", "count(items) != 0"),
        ("some it in items satisfies it.late", "some it in items  satisfies it.late"),
        ("x != null", "not(x = null)"),
    ] {
        assert_sound(&twice(first, second), "");
    }
}

#[test]
fn different_conditions_can_disagree() {
    for (first, second) in [
        ("x", "y"),
        ("x", "not(x)"),
        ("n > 5", "n > 10"),
        ("n > 0.5", "n > 0.6"),
        ("n in [1..3)", "n between 1 and 3"),
        (r#"s in ["a", "b"]"#, r#"s = "a""#),
        (r#"s in ("a", "b")"#, r#"s = "a""#),
        ("n > -1", "n > -2"),
        ("x and y", "x or y"),
        ("order.paid", "order.packed"),
        (r#"s = "a""#, r#"s != "b""#),
        (r#"list contains(l, "a")"#, r#"list contains(l, "b")"#),
    ] {
        assert_deadlock(&twice(first, second), "", "in some runs");
    }
}

#[test]
fn conditions_with_an_unknown_relation_are_no_warning() {
    assert_sound(&twice("count(items) > 0", "items != []"), "");
    assert_sound(&twice("is defined(x)", "x != null"), "");
    let chains = twice("total > 100", "large").replace("start ->", "start -> set ->");
    assert_sound(&chains, &script("set", "large", "total > 100"));
}

#[test]
fn constant_conditions_are_followed() {
    assert_sound(&guarded("true"), "");
    assert_sound(&guarded("1 < 2"), "");
    assert_sound(&guarded("x or not(x)"), "");
    assert_deadlock(&guarded("false"), "", "never fire");
    assert_sound("start -> or -> {true} a -> join; or -> {true} b -> join", "");
    assert_sound("start -> or -> {x} a -> join; or -> {x} b -> join", "");
}

#[test]
fn a_default_flow_after_exhaustive_conditions_is_not_taken() {
    let chains = |second| {
        format!(
            "start -> and -> a -> join; and -> xor -> {{n > 5}} b -> xor2 -> join; xor -> {{{second}}} xor2; xor -> end"
        )
    };
    assert_sound(&chains("n <= 5"), "");
    assert_deadlock(&chains("n < 5"), "", "in some runs");
}

#[test]
fn a_gateway_without_a_true_condition_is_an_incident_and_no_deadlock() {
    assert_sound("start -> and -> a -> join; and -> xor -> {x} join", "");
}

#[test]
fn constants_that_the_model_assigns_are_followed() {
    assert_sound(&guarded("x"), &script("set", "x", "true"));
    assert_deadlock(&guarded("x"), &script("set", "x", "false"), "`xor` does not take `xor_join`");
    assert_sound(&guarded("o.n > 1"), &script("set", "o", "{n: 2}"));
    assert_sound(&guarded("count(l) > 1"), &script("set", "l", "[1, 2]"));
    assert_deadlock(&guarded("x"), &script("set", "x", "n > 1"), "in some runs");
}

#[test]
fn an_output_mapping_between_two_gateways_changes_the_value() {
    let work = |target| {
        let mapping = format!(
            r#"<z:taskDefinition type="t"/><z:ioMapping><z:output source="=result" target="{target}"/></z:ioMapping>"#
        );
        event("serviceTask", "work", &extensions(&mapping))
    };
    assert_deadlock(&twice("x", "x"), &work("x"), "in some runs");
    assert_sound(&twice("x", "x"), &work("y"));
}

#[test]
fn a_write_in_a_parallel_branch_races_only_if_the_reader_can_wait() {
    let scripts = script("set", "x", "true") + &script("unset", "x", "false");
    let late_write = guarded("x").replace("a -> join", "a -> unset -> join");
    assert_deadlock(&late_write, &scripts, "in some runs");
    assert_sound(&late_write.replace("b -> xor", "task -> xor"), &scripts);
}

#[test]
fn the_variable_of_a_loop_changes_in_each_round() {
    let chains =
        "start -> set -> xor -> {done} xor2 -> {x} a -> join; xor -> work -> xor; xor2 -> join";
    assert_deadlock(chains, &script("set", "done", "false"), "set -> xor -> work -> xor -> xor2");
}

#[test]
fn other_variables_keep_their_values_in_a_loop() {
    let chains =
        twice("x", "x").replace("work -> xor3", "work -> xor4 -> {again} work; xor4 -> xor3");
    assert_sound(&chains, "");
}

#[test]
fn a_condition_holds_in_a_sub_process_unless_a_local_variable_hides_it() {
    let inside = scope("start2 -> and -> a -> join; and -> xor2 -> {x} join; xor2 -> end2", "");
    let chains = "start -> xor -> {x} sub; xor -> end";
    assert_sound(chains, &event("subProcess", "sub", &inside));
    let input = extensions(r#"<z:ioMapping><z:input source="=y" target="x"/></z:ioMapping>"#);
    assert_deadlock(chains, &event("subProcess", "sub", &(input + &inside)), "in some runs");
}
