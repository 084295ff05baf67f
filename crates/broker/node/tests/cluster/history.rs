//! A replica whose view is lost gets the history from the others.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;
use skep_broker_api::{Environment, ManageRequest, ReplicaControl, Topology, TopologyChange};
use skep_data_folder::DataLocation;
use skep_feed::RunsOn;
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::Key;
use skep_search::{Order, Search};
use skep_view::{
    DatabaseLocation, SearchQuery, VIEW_FOLDER, Values, View, ViewQuery, ViewRequest, database_name,
};

use crate::noting::Noting;
use crate::support::*;

const PARTITION: u32 = 1;

/// A view that is replaced meanwhile does not answer: it is asked again.
const PATIENCE: Duration = Duration::from_millis(100);

/// A broker with its view.
struct Broker {
    node: RunningNode,
    view: View,
    reader: Noting,
}

/// Three brokers in folders; the gateway is told of the first one.
struct Cluster {
    folder: tempfile::TempDir,
    peers: std::collections::BTreeMap<u32, String>,
    gateway: RunningNode,
    brokers: Vec<Broker>,
    /// The broker that runs with `--view off`.
    without_view: Option<u32>,
}

impl Cluster {
    async fn start(without_view: Option<u32>) -> Self {
        let peers = free_addresses(3);
        let gateway = start_gateway(&peers[&0]).await;
        let folder = tempfile::tempdir().unwrap();
        let mut cluster = Self { folder, peers, gateway, brokers: Vec::new(), without_view };
        for id in 0..3 {
            let broker = cluster.start_broker(id, false).await;
            cluster.brokers.push(broker);
        }
        until_ready(cluster.brokers.iter().map(|it| &it.node)).await;
        until(&cluster.gateway, Topology::is_led).await;
        cluster
    }

    fn data(&self, id: u32) -> PathBuf {
        self.folder.path().join(id.to_string())
    }

    async fn start_broker(&self, id: u32, in_memory: bool) -> Broker {
        let data = self.data(id);
        let place = if in_memory {
            DatabaseLocation::Memory
        } else {
            DatabaseLocation::Folder(data.join(VIEW_FOLDER))
        };
        let (view, reader) = (View::new(place), Noting::on(RunsOn::Replicas));
        let config = BrokerConfig {
            data: DataLocation::Folder(data),
            journal_segment_bytes: 1024 * 1024,
            checkpoint_log_bytes: 20_000,
            readers: vec![std::sync::Arc::new(reader.clone())],
            view: (self.without_view != Some(id)).then(|| view.clone()),
            peers_may_have_views: true,
            ..config(id, &self.peers, 3)
        };
        let node = RunningNode::start(config, Environment::system()).await.unwrap();
        Broker { node, view, reader }
    }

    /// Stops a broker, does something to its folder, and starts it.
    async fn restart(&mut self, id: u32, in_memory: bool, change: impl FnOnce(&Path)) {
        let at = usize::try_from(id).unwrap();
        self.brokers[at].node.shutdown().await;
        until(&self.gateway, |it| it.brokers.len() == 2 && it.is_led()).await;
        change(&self.data(id));
        self.brokers[at] = self.start_broker(id, in_memory).await;
        until(&self.gateway, |it| it.brokers.len() == 3 && it.is_led()).await;
    }

    /// Changes the cluster, and waits for the end of the change.
    async fn change(&self, wanted: TopologyChange) {
        let is_idle = async || {
            let cluster = self.gateway.manage(ManageRequest::Cluster).await;
            cluster.is_ok_and(|it| it["pendingChange"].is_null())
        };
        eventually(is_idle).await;
        let request = ManageRequest::Change { wanted, dry_run: false, force: false };
        self.gateway.manage(request).await.unwrap();
        eventually(is_idle).await;
    }

    /// Creates instances and completes them.
    async fn work(&self, count: u32) -> BTreeSet<Key> {
        let mut created = Vec::new();
        for _ in 0..count {
            created.push(instance_of(create(&self.gateway, PARTITION).await.unwrap()));
        }
        complete_all(&self.gateway, PARTITION, &created).await;
        created.into_iter().collect()
    }

    /// The instances that a broker's own view has, up to everything that was acknowledged.
    async fn found(&self, id: u32) -> BTreeSet<Key> {
        let mut position = 0;
        for broker in &self.brokers {
            position =
                position.max(broker.node.inspect(PARTITION).await.map_or(0, |it| it.position));
        }
        let order = vec![Order { field: 0, descending: false }];
        let search = Search { order, limit: 10_000, ..Search::default() };
        let entity = "process-instances".to_owned();
        let searched = SearchQuery { entity, search, values: Values::Cut.into() };
        let asked = ViewRequest { position, question: Some(ViewQuery::Search(searched)) };
        let view = &self.brokers[usize::try_from(id).unwrap()].view;
        let asking = async {
            loop {
                let answer = view.ask(PARTITION, asked.clone(), 0, PATIENCE).await;
                if answer.problem.is_none() {
                    return answer;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        let answer = tokio::time::timeout(TIMEOUT, asking).await.expect("it can be searched");
        let key = |json: &str| {
            let row: Value = serde_json::from_str(json).unwrap();
            row["processInstanceKey"].as_str().unwrap().parse().unwrap()
        };
        answer.rows.iter().map(|row| key(&row.json)).collect()
    }
}

async fn eventually(is_so: impl AsyncFn() -> bool) {
    let looking = async {
        while !is_so().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, looking).await.expect("it happens");
}

fn wipe(data: &Path) {
    std::fs::remove_dir_all(data).unwrap();
}

/// Overwrites the middle of the view's database.
fn damage(data: &Path) {
    let path = data.join(VIEW_FOLDER).join(database_name(PARTITION));
    let mut bytes = std::fs::read(&path).unwrap();
    bytes.iter_mut().skip(100).for_each(|byte| *byte = 0xa5);
    std::fs::write(&path, bytes).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_lost_its_view_gets_the_history_from_another_one() {
    let mut cluster = Cluster::start(None).await;
    deploy_to(&cluster.gateway).await;
    let mut ended = cluster.work(30).await;
    // The others let go of their log in time, when their views have it and there are checkpoints.
    let forgetting = async {
        loop {
            cluster.restart(2, true, wipe).await;
            assert_eq!(cluster.found(2).await, ended);
            let read = cluster.brokers[2].reader.entries(PARTITION);
            if read.first().is_none_or(|entry| entry.index > 0) {
                break;
            }
            for _ in 0..3 {
                ended.extend(cluster.work(30).await);
                let brokers: Vec<_> =
                    cluster.brokers.iter().map(|it| (&it.node, &it.view)).collect();
                flush_views(&brokers, PARTITION).await;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, forgetting).await.expect("the log alone does not have it");

    cluster.restart(2, false, wipe).await;
    assert_eq!(cluster.found(2).await, ended);
    ended.extend(cluster.work(5).await);
    assert_eq!(cluster.found(2).await, ended, "it goes on from there");

    cluster.restart(2, false, damage).await;
    assert_eq!(cluster.found(2).await, ended);

    // The only replica moves: its history goes with it, and nothing stays behind.
    for broker in [1, 2] {
        cluster.change(TopologyChange::Leave { broker, partition: PARTITION }).await;
        let file = cluster.data(broker).join(VIEW_FOLDER).join(database_name(PARTITION));
        eventually(async || !file.exists()).await;
    }
    cluster.change(TopologyChange::Join { broker: 2, partition: PARTITION, priority: 1 }).await;
    cluster.change(TopologyChange::Leave { broker: 0, partition: PARTITION }).await;
    assert_eq!(cluster.found(2).await, ended);
    cluster.gateway.shutdown().await;
    for broker in &cluster.brokers {
        broker.node.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_without_a_view_keeps_the_log_that_only_one_view_has_read() {
    let mut cluster = Cluster::start(Some(2)).await;
    deploy_to(&cluster.gateway).await;
    let mut ended = cluster.work(5).await;
    assert_eq!(cluster.found(1).await, ended);
    cluster.brokers[1].node.shutdown().await;
    until(&cluster.gateway, |it| it.brokers.len() == 2 && it.is_led()).await;
    for _ in 0..4 {
        ended.extend(cluster.work(30).await);
        cluster.brokers[2].node.control_replicas(ReplicaControl::TakeSnapshot).unwrap();
    }
    cluster.brokers[0].node.shutdown().await;
    wipe(&cluster.data(0));
    for id in [1, 0] {
        cluster.brokers[id as usize] = cluster.start_broker(id, false).await;
    }
    until(&cluster.gateway, |it| it.brokers.len() == 3 && it.is_led()).await;
    for id in [1, 0] {
        assert_eq!(cluster.found(id).await, ended);
    }
    cluster.gateway.shutdown().await;
    for broker in &cluster.brokers {
        broker.node.shutdown().await;
    }
}
