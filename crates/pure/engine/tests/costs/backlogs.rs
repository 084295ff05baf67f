//! A subscription gets any number of messages once and in order, in bounded commands.

use skep_protocol::*;

use crate::harness::world::World;
use crate::meter::{self, completions, run};

const MODEL: &str = r#"
  start -> service hold
  boundary told on=hold message=go key("k") non-interrupting -> end done"#;

/// The partition of the messages, and the other one.
fn partitions() -> [u32; 2] {
    let own = key::partition_of_correlation_key("k", 2);
    [own, 3 - own]
}

/// `$P` is the partition of the instances. Nothing of the backlog may remain.
fn play(partition: u32, size: usize, script: &str) -> World {
    let mut world = meter::world();
    let script = script.replace("$P", &partition.to_string());
    run(
        &mut world,
        &format!("partitions 2\ndeploy p{MODEL}\ndeploy q{MODEL}\n{script}\nadvance P1D\nrestart"),
        size,
    );
    let tables = Vec::from_iter(world.rows().into_keys().map(skep_engine::state::table_name));
    for table in [
        "messages",
        "message_backlogs",
        "messages_postponed",
        "message_ids",
        "batches_held",
        "step_backlogs",
        "batches",
    ] {
        assert!(!tables.contains(&table), "{table}");
    }
    world
}

fn assert_once_in_order(world: &World, count: usize) {
    let keys = Vec::from_iter(world.logs().flatten().filter_map(|record| match &record.payload {
        Payload::ProcessMessageSubscription(ProcessMessageSubscriptionIntent::Correlated, it) => {
            Some(it.message_key)
        }
        _ => None,
    }));
    assert_eq!((keys.len(), completions(world, "done")), (count, count));
    assert!(keys.is_sorted_by(|one, next| one < next));
}

#[test]
fn the_largest_command_does_not_grow_with_the_buffer() {
    for partition in partitions() {
        let [small, large] = [250, 2_500].map(|size| {
            assert_once_in_order(
                &play(partition, size, "each publish go key=k ttl=PT1H\ncreate p partition=$P"),
                size,
            );
            let costs = meter::take();
            std::array::from_fn(|at| costs.values().flatten().map(|it| it[at]).max().unwrap())
        });
        assert_eq!(meter::excess("a command", small, large, 2), [""; 0]);
    }
}

#[test]
fn a_backlog_has_only_the_messages_for_its_business_id() {
    let publish = |id: &str| format!("each publish go key=k ttl=PT1H {id}\n");
    let buffer = ["business=own", "business=other", "", "business=own"].map(publish).concat();
    for partition in partitions() {
        let script = format!("{buffer}create p partition=$P business=own");
        assert_once_in_order(&play(partition, 130, &script), 3 * 130);
    }
}

#[test]
fn large_messages_need_not_fit_one_entry_together() {
    let publish = |bytes| format!(r#"publish go key=k ttl=PT1H {{"v":"{}"}}"#, "x".repeat(bytes));
    let script = format!(
        "repeat 10 {0}\n{1}\n{0}\ncreate p partition=$P",
        publish(500_000),
        publish(3_900_000)
    );
    let handler = "deploy p\n  start -> service hold\n  on-event e\n  in e: start s message=go key(\"k\") non-interrupting -> end done\n";
    let [own, other] = partitions();
    for (partition, model) in [(own, ""), (other, ""), (other, handler), (own, handler)] {
        assert_once_in_order(&play(partition, 0, &format!("{model}{script}")), 12);
    }
}

/// Handlers that evaluate an expression for each message: at a boundary, and in an event sub-process.
fn mapping_handlers(expression: &str) -> [String; 2] {
    let (main, event) =
        ("deploy p\n  start -> service hold", r#"message=go key("k") non-interrupting"#);
    [
        format!("{main}\n  boundary told on=hold {event} out(copy={expression}) -> end done"),
        format!("{main}\n  on-event e in(copy={expression})\n  in e: start s {event} -> end done"),
    ]
}

#[test]
fn the_mappings_of_a_window_need_not_fit_one_entry_together() {
    let text = "x".repeat(300_000);
    for model in mapping_handlers("[n, text]") {
        let script = format!(
            "{model}\neach publish go key=k ttl=PT1H {{\"n\":$I}}\ncreate p partition=$P {{\"text\":\"{text}\"}}"
        );
        assert_once_in_order(&play(partitions()[0], 130, &script), 130);
    }
}

#[test]
fn a_small_message_does_not_overtake_a_large_one() {
    let text = "x".repeat(1_200_000);
    for (model, partition) in
        mapping_handlers("n").iter().flat_map(|it| partitions().map(|p| (it, p)))
    {
        let script = format!(
            r#"{model}
create p partition=$P {{"n":0}}
hold-due
publish go key=k {{"n":1,"text":"{text}"}}
publish go key=k {{"n":2}}
run-due"#
        );
        let world = play(partition, 0, &script);
        let values = world.logs().flatten().filter_map(|record| match &record.payload {
            Payload::Variable(_, it) if it.name == "n" => Some(it.value[0]),
            _ => None,
        });
        assert_eq!(Vec::from_iter(values), [0, 1, 2]);
    }
}

#[test]
fn a_backlog_waits_behind_the_incident_of_an_undeliverable_message() {
    let text = "x".repeat(3_000_000);
    for model in mapping_handlers("[t, t, t, t, t]") {
        let script = format!(
            r#"{model}
each publish go key=k ttl=PT1H
hold-due
create p partition=$P {{"t":""}}
set-variables p {{"t":"{text}"}}
run-due
advance PT2H
restart
resolve incident
resolve incident#2 {{"t":""}}"#
        );
        assert_once_in_order(&play(partitions()[0], 400, &script), 400);
    }
}

#[test]
fn process_events_keep_variables_that_fit() {
    let script =
        format!("create p partition=$P\npublish go key=k {{\"v\":\"{}\"}}", "x".repeat(3_400_000));
    let world = play(partitions()[1], 0, &script);
    let is_whole = |record: &&Record| matches!(&record.payload, Payload::ProcessEvent(_, it) if it.variables.len() > 3_400_000);
    assert_eq!(world.logs().flatten().filter(is_whole).count(), 2);
}

#[test]
fn nothing_expires_while_the_partition_of_the_instance_is_down() {
    let script = "create p partition=$P\ncut-off $P\neach publish go key=k id=same\nadvance PT1M\nflush\nrestart\nreconnect $P";
    assert_once_in_order(&play(partitions()[1], 300, script), 300);
}

#[test]
fn new_messages_and_a_migration_keep_the_order() {
    let script = "each publish go key=k ttl=PT1H\nhold-due\ncreate p partition=$P\npublish go key=k\ncorrelate go key=k
migrate p to=\"q v1\" map=hold:hold,told:told\nrun-due";
    for partition in partitions() {
        assert_once_in_order(&play(partition, 300, script), 302);
    }
}

#[test]
fn another_instance_takes_over_from_one_that_ends() {
    let script = "each publish go key=k ttl=PT1H\nhold-due\nrepeat 2 create p partition=$P\ncancel p\nrun-due";
    for partition in partitions() {
        assert_once_in_order(&play(partition, 300, script), 300);
    }
}

#[test]
fn an_earlier_feature_level_takes_all_at_once() {
    let script = "features level=2\neach publish go key=k ttl=PT1H\ncreate p partition=$P";
    assert_once_in_order(&play(partitions()[0], 300, script), 300);
}

#[test]
fn held_messages_are_neither_overtaken_nor_released_at_once() {
    let script = r#"create p partition=$P
suspend p
each publish go key=k {"n":$I}
hold-due
resume p
step-due
publish go key=k {"n":9998}
suspend p
step-due
resume p
publish go key=k {"n":9999}
run-due
suspend p
each publish go key=k
cancel p"#;
    for partition in partitions() {
        let [small, large] = [150, 1_500].map(|size| {
            let world = play(partition, size, script);
            let values =
                Vec::from_iter(world.logs().flatten().filter_map(|record| match &record.payload {
                    Payload::Variable(_, it) => Some(it.value.clone()),
                    _ => None,
                }));
            // Unsigned MessagePack integers sort like their bytes.
            assert!(values.len() == size + 2 && values.is_sorted());
            meter::take().values().flatten().map(|[rows, ..]| *rows).max().unwrap()
        });
        assert!(large <= 2 * small, "{small} and {large} rows");
    }
}
