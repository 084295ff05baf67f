//! How often an instance whose state only the store has asks it for something when its timer fires, by table:
//! `cargo run --release -p skep-engine --example store_reads -- [INSTANCES]`. Each of these is a way down the tree of the disk.
#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a measurement"
)]

#[path = "../tests/harness/store.rs"]
mod store;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use skep_engine::{Backing, BackingError, Engine, Outcome, Settings};
use skep_protocol::*;

const MODELS: &str = include_str!("../../../../models/bench/sizes.bpmn");

/// A store that counts who reads what.
#[derive(Default)]
struct Counting {
    store: store::Store,
    reads: Mutex<BTreeMap<(&'static str, &'static str), usize>>,
}

impl Counting {
    fn count(&self, table: u8, how: &'static str) {
        let id = (skep_engine::state::table_name(table), how);
        *self.reads.lock().unwrap().entry(id).or_default() += 1;
    }
}

impl Backing for Counting {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, BackingError> {
        self.count(table, "get");
        self.store.get(table, key)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), BackingError> {
        self.count(table, "scan");
        self.store.scan(table, from, to, visit)
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, BackingError> {
        self.store.last_key(table)
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, BackingError> {
        self.store.meta()
    }
}

fn main() {
    let instances: usize =
        std::env::args().nth(1).and_then(|text| text.parse().ok()).unwrap_or(10_000);
    let settings = Settings { partition_id: 1, partitions: 1 };
    let backing = Arc::new(Counting::default());
    let mut engine = Engine::new(settings, backing.clone()).unwrap();
    let process = |engine: &mut Engine, command: Command, now_ms: i64| {
        let mut outcome = Outcome::default();
        engine.process(command, None, now_ms, &mut outcome);
        outcome.records.len()
    };
    let resource = ResourceRecord { name: "sizes.bpmn".into(), content: MODELS.into() };
    let deployment = DeploymentRecord { resources: vec![resource], ..Default::default() };
    let deploy = Command::new(0, Payload::Deployment(DeploymentIntent::Create, deployment));
    process(&mut engine, deploy, 0);
    // {"due": "1970-01-01T01:00:00Z"}
    let mut variables = b"\x81\xa3due\xb4".to_vec();
    variables.extend_from_slice(b"1970-01-01T01:00:00Z");
    let creation = ProcessInstanceCreationRecord {
        bpmn_process_id: "bench_timer".into(),
        version: -1,
        variables: variables.into(),
        ..Default::default()
    };
    // The last ones stay in memory: keys above all that were stored are not looked up.
    for _ in 0..instances {
        let create = Payload::ProcessInstanceCreation(
            ProcessInstanceCreationIntent::Create,
            creation.clone(),
        );
        process(&mut engine, Command::new(0, create), 0);
    }
    let checkpoint = engine.begin_checkpoint().expect("there are changes");
    backing.store.write(&checkpoint);
    drop(checkpoint);
    engine.end_checkpoint().unwrap();
    backing.reads.lock().unwrap().clear();
    let (begun, mut fired) = (Instant::now(), 0);
    loop {
        let due = engine.due(3_600_000, &mut Vec::new());
        if due.is_empty() {
            break;
        }
        for command in due {
            process(&mut engine, command, 3_600_000);
            fired += 1;
        }
    }
    let each = begun.elapsed() / u32::try_from(fired.max(1)).unwrap();
    println!("{fired} timers, {each:?} each; reads of the store for each:");
    let reads = backing.reads.lock().unwrap();
    let all: usize = reads.values().sum();
    println!("{:8.2} in all", all as f64 / fired as f64);
    let mut reads: Vec<_> = reads.iter().collect();
    reads.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    for ((table, how), count) in reads {
        println!("{:8.2} {how:4} {table}", *count as f64 / fired as f64);
    }
}
