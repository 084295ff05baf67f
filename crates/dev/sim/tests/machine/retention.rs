//! Every replica expires the same history, neither early nor never, whatever it has missed.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_protocol::Key;
use skep_search::Search;
use skep_sim::{ClusterConfig, Crash, NodeId, Options, SimCluster, World, simulate};
use skep_view::{SearchQuery, ViewQuery, ViewRequest};
use tokio::time::{Instant, sleep, sleep_until};

use crate::cluster::{check, deployed};
use crate::support::{Client, TIMEOUT};

const RETENTION: Duration = Duration::from_secs(60);

/// The instances in one broker's own view, once it is complete and has this one.
async fn instances(cluster: &SimCluster, broker: NodeId, newest: Key) -> BTreeSet<Key> {
    let search = Search { limit: u32::MAX, ..Search::default() };
    let query =
        SearchQuery { entity: "process-instances".to_owned(), search, ..SearchQuery::default() };
    let request = ViewRequest { position: 0, question: Some(ViewQuery::Keys(query)) };
    for _ in 0..100 {
        let response =
            cluster.view(broker).expect("it is up").ask(1, request.clone(), 0, TIMEOUT).await;
        if !response.is_incomplete && response.keys.contains(&newest) {
            return response.keys.into_iter().collect();
        }
        sleep(Duration::from_millis(100)).await;
    }
    panic!("{broker:?} does not catch up");
}

/// Completes all instances, after adding some. Returns those.
async fn end_some(client: &Client) -> BTreeSet<Key> {
    let mut keys = BTreeSet::new();
    for _ in 0..20 {
        keys.insert(client.create(1).await.expect("it is led"));
    }
    for job in client.activate(1).await.expect("it is led") {
        assert!(client.complete(job).await.expect("it is led"));
    }
    keys
}

#[test]
fn history_expires_on_time_across_crashes_and_lost_disks() {
    for seed in 0..6 {
        check(simulate(seed, Options::default(), async |world: World| {
            let config = ClusterConfig {
                gateways: 1,
                partitions: 1,
                view: true,
                retention: RETENTION,
                checkpoint_log_bytes: 512,
                ..ClusterConfig::default()
            };
            let cluster = SimCluster::new(&world, config);
            cluster.start_all().await.expect("it starts");
            let client = deployed(&cluster).await;
            let (began, victim) =
                (Instant::now(), NodeId::broker(u32::try_from(seed / 2).unwrap_or(0)));
            let old = end_some(&client).await;
            match seed % 2 {
                0 => cluster.crash(victim, Crash::PowerLoss),
                _ => cluster.wipe(victim),
            }
            sleep_until(began + RETENTION / 2).await;
            let young = end_some(&client).await;
            cluster.start(victim).await.expect("it starts");
            let active = client.create(1).await.expect("it is led");
            for broker in cluster.brokers() {
                assert!(
                    instances(&cluster, broker, active).await.is_superset(&(&old | &young)),
                    "seed {seed}"
                );
            }

            cluster.crash(victim, Crash::PowerLoss);
            sleep_until(began + RETENTION + Duration::from_secs(5)).await;
            cluster.start(victim).await.expect("it starts");
            let newest = client.create(1).await.expect("it is led");
            sleep(Duration::from_secs(10)).await;
            for broker in cluster.brokers() {
                assert_eq!(
                    instances(&cluster, broker, newest).await,
                    &young | &[active, newest].into(),
                    "seed {seed}"
                );
            }
        }));
    }
}

/// Three brokers with ended instances, and the leader of their partition.
async fn with_history(world: &World) -> (SimCluster, Client, BTreeSet<Key>, NodeId) {
    let config = ClusterConfig {
        gateways: 1,
        partitions: 1,
        view: true,
        retention: RETENTION,
        ..ClusterConfig::default()
    };
    let cluster = SimCluster::new(world, config);
    cluster.start_all().await.expect("it starts");
    let client = deployed(&cluster).await;
    let ended = end_some(&client).await;
    let topology = cluster.broker(NodeId::broker(0)).expect("it is up").topology();
    let leads = |it: &&skep_broker_api::BrokerStatus| {
        it.partitions.iter().any(|it| it.role == skep_broker_api::PartitionRole::Leader)
    };
    let leader = topology.brokers.iter().find(leads).expect("it is led").node_id;
    (cluster, client, ended, NodeId::broker(leader))
}

#[test]
fn a_leader_with_a_wrong_clock_expires_nothing_early_and_delays_nothing_for_long() {
    const MINUTE_MS: i64 = 60_000;
    for jump_ms in [50 * MINUTE_MS, -50 * MINUTE_MS, 600_000 * MINUTE_MS, -600_000 * MINUTE_MS] {
        check(simulate(1, Options::default(), async |world: World| {
            let (cluster, client, old, leader) = with_history(&world).await;
            let began = Instant::now();
            sleep(RETENTION / 2).await;
            cluster.clock(leader).jump(jump_ms);
            let young = end_some(&client).await;
            let active = client.create(1).await.expect("it is led");
            sleep_until(began + RETENTION - Duration::from_secs(5)).await;
            for broker in cluster.brokers() {
                let found = instances(&cluster, broker, active).await;
                assert!(found.is_superset(&(&old | &young)), "{jump_ms}");
            }
            sleep_until(began + RETENTION + Duration::from_secs(15)).await;
            for broker in cluster.brokers() {
                assert!(instances(&cluster, broker, active).await.is_disjoint(&old), "{jump_ms}");
            }
        }));
    }
}

#[test]
fn a_leader_with_a_slow_clock_expires_nothing_early_after_an_idle_time() {
    check(simulate(1, Options::default(), async |world: World| {
        let (cluster, client, _, leader) = with_history(&world).await;
        sleep(5 * RETENTION).await;
        cluster.clock(leader).jump(-50 * 60_000);
        let young = end_some(&client).await;
        let active = client.create(1).await.expect("it is led");
        sleep(RETENTION - Duration::from_secs(15)).await;
        for broker in cluster.brokers() {
            assert!(instances(&cluster, broker, active).await.is_superset(&young));
        }
    }));
}

#[test]
fn a_leader_with_a_slow_clock_expires_nothing_early_while_a_follower_is_down() {
    for returns in [false, true] {
        check(simulate(1, Options::default(), async |world: World| {
            let (cluster, client, _, leader) = with_history(&world).await;
            let absent =
                cluster.brokers().into_iter().find(|it| *it != leader).expect("there are three");
            sleep(RETENTION / 2).await;
            cluster.crash(absent, Crash::PowerLoss);
            cluster.clock(leader).jump(-600_000);
            sleep(5 * RETENTION).await;
            let young = end_some(&client).await;
            let (began, active) = (Instant::now(), client.create(1).await.expect("it is led"));
            match returns {
                true => cluster.start(absent).await.expect("it starts"),
                false => cluster.clock(leader).jump(600_000),
            }
            sleep_until(began + RETENTION - Duration::from_secs(15)).await;
            assert!(instances(&cluster, leader, active).await.is_superset(&young), "{returns}");
            sleep_until(began + RETENTION + Duration::from_secs(15)).await;
            assert!(instances(&cluster, leader, active).await.is_disjoint(&young), "{returns}");
        }));
    }
}

#[test]
fn restarts_do_not_hold_expiry_back_and_an_idle_log_grows_slowly() {
    check(simulate(1, Options::default(), async |world: World| {
        let (cluster, client, _, _) = with_history(&world).await;
        let active = client.create(1).await.expect("it is led");
        for _ in 0..5 {
            sleep(RETENTION / 4).await;
            cluster.brokers().into_iter().for_each(|it| cluster.crash(it, Crash::PowerLoss));
            cluster.heal_all().await.expect("it starts");
        }
        sleep(RETENTION / 4).await;
        for broker in cluster.brokers() {
            assert_eq!(instances(&cluster, broker, active).await, [active].into());
        }
        // The statistics of jobs expire by the minute.
        sleep(2 * RETENTION).await;
        let view = cluster.view(NodeId::broker(0)).expect("it is up");
        let before = view.expiry(1).expect("it has a rule").sequence;
        sleep(2 * RETENTION).await;
        let records = view.expiry(1).expect("it has a rule").sequence - before;
        assert!(records <= 2 * RETENTION.as_secs() / 5, "{records}");
    }));
}
