//! Gateways, loops, links and start events.

use super::*;

const ALTERNATIVES: &str = "start -> xor -> {x} a -> join -> end; xor -> b -> join";

#[test]
fn a_parallel_join_of_alternatives_is_reported_with_its_place_path_and_cause() {
    let xml = model(ALTERNATIVES, r#"<parallelGateway id="join" name="Both&#10;done"/>"#);
    let line = xml.lines().position(|it| it.contains("parallelGateway")).expect("it is there") + 1;
    let told: Vec<String> = warnings(&xml).iter().map(Violation::told).collect();
    let expected = format!(
        "element `join` \"Both done\" (line {line}, bpmn:parallelGateway): deadlock: this join can never fire. After \
         start -> xor -> a -> join, a token waits here forever: none comes on `b_join`, because `xor` does not take \
         `xor_b`. Merge alternative paths with an exclusive gateway, and optional ones with an inclusive gateway"
    );
    assert_eq!(told, [expected]);
}

#[test]
fn parsing_does_not_search() {
    assert_eq!(accepted(&model(ALTERNATIVES, "")).warnings, []);
}

#[test]
fn matching_gateways_are_sound() {
    assert_sound("start -> and -> a -> join -> end; and -> b -> join", "");
    assert_sound("start -> and -> xor -> {x} a -> xor2 -> join; xor -> xor2; and -> join", "");
    assert_sound("start -> and -> or -> {x} a -> or2 -> join; or -> {y} b -> or2; and -> join", "");
    assert_sound("start -> and -> xor -> {x} a -> or2 -> join; xor -> or2; and -> join", "");
}

#[test]
fn a_branch_that_may_end_or_is_optional_starves_a_parallel_join() {
    let ends = "start -> and -> a -> join; and -> xor -> {x} join; xor -> end";
    assert_deadlock(ends, "", "in some runs: after start -> and -> a -> join, a token");
    assert_deadlock("start -> or -> {x} a -> join; or -> {y} b -> join", "", "in some runs");
}

#[test]
fn an_event_based_gateway_takes_one_path() {
    let paid = event("intermediateCatchEvent", "paid", MESSAGE);
    assert_deadlock("start -> race -> timer -> join; race -> paid -> join", &paid, "never fire");
}

#[test]
fn a_timer_after_an_earlier_one_never_fires() {
    let chains = "start -> and -> a -> join; and -> race -> timer -> join; race -> other -> end";
    let other =
        |duration| event("intermediateCatchEvent", "other", &TIMER.replace("PT1H", duration));
    assert_sound(chains, &other("P1D"));
    assert_deadlock(chains, &other("PT1M"), "`race` does not take `race_timer`");
}

#[test]
fn a_surplus_token_stays() {
    let chains = "start -> and -> a -> xor -> join; and -> b -> xor; and -> c -> join";
    assert_deadlock(chains, "", "none comes on `c_join`");
}

#[test]
fn loops_around_and_inside_a_block_are_sound() {
    assert_sound(
        "start -> xor -> and -> a -> join -> c -> xor2 -> {again} xor; and -> b -> join; xor2 -> end",
        "",
    );
    assert_sound("start -> and -> a -> xor -> {again} a; xor -> join; and -> b -> join", "");
    assert_sound(
        "start -> a -> or -> {x} b -> or2 -> or3 -> {y} or4 -> xor -> {z} a; or -> {w} or2; or3 -> c -> or4; xor -> end",
        "",
    );
}

#[test]
fn a_loop_into_one_branch_or_into_the_join_deadlocks() {
    let into_branch = "start -> and -> a -> join -> xor -> {again} a; and -> b -> join; xor -> end";
    assert_deadlock(
        into_branch,
        "",
        "-> xor -> a -> join, a token waits here forever: none comes on `b_join`, because the join has",
    );
    assert_deadlock("start -> join -> a -> xor -> {again} join; xor -> end", "", "never fire");
}

#[test]
fn a_loop_that_starts_a_path_in_each_round_is_searched_to_its_end() {
    let chains = "start -> a -> and -> xor -> {again} a; xor -> end; and -> and2 -> b -> join; and2 -> c -> join";
    assert_sound(chains, "");
    let optional =
        "start -> a -> or -> {x} b -> or2 -> xor -> {again} a; or -> {y} c -> end; or -> or2";
    assert_sound(&format!("{optional}; xor -> and -> d -> join; and -> join"), "");
}

#[test]
fn an_endless_loop_beside_a_deadlock_does_not_hide_it() {
    let chains = ALTERNATIVES.replace("start ->", "start -> and -> poll -> timer -> poll; and ->");
    assert_deadlock(&chains, "", "never fire");
}

#[test]
fn inclusive_joins_that_wait_for_each_other_deadlock() {
    let chains = "start -> and -> or1 -> a -> xor1 -> {x} or2; xor1 -> end1; and -> or2 -> b -> xor2 -> {y} or1; xor2 -> end2";
    let warnings = warnings(&model(chains, ""));
    assert!(matches!(&warnings[..], [it] if it.reason.contains("waits too")), "{warnings:#?}");
    assert_eq!(warnings[0].construct, "bpmn:inclusiveGateway");
}

#[test]
fn only_the_first_of_consecutive_joins_is_reported() {
    let chains =
        "start -> and -> xor -> {x} a -> join -> join2; xor -> b -> join; and -> c -> join2";
    assert_deadlock(chains, "", "never fire");
}

#[test]
fn independent_deadlocks_are_all_reported() {
    let chains = "start -> and -> xor -> {x} a -> join; xor -> join; and -> xor2 -> {y} b -> join2; xor2 -> join2";
    let joins: Vec<String> =
        warnings(&model(chains, "")).into_iter().map(|it| it.element_id).collect();
    assert_eq!(joins, ["join", "join2"]);
}

#[test]
fn links_carry_their_token() {
    let link = r#"<linkEventDefinition name="on"/>"#;
    let links = event("intermediateThrowEvent", "away", link)
        + &event("intermediateCatchEvent", "there", link);
    assert_sound("start -> and -> a -> away; there -> join; and -> b -> join", &links);
    let chains = "start -> xor -> {x} away; there -> join; xor -> b -> join";
    assert_deadlock(chains, &links, "start -> xor -> away -> there -> join");
}

#[test]
fn each_start_event_starts_its_own_instance() {
    let ordered = event("startEvent", "ordered", MESSAGE);
    assert_deadlock(
        "start -> join; ordered -> join",
        &ordered,
        "no token of this run can get there",
    );
    assert_sound("start -> and -> a -> join; ordered -> end; and -> b -> join", &ordered);
    assert_deadlock(
        "start -> and -> a -> join; ordered -> b; and -> b -> join",
        &ordered,
        "after ordered -> b",
    );
}

#[test]
fn a_join_that_no_token_reaches_is_no_deadlock() {
    assert_sound("start -> end; a -> join; b -> join", "");
}

#[test]
fn boundary_events_of_tasks_take_or_add_a_token() {
    let late = |interrupts| boundary("late", "a", interrupts, TIMER);
    let chains = "start -> and -> a -> join; and -> b -> join; late -> end";
    assert_deadlock(chains, &late(true), "because `late` interrupts `a`");
    assert_sound(chains, &late(false));
    let merged = "start -> and -> a -> xor -> join; and -> b -> join; late -> xor";
    assert_sound(merged, &late(true));
    assert_deadlock(merged, &late(false), "none comes on `b_join`");
    assert_deadlock("start -> a -> join; late -> join", &late(false), "`late` does not occur");
    assert_deadlock("start -> a -> join; late -> join", &late(true), "never fire");
}

#[test]
fn an_inclusive_join_fires_again_for_a_non_interrupting_event() {
    let chains = "start -> and -> a -> or -> join; late -> or; and -> b -> join";
    assert_deadlock(chains, &boundary("late", "a", false, TIMER), "none comes on `b_join`");
    assert_sound(chains, &boundary("late", "a", true, TIMER));
}

#[test]
fn a_task_that_does_not_wait_is_not_interrupted() {
    let chains = "start -> and -> task -> join; and -> b -> join; late -> end";
    assert_sound(chains, &boundary("late", "task", true, TIMER));
}
