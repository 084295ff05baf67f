//! Forced reconfiguration: survivors that have lost different amounts, and one whose disk is slow.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::Value;
use skep_broker_api::{BrokerSelection, Environment, ManageRequest, Response, TopologyChange};
use skep_data_folder::{DataLocation, OpenState};
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::Key;
use skep_storage::state::Visit;
use skep_storage::{MemoryStore, StateError, StateStore, StateView, WriteBatch};

use crate::support::*;

/// Also waits for a leader, unlike [`Cluster::create_when_deployed`].
async fn create_when_deployed(node: &RunningNode, partition: u32) -> Key {
    let is_created = |it: &Result<_, _>| matches!(it, Ok(Response::Accepted { .. }));
    instance_of(eventually(async || create(node, partition).await, is_created).await.unwrap())
}

async fn force(node: &RunningNode, stays: BTreeSet<u32>) -> Value {
    let brokers = Some(BrokerSelection::Exactly(stays));
    let wanted = TopologyChange::Shape { brokers, partition_count: None, replication_factor: None };
    let request = ManageRequest::Change { wanted, dry_run: false, force: true };
    eventually(async || node.manage(request.clone()).await, Result::is_ok).await.unwrap()
}

/// Partition 1 is on the brokers 0 to 2, partition 2 on 1 to 3, and partition 3 on 2 to 4.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn partitions_that_lost_a_deployment_get_it_again() {
    let (folder, peers) = (tempfile::tempdir().unwrap(), free_addresses(5));
    let start = async |id: u32| {
        let config = BrokerConfig {
            data: DataLocation::Folder(folder.path().join(id.to_string())),
            journal_segment_bytes: 1024 * 1024,
            ..config(id, &peers, 3)
        };
        RunningNode::start(config, Environment::system()).await.unwrap()
    };
    let mut brokers = BTreeMap::new();
    for id in 0..5 {
        brokers.insert(id, start(id).await);
    }
    for broker in brokers.values() {
        until(broker, |_| broker.not_ready().is_empty()).await;
    }
    let first = brokers.remove(&0).unwrap();
    brokers.remove(&3).unwrap().shutdown().await;
    deploy_to(&first).await;
    let mut lost = BTreeSet::new();
    for partition in [2, 3, 1] {
        lost.insert(create_when_deployed(&first, partition).await);
    }
    until(&first, |it| {
        it.leader(1).map(|it| it.last_position) == Some(it.local()[0].last_position)
    })
    .await;
    for broker in brokers.values() {
        broker.shutdown().await;
    }

    let outdated = start(3).await;
    let response = force(&first, [0, 3].into()).await;
    assert_eq!(response["forced"]["partitions"][1]["dataLoss"], "POSSIBLE", "{response}");
    for partition in 1..=3 {
        assert!(!lost.contains(&create_when_deployed(&first, partition).await));
    }
    outdated.shutdown().await;
    first.shutdown().await;
}

/// A state on a slow disk.
#[derive(Default)]
struct SlowState {
    rows: MemoryStore,
    is_committing: AtomicBool,
    was_opened_during_commit: AtomicBool,
}

impl StateView for SlowState {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, StateError> {
        self.rows.get(table, key)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut Visit<'_>,
    ) -> Result<(), StateError> {
        self.rows.scan(table, from, to, visit)
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, StateError> {
        self.rows.last_key(table)
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, StateError> {
        self.rows.meta()
    }
}

impl StateStore for SlowState {
    fn commit(&self, batch: WriteBatch, meta: &[u8]) -> Result<(), StateError> {
        self.is_committing.store(true, Ordering::SeqCst);
        #[allow(clippy::disallowed_methods, reason = "the disk's latency; nothing waits for it")]
        std::thread::sleep(Duration::from_millis(500));
        let result = self.rows.commit(batch, meta);
        self.is_committing.store(false, Ordering::SeqCst);
        result
    }

    fn commit_part(&self, batch: WriteBatch) -> Result<(), StateError> {
        self.rows.commit_part(batch)
    }

    fn clear(&self) -> Result<(), StateError> {
        self.rows.clear()
    }

    fn view(&self) -> Result<Box<dyn StateView + Send>, StateError> {
        self.rows.view()
    }

    fn bytes(&self) -> Result<u64, StateError> {
        self.rows.bytes()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_survivor_finishes_its_checkpoint_before_it_opens_the_state_again() {
    let (folder, peers) = (tempfile::tempdir().unwrap(), free_addresses(2));
    let states = [0, 1].map(|_| Arc::new(SlowState::default()));
    let mut brokers = Vec::new();
    for (id, state) in (0..).zip(states.clone()) {
        let open = move |_| {
            let is_committing = state.is_committing.load(Ordering::SeqCst);
            state.was_opened_during_commit.fetch_or(is_committing, Ordering::SeqCst);
            state.clone() as Arc<dyn StateStore>
        };
        let config = BrokerConfig {
            partitions: 1,
            data: DataLocation::Folder(folder.path().join(id.to_string())),
            journal_segment_bytes: 1024 * 1024,
            state: Some(OpenState(Arc::new(open))),
            ..config(id, &peers, 2)
        };
        brokers.push(RunningNode::start(config, Environment::system()).await.unwrap());
    }
    let (lost, survivor) = (brokers.pop().unwrap(), brokers.pop().unwrap());
    until(&survivor, |_| survivor.not_ready().is_empty() && lost.not_ready().is_empty()).await;
    deploy_to(&survivor).await;
    let before = create_when_deployed(&survivor, 1).await;
    lost.shutdown().await;
    until(&survivor, |it| it.leader(1).is_none()).await;
    force(&survivor, [0].into()).await;
    let after = create_when_deployed(&survivor, 1).await;
    complete_all(&survivor, 1, &[before, after]).await;
    assert!(!states[0].was_opened_during_commit.load(Ordering::SeqCst));
    survivor.shutdown().await;
}
