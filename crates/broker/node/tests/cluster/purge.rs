//! Purge of three brokers with three replicas of three partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::Value;
use skep_broker_api::{
    Environment, ManageRequest, ManageResult, RefusalKind, Response, Topology, TopologyChange,
};
use skep_data_folder::DataLocation;
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::Key;
use skep_search::{Order, Search};
use skep_view::{DatabaseLocation, SearchQuery, VIEW_FOLDER, Values, View, ViewQuery, ViewRequest};

use crate::support::*;

const PURGE: ManageRequest = ManageRequest::Purge { dry_run: false };

struct Cluster {
    folder: tempfile::TempDir,
    peers: BTreeMap<u32, String>,
    gateway: RunningNode,
    brokers: BTreeMap<u32, (RunningNode, View)>,
}

impl Cluster {
    async fn start(allowing: [bool; 3]) -> Self {
        let peers = free_addresses(3);
        let gateway = start_gateway(&peers[&0]).await;
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = Self { folder, peers, gateway, brokers: BTreeMap::new() };
        for (id, allows_purge) in (0..).zip(allowing) {
            cluster.start_broker(id, allows_purge).await;
        }
        until_ready(cluster.brokers.values().map(|it| &it.0)).await;
        until(&cluster.gateway, |it| it.brokers.len() == 3 && it.is_led()).await;
        cluster
    }

    async fn start_broker(&mut self, id: u32, allows_purge: bool) {
        let data = self.folder.path().join(id.to_string());
        let view = View::new(DatabaseLocation::Folder(data.join(VIEW_FOLDER)));
        let config = BrokerConfig {
            data: DataLocation::Folder(data),
            journal_segment_bytes: 1024 * 1024,
            checkpoint_log_bytes: 8_000,
            view: Some(view.clone()),
            allows_purge,
            ..config(id, &self.peers, 3)
        };
        let node = RunningNode::start(config, Environment::system()).await.unwrap();
        self.brokers.insert(id, (node, view));
    }

    async fn stop_broker(&mut self, id: u32) {
        self.brokers.remove(&id).unwrap().0.shutdown().await;
        until(&self.gateway, |it| it.brokers.iter().all(|it| it.node_id != id)).await;
    }

    /// Waits for a coordinator, as an operator would.
    async fn manage(&self, request: ManageRequest) -> ManageResult {
        poll(async || {
            let answer = self.gateway.manage(request.clone()).await;
            let is_early = answer.as_ref().is_err_and(|it| it.kind == RefusalKind::Unavailable);
            (!is_early).then_some(answer)
        })
        .await
    }

    /// Starts a change and waits until the topology has it.
    async fn change(&self, request: ManageRequest) {
        let id = self.manage(request).await.unwrap()["changeId"].as_u64();
        until(&self.gateway, |it| it.last_completed_change >= id).await;
    }

    /// Deploys, and leaves ended instances and an active one on each partition.
    async fn work(&self) -> BTreeSet<Key> {
        until(&self.gateway, Topology::is_led).await;
        deploy_to(&self.gateway).await;
        let mut keys = BTreeSet::new();
        for partition in 1..=self.gateway.partitions() {
            for is_ended in [true, true, true, false] {
                let key = poll(async || match create(&self.gateway, partition).await.unwrap() {
                    Response::Rejected { .. } => None,
                    created => Some(instance_of(created)),
                });
                let key = key.await;
                if is_ended {
                    complete_all(&self.gateway, partition, &[key]).await;
                }
                keys.insert(key);
            }
        }
        keys
    }

    /// All replicas have the same state, and exactly these instances in their own views.
    async fn assert_everywhere(&self, instances: &BTreeSet<Key>) {
        let mut found: BTreeMap<u32, BTreeSet<Key>> = BTreeMap::new();
        for partition in 1..=self.gateway.partitions() {
            let states = poll(async || {
                let mut states = Vec::new();
                for (node, _) in self.brokers.values() {
                    states.push(node.inspect(partition).await?);
                }
                states.iter().all(|it| it.position == states[0].position).then_some(states)
            });
            let states = states.await;
            assert!(states.iter().all(|it| it.rows == states[0].rows), "partition {partition}");
            for (id, (_, view)) in &self.brokers {
                let keys = instances_in(view, partition, states[0].position).await;
                found.entry(*id).or_default().extend(keys);
            }
        }
        assert!(found.values().all(|it| it == instances), "{found:?} instead of {instances:?}");
    }

    async fn stop(self) {
        self.gateway.shutdown().await;
        for (node, _) in self.brokers.values() {
            node.shutdown().await;
        }
    }
}

async fn poll<T>(look: impl AsyncFn() -> Option<T>) -> T {
    let looking = async {
        loop {
            match look().await {
                Some(found) => return found,
                None => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        }
    };
    tokio::time::timeout(TIMEOUT, looking).await.expect("it happens")
}

async fn instances_in(view: &View, partition: u32, position: u64) -> Vec<Key> {
    let order = vec![Order { field: 0, descending: false }];
    let search = Search { order, limit: 1_000, ..Search::default() };
    let entity = "process-instances".to_owned();
    let searched = SearchQuery { entity, search, values: Values::Cut.into() };
    let asked = ViewRequest { position, question: Some(ViewQuery::Search(searched)) };
    let answer = poll(async || {
        let answer = view.ask(partition, asked.clone(), 0, Duration::from_millis(100)).await;
        answer.problem.is_none().then_some(answer)
    });
    let key = |json: &str| {
        let row: Value = serde_json::from_str(json).unwrap();
        row["processInstanceKey"].as_str().unwrap().parse().unwrap()
    };
    answer.await.rows.iter().map(|row| key(&row.json)).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_purge_holds_for_a_broker_that_was_down_and_across_scaling() {
    let mut cluster = Cluster::start([true; 3]).await;
    let old = cluster.work().await;
    cluster.manage(ManageRequest::Purge { dry_run: true }).await.unwrap();
    cluster.assert_everywhere(&old).await;

    cluster.stop_broker(2).await;
    cluster.change(PURGE).await;
    cluster.assert_everywhere(&BTreeSet::new()).await;
    let mut new = cluster.work().await;
    assert!(new.is_disjoint(&old));
    cluster.start_broker(2, true).await;
    cluster.assert_everywhere(&new).await;

    let wanted =
        TopologyChange::Shape { brokers: None, partition_count: Some(4), replication_factor: None };
    cluster.change(ManageRequest::Change { wanted, dry_run: false, force: false }).await;
    new.extend(cluster.work().await);
    cluster.assert_everywhere(&new).await;

    cluster.stop_broker(0).await;
    cluster.change(PURGE).await;
    cluster.start_broker(0, true).await;
    cluster.assert_everywhere(&BTreeSet::new()).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_purge_waits_for_a_partition_and_blocks_other_changes() {
    let mut cluster = Cluster::start([true; 3]).await;
    for broker in [0, 1] {
        let wanted = TopologyChange::Leave { broker, partition: 3 };
        cluster.change(ManageRequest::Change { wanted, dry_run: false, force: false }).await;
    }
    cluster.work().await;
    cluster.stop_broker(2).await;
    let id = cluster.manage(PURGE).await.unwrap()["changeId"].as_u64().unwrap();
    poll(async || {
        let change = cluster.manage(ManageRequest::ShowChange { id }).await.unwrap();
        change["waitingFor"].as_str()?.contains("partitions [3]").then_some(())
    })
    .await;
    for request in [PURGE, ManageRequest::CancelChange { id }] {
        assert_eq!(cluster.manage(request).await.unwrap_err().kind, RefusalKind::Conflict);
    }
    cluster.start_broker(2, true).await;
    until(&cluster.gateway, |it| it.last_completed_change == Some(id) && it.is_led()).await;
    assert!(matches!(create(&cluster.gateway, 3).await.unwrap(), Response::Rejected { .. }));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_broker_without_the_setting_forbids_a_purge() {
    let cluster = Cluster::start([true, false, true]).await;
    let instances = cluster.work().await;
    for node in cluster.brokers.values().map(|(node, _)| node).chain([&cluster.gateway]) {
        let refusal = node.manage(PURGE).await.unwrap_err();
        assert_eq!(refusal.kind, RefusalKind::Forbidden);
        assert!(refusal.reason.contains("broker 1"), "{refusal}");
    }
    cluster.assert_everywhere(&instances).await;
    cluster.stop().await;
}
