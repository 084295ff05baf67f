//! Sub-processes, and what removes a waiting token.

use super::*;

/// A branch that may go to `exit` in place of the join.
fn leaving(exit: &str) -> String {
    format!("start2 -> and -> a -> join; and -> b -> xor -> {{x}} join; xor -> {exit}")
}

const ALTERNATIVES: &str = "start2 -> xor -> {x} a -> join; xor -> b -> join";

fn sub(chains: &str) -> String {
    event("subProcess", "sub", &scope(chains, ""))
}

/// A sub-process in one branch of a parallel block.
const AROUND: &str = "start -> and9 -> sub -> join; and9 -> other -> join";

#[test]
fn a_terminate_or_error_end_event_removes_the_token() {
    assert_sound(&leaving("terminate"), "");
    assert_sound(&leaving("error"), "");
    assert_sound(
        "start -> sub; caught -> end",
        &(sub(&leaving("error")) + &boundary("caught", "sub", true, ERROR)),
    );
    assert_sound(&leaving("error"), &event_sub_process(true, ERROR, "trigger -> c"));
    assert_sound(&format!("{}; start2 -> timer -> terminate", leaving("end")), "");
}

#[test]
fn a_terminate_end_event_ends_only_its_scope() {
    assert_deadlock(&leaving("sub"), &sub("start -> terminate"), "in some runs");
    assert_sound(AROUND, &sub("start2 -> and -> a -> terminate; and -> b"));
}

#[test]
fn an_end_event_after_the_join_removes_nothing() {
    assert_deadlock(&format!("{}; join -> terminate", leaving("end")), "", "forever");
    assert_deadlock(
        "start -> sub -> terminate",
        &sub(ALTERNATIVES),
        "start -> sub -> start2 -> xor",
    );
}

#[test]
fn a_timer_that_interrupts_the_scope_removes_the_token() {
    let with = |interrupts| sub(ALTERNATIVES) + &boundary("late", "sub", interrupts, TIMER);
    assert_sound("start -> sub; late -> end", &with(true));
    assert_deadlock("start -> sub; late -> end", &with(false), "forever");
    assert_sound("start -> sub; late -> terminate", &with(false));
    assert_sound(ALTERNATIVES, &event_sub_process(true, TIMER, "trigger -> c"));
    assert_deadlock(
        ALTERNATIVES,
        &event_sub_process(false, TIMER, "trigger -> terminate"),
        "forever",
    );
    assert_sound(ALTERNATIVES, &event_sub_process(false, TIMER, "trigger -> error"));
}

#[test]
fn an_error_event_that_nothing_triggers_any_more_removes_nothing() {
    assert_deadlock(&leaving("end"), &event_sub_process(true, ERROR, "trigger -> c"), "forever");
}

#[test]
fn a_token_that_a_message_may_cancel_is_reported_only_at_a_join_that_never_fires() {
    let cancel = event_sub_process(true, MESSAGE, "trigger -> c");
    assert_sound(&leaving("end"), &cancel);
    assert_deadlock(ALTERNATIVES, &cancel, "until its scope is cancelled");
}

#[test]
fn a_signal_of_the_process_itself_removes_the_token() {
    let others =
        event_sub_process(true, SIGNAL, "trigger -> c") + &event("endEvent", "alarm", SIGNAL);
    assert_sound(&leaving("alarm"), &others);
}

#[test]
fn an_interrupted_sub_process_starves_the_join_after_it() {
    let chains = format!("{AROUND}; caught -> end");
    for (inside, definition) in [
        ("start2 -> a", TIMER),
        ("start2 -> a", MESSAGE),
        ("start2 -> a", ERROR),
        ("start2 -> xor -> {x} error; xor -> end2", ERROR),
        ("start2 -> escalate -> a", ESCALATION),
    ] {
        let others = sub(inside) + &boundary("caught", "sub", true, definition);
        assert_deadlock(&chains, &others, "`caught` interrupts `sub`");
    }
}

#[test]
fn an_event_that_cannot_occur_interrupts_nothing() {
    let chains = format!("{AROUND}; caught -> end");
    for (inside, definition) in
        [("start2 -> task", TIMER), ("start2 -> timer", ERROR), ("start2 -> a", ESCALATION)]
    {
        assert_sound(&chains, &(sub(inside) + &boundary("caught", "sub", true, definition)));
    }
    let inside = scope("start2 -> a; inner -> end2", &boundary("inner", "a", true, ERROR));
    assert_sound(
        &chains,
        &(event("subProcess", "sub", &inside) + &boundary("caught", "sub", true, ERROR)),
    );
}

#[test]
fn an_interruption_after_an_escalation_is_found() {
    let events =
        boundary("raised", "sub", false, ESCALATION) + &boundary("late", "sub", true, TIMER);
    let chains = "start -> sub -> join; raised -> join; late -> end";
    assert_deadlock(chains, &(sub("start2 -> escalate -> a") + &events), "`late` interrupts `sub`");
    assert_sound(chains, &(sub("start2 -> a -> escalate") + &events));
}

#[test]
fn an_interrupting_event_sub_process_completes_its_scope() {
    let inside = scope("start2 -> a", &event_sub_process(true, MESSAGE, "trigger -> c"));
    assert_sound(AROUND, &event("subProcess", "sub", &inside));
}

#[test]
fn a_deadlock_in_an_event_sub_process_is_found() {
    for interrupts in [true, false] {
        let handler =
            event_sub_process(interrupts, TIMER, &ALTERNATIVES.replace("start2", "trigger"));
        assert_deadlock("start -> work", &handler, "handler -> trigger -> xor -> a -> join");
    }
}

#[test]
fn a_deadlock_in_a_sub_process_is_not_reported_again_around_it() {
    assert_deadlock(&AROUND.replace("join", "join2"), &sub(ALTERNATIVES), "never fire");
}

#[test]
fn two_tokens_run_a_sub_process_twice() {
    let inside = sub("start2 -> and -> a -> join; and -> b -> join");
    assert_sound("start -> and9 -> c -> sub; and9 -> d -> sub", &inside);
}

#[test]
fn instances_of_a_multi_instance_sub_process_have_their_own_tokens() {
    let many = |collection: &str, completion: &str, chains: &str| {
        let items = extensions(&format!(
            r#"<z:loopCharacteristics inputCollection="={collection}" inputElement="item"/>"#
        ));
        let many = format!(
            "<multiInstanceLoopCharacteristics>{items}{completion}</multiInstanceLoopCharacteristics>"
        );
        event("subProcess", "sub", &(many + &scope(chains, "")))
    };
    assert_deadlock("start -> sub", &many("items", "", ALTERNATIVES), "never fire");
    assert_sound("start -> sub", &many("[]", "", ALTERNATIVES));
    assert_sound(AROUND, &many("items", "", "start2 -> a"));
    let chains = leaving("end").replace("{x}", "{item > 0}");
    assert_deadlock("start -> sub", &many("items", "", &chains), "in some runs");
    assert_sound("start -> sub", &many("[1, 2]", "", &chains));
    assert_sound(
        "start -> sub",
        &many("items", "<completionCondition>=done</completionCondition>", &chains),
    );
}

#[test]
fn an_ad_hoc_sub_process_can_still_activate_the_other_branch() {
    let ad_hoc = |chains| event("adHocSubProcess", "sub", &scope(chains, ""));
    assert_sound("start -> sub", &ad_hoc("a -> join -> c; b -> join"));
    assert_sound(AROUND, &ad_hoc("a; b -> c"));
    let inside = ad_hoc("tool -> xor -> {x} a -> join; xor -> b -> join; other");
    assert_deadlock("start -> sub", &inside, "sub -> tool -> xor -> a -> join");
}

#[test]
fn a_compensation_handler_is_searched() {
    let compensation = "<compensateEventDefinition/>";
    let others = [
        boundary("undo", "work", true, compensation),
        format!(
            r#"<subProcess id="sub" isForCompensation="true">{}</subProcess>"#,
            scope(ALTERNATIVES, "")
        ),
        r#"<association id="link" sourceRef="undo" targetRef="sub"/>"#.to_owned(),
        event("endEvent", "end", compensation),
    ];
    assert_deadlock("start -> work -> end", &others.concat(), "never fire");
}
