//! The retention is the cluster's decision, whatever the settings of one broker say.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::{Environment, FeatureLevel, Topology};
use skep_data_folder::DataLocation;
use skep_env::SystemClock;
use skep_node::{BrokerConfig, RunningNode};
use skep_search::Search;
use skep_view::{
    DatabaseLocation, History, RetentionTime, SearchQuery, VIEW_FOLDER, View, ViewConfig,
    ViewQuery, ViewRequest,
};

use crate::support::*;

const SHORT: Duration = Duration::from_millis(1);
const LONG: Duration = Duration::from_secs(900 * 24 * 60 * 60);

/// Three brokers with one partition.
struct Cluster {
    folder: tempfile::TempDir,
    peers: BTreeMap<u32, String>,
    brokers: BTreeMap<u32, (RunningNode, View)>,
    /// The limit of the brokers that start from now on.
    max_feature_level: FeatureLevel,
}

impl Cluster {
    async fn start(period: Duration) -> Self {
        let cluster = Self::start_at(FeatureLevel::LATEST, period).await;
        cluster.until_period(period).await;
        cluster
    }

    async fn start_at(max_feature_level: FeatureLevel, period: Duration) -> Self {
        let (folder, peers) = (tempfile::tempdir().unwrap(), free_addresses(3));
        let mut cluster = Self { folder, peers, brokers: BTreeMap::new(), max_feature_level };
        for id in 0..3 {
            cluster.start_broker(id, period).await;
        }
        until_ready(cluster.brokers.values().map(|it| &it.0)).await;
        deploy_to(cluster.node(0)).await;
        cluster
    }

    fn node(&self, id: u32) -> &RunningNode {
        &self.brokers[&id].0
    }

    async fn start_broker(&mut self, id: u32, period: impl Into<History>) {
        let data = self.folder.path().join(id.to_string());
        let place = DatabaseLocation::Folder(data.join(VIEW_FOLDER));
        let time = RetentionTime::Wall(Arc::new(SystemClock));
        let view =
            View::keeping(place.clone(), ViewConfig { time, ..ViewConfig::new(period, &place) });
        let config = BrokerConfig {
            data: DataLocation::Folder(data),
            partitions: 1,
            max_feature_level: self.max_feature_level,
            journal_segment_bytes: 1024 * 1024,
            view: Some(view.clone()),
            ..config(id, &self.peers, 3)
        };
        let node = RunningNode::start(config, Environment::system()).await.unwrap();
        self.brokers.insert(id, (node, view));
    }

    async fn stop_broker(&mut self, id: u32) {
        self.brokers.remove(&id).unwrap().0.shutdown().await;
        let is_gone = |it: &Topology| it.brokers.len() == 2 && it.is_led();
        for (node, _) in self.brokers.values() {
            until(node, is_gone).await;
        }
    }

    async fn restart(&mut self, id: u32, period: impl Into<History>) {
        self.stop_broker(id).await;
        self.start_broker(id, period).await;
        until_ready(self.brokers.values().map(|it| &it.0)).await;
    }

    /// Ends an instance, and returns a position after that.
    async fn work(&self) -> u64 {
        self.work_on("one_task").await
    }

    async fn work_on(&self, process_id: &str) -> u64 {
        let created = self.node(0).submit(1, create_command_for(process_id), TIMEOUT).await;
        let key = instance_of(created.unwrap());
        complete_all(self.node(0), 1, &[key]).await;
        let mut position = 0;
        for (node, _) in self.brokers.values() {
            position = position.max(node.inspect(1).await.unwrap().position);
        }
        position
    }

    async fn until_period(&self, period: Duration) {
        for (_, view) in self.brokers.values() {
            let applied = async || Some(view.expiry(1)?.current?.0.history.usual);
            eventually(applied, |it| *it == Some(period)).await;
        }
    }

    /// Waits until every view has this many instances at a position.
    async fn until_instances(&self, position: u64, count: usize) {
        for id in self.brokers.keys() {
            self.until_instances_on(*id, position, count).await;
        }
    }

    async fn until_instances_on(&self, id: u32, position: u64, count: usize) {
        let (entity, search) =
            ("process-instances".to_owned(), Search { limit: 9, ..Search::default() });
        let query = ViewQuery::Keys(SearchQuery { entity, search, ..SearchQuery::default() });
        let request = ViewRequest { position, question: Some(query) };
        let found = async || self.brokers[&id].1.ask(1, request.clone(), 0, TIMEOUT).await;
        eventually(found, |it| it.problem.is_none() && it.keys.len() == count).await;
    }

    async fn until_warning(&self, id: u32, text: &str) {
        let has_text = |it: &Option<String>| it.as_ref().is_some_and(|it| it.contains(text));
        eventually(async || self.node(id).retention_warning(), has_text).await;
    }

    async fn stop(self) {
        for (node, _) in self.brokers.values() {
            node.shutdown().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shorter_period_deletes_nothing_until_all_brokers_have_it() {
    let mut cluster = Cluster::start(LONG).await;
    let position = cluster.work().await;
    for id in [2, 1] {
        cluster.restart(id, SHORT).await;
        let both = "has --history 1ms --audit-retention 90d, but the cluster has --history 900d";
        cluster.until_warning(id, both).await;
        cluster.until_instances(position, 1).await;
    }
    cluster.restart(0, SHORT).await;
    cluster.until_period(SHORT).await;
    cluster.until_instances(position, 0).await;
    eventually(async || cluster.node(2).retention_warning(), Option::is_none).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_longer_period_pauses_expiry_and_a_broker_that_is_down_does_not() {
    let mut cluster = Cluster::start(SHORT).await;
    cluster.restart(2, LONG).await;
    let position = cluster.work().await;
    cluster.until_warning(2, "so no history expires").await;
    cluster.until_warning(0, "because broker 2 has --history 900d").await;
    cluster.until_instances(position, 1).await;

    cluster.stop_broker(2).await;
    cluster.until_instances(position, 0).await;
    cluster.start_broker(2, LONG).await;
    cluster.until_instances(position, 0).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn what_one_broker_has_expired_below_level_5_comes_back_from_the_others() {
    let mut cluster = Cluster::start_at(FeatureLevel::V4, LONG).await;
    cluster.restart(2, SHORT).await;
    let position = cluster.work().await;
    cluster.until_instances_on(2, position, 0).await;
    cluster.until_instances_on(0, position, 1).await;

    cluster.max_feature_level = FeatureLevel::LATEST;
    for id in [2, 1, 0] {
        cluster.restart(id, LONG).await;
    }
    cluster.until_instances(position, 1).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn brokers_that_have_each_expired_other_instances_below_level_5_complete_each_other() {
    let mut cluster = Cluster::start_at(FeatureLevel::V4, LONG).await;
    let (processes, mut position) = (["order", "invoice", "claim"], 0);
    for (id, process_id) in (0..).zip(processes) {
        let of_processes = [(process_id.to_owned(), LONG)].into();
        cluster.restart(id, History { of_processes, ..SHORT.into() }).await;
    }
    for process_id in processes {
        deploy_as(cluster.node(0), process_id).await;
        position = cluster.work_on(process_id).await;
    }
    cluster.until_instances(position, 1).await;

    cluster.max_feature_level = FeatureLevel::LATEST;
    for id in [2, 1, 0] {
        cluster.restart(id, LONG).await;
    }
    cluster.until_instances(position, 3).await;
    cluster.stop().await;
}
