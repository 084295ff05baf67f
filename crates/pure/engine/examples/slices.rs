//! How long each command of something very large holds the partition, in time of the processor, so that it does not matter
//! what else the machine does:
//! `cargo run --release -p skep-engine --example slices -- [many|tree] [ITEMS]`. Shows the slowest commands and what they were.
//! The processes are those of `skep bench --sizes`.
#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a measurement"
)]

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, Settings};
use skep_protocol::*;

const MODELS: &str = include_str!("../../../../models/bench/sizes.bpmn");
const SHOWN: usize = 15;

/// What this thread has had of a processor: the first number is in nanoseconds.
fn worked() -> Duration {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").expect("Linux tells it");
    let time = text.split(' ').next().and_then(|time| time.parse().ok());
    Duration::from_nanos(time.expect("a number"))
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let process = arguments.first().map_or("many", String::as_str);
    let items: u32 = arguments.get(1).and_then(|text| text.parse().ok()).unwrap_or(200_000);
    let settings = Settings { partition_id: 1, partitions: 1 };
    let mut engine = Engine::new(settings, Arc::new(NoBacking)).unwrap();
    let resource = ResourceRecord { name: "sizes.bpmn".into(), content: MODELS.into() };
    let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
    let deploy = Command::new(0, Payload::Deployment(DeploymentIntent::Create, deployment));
    engine.process(deploy, None, 0, &mut Outcome::default());
    // {"items": items}
    let mut variables = vec![0x81, 0xa5];
    variables.extend_from_slice(b"items\xce");
    variables.extend_from_slice(&items.to_be_bytes());
    let creation = ProcessInstanceCreationRecord {
        bpmn_process_id: format!("bench_{process}"),
        version: -1,
        variables: variables.into(),
        ..Default::default()
    };
    let create = Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, creation);
    let mut commands = VecDeque::from([Command::new(0, create)]);
    let mut took: Vec<(Duration, usize, usize, String)> = Vec::new();
    let mut buffer = Vec::new();
    let begun = Instant::now();
    while let Some(command) = commands.pop_front() {
        let name =
            format!("{} {}", command.payload.value_type().name(), command.payload.intent_name());
        let mut outcome = Outcome::default();
        let before = worked();
        engine.process(command, None, 1_000, &mut outcome);
        buffer.clear();
        codec::encode_entry(&outcome.records, &mut buffer);
        let time = worked().saturating_sub(before);
        let last = outcome.records.last().map(|record| record.payload.intent_name());
        let name = format!("#{} {name} .. {}", took.len(), last.unwrap_or_default());
        took.push((time, outcome.records.len(), buffer.len(), name));
        if commands.is_empty() {
            commands.extend(engine.due(1_000, &mut outcome.effects));
        }
    }
    println!("{process} {items}: {} commands in {:?}", took.len(), begun.elapsed());
    took.sort();
    for percent in [50, 90, 99] {
        println!("{percent} % of them took up to {:?}", took[took.len() * percent / 100].0);
    }
    for (time, records, bytes, name) in took.iter().rev().take(SHOWN) {
        println!("{time:>12.1?} {records:>6} records {bytes:>9} bytes  {name}");
    }
}
