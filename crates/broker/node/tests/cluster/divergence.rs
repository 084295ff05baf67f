//! Replicas whose stored state was changed behind their back are found, reported and repaired.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::time::Duration;

use skep_broker_api::{Divergence, Environment, PartitionRole, Topology};
use skep_data_folder::DataLocation;
use skep_env::OsDisk;
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::Key;
use skep_storage::state::{DiskStore, DiskStoreOptions};
use skep_storage::{StateStore, StateView, WriteBatch};
use skep_view::{DatabaseLocation, VIEW_FOLDER, View, database_name};

use crate::support::*;

const PARTITION: u32 = 1;
const JOBS_TABLE: u8 = 4;

/// One partition with a replica on each broker.
struct Cluster {
    folder: tempfile::TempDir,
    peers: std::collections::BTreeMap<u32, String>,
    gateway: RunningNode,
    brokers: Vec<RunningNode>,
    instances: Vec<Key>,
}

impl Cluster {
    /// With instances that wait for their jobs.
    async fn start(size: u32) -> Self {
        let peers = free_addresses(size);
        let gateway = start_gateway(&peers[&0]).await;
        let folder = tempfile::tempdir().unwrap();
        let mut cluster =
            Self { folder, peers, gateway, brokers: Vec::new(), instances: Vec::new() };
        cluster.start_brokers().await;
        deploy_to(&cluster.gateway).await;
        for _ in 0..5 {
            cluster.instances.push(instance_of(create(&cluster.gateway, PARTITION).await.unwrap()));
        }
        cluster.until_equal().await;
        cluster
    }

    fn data(&self, id: u32) -> PathBuf {
        self.folder.path().join(id.to_string())
    }

    async fn start_broker(&self, id: u32, state_check_interval: Duration) -> RunningNode {
        let config = BrokerConfig {
            partitions: 1,
            data: DataLocation::Folder(self.data(id)),
            journal_segment_bytes: 1024 * 1024,
            checkpoint_log_bytes: 1,
            state_check_interval,
            view: Some(View::new(DatabaseLocation::Folder(self.data(id).join(VIEW_FOLDER)))),
            ..config(id, &self.peers, u32::try_from(self.peers.len()).unwrap())
        };
        RunningNode::start(config, Environment::system()).await.unwrap()
    }

    async fn start_brokers(&mut self) {
        self.brokers.clear();
        for id in self.peers.keys() {
            let broker = self.start_broker(*id, Duration::from_millis(100)).await;
            self.brokers.push(broker);
        }
        until(&self.gateway, |it| it.brokers.len() == self.peers.len() && it.is_led()).await;
    }

    async fn stop_brokers(&self) {
        for broker in self.brokers.iter().rev() {
            broker.shutdown().await;
        }
        until(&self.gateway, |it| it.brokers.is_empty()).await;
    }

    /// Removes a job from the checkpoint of a stopped broker, with valid checksums.
    fn lose_a_job(&self, id: u32) {
        let folder = self.data(id).join("partition-1/state");
        let store = DiskStore::open(&OsDisk, &folder, &DiskStoreOptions::default()).unwrap();
        let mut batch = WriteBatch::new();
        let mut first = |key: &[u8], _: &[u8]| {
            batch.delete(JOBS_TABLE, key);
            ControlFlow::Break(())
        };
        store.scan(JOBS_TABLE, &[], None, &mut first).unwrap();
        assert!(!batch.is_empty());
        store.commit(batch, &store.meta().unwrap().unwrap()).unwrap();
    }

    async fn until_divergence(&self, id: usize, is_repaired: bool) -> String {
        let found = || -> Option<Divergence> { self.brokers[id].replicas().pop()?.divergence };
        until(&self.brokers[id], |_| found().is_some_and(|it| it.is_repaired == is_repaired)).await;
        found().unwrap().reason
    }

    async fn until_equal(&self) {
        let equal = async {
            loop {
                let mut states = Vec::new();
                for broker in &self.brokers {
                    states.push(broker.inspect(PARTITION).await.map(|it| it.rows));
                }
                if states.iter().all(|state| state.is_some() && *state == states[0]) {
                    return;
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, equal).await.unwrap();
    }

    async fn stop(self) {
        self.stop_brokers().await;
        self.gateway.shutdown().await;
    }
}

/// Broker 0 has the highest priority, so it is usually the leader that finds itself wrong.
#[tokio::test(flavor = "multi_thread")]
async fn an_idle_replica_that_differs_is_set_aside_and_resynchronised() {
    let mut cluster = Cluster::start(3).await;
    cluster.stop_brokers().await;
    cluster.lose_a_job(0);
    cluster.start_brokers().await;

    let reason = cluster.until_divergence(0, true).await;
    assert!(reason.contains("differs from that of brokers 1, 2 in jobs"), "{reason}");
    let kept = cluster.data(0).join("diverged/partition-1");
    assert!(reason.contains(kept.to_str().unwrap()), "{reason}");
    assert!(std::fs::read_to_string(kept.join("reason.txt")).unwrap().contains("in jobs"));
    assert!(
        DiskStore::open(&OsDisk, &kept.join("state"), &DiskStoreOptions::default())
            .unwrap()
            .meta()
            .unwrap()
            .is_some()
    );
    let view = format!("{}.diverged", database_name(PARTITION));
    assert!(cluster.data(0).join(VIEW_FOLDER).join(view).exists());
    assert!(cluster.brokers[1..].iter().all(|it| it.replicas()[0].divergence.is_none()));

    cluster.until_equal().await;
    cluster.stop_brokers().await;
    cluster.start_brokers().await;
    complete_all(&cluster.gateway, PARTITION, &cluster.instances).await;
    cluster.until_equal().await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replica_that_cannot_apply_the_log_is_resynchronised() {
    let mut cluster = Cluster::start(3).await;
    cluster.brokers[2].shutdown().await;
    until(&cluster.gateway, |it| it.brokers.len() == 2 && it.is_led()).await;
    cluster.lose_a_job(2);
    cluster.brokers[2] = cluster.start_broker(2, Duration::ZERO).await;
    cluster.brokers[2].inspect(PARTITION).await.unwrap();
    complete_all(&cluster.gateway, PARTITION, &cluster.instances).await;

    let reason = cluster.until_divergence(2, true).await;
    assert!(reason.contains("this replica has diverged"), "{reason}");
    until(&cluster.gateway, Topology::is_led).await;
    cluster.until_equal().await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_majority_both_replicas_report_and_keep_their_data() {
    let mut cluster = Cluster::start(2).await;
    cluster.stop_brokers().await;
    cluster.lose_a_job(1);
    cluster.start_brokers().await;
    for id in 0..2 {
        let reason = cluster.until_divergence(id, false).await;
        assert!(reason.contains("in jobs, and no quorum agrees on a state"), "{reason}");
    }
    instance_of(create(&cluster.gateway, PARTITION).await.unwrap());
    assert!(
        !cluster.data(0).join("diverged").exists() && !cluster.data(1).join("diverged").exists()
    );
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_majority_of_copies_does_not_end_a_split() {
    let mut cluster = Cluster::start(3).await;
    cluster.stop_brokers().await;
    for id in [1, 2, 2] {
        cluster.lose_a_job(id);
    }
    cluster.start_brokers().await;
    let says = |broker: &RunningNode, words: &str| {
        broker.replicas()[0].divergence.as_ref().is_some_and(|it| it.reason.contains(words))
    };
    for broker in &cluster.brokers {
        until(broker, |_| says(broker, "differs from that of brokers")).await;
    }
    let is_leader =
        |id: &usize| cluster.brokers[*id].replicas()[0].status.role == PartitionRole::Leader;
    let emptied = (0..3).find(|id| !is_leader(id)).unwrap();
    let id = u32::try_from(emptied).unwrap();
    cluster.brokers[emptied].shutdown().await;
    until(&cluster.gateway, |it| it.brokers.len() == 2).await;
    std::fs::remove_dir_all(cluster.data(id)).unwrap();
    cluster.brokers[emptied] = cluster.start_broker(id, Duration::from_millis(100)).await;

    let others = || cluster.brokers.iter().enumerate().filter(|(id, _)| *id != emptied);
    until(&cluster.gateway, |_| others().any(|(_, it)| says(it, "keeps its state"))).await;
    assert!((0..3).all(|id| !cluster.data(id).join("diverged").exists()));
    cluster.stop().await;
}
