//! The first start of a cluster, with late brokers and interruptions.

use std::time::Duration;

use skep_sim::{ClusterConfig, Crash, NodeId, Options, SimCluster, World, simulate};
use tokio::time::sleep;

use crate::cluster::check;

fn three_brokers(world: &World) -> SimCluster {
    SimCluster::new(world, ClusterConfig { gateways: 0, ..ClusterConfig::default() })
}

async fn is_led(cluster: &SimCluster) -> bool {
    let is_led = |it: &SimCluster| it.port(NodeId(0)).topology().is_led();
    cluster.wait_until(Duration::from_secs(20), is_led).await
}

#[test]
fn a_new_cluster_waits_for_its_last_broker_however_late_it_starts() {
    let is_stuck = |seed: &u64| {
        let delay = Duration::from_millis(2_500 + seed * 7);
        !check(simulate(*seed, Options::default(), async move |world: World| {
            let cluster = three_brokers(&world);
            cluster.start(NodeId(0)).await.expect("it starts");
            cluster.start(NodeId(1)).await.expect("it starts");
            sleep(delay).await;
            let outages = cluster.broker(NodeId(0)).expect("it runs").outages();
            assert!(outages.concat().contains("broker 2 is not reachable"), "{outages:?}");
            cluster.start(NodeId(2)).await.expect("it starts");
            is_led(&cluster).await
        }))
    };
    assert_eq!((0..8).filter(is_stuck).collect::<Vec<_>>(), [0; 0]);
}

#[test]
fn a_power_loss_during_the_first_election_leaves_no_partition_without_a_leader() {
    let is_stuck = |seed: &u64| {
        let delay = Duration::from_millis(400 + seed * 5);
        !check(simulate(*seed, Options::default(), async move |world: World| {
            let cluster = three_brokers(&world);
            cluster.start_all().await.expect("it starts");
            sleep(delay).await;
            cluster.brokers().into_iter().for_each(|id| cluster.crash(id, Crash::PowerLoss));
            cluster.start_all().await.expect("it starts again");
            is_led(&cluster).await
        }))
    };
    assert_eq!((0..40).filter(is_stuck).collect::<Vec<_>>(), [0; 0]);
}
