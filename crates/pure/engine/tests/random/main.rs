//! Random models, random paths, and after every step: what was processed, what replay gives and what
//! the records say are the same.
#![allow(clippy::unwrap_used, reason = "a test: what must not fail says so by panicking")]

mod backup;
mod business_ids;
mod change;
mod compared;
mod explore;
mod invariants;
mod messages;
mod network;
mod oracle;
mod path;
#[path = "../harness/store.rs"]
mod store;
mod tenants;

use std::panic::{AssertUnwindSafe, catch_unwind};

use skep_protocol::{Record, RecordType};

use compared::Compared;
use path::Work;

/// A small share of `cargo run --release -p skep-engine --example random_models`.
#[test]
fn a_share_of_all_models() {
    let mut work = Work::default();
    for model in 0..50 {
        if let Some(failure) = explore::run_model(model, 3, &mut work).first() {
            panic!("{failure}");
        }
    }
    assert!(work.instances() > 100, "paths create instances");
    assert!(work.records() > 10_000, "paths do something");
}

/// An applier that ignores one event of a path: what was written tells so at the same command as all that there is.
#[test]
fn a_broken_applier_is_found_at_its_command() {
    let model = skep_random::Model::new(2);
    let (mut found, mut silent) = (0, 0);
    for seed in 0..12 {
        let log = path::walk(&model, seed, false, &mut String::new()).network.nodes.remove(0).log;
        for event in
            (0..log.len()).filter(|at| log[*at].record_type == RecordType::Event).step_by(9)
        {
            match is_found_without(&log, event) {
                Some(true) => found += 1,
                Some(false) => silent += 1,
                // Replay stops at what does not fit.
                None => {}
            }
        }
    }
    assert!(found > 20 && found > silent, "{found} were found, {silent} change nothing");
}

fn is_found_without(log: &[Record], event: usize) -> Option<bool> {
    let begins = |at: &usize| log[*at].source_position == 0;
    let begin = (0..=event).rfind(begins).expect("events follow a command");
    let end = (event + 1..log.len()).find(begins).unwrap_or(log.len());
    let [mut right, mut wrong] = [(); 2].map(|()| network::engine_without_store());
    let mut compared = Compared::new(&mut right, &mut wrong);
    for engine in [&mut right, &mut wrong] {
        engine.replay(&log[..begin]).expect("it was replayed before");
    }
    compared.written(&mut right, &mut wrong, "what was before");
    right.replay(&log[begin..end]).expect("it was replayed before");
    let mut records = log[begin..end].to_vec();
    records[event - begin].record_type = RecordType::Command;
    wrong.replay(&records).ok()?;
    let differs = right.dump() != wrong.dump();
    let compare = AssertUnwindSafe(|| compared.written(&mut right, &mut wrong, "replay"));
    assert_eq!(catch_unwind(compare).is_err(), differs, "without {:?}", log[event]);
    Some(differs)
}

/// A share of `random_models --oracle`.
#[test]
fn the_engine_does_what_blocks_mean() {
    let mut work = oracle::Work::default();
    for model in 0..150 {
        work.add(oracle::run(model, 0..3, false));
    }
    assert!(work.ended > work.paths / 2 && work.completed > 10 * work.paths, "{work:?}");
}

/// A share of `random_models --unchanged`.
#[test]
fn suspension_migration_and_resolved_failures_leave_the_outcome_unchanged() {
    let mut work = invariants::unchanged::Work::default();
    for model in 14..26 {
        invariants::unchanged::run(model, 0, false, &mut work);
    }
    let counts = [work.held, work.migrations, work.failed_jobs, work.failed_expressions];
    assert!(counts.iter().all(|count| *count > 30) && work.retries > 0, "{work:?}");
    assert!(work.steps > 50 * work.inconclusive, "{work:?}");
}

/// A share of `random_models --import`.
#[test]
fn an_export_and_an_import_leave_the_outcome_unchanged() {
    let mut work = invariants::unchanged::round_trip::Work::default();
    for model in 0..60 {
        (0..3)
            .for_each(|path| invariants::unchanged::round_trip::run(model, path, false, &mut work));
    }
    assert!(work.moved > 60 && work.moved > 5 * work.blocked, "{work:?}");
    assert!(work.parts.values().filter(|count| **count > 0).count() >= 9, "{work:?}");
    assert!(work.accepted_mutations > 50 && work.rejected_mutations > 50, "{work:?}");
}

#[test]
fn messages_reach_each_process_once_over_a_bad_network() {
    let correlated: u64 = (0..60).map(|seed| messages::run(seed, false)).sum();
    assert!(correlated > 60, "messages are correlated");
}

#[test]
fn business_ids_are_unique_across_partitions_over_a_bad_network() {
    let queued: u64 = (0..40).map(business_ids::run).sum();
    assert!(queued > 40, "claims compete");
}

#[test]
fn a_tenant_has_the_outcome_that_it_has_alone() {
    let events: usize = (0..24).map(tenants::run).sum();
    assert!(events > 20_000, "only {events} events were compared");
}

/// Exactly the run of `SKEP_MESSAGES_SEED`.
#[test]
#[allow(clippy::disallowed_methods, reason = "a test is configured by its environment only")]
fn one_run_of_messages() {
    let Ok(seed) = std::env::var("SKEP_MESSAGES_SEED") else { return };
    messages::run(seed.parse().expect("SKEP_MESSAGES_SEED is a number"), true);
}

#[test]
fn every_generated_model_is_accepted() {
    for seed in 0..100 {
        for (id, files) in &skep_random::Model::new(seed).processes {
            for file in files {
                if let Err(violations) = skep_bpmn::parse(file) {
                    panic!("{id} of model {seed} is refused: {violations:?}\n{file}");
                }
            }
        }
    }
}

/// Exactly the path of `SKEP_RANDOM_SEED`.
#[test]
#[allow(clippy::disallowed_methods, reason = "a test is configured by its environment only")]
fn one_seed() {
    let Ok(seed) = std::env::var("SKEP_RANDOM_SEED") else { return };
    if let Err(failure) = explore::run(seed.parse().expect("SKEP_RANDOM_SEED is a number")) {
        panic!("{failure}");
    }
}
