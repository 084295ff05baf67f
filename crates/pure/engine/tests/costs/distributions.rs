//! A distribution that its receiver cannot apply stays pending, and blocks only those on the same topic.

use std::cell::Cell;

use skep_engine::{Engine, Outcome, RequestId};
use skep_protocol::*;

use crate::harness::world::World;
use crate::meter::{self, completions, run};

thread_local! {
    static IS_BROKEN: Cell<bool> = const { Cell::new(false) };
}

/// Makes the distribution of version 1 of the process `bad` exceed a log entry.
fn process(
    engine: &mut Engine,
    mut command: Command,
    request: Option<RequestId>,
    now_ms: i64,
    outcome: &mut Outcome,
) {
    if let Payload::Deployment(DeploymentIntent::Distribute, it) = &mut command.payload
        && IS_BROKEN.get()
        && it.processes.iter().any(|it| it.bpmn_process_id == "bad" && it.version == 1)
    {
        it.resources[0].content = bytes::Bytes::from_static(&[0; 15_000_000]);
    }
    engine.process(command, request, now_ms, outcome);
}

fn broken_world(setup: &str) -> World {
    let mut world = meter::world();
    world.processor = process;
    IS_BROKEN.set(true);
    let script = "deploy bad\n  start -> end one\ndeploy bad\n  start -> end two
deploy good\n  start -> catch wait signal=go -> end done\nadvance PT11S";
    run(&mut world, &format!("partitions 2\n{setup}\n{script}"), 0);
    world
}

/// The process versions of partition 2, in the order in which it got them.
fn deployed(world: &World) -> Vec<String> {
    let version = |record: &Record| match &record.payload {
        Payload::Process(ProcessIntent::Created, it) => {
            Some(format!("{} v{}", it.bpmn_process_id, it.version))
        }
        _ => None,
    };
    world.logs().nth(1).unwrap().iter().filter_map(version).collect()
}

fn output_of(world: &mut World, script: &str) -> String {
    world.loud();
    run(world, script, 0);
    let output = world.take_output().join("\n");
    world.hush();
    output
}

#[test]
fn unrelated_distributions_pass_and_related_ones_keep_their_order() {
    let mut world = broken_world("");
    run(&mut world, "create good partition=2\nrestart\neach broadcast go\nflush\nrestart", 200);
    assert_eq!((deployed(&world), completions(&world, "done")), (vec!["good v1".to_owned()], 1));
    let pending = output_of(&mut world, "distributions");
    assert!(pending.starts_with("1 to 2: 2 pending, the oldest DEPLOYMENT"), "{pending}");
    run(&mut world, "delete bad v2", 0);

    IS_BROKEN.set(false);
    run(&mut world, "advance PT6S\ncreate bad partition=2", 0);
    assert_eq!(deployed(&world), ["good v1", "bad v1", "bad v2"]);
    assert_eq!((completions(&world, "one"), completions(&world, "two")), (1, 0));
    assert_eq!(output_of(&mut world, "distributions"), "no distribution is pending");
    let mut tables = world.rows().into_keys().map(skep_engine::state::table_name);
    assert!(!tables.any(|table| table == "distributions_skipped"));
}

#[test]
fn only_a_deployment_that_was_applied_is_reported_as_on_all_partitions() {
    let mut world = broken_world("");
    let mut waits = |id: &str, end: &str| {
        let script = format!("deploy-everywhere {id}\n  start -> end {end}");
        output_of(&mut world, &script).contains("answer: none yet")
    };
    assert_eq!([waits("other", "e"), waits("bad", "two"), waits("bad", "e")], [false, true, true]);
}

#[test]
fn an_earlier_feature_level_skips_nothing() {
    let mut world = broken_world("features level=2");
    assert_eq!(deployed(&world), [""; 0]);
    run(&mut world, "features level=3\nadvance PT1S", 0);
    assert_eq!(deployed(&world), ["good v1"]);
}
