//! Large models, and the limits of the search.

use skep_bpmn::limits::{DEADLOCK_PROCESS_STEPS_MAX, DEADLOCK_STEPS_MAX};

use super::*;

/// The chains for each number, which replaces `#`.
fn times(count: usize, chains: &str, separator: &str) -> String {
    (0..count).map(|it| chains.replace('#', &format!("_{it}"))).collect::<Vec<_>>().join(separator)
}

#[test]
fn wide_blocks_are_searched_to_their_end() {
    let late = boundary("late#", "a#", true, TIMER);
    let inner = event("subProcess", "sub#", &scope("start_9 -> a_9", "")).replace("_9", "#");
    for (branch, others) in [
        ("and -> a# -> b# -> join", ""),
        ("and -> xor# -> {x#} a# -> xor_0_0# -> join; xor# -> xor_0_0#", ""),
        ("and -> a# -> xor# -> {again#} a#; xor# -> join", ""),
        ("and -> a# -> join; late# -> handle -> terminate", late.as_str()),
        ("and -> sub# -> join", inner.as_str()),
        ("and -> or# -> {x#} a# -> or_0_0# -> join; or# -> {y#} or_0_0#", ""),
        ("or -> {x#} task# -> or2", ""),
        ("or -> {x#} a# -> xor# -> {y#} or2; xor# -> end#", ""),
    ] {
        let around = "start -> and -> or; or2 -> join";
        let around = if branch.starts_with("or") {
            format!("{around}; and -> join; or -> {{true}} or2")
        } else {
            "start -> and".to_owned()
        };
        let xml = model(&format!("{around}; {}", times(60, branch, ";")), &times(60, others, ""));
        assert_eq!(warnings(&xml), [], "{branch}");
    }
}

#[test]
fn one_bad_branch_of_a_wide_block_is_found() {
    let branches = times(60, "and -> xor# -> {x#} a# -> xor_0_0# -> join; xor# -> xor_0_0#", ";");
    assert_deadlock(
        &format!("start -> and; {branches}; xor_37 -> {{y}} end"),
        "",
        "`xor_37` does not take",
    );
    assert_deadlock(
        &format!("start -> or; {}", times(60, "or -> {x#} a# -> join", ";")),
        "",
        "a token waits",
    );
}

#[test]
fn the_one_run_in_which_all_branches_end_is_found() {
    let branches = times(60, "or -> {x#} a# -> xor# -> {y#} or2; xor# -> end#", ";");
    assert_deadlock(
        &format!("start -> and -> or; or2 -> join; and -> join; {branches}"),
        "",
        "none comes on `or2_join`",
    );
}

#[test]
fn the_steps_of_a_sequence_of_blocks_grow_with_its_length() {
    let steps = |count| {
        let blocks = times(
            count,
            "xor# -> and# -> a# -> join#; and# -> b# -> join#; xor# -> {x#} xor_0_0#; join# -> xor_0_0#",
            " -> ",
        );
        let mut check = DeadlockCheck::default();
        assert_eq!(check.warnings(&accepted(&model(&format!("start -> {blocks}"), ""))), []);
        check.steps()
    };
    assert!(steps(400) < 5 * steps(100));
}

#[test]
fn a_long_path_keeps_its_ends() {
    let chains =
        format!("start -> {} -> xor -> {{x}} join; xor -> b -> join", times(100, "task#", " -> "));
    assert_deadlock(
        &chains,
        "",
        "start -> task_0 -> task_1 -> task_2 -> task_3 -> ... -> task_78 ->",
    );
}

#[test]
fn a_search_that_is_cut_short_says_so_and_all_searches_share_a_limit() {
    // It is sound, but only because the same 2^40 combinations are chosen twice.
    let branches = times(40, "or -> {x#} a# -> join#; or2 -> {x#} b# -> join#", ";");
    let process = accepted(&model(&format!("start -> and -> or; and -> or2; {branches}"), ""));
    let mut check = DeadlockCheck::default();
    for round in 1..=6 {
        let warnings = check.warnings(&process);
        assert!(
            matches!(&warnings[..], [it] if it.element_id == "process" && it.reason.contains("cut short")),
            "{warnings:#?}"
        );
        assert!(check.steps() <= round * DEADLOCK_PROCESS_STEPS_MAX * 101 / 100);
    }
    assert_eq!(check.steps(), DEADLOCK_STEPS_MAX);
}

#[test]
fn a_process_without_a_parallel_join_takes_no_step() {
    let mut check = DeadlockCheck::default();
    check.warnings(&accepted(&model("start -> and -> a -> or; and -> b -> or", "")));
    assert_eq!(check.steps(), 0);
}
