//! Disks are replaced as soon as all brokers are ready, and brokers are removed: nothing is lost without force.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;
use skep_broker_api::{
    Backend, Environment, LossKind, ManageRequest, ReplicaControl, TopologyChange,
};
use skep_data_folder::DataLocation;
use skep_feed::{Feed, News, Reader, Reading, RunsOn};
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::{Key, Payload, codec};
use skep_view::{DatabaseLocation, VIEW_FOLDER, View, database_name};
use tokio::sync::watch;

use crate::noting::Noting;
use crate::support::*;

const PARTITION: u32 = 1;

/// An exporter whose sink can be down. It records the keys that it exports.
#[derive(Clone, Debug)]
struct Exporter {
    is_up: watch::Sender<bool>,
    keys: Arc<Mutex<BTreeSet<Key>>>,
}

impl Reader for Exporter {
    fn name(&self) -> &str {
        "exporter-test"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Leaders
    }

    fn read(&self, mut feed: Box<dyn Feed>) -> Reading {
        let (mut is_up, keys) = (self.is_up.subscribe(), self.keys.clone());
        Box::pin(async move {
            let mut place = feed.acknowledged();
            while let Some(news) = feed.next(place).await {
                tokio::select! {
                    () = feed.ended() => return,
                    _ = is_up.wait_for(|is_up| *is_up) => {}
                }
                match news {
                    News::Gap(end) => place = end,
                    News::Entries(entries) => {
                        place = entries.last().unwrap().end();
                        let records = entries
                            .into_iter()
                            .flat_map(|it| codec::decode_entries(it.batch).unwrap());
                        keys.lock().extend(records.map(|record| record.key));
                    }
                }
                feed.acknowledge(place);
            }
        })
    }
}

/// Brokers that all have a replica of the only partition.
struct Cluster {
    folder: tempfile::TempDir,
    peers: BTreeMap<u32, String>,
    gateway: RunningNode,
    brokers: BTreeMap<u32, RunningNode>,
    views: BTreeMap<u32, View>,
    exporter: Exporter,
}

impl Cluster {
    async fn start(size: u32) -> Self {
        let peers = free_addresses(size);
        let gateway = start_gateway(&peers[&0]).await;
        let exporter = Exporter { is_up: watch::Sender::new(true), keys: Arc::default() };
        let folder = tempfile::tempdir().unwrap();
        let (brokers, views) = (BTreeMap::new(), BTreeMap::new());
        let mut cluster = Self { folder, peers, gateway, brokers, views, exporter };
        let reader = cluster.start_broker(0).await;
        for id in 1..size {
            cluster.start_broker(id).await;
        }
        cluster.until_ready().await;
        deploy_to(&cluster.gateway).await;
        // No log is compacted before that, and leaders that change quickly never get to it.
        let has_stored_export_position = async || {
            reader.records(PARTITION).iter().any(|it| matches!(it.payload, Payload::Reader(..)))
        };
        eventually(has_stored_export_position, |it| *it).await;
        cluster
    }

    fn data(&self, id: u32) -> PathBuf {
        self.folder.path().join(id.to_string())
    }

    /// Returns a reader of its log.
    async fn start_broker(&mut self, id: u32) -> Noting {
        let reader = Noting::on(RunsOn::Replicas);
        let view = View::new(DatabaseLocation::Folder(self.data(id).join(VIEW_FOLDER)));
        self.views.insert(id, view.clone());
        let config = BrokerConfig {
            partitions: 1,
            data: DataLocation::Folder(self.data(id)),
            journal_segment_bytes: 1024 * 1024,
            checkpoint_log_bytes: 5_000,
            readers: vec![Arc::new(reader.clone()), Arc::new(self.exporter.clone())],
            view: Some(view),
            ..config(id, &self.peers, u32::try_from(self.peers.len()).unwrap())
        };
        self.brokers.insert(id, RunningNode::start(config, Environment::system()).await.unwrap());
        reader
    }

    async fn stop_broker(&mut self, id: u32) {
        self.brokers.remove(&id).unwrap().shutdown().await;
    }

    async fn until_ready(&self) {
        let reasons = || self.brokers.values().flat_map(RunningNode::not_ready_reasons).collect();
        eventually(async || reasons(), Vec::<String>::is_empty).await;
        until(&self.gateway, |it| it.brokers.len() == self.brokers.len() && it.is_led()).await;
    }

    /// Returns whether the broker has caught up from a snapshot.
    async fn replace_disk(&mut self, id: u32) -> bool {
        self.stop_broker(id).await;
        std::fs::remove_dir_all(self.data(id)).unwrap();
        let reader = self.start_broker(id).await;
        self.until_ready().await;
        let has_read = async || !reader.gaps().is_empty() || !reader.entries(PARTITION).is_empty();
        eventually(has_read, |has_read| *has_read).await;
        !reader.gaps().is_empty()
    }

    /// Works, and replaces a disk, until the others have compacted their logs.
    async fn replace_by_snapshot(&mut self, id: u32) -> Vec<Key> {
        let (mut ended, deadline) = (Vec::new(), tokio::time::Instant::now() + TIMEOUT);
        loop {
            // A checkpoint compacts the log that the views had confirmed before it.
            for _ in 0..3 {
                ended.extend(self.work().await);
            }
            if self.replace_disk(id).await {
                return ended;
            }
            assert!(tokio::time::Instant::now() < deadline, "broker {id} gets no snapshot");
        }
    }

    async fn work(&self) -> Vec<Key> {
        let mut created = Vec::new();
        for _ in 0..20 {
            created.push(instance_of(create(&self.gateway, PARTITION).await.unwrap()));
        }
        complete_all(&self.gateway, PARTITION, &created).await;
        let brokers: Vec<_> = self.brokers.iter().map(|(id, it)| (it, &self.views[id])).collect();
        flush_views(&brokers, PARTITION).await;
        for broker in self.brokers.values() {
            broker.control_replicas(ReplicaControl::TakeSnapshot).unwrap();
        }
        created
    }

    fn backlog_files(&self, id: u32) -> usize {
        let folder = self.data(id).join("partition-1/export-backlog");
        std::fs::read_dir(folder).map_or(0, Iterator::count)
    }

    fn losses(&self, id: u32) -> Vec<(LossKind, bool)> {
        self.brokers[&id].data_losses().iter().map(|it| (it.kind, it.is_accepted)).collect()
    }

    /// Requests that broker 2 gives up its replica; returns the id of the change.
    async fn remove_replica(&self, force: bool) -> u64 {
        let wanted = TopologyChange::Leave { broker: 2, partition: PARTITION };
        let request = ManageRequest::Change { wanted, dry_run: false, force };
        let accepted =
            eventually(async || self.gateway.manage(request.clone()).await, Result::is_ok);
        accepted.await.unwrap()["changeId"].as_u64().unwrap()
    }

    async fn until_change(&self, id: u64, field: &str, text: &str) -> Value {
        let show = async || {
            self.gateway.manage(ManageRequest::ShowChange { id }).await.unwrap_or_default()
        };
        eventually(show, |change| change[field].as_str().is_some_and(|it| it.contains(text))).await
    }

    async fn stop(self) {
        self.gateway.shutdown().await;
        for broker in self.brokers.values() {
            broker.shutdown().await;
        }
    }
}

async fn replace_all_disks_during_a_sink_outage(size: u32) {
    let mut cluster = Cluster::start(size).await;
    cluster.replace_by_snapshot(0).await;
    cluster.exporter.is_up.send_replace(false);
    let mut unexported = BTreeSet::new();
    for id in 0..size {
        unexported.extend(cluster.replace_by_snapshot(id).await);
    }
    assert!((0..size).all(|id| cluster.backlog_files(id) > 0));
    assert!(cluster.exporter.keys.lock().is_disjoint(&unexported));

    cluster.exporter.is_up.send_replace(true);
    let missing = async || unexported.difference(&cluster.exporter.keys.lock()).count();
    eventually(missing, |count| *count == 0).await;
    for (id, broker) in &cluster.brokers {
        assert_eq!(cluster.losses(*id), []);
        assert!(!broker.views()[0].progress.is_incomplete);
        eventually(async || cluster.backlog_files(*id), |count| *count == 0).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_replicas_keep_history_and_backlog_on_new_disks() {
    replace_all_disks_during_a_sink_outage(3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_replicas_keep_history_and_backlog_on_new_disks() {
    replace_all_disks_during_a_sink_outage(2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_broker_reports_history_that_all_have_lost() {
    let mut cluster = Cluster::start(3).await;
    for id in 0..3 {
        cluster.replace_by_snapshot(id).await;
    }
    // A view without a stored position counts as one that was turned on later.
    let view_position = |id| {
        let text = std::fs::read(cluster.data(id).join("partition-1/readers.json")).ok()?;
        serde_json::from_slice::<Value>(&text).ok()?["view"]["position"].as_u64()
    };
    let positions = async || {
        cluster.work().await;
        [0, 1, 2].map(view_position)
    };
    eventually(positions, |it| it.iter().all(|position| *position > Some(0))).await;
    for id in 0..3 {
        cluster.stop_broker(id).await;
        std::fs::remove_dir_all(cluster.data(id).join(VIEW_FOLDER)).unwrap();
    }
    for id in 0..3 {
        cluster.start_broker(id).await;
    }
    cluster.until_ready().await;
    for id in 0..3 {
        eventually(async || cluster.losses(id), |it| *it == [(LossKind::History, false)]).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_copy_leaves_only_by_force() {
    let mut cluster = Cluster::start(3).await;
    cluster.replace_by_snapshot(0).await;
    cluster.exporter.is_up.send_replace(false);
    for id in [0, 1] {
        cluster.replace_by_snapshot(id).await;
    }
    for id in 0..3 {
        cluster.stop_broker(id).await;
    }
    for id in [0, 1] {
        for folder in [VIEW_FOLDER, "partition-1/export-backlog"] {
            std::fs::remove_dir_all(cluster.data(id).join(folder)).unwrap();
        }
        cluster.start_broker(id).await;
    }
    cluster.until_ready().await;
    let unavailable = [(LossKind::History, false), (LossKind::Export, false)];
    eventually(async || cluster.losses(0), |losses| *losses == unavailable).await;

    let id = cluster.remove_replica(false).await;
    cluster.until_change(id, "waitingFor", "force=true").await;
    cluster.gateway.manage(ManageRequest::CancelChange { id }).await.unwrap();
    cluster.until_change(id, "status", "CANCELLED").await;

    let id = cluster.remove_replica(false).await;
    cluster.until_change(id, "waitingFor", "only copy").await;
    assert_eq!(cluster.remove_replica(true).await, id, "the pending change is forced");
    let change = cluster.until_change(id, "status", "COMPLETED").await;
    let reason = change["givenUp"][0]["reason"].as_str().unwrap();
    assert!(reason.contains("history") && reason.contains("exporters"), "{change}");
    let accepted = [(LossKind::History, true), (LossKind::Export, true)];
    eventually(async || cluster.losses(0), |losses| *losses == accepted).await;
    cluster.until_ready().await;

    cluster.start_broker(2).await;
    let kept =
        cluster.data(2).join(VIEW_FOLDER).join(format!("removed-1-{}", database_name(PARTITION)));
    eventually(async || kept.exists(), |exists| *exists).await;
    cluster.stop().await;
}
