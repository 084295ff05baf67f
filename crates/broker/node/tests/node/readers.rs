//! Readers of the log get every committed entry, whatever happens to the node, and hold up nobody.

use std::sync::Arc;

use skep_broker_api::Environment;
use skep_env::MemoryDisk;
use skep_feed::{Feed, Place, Reader, Reading, RunsOn};
use skep_node::{BrokerConfig, RunningNode};

use crate::noting::Noting;
use crate::support::*;

fn read_by(reader: impl Reader + 'static, config: BrokerConfig) -> BrokerConfig {
    BrokerConfig { readers: vec![Arc::new(reader)], ..config }
}

/// Checkpoints come often, so that the log would go soon.
fn often() -> BrokerConfig {
    BrokerConfig { checkpoint_log_bytes: 10_000, ..on_disk() }
}

/// Entries and positions follow each other, from the first of each.
fn assert_whole(reader: &Noting) {
    let indexes = reader.entries(1).into_iter().map(|entry| entry.index);
    assert!(indexes.eq(0..reader.entries(1).len() as u64));
    let positions = reader.records(1).into_iter().map(|record| record.position);
    assert!(positions.eq(1..=reader.records(1).len() as u64));
}

#[tokio::test]
async fn what_is_committed_is_read_and_the_state_can_be_inspected() {
    let reader = Noting::on(RunsOn::Replicas);
    let config = read_by(reader.clone(), BrokerConfig::default());
    let broker = RunningNode::start(config, Environment::virtual_time()).await.unwrap();
    deploy(&broker).await;
    create(&broker, "one_task").await.unwrap();
    let inspection = broker.inspect(1).await.unwrap();
    assert_eq!(broker.inspect(2).await, None);
    assert!(!inspection.rows.is_empty());
    broker.shutdown().await;
    assert_whole(&reader);
    assert!(reader.records(1).len() as u64 >= inspection.position, "what there is is read first");
}

#[tokio::test]
async fn a_reader_goes_on_where_it_was_before_a_restart() {
    let disk = MemoryDisk::new();
    let reader = Noting::on(RunsOn::Replicas);
    for _ in 0..3 {
        let config = read_by(reader.clone(), often());
        let broker = RunningNode::start(config, on(disk.clone())).await.unwrap();
        deploy(&broker).await;
        for _ in 0..30 {
            create(&broker, "one_task").await.unwrap();
        }
        broker.shutdown().await;
    }
    let began = reader.began();
    assert!(began.len() == 3 && began.is_sorted() && began[1] > Place::default(), "{began:?}");
    assert_eq!(reader.gaps(), []);
    let mut entries = reader.entries(1);
    // What it had acknowledged after the last checkpoint may come once more.
    entries.sort_by_key(|entry| entry.index);
    entries.dedup();
    let count = entries.len() as u64;
    assert!(entries.into_iter().map(|entry| entry.index).eq(0..count));
}

#[tokio::test]
async fn the_log_stays_for_a_reader_that_needs_it_and_goes_without_one() {
    let disk = MemoryDisk::new();
    let work = async |config| {
        let broker = RunningNode::start(config, on(disk.clone())).await.unwrap();
        deploy(&broker).await;
        for _ in 0..100 {
            create(&broker, "one_task").await.unwrap();
        }
        broker.shutdown().await;
    };
    for _ in 0..2 {
        work(read_by(Noting::forgetful(), often())).await;
    }
    let reader = Noting::on(RunsOn::Replicas);
    work(read_by(reader.clone(), often())).await;
    assert_eq!(reader.gaps(), []);
    assert_whole(&reader);
    work(often()).await;
    work(often()).await;
    // One that is new, or comes back after that, is told where it goes on.
    let late = Noting::on(RunsOn::Replicas);
    work(read_by(late.clone(), often())).await;
    let [gap] = late.gaps()[..] else { panic!("{:?}", late.gaps()) };
    let first = &late.records(1)[0];
    assert_eq!(first.position, gap.position + 1);
}

/// Takes its thread, and does not give it back before the test is over.
#[derive(Debug)]
struct Stubborn(parking_lot::Mutex<Option<std::sync::mpsc::Receiver<()>>>);

impl Reader for Stubborn {
    fn name(&self) -> &str {
        "stubborn"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Replicas
    }

    fn read(&self, _: Box<dyn Feed>) -> Reading {
        let end = self.0.lock().take().unwrap();
        Box::pin(async move {
            let _ = end.recv();
        })
    }
}

#[tokio::test]
async fn a_reader_that_stands_still_holds_up_nobody() {
    let (end, ended) = std::sync::mpsc::sync_channel::<()>(1);
    let stubborn = Stubborn(parking_lot::Mutex::new(Some(ended)));
    let config = read_by(stubborn, BrokerConfig::default());
    let broker = RunningNode::start(config, Environment::virtual_time()).await.unwrap();
    deploy(&broker).await;
    for _ in 0..200 {
        create(&broker, "one_task").await.unwrap();
    }
    drop(end);
    broker.shutdown().await;
}
