//! Six brokers in three zones, numbered so that round robin puts quorums into single zones.

use std::time::Duration;

use serde_json::{Value, json};
use skep_broker_api::{ManageRequest, PartitionRole, TopologyChange};
use skep_sim::{ClusterConfig, Crash, NodeId, Options, SimCluster, World, simulate};

use crate::cluster::{check, deployed, ready};

const ZONES: [&str; 6] = ["a", "a", "b", "b", "c", "c"];

fn six_brokers(world: &World) -> SimCluster {
    let config =
        ClusterConfig { brokers: 6, gateways: 1, partitions: 3, ..ClusterConfig::default() };
    SimCluster::new(world, config)
}

fn name_zones(cluster: &SimCluster) {
    for (id, zone) in cluster.brokers().into_iter().zip(ZONES) {
        cluster.set_zone(id, zone.parse().expect("a zone"));
    }
}

/// Repeats a request until its response is the wanted one.
pub(crate) async fn until(
    cluster: &SimCluster,
    node: NodeId,
    request: ManageRequest,
    is_wanted: impl Fn(&Value) -> bool,
) -> Value {
    let deadline = cluster.world().elapsed() + Duration::from_secs(60);
    loop {
        match cluster.port(node).manage(request.clone()).await {
            Ok(response) if is_wanted(&response) => return response,
            other => assert!(cluster.world().elapsed() < deadline, "{other:#?}"),
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn until_spread(cluster: &SimCluster) {
    let has_ended = |it: &Value| it["lastChange"]["status"] == "COMPLETED";
    until(cluster, NodeId::gateway(0), ManageRequest::Cluster, has_ended).await;
    let is_safe = |it: &Value| it["warnings"] == json!([]) && it["zones"][2]["name"] == "c";
    until(cluster, NodeId::gateway(0), ManageRequest::Zones, is_safe).await;
}

#[test]
fn a_new_cluster_spreads_itself_and_survives_each_zone() {
    check(simulate(1, Options::default(), async |world: World| {
        let cluster = six_brokers(&world);
        name_zones(&cluster);
        cluster.start_all().await.expect("it starts");
        let client = deployed(&cluster).await;
        until_spread(&cluster).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        for broker in cluster.port(NodeId::gateway(0)).topology().brokers {
            let led = broker.partitions.iter().filter(|it| it.role == PartitionRole::Leader);
            assert!(led.count() <= 1 && (1..=2).contains(&broker.partitions.len()), "{broker:?}");
        }
        for zone in cluster.brokers().chunks(2) {
            zone.iter().for_each(|id| cluster.crash(*id, Crash::PowerLoss));
            ready(&cluster, &client).await;
            until(&cluster, NodeId::gateway(0), ManageRequest::Rebalance, |_| true).await;
            cluster.start_all().await.expect("the zone returns");
        }
    }));
}

#[test]
fn the_first_spread_outlives_a_late_broker_and_a_restart() {
    check(simulate(2, Options::default(), async |world: World| {
        let cluster = six_brokers(&world);
        name_zones(&cluster);
        let early = || (0..5).map(NodeId::broker);
        for id in early() {
            cluster.start(id).await.expect("it starts");
        }
        let is_led = |it: &SimCluster| it.port(NodeId(0)).topology().is_led();
        assert!(!cluster.wait_until(Duration::from_secs(10), is_led).await, "it did not wait");
        cluster.start(NodeId(5)).await.expect("the late broker starts");
        assert!(cluster.wait_until(Duration::from_secs(60), is_led).await);
        early().for_each(|id| cluster.crash(id, Crash::PowerLoss));
        cluster.start_all().await.expect("all start");
        until_spread(&cluster).await;
    }));
}

#[test]
fn zones_that_come_later_move_nothing_until_an_operator_asks() {
    check(simulate(3, Options::default(), async |world: World| {
        let cluster = six_brokers(&world);
        cluster.start_all().await.expect("it starts");
        let client = deployed(&cluster).await;
        name_zones(&cluster);
        for id in cluster.brokers() {
            cluster.crash(id, Crash::Kill);
            cluster.start(id).await.expect("it starts with its zone");
        }
        let gateway = NodeId::gateway(0);
        let is_known = |it: &Value| it["zones"][2]["brokers"] == json!([4, 5]);
        let report = until(&cluster, gateway, ManageRequest::Zones, is_known).await;
        assert_eq!(report["zones"][0]["criticalPartitions"], json!([1]));
        tokio::time::sleep(Duration::from_secs(2)).await;
        let shown = until(&cluster, gateway, ManageRequest::Cluster, |_| true).await;
        assert!(shown["pendingChange"].is_null() && shown["lastChange"].is_null(), "{shown:#}");
        assert_eq!(shown["brokers"][5]["zone"], "c");

        // A broker remembers the zone of one that is down.
        cluster.crash(NodeId(5), Crash::Kill);
        cluster.crash(NodeId(0), Crash::PowerLoss);
        cluster.start(NodeId(0)).await.expect("it starts");
        until(&cluster, NodeId(0), ManageRequest::Zones, is_known).await;
        cluster.start_all().await.expect("it starts");

        let spread = ManageRequest::Change {
            wanted: TopologyChange::SAME_SHAPE,
            dry_run: false,
            force: false,
        };
        until(&cluster, gateway, spread, |_| true).await;
        until_spread(&cluster).await;
        ready(&cluster, &client).await;
    }));
}
