//! Brokers restart with the flags of their first start, or with updated ones, after the topology has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use skep_backup::{FolderStore, RestoreSettings, restore};
use skep_broker_api::{
    Backend, BackupCall, BackupState, BrokerSelection, ClusterSettings, Environment, ManageRequest,
    Topology, TopologyChange,
};
use skep_env::OsDisk;
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::Key;

use crate::backup::{create_many, ended, open_instances, restore_settings, stored_config};
use crate::support::*;

/// The flags that describe a topology.
#[derive(Clone, Copy)]
struct Flags {
    peers: &'static [u32],
    partitions: u32,
    replication_factor: u32,
    join: bool,
}

const FOUNDER: Flags = Flags { peers: &[0], partitions: 3, replication_factor: 1, join: false };
const JOINER: Flags = Flags { join: true, ..FOUNDER };
const UPDATED: Flags = Flags { peers: &[0, 1], partitions: 4, replication_factor: 2, join: false };

/// The founder's flags as a server resolves them: those that were not passed come from the data folder.
const RESOLVED: Flags = Flags { peers: &[0], ..UPDATED };

/// One broker that has grown to two brokers, two replicas and four partitions.
struct Grown {
    folder: tempfile::TempDir,
    addresses: BTreeMap<u32, String>,
    brokers: BTreeMap<u32, RunningNode>,
    instances: BTreeSet<Key>,
}

impl Grown {
    async fn new() -> Self {
        let (folder, addresses) = (tempfile::tempdir().unwrap(), free_addresses(2));
        let mut cluster =
            Self { folder, addresses, brokers: BTreeMap::new(), instances: BTreeSet::new() };
        cluster.start(0, FOUNDER).await;
        until(&cluster.brokers[&0], Topology::is_led).await;
        deploy_to(&cluster.brokers[&0]).await;
        cluster.instances = create_many(&cluster.brokers[&0], 6).await;
        cluster.start(1, JOINER).await;
        cluster.scale(&[0, 1], 2).await;
        cluster
    }

    fn share(&self) -> PathBuf {
        self.folder.path().join("share")
    }

    fn config(&self, id: u32, flags: Flags) -> BrokerConfig {
        let peers = flags.peers.iter().map(|id| (*id, self.addresses[id].clone())).collect();
        let (folder, share) = (self.folder.path(), self.share());
        let config = stored_config(folder, id, &peers, flags.replication_factor, Some(&share));
        let bind = Some(self.addresses[&id].clone());
        let cluster =
            config.cluster.clone().map(|it| ClusterSettings { bind, join: flags.join, ..it });
        BrokerConfig { partitions: flags.partitions, cluster, ..config }
    }

    async fn start(&mut self, id: u32, flags: Flags) {
        let broker = RunningNode::start(self.config(id, flags), Environment::system()).await;
        self.brokers.insert(id, broker.unwrap());
    }

    async fn refusal(&self, id: u32, flags: Flags) -> String {
        let broker = RunningNode::start(self.config(id, flags), Environment::system()).await;
        broker.expect_err("it is refused").to_string()
    }

    async fn stop(&mut self, id: u32) {
        self.brokers.remove(&id).unwrap().shutdown().await;
    }

    async fn stop_all(&mut self) {
        for (_, broker) in std::mem::take(&mut self.brokers) {
            broker.shutdown().await;
        }
    }

    fn wipe(&self, id: u32) {
        std::fs::remove_dir_all(self.folder.path().join(format!("node-{id}"))).unwrap();
    }

    async fn scale(&self, brokers: &[u32], replication_factor: u32) {
        let wanted = TopologyChange::Shape {
            brokers: Some(BrokerSelection::Exactly(brokers.iter().copied().collect())),
            partition_count: Some(4),
            replication_factor: Some(replication_factor),
        };
        let request = ManageRequest::Change { wanted, dry_run: false, force: false };
        eventually(async || self.brokers[&0].manage(request.clone()).await, Result::is_ok)
            .await
            .unwrap();
        self.until_ready(brokers, replication_factor).await;
    }

    /// Waits until these brokers are ready, as the members of one cluster with four partitions.
    async fn until_ready(&self, brokers: &[u32], replication_factor: u32) {
        for broker in brokers.iter().map(|id| &self.brokers[id]) {
            let state = async || {
                let config = broker.cluster_config().filter(|it| it.pending.is_none());
                let shape = config.map(|it| {
                    (
                        Vec::from_iter(it.brokers.keys().copied()),
                        it.partition_count,
                        it.replication_factor,
                    )
                });
                (shape, broker.not_ready_reasons())
            };
            let expected = (Some((brokers.to_vec(), 4, replication_factor)), Vec::new());
            eventually(state, |it| *it == expected).await;
        }
        let incarnations = brokers.iter().map(|id| self.brokers[id].incarnation());
        assert_eq!(BTreeSet::from_iter(incarnations).len(), 1);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scaled_cluster_restarts_with_its_first_and_with_updated_flags() {
    let mut cluster = Grown::new().await;
    for (first, second) in [(RESOLVED, JOINER), (FOUNDER, UPDATED), (UPDATED, JOINER)] {
        cluster.stop_all().await;
        cluster.start(0, first).await;
        cluster.start(1, second).await;
        cluster.until_ready(&[0, 1], 2).await;
    }

    // Without data the flags have to describe a cluster, and refused ones leave no trace.
    cluster.stop(0).await;
    cluster.wipe(0);
    let refused = cluster.refusal(0, RESOLVED).await;
    assert!(refused.contains("replication factor of 2"), "{refused}");
    assert!(!cluster.folder.path().join("node-0").exists());
    cluster.start(0, UPDATED).await;
    cluster.until_ready(&[0, 1], 2).await;

    cluster.scale(&[1], 1).await;
    cluster.stop_all().await;
    let alone = Flags { peers: &[1], ..UPDATED };
    for flags in [JOINER, alone, Flags { join: true, ..alone }] {
        cluster.stop_all().await;
        cluster.start(1, flags).await;
        cluster.until_ready(&[1], 1).await;
    }
    assert_eq!(open_instances(&cluster.brokers[&1]).await, cluster.instances);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_restore_of_a_scaled_cluster_starts_with_its_first_flags() {
    let mut cluster = Grown::new().await;
    let take = ManageRequest::Backups(BackupCall::Take { id: 1 });
    cluster.brokers[&0].manage(take).await.unwrap();
    assert_eq!(ended(&cluster.brokers[&0], 1).await.state, BackupState::Completed);
    cluster.stop_all().await;
    let store = FolderStore::new(Arc::new(OsDisk), cluster.share());
    for id in 0..2 {
        cluster.wipe(id);
        let settings = restore_settings(cluster.folder.path(), id, &cluster.addresses);
        let settings = RestoreSettings { partitions: None, ..settings };
        restore(&store, &settings, &Environment::system()).await.unwrap();
    }

    // The cluster of the backup has never had the last two counts.
    for flags in
        [FOUNDER, RESOLVED, Flags { partitions: 2, ..UPDATED }, Flags { partitions: 5, ..UPDATED }]
    {
        cluster.stop_all().await;
        cluster.start(0, flags).await;
        cluster.start(1, JOINER).await;
        cluster.until_ready(&[0, 1], 2).await;
    }

    // The configuration from an emptied broker's flags must yield to the restored one.
    cluster.stop(0).await;
    cluster.wipe(0);
    cluster.start(0, Flags { peers: &[0, 1], ..FOUNDER }).await;
    cluster.until_ready(&[0, 1], 2).await;
    assert_eq!(open_instances(&cluster.brokers[&0]).await, cluster.instances);
    cluster.stop_all().await;
}
