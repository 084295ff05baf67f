//! Brokers start without their data volumes, and later with them.

use std::fs;

use skep_node::RunningNode;

use crate::backup::{create_many, open_instances};
use crate::support::*;

async fn stop_all(cluster: &mut TestCluster) {
    let brokers = std::mem::take(&mut cluster.brokers);
    futures::future::join_all(brokers.values().map(RunningNode::shutdown)).await;
}

/// Exchanges the data folders of these brokers with their mount points, which keep what a broker writes to them.
fn swap_volumes(cluster: &TestCluster, ids: &[u32]) {
    for id in ids {
        let path = |suffix| cluster.folder.path().join(format!("{id}{suffix}"));
        fs::create_dir_all(path("-other")).unwrap();
        for (from, to) in [("", "-moving"), ("-other", ""), ("-moving", "-other")] {
            fs::rename(path(from), path(to)).unwrap();
        }
    }
}

/// Restarts all brokers, and waits until they are linked.
async fn restart_swapping(cluster: &mut TestCluster, ids: &[u32]) {
    stop_all(cluster).await;
    swap_volumes(cluster, ids);
    for id in 0..3 {
        cluster.start_broker(id).await;
    }
    for broker in cluster.brokers.values() {
        until(broker, |it| it.brokers.len() == 3).await;
    }
}

/// In each round, these brokers start once on their mount points, which are empty at first.
async fn survives(rounds: &[&[u32]]) {
    let mut cluster = TestCluster::start_with(3).await;
    cluster.deploy().await;
    for ids in rounds {
        let instances = create_many(&cluster.brokers[&0], 3).await;
        restart_swapping(&mut cluster, ids).await;
        if ids.len() == 1 {
            until_ready(cluster.brokers.values()).await;
        }
        restart_swapping(&mut cluster, ids).await;
        until_ready(cluster.brokers.values()).await;
        for broker in cluster.brokers.values() {
            eventually(async || broker.outages(), Vec::is_empty).await;
        }
        assert_eq!(open_instances(&cluster.brokers[&0]).await, instances, "after {ids:?}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn intact_volumes_serve_again_after_two_brokers_started_empty() {
    survives(&[&[1, 2]]).await;
}

/// A single broker catches up on its mount point, and leaves outdated data there for the next time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn intact_volumes_serve_again_after_any_brokers_started_without_them() {
    survives(&[&[1, 2], &[1, 2], &[1], &[2], &[1, 2], &[0, 1], &[0, 1, 2]]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn intact_volumes_serve_again_after_all_brokers_started_empty() {
    survives(&[&[0, 1, 2]]).await;
}
