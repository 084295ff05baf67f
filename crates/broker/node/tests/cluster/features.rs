//! The feature level of a cluster. `cargo xtask upgrade-test` does the same with the previous release's binary.

use std::time::Duration;

use skep_broker_api::{Backend, Environment, FeatureLevel, Response, Topology, UpgradeStatus};
use skep_node::RunningNode;
use skep_protocol::{AuditIntent, Command, NO_KEY, Payload};

use crate::support::{TIMEOUT, TestCluster, config, free_addresses, until};

async fn until_status(node: &RunningNode, expected: impl Fn(&UpgradeStatus) -> bool) {
    let polling = async {
        while !expected(&node.upgrade_status()) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let seen = tokio::time::timeout(TIMEOUT, polling).await;
    seen.unwrap_or_else(|_| panic!("{:#?}", node.upgrade_status()));
}

/// Submits a record type of level 2 to each partition; returns the reasons of the rejections.
async fn rejections(node: &RunningNode) -> Vec<String> {
    until(node, Topology::is_led).await;
    let mut reasons = Vec::new();
    for partition in 1..=3 {
        let command = Command::new(NO_KEY, Payload::Audit(AuditIntent::Record, Box::default()));
        if let Response::Rejected { rejection, .. } =
            node.submit(partition, command, TIMEOUT).await.unwrap()
        {
            reasons.push(rejection.reason);
        }
    }
    reasons
}

async fn restart(cluster: &mut TestCluster, id: u32, max_feature_level: FeatureLevel) {
    cluster.stop_broker(id).await;
    cluster.max_feature_level = max_feature_level;
    cluster.start_broker(id).await;
    until(&cluster.gateway, |it| it.brokers.len() == 3 && it.is_led()).await;
}

fn folder_version(cluster: &TestCluster, id: u32) -> String {
    std::fs::read_to_string(cluster.folder.path().join(format!("{id}/skep.version"))).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_level_rises_with_the_last_broker_and_never_falls() {
    let mut cluster = TestCluster::start_held().await;
    for node in [&cluster.gateway, &cluster.brokers[&0]] {
        let reasons = rejections(node).await;
        assert_eq!(reasons.len(), 3);
        assert!(reasons.iter().all(|it| it.contains("needs feature level 2")), "{reasons:?}");
    }
    restart(&mut cluster, 0, FeatureLevel::LATEST).await;

    // A broker that lost its disk does not take the cluster for a new one.
    cluster.stop_broker(1).await;
    std::fs::remove_dir_all(cluster.folder.path().join("1")).unwrap();
    cluster.start_broker(1).await;
    let held = ["node 2 has --max-feature-level 1; restart it without"];
    until_status(&cluster.brokers[&1], |it| it.waiting_for == held).await;
    assert_eq!(folder_version(&cluster, 1), "skep data folder, format 2\n");

    cluster.stop_broker(2).await;
    let is_down = |it: &String| it.starts_with("node 2 is not connected");
    until_status(&cluster.gateway, |it| it.waiting_for.iter().any(is_down)).await;
    cluster.start_broker(2).await;
    for node in cluster.brokers.values().chain([&cluster.gateway]) {
        until_status(node, |it| it.feature_level == 5).await;
    }
    assert_eq!(folder_version(&cluster, 2), "skep data folder, format 2, feature level 5\n");

    restart(&mut cluster, 2, FeatureLevel::V1).await;
    assert_eq!(cluster.brokers[&2].upgrade_status().feature_level, 5);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cluster_has_the_latest_level_from_its_start() {
    let (peers, mut brokers) = (free_addresses(3), Vec::new());
    for id in 0..3 {
        let broker =
            RunningNode::start(config(id, &peers, 3), Environment::system()).await.unwrap();
        assert_eq!(broker.upgrade_status().feature_level, FeatureLevel::LATEST.number());
        brokers.push(broker);
    }
    assert_eq!(rejections(&brokers[0]).await, [""; 0]);
    for broker in brokers {
        broker.shutdown().await;
    }
}
