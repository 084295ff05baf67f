//! A node that runs but cannot serve gets out of the way: a leader with a full disk, and a gateway with a broken link.

use std::time::Duration;

use skep_broker_api::Backend;
use skep_sim::{ClusterConfig, Cut, NodeId, Options, SimCluster, World, simulate};

use crate::cluster::{check, deployed, ready};
use crate::support::Client;

const HALF_A_MINUTE: Duration = Duration::from_secs(30);

fn leader(cluster: &SimCluster) -> Option<u32> {
    let topology = cluster.broker(NodeId(0))?.topology();
    let leads = |it: &&skep_broker_api::BrokerStatus| {
        it.partitions
            .iter()
            .any(|it| it.id == 1 && it.role == skep_broker_api::PartitionRole::Leader)
    };
    topology.brokers.iter().find(leads).map(|it| it.node_id)
}

/// Fills these disks, and starts instances until each broker rejects one on the partition that it leads. Their journals
/// differ by some bytes, so one rejection says nothing about the other.
async fn fill(cluster: &SimCluster, client: &Client, brokers: &[u32]) {
    brokers.iter().for_each(|it| cluster.disk(NodeId(*it)).set_room(Some(100_000)));
    for broker in brokers {
        let error = loop {
            if let Err(error) = client.create(broker + 1).await {
                break error;
            }
        };
        assert!(error.to_string().contains("disk is full"), "{error}");
    }
}

#[test]
fn a_leader_with_a_full_disk_hands_over_only_to_a_quorum_that_has_space() {
    for has_quorum in [true, false] {
        check(simulate(1, Options::default(), async |world: World| {
            let cluster = SimCluster::new(&world, ClusterConfig::default());
            cluster.start_all().await.expect("it starts");
            let client = deployed(&cluster).await;
            let first = leader(&cluster).expect("it is led");
            let full = [first, (first + 1) % 3];
            fill(&cluster, &client, &full[..if has_quorum { 1 } else { 2 }]).await;
            let has_moved = |it: &SimCluster| leader(it).is_some_and(|it| it != first);
            assert_eq!(cluster.wait_until(HALF_A_MINUTE, has_moved).await, has_quorum);
            if has_quorum {
                ready(&cluster, &client).await;
            }
        }));
    }
}

#[test]
fn a_gateway_that_is_cut_off_from_a_leader_is_not_ready_and_blames_the_network() {
    check(simulate(1, Options::default(), async |world: World| {
        let cluster = SimCluster::new(&world, ClusterConfig::default());
        cluster.start_all().await.expect("it starts");
        deployed(&cluster).await;
        let (id, broker) = (NodeId::gateway(0), leader(&cluster).expect("it is led"));
        let [cut_off, other] =
            [0, 1].map(|it| cluster.broker(NodeId::gateway(it)).expect("it runs"));
        cluster.network().cut(id.0, broker, Cut::Lose);
        cluster.network().cut(broker, id.0, Cut::Lose);
        assert!(cluster.wait_until(HALF_A_MINUTE, |_| cut_off.broken_links() == [broker]).await);
        let reasons = [cut_off.not_ready_reasons(), cut_off.outages()];
        for reason in reasons.map(|it| it.concat()) {
            assert!(
                reason.contains("Repair the network") && !reason.contains("recover"),
                "{reason}"
            );
        }
        assert!(other.not_ready().is_empty());

        cluster.network().heal_all();
        assert!(cluster.wait_until(HALF_A_MINUTE, |_| cut_off.not_ready().is_empty()).await);
    }));
}
