//! Large instances, and the limits of one command.

use skep_protocol::{IncidentIntent, Payload};

use crate::meter::{self, Cost, completions, excess, run, total};

fn measure(script: &str, size: usize) -> Cost {
    let mut world = meter::world();
    run(&mut world, script, size);
    assert!(completions(&world, "done") > 0, "{script}");
    total(meter::take().values().flatten())
}

#[test]
fn ten_times_the_size_costs_ten_times_as_much() {
    let shapes =
        include_str!("shapes.txt").split("\n## ").skip(1).filter_map(|it| it.split_once('\n'));
    let excess =
        Vec::from_iter(shapes.flat_map(|(name, script)| {
            excess(name, measure(script, 120), measure(script, 1_200), 15)
        }));
    assert!(excess.is_empty(), "{excess:#?}");
}

#[test]
fn a_small_output_collection_is_not_written_for_each_result() {
    let script = "deploy p\n  start -> task t each(for i in 1..$N return i) collect=all element(text) -> end done";
    let script = format!("{script}\ncreate p {{\"text\":\"{}\"}}", "x".repeat(5_000));
    assert_eq!(excess("100 results", measure(&script, 101), measure(&script, 100), 2), [""; 0]);
}

/// Parallel jobs with results of a size.
fn collecting(bytes: usize) -> String {
    let model = "deploy p\n  start -> service w each(for i in 1..$N return i) collect=all element(r) -> end done";
    format!("{model}\ncreate p\neach complete w#$I {{\"r\":\"{}\"}}", "x".repeat(bytes))
}

#[test]
fn a_large_output_collection_is_not_written_for_each_job() {
    let script = collecting(50_000);
    assert_eq!(excess("100 results", measure(&script, 101), measure(&script, 100), 3), [""; 0]);
}

#[test]
fn an_oversized_output_collection_is_an_incident_that_a_modification_repairs() {
    let mut world = meter::world();
    run(&mut world, &collecting(500_000), 40);
    let names_activity = |payload: &Payload| matches!(payload, Payload::Incident(_, it) if it.element_id == "w" && it.error_message.starts_with("Element 'w' cannot"));
    assert_eq!(world.logs().flatten().filter(|it| names_activity(&it.payload)).count(), 1);
    run(&mut world, "modify p move=w:done", 0);
    assert_eq!(completions(&world, "p"), 1);
    let mut tables = world.rows().into_keys().map(skep_engine::state::table_name);
    assert_eq!(tables.find(|it| ["incidents", "batches"].contains(it)), None);
}

#[test]
fn an_expression_sees_the_update_of_a_large_variable() {
    let mut world = meter::world();
    let script = r#"deploy p
  start -> service w in(seen=list[1]) -> xor x
  x ->(list[1] = 2) end done
  x ->(list[1] = 1) end stale
create p {"list":[<<1>>]}
complete w {"list":[<<2>>]}"#;
    run(&mut world, script, 5_000);
    assert_eq!(completions(&world, "done"), 1);
}

#[test]
fn a_subscriber_that_fails_blocks_neither_the_others_nor_later_distributions() {
    let mut world = meter::world();
    let script = r#"partitions 2
deploy p
  start -> catch wait signal=go -> script grow expr([t, t, t, t, t]) result=r -> end done
create p {"t":"LARGE"} partition=2
each create p {"t":""} partition=2
broadcast go
deploy q
  start -> end
create q partition=2"#;
    run(&mut world, &script.replace("LARGE", &"x".repeat(3_000_000)), 20);
    let incidents = world
        .logs()
        .flatten()
        .filter(|it| matches!(it.payload, Payload::Incident(IncidentIntent::Created, _)));
    assert_eq!((incidents.count(), completions(&world, "done")), (1, 20));
    run(&mut world, r#"resolve incident {"t":""}"#, 0);
    assert_eq!(completions(&world, "done"), 21);
}

#[test]
fn a_request_that_reads_too_many_rows_is_rejected_whole() {
    let mut world = meter::world();
    run(
        &mut world,
        "deploy p
  start -> sub s each(for i in 1..$N return i) -> service w
  in s: start b -> service first -> service one
create p
complete first",
        2_000,
    );
    let before = world.rows();
    world.loud();
    run(&mut world, "modify p move=<<one:w>>", 2_000);
    assert!(world.take_output().concat().contains("read at most 5000000 rows"));
    assert_eq!(world.rows(), before);
}

#[test]
fn a_cancelled_activity_ends_with_all_results_in_its_output_collection() {
    let mut world = meter::world();
    let script = format!(
        r#"deploy p
  start -> service w each(for i in 1..10 return i) collect=all element(r)
create p
each complete w#$I {{"r":"{}"}}
cancel p"#,
        "x".repeat(40_000)
    );
    run(&mut world, &script, 7);
    let size = |record: &skep_protocol::Record| match &record.payload {
        Payload::Variable(_, it) if it.name == "all" => Some(it.value.len()),
        _ => None,
    };
    assert_eq!(world.logs().flatten().filter_map(size).last().unwrap() / 40_000, 7);
}
