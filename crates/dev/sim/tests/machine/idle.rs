//! Idle groups, whose heartbeats are coalesced (ADR 52).

use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use skep_broker_api::read::{IdentityQuery, StateQuery, StateResult};
use skep_broker_api::{ManageRequest, PartitionRole, Timeouts, TopologyChange};
use skep_env::DiskOperation;
use skep_sim::{ClusterConfig, Crash, Cut, Link, NodeId, Options, SimCluster, World, simulate};
use tokio::time::sleep;

use crate::cluster::{check, deployed};
use crate::support::{Client, TIMEOUT};
use crate::zones::until;

/// Virtual time after which all groups are idle, and openraft's leases have expired.
const REST: Duration = Duration::from_secs(4);

/// Runs a test on three idle brokers.
fn on_idle<T: std::fmt::Debug>(
    seed: u64,
    partitions: u32,
    test: impl AsyncFnOnce(&SimCluster, &Client) -> T,
) -> T {
    check(simulate(seed, Options::default(), async |world: World| {
        let config = ClusterConfig { gateways: 1, partitions, ..ClusterConfig::default() };
        let cluster = SimCluster::new(&world, config);
        cluster.start_all().await.expect("it starts");
        let client = deployed(&cluster).await;
        sleep(REST).await;
        test(&cluster, &client).await
    }))
}

/// The brokers that consider themselves the leader of a partition.
fn leaders(cluster: &SimCluster, partition: u32) -> Vec<NodeId> {
    let leads = |id: &NodeId| {
        let replicas = cluster.broker(*id).map(|it| it.replicas()).unwrap_or_default();
        replicas
            .iter()
            .any(|it| (it.status.id, it.status.role) == (partition, PartitionRole::Leader))
    };
    cluster.brokers().into_iter().filter(leads).collect()
}

fn followers(cluster: &SimCluster, leader: NodeId) -> Vec<NodeId> {
    cluster.brokers().into_iter().filter(|id| *id != leader).collect()
}

async fn frames_per_second(cluster: &SimCluster) -> u64 {
    let before = cluster.network().traffic().frames;
    sleep(Duration::from_secs(2)).await;
    (cluster.network().traffic().frames - before) / 2
}

/// The time until a broker other than `old` leads partition 1.
async fn failover(cluster: &SimCluster, old: NodeId) -> Duration {
    let began = cluster.world().elapsed();
    let is_replaced = |it: &SimCluster| leaders(it, 1).iter().any(|id| *id != old);
    assert!(cluster.wait_until(TIMEOUT, is_replaced).await);
    cluster.world().elapsed() - began
}

async fn change(cluster: &SimCluster, wanted: TopologyChange) {
    let request = ManageRequest::Change { wanted, dry_run: false, force: false };
    cluster.port(NodeId::gateway(0)).manage(request).await.expect("it is accepted");
}

fn replica_count(cluster: &SimCluster, broker: NodeId) -> Option<usize> {
    cluster.broker(broker).map(|it| it.replicas().len())
}

#[test]
fn idle_traffic_does_not_grow_with_the_partitions() {
    let frames = |count| on_idle(1, count, async |cluster, _| frames_per_second(cluster).await);
    let (few, many) = (frames(3), frames(12));
    assert!(many < few + few / 2, "{few} and {many} frames per second");
}

#[test]
fn a_killed_idle_leader_is_replaced_at_once() {
    on_idle(2, 3, async |cluster, client| {
        let leader = leaders(cluster, 1)[0];
        cluster.crash(leader, Crash::Kill);
        let took = failover(cluster, leader).await;
        assert!(took < Duration::from_millis(150), "{took:?}");
        client.create(1).await.expect("the new leader commits");
    });
}

#[test]
fn an_idle_leader_that_is_cut_off_is_replaced_after_its_lease_and_steps_down() {
    let Timeouts { election, heartbeat, .. } = Timeouts::default();
    for seed in 1..=3 {
        on_idle(seed, 3, async |cluster, _| {
            let leader = leaders(cluster, 1)[0];
            let quorum_age = async || {
                let query =
                    StateQuery::Identity(IdentityQuery { version: None, after: None }.into());
                let broker = cluster.broker(leader).expect("it is up");
                let read = async move { broker.read(1, query, TIMEOUT).await };
                match cluster.call(leader, TIMEOUT, move |_| read).await {
                    Ok(Ok(StateResult::Identity(page))) => {
                        Duration::from_micros(page.quorum_age_us)
                    }
                    other => panic!("{other:?}"),
                }
            };
            assert!(quorum_age().await < heartbeat * 2);
            for other in followers(cluster, leader) {
                cluster.network().cut(leader.0, other.0, Cut::Hold);
                cluster.network().cut(other.0, leader.0, Cut::Hold);
            }
            // A command wakes the leader, whose heartbeats are then answered locally.
            sleep(heartbeat).await;
            let client = Client(cluster.port(leader));
            assert!(tokio::time::timeout(heartbeat, client.create(1)).await.is_err());
            let took = heartbeat * 2 + failover(cluster, leader).await;
            assert!(election < took && took < election * 3, "{took:?}");
            sleep((election * 2 + heartbeat * 2).saturating_sub(took)).await;
            assert!(!leaders(cluster, 1).contains(&leader));
        });
    }
}

#[test]
fn one_follower_cannot_depose_an_idle_leader() {
    on_idle(3, 3, async |cluster, client| {
        let (leader, idle_frames) = (leaders(cluster, 1)[0], frames_per_second(cluster).await);
        let follower = followers(cluster, leader)[0];
        let keeps_leading = async || {
            assert!(!cluster.wait_until(REST, |it| leaders(it, 1) != [leader]).await);
        };
        cluster.network().reset(leader.0, follower.0);
        keeps_leading().await;
        cluster.network().cut(leader.0, follower.0, Cut::Lose);
        keeps_leading().await;
        cluster.network().heal_all();
        keeps_leading().await;
        cluster.crash(follower, Crash::PowerLoss);
        cluster.start(follower).await.expect("it starts");
        keeps_leading().await;
        let frames = frames_per_second(cluster).await;
        assert!(frames < idle_frames + idle_frames / 5, "{frames}, from {idle_frames}");
        client.create(1).await.expect("it commits");
    });
}

#[test]
fn the_first_command_after_an_idle_time_needs_one_round_trip() {
    on_idle(4, 3, async |cluster, _| {
        let delay = Duration::from_millis(20);
        let client = Client(cluster.port(leaders(cluster, 1)[0]));
        for from in cluster.brokers() {
            for to in followers(cluster, from) {
                cluster.network().set_link(from.0, to.0, Link::default().slower(delay));
            }
        }
        for _ in 0..3 {
            sleep(REST).await;
            let began = cluster.world().elapsed();
            client.create(1).await.expect("it commits");
            let took = cluster.world().elapsed() - began;
            assert!(2 * delay <= took && took < 3 * delay, "{took:?}");
        }
    });
}

#[test]
fn a_follower_that_lost_its_disk_recovers_while_its_group_is_idle() {
    on_idle(5, 3, async |cluster, client| {
        let leader = leaders(cluster, 1)[0];
        let follower = followers(cluster, leader)[0];
        cluster.wipe(follower);
        cluster.start(follower).await.expect("it starts with nothing");
        sleep(REST * 2).await;
        // Only with its vote is there a quorum.
        cluster.crash(leader, Crash::Kill);
        failover(cluster, leader).await;
        assert!(!client.activate(1).await.expect("it commits").is_empty());
    });
}

#[test]
fn an_idle_leader_changes_its_members() {
    on_idle(6, 1, async |cluster, _| {
        let leader = leaders(cluster, 1)[0];
        let follower = followers(cluster, leader)[0];
        let (broker, partition) = (follower.0, 1);
        for (wanted, replicas) in [
            (TopologyChange::Leave { broker, partition }, 0),
            (TopologyChange::Join { broker, partition, priority: 1 }, 1),
        ] {
            change(cluster, wanted).await;
            sleep(REST).await;
            let has_ended = |it: &Value| it["pendingChange"].is_null();
            until(cluster, NodeId::gateway(0), ManageRequest::Cluster, has_ended).await;
            assert_eq!(replica_count(cluster, follower), Some(replicas));
            assert_eq!(leaders(cluster, 1), [leader]);
        }
    });
}

#[test]
fn an_idle_leader_hands_over_without_an_election_timeout() {
    on_idle(7, 1, async |cluster, _| {
        let preferred = leaders(cluster, 1)[0];
        cluster.crash(preferred, Crash::Kill);
        failover(cluster, preferred).await;
        cluster.start(preferred).await.expect("it starts");
        sleep(REST).await;
        let (old, began) = (leaders(cluster, 1)[0], cluster.world().elapsed());
        let gateway = cluster.port(NodeId::gateway(0));
        gateway.manage(ManageRequest::Rebalance).await.expect("it is accepted");
        failover(cluster, old).await;
        let took = cluster.world().elapsed() - began;
        assert!(took < Timeouts::default().election, "{took:?}");
        assert_eq!(leaders(cluster, 1), [preferred]);
    });
}

#[test]
fn the_deletion_of_a_removed_replica_is_retried() {
    // One of the broker's next renames is the one that detaches the data.
    for nth in 1..=8 {
        on_idle(8, 1, async |cluster, _| {
            let follower = followers(cluster, leaders(cluster, 1)[0])[0];
            cluster.disk(follower).fail(DiskOperation::Rename, nth);
            change(cluster, TopologyChange::Leave { broker: follower.0, partition: 1 }).await;
            sleep(REST).await;
            let disk = cluster.disk(follower).copy();
            let slots = skep_env::read_file(&disk, Path::new("/data/replicas.json"));
            let is_detached = slots.is_ok_and(|it| it.is_some());
            assert_eq!(is_detached, replica_count(cluster, follower) == Some(0), "rename {nth}");
        });
    }
}
