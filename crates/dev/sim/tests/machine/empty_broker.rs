//! A broker with an empty disk joins the cluster that has the data, although its flags are outdated.

use std::time::Duration;

use serde_json::Value;
use skep_broker_api::{BrokerSelection, ManageRequest, TopologyChange};
use skep_sim::{ClusterConfig, Crash, Cut, Link, NodeId, Options, SimCluster, World, simulate};

use crate::cluster::{check, deployed, ready};
use crate::zones::until;

const MINUTE: Duration = Duration::from_secs(60);

/// Changes the cluster to these brokers, each with a replica of every partition.
async fn scale(cluster: &SimCluster, brokers: &[u32], force: bool) {
    let factor = u32::try_from(brokers.len()).expect("they are few");
    let wanted = TopologyChange::Shape {
        brokers: Some(BrokerSelection::Exactly(brokers.iter().copied().collect())),
        partition_count: None,
        replication_factor: Some(factor),
    };
    until(cluster, NodeId(0), ManageRequest::Change { wanted, dry_run: false, force }, |_| true)
        .await;
    let has_ended = |it: &Value| it["replicationFactor"] == factor && it["pendingChange"].is_null();
    until(cluster, NodeId(0), ManageRequest::Cluster, has_ended).await;
}

fn incarnation(cluster: &SimCluster, id: u32) -> Option<u64> {
    cluster.broker(NodeId(id))?.incarnation()
}

#[test]
fn an_empty_broker_that_meets_a_removed_one_first_is_not_fenced() {
    check(simulate(1, Options::default(), async |world: World| {
        let cluster = SimCluster::new(&world, ClusterConfig::default());
        cluster.start_all().await.expect("it starts");
        let client = deployed(&cluster).await;
        let old = incarnation(&cluster, 0);
        cluster.wipe(NodeId(1));
        cluster.crash(NodeId(2), Crash::PowerLoss);
        tokio::time::sleep(Duration::from_secs(5)).await;
        scale(&cluster, &[0], true).await;

        // Broker 2 returns with its data, and does not learn of its removal.
        cluster.network().cut(0, 2, Cut::Lose);
        cluster.network().cut(2, 0, Cut::Lose);
        cluster.start(NodeId(2)).await.expect("it starts");
        assert_eq!(incarnation(&cluster, 2), old);

        // A starting broker introduces itself to all others before it links, and the survivor responds last.
        cluster.network().set_link(0, 1, Link::default().slower(Duration::from_millis(50)));
        cluster.start(NodeId(1)).await.expect("it is not fenced");
        assert_ne!(incarnation(&cluster, 1), old);
        assert_eq!(incarnation(&cluster, 1), incarnation(&cluster, 0));
        assert!(cluster.wait_until(MINUTE, |it| !it.is_up(NodeId(2))).await, "broker 2 is fenced");
        scale(&cluster, &[0, 1], false).await;
        ready(&cluster, &client).await;
    }));
}

#[test]
fn the_emptied_founder_of_a_grown_cluster_does_not_found_another() {
    check(simulate(1, Options::default(), async |world: World| {
        let config = ClusterConfig {
            brokers: 1,
            gateways: 1,
            replication_factor: 1,
            ..ClusterConfig::default()
        };
        let cluster = SimCluster::new(&world, config);
        (1..=2).for_each(|id| cluster.add(NodeId(id)));
        cluster.start_all().await.expect("it starts");
        let client = deployed(&cluster).await;
        scale(&cluster, &[0, 1, 2], false).await;

        cluster.wipe(NodeId(0));
        tokio::time::sleep(Duration::from_secs(5)).await;
        cluster.start(NodeId(0)).await.expect("it starts");
        let is_ready =
            |it: &SimCluster| it.broker(NodeId(0)).is_some_and(|it| it.not_ready().is_empty());
        assert!(cluster.wait_until(MINUTE, is_ready).await);
        assert_eq!(incarnation(&cluster, 0), incarnation(&cluster, 1));

        // The quorums need broker 0 now.
        cluster.crash(NodeId(1), Crash::PowerLoss);
        ready(&cluster, &client).await;
    }));
}
