//! Partitions with three copies: whoever is stopped, the others go on.

use std::time::Duration;

use skep_broker_api::{Backend, BrokerError, PartitionRole, Response, Topology};
use skep_node::RunningNode;

use crate::support::*;

async fn all_see_leaders(cluster: &TestCluster) {
    for node in cluster.brokers.values().chain([&cluster.gateway]) {
        until(node, |topology| topology.is_led() && topology.brokers.len() == 3).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_partition_has_a_leader_and_two_followers() {
    let cluster = TestCluster::start_with(3).await;
    all_see_leaders(&cluster).await;
    cluster.deploy().await;
    for partition in 1..=3 {
        until(&cluster.gateway, |topology| {
            let replicas = topology.brokers.iter().flat_map(|broker| &broker.partitions);
            let roles: Vec<_> =
                replicas.filter(|it| it.id == partition).map(|it| it.role).collect();
            let leaders = roles.iter().filter(|role| **role == PartitionRole::Leader).count();
            roles.len() == 3 && leaders == 1
        })
        .await;
    }
    cluster.stop().await;
}

/// Starts and finishes an instance on a partition; what was certainly not taken is repeated, what
/// may have been taken counts as done.
async fn work(node: &RunningNode, partition: u32) {
    match create(node, partition).await {
        Ok(response) => complete_all(node, partition, &[instance_of(response)]).await,
        Err(BrokerError::Unavailable { not_accepted: false, .. }) => {}
        Err(error) => panic!("{error:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_leader_is_replaced_and_nothing_is_lost() {
    let mut cluster = TestCluster::start_with(3).await;
    all_see_leaders(&cluster).await;
    cluster.deploy().await;
    let mut waiting = Vec::new();
    for partition in 1..=3 {
        for _ in 0..5 {
            let created = create(&cluster.gateway, partition).await.unwrap();
            waiting.push((partition, instance_of(created)));
        }
    }
    cluster.stop_broker(0).await;
    until(&cluster.gateway, |topology| topology.brokers.len() == 2 && topology.is_led()).await;
    for partition in 1..=3 {
        let mine = waiting.iter().filter(|(of, _)| *of == partition);
        let instances: Vec<_> = mine.map(|(_, instance)| *instance).collect();
        complete_all(&cluster.gateway, partition, &instances).await;
        work(&cluster.gateway, partition).await;
    }
    cluster.start_broker(0).await;
    all_see_leaders(&cluster).await;
    for partition in 1..=3 {
        work(&cluster.gateway, partition).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_waits_for_the_next_leader() {
    let mut cluster = TestCluster::start_with(3).await;
    all_see_leaders(&cluster).await;
    cluster.deploy().await;
    let leader = |topology: &Topology| {
        let leads = |broker: &&skep_broker_api::BrokerStatus| {
            broker.partitions.iter().any(|it| it.id == 1 && it.role == PartitionRole::Leader)
        };
        topology.brokers.iter().find(leads).map(|broker| broker.node_id)
    };
    let before = leader(&cluster.gateway.topology()).unwrap();
    let gateway = cluster.gateway.clone();
    let load = tokio::spawn(async move {
        for _ in 0..20 {
            work(&gateway, 1).await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    cluster.stop_broker(before).await;
    load.await.unwrap();
    until(&cluster.gateway, |topology| leader(topology).is_some_and(|it| it != before)).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_that_is_stopped_hands_over_what_it_leads() {
    let mut cluster = TestCluster::start_with(3).await;
    all_see_leaders(&cluster).await;
    cluster.deploy().await;
    let led_by = |topology: &Topology, id: u32| {
        let broker = topology.brokers.iter().find(|broker| broker.node_id == id).cloned();
        broker
            .into_iter()
            .flat_map(|broker| broker.partitions)
            .any(|it| it.role == PartitionRole::Leader)
    };
    let stopped = (0..3).find(|id| led_by(&cluster.gateway.topology(), *id)).unwrap();
    let gateway = cluster.gateway.clone();
    let load = tokio::spawn(async move {
        for round in 0..30 {
            // On a starved machine the heir may not be elected in time; what was certainly not taken is
            // asked again, and whoever led has answered what it had taken.
            let response = loop {
                match create(&gateway, round % 3 + 1).await {
                    Ok(response) => break response,
                    Err(error) => assert!(error.not_accepted(), "{error:?}"),
                }
            };
            complete_all(&gateway, round % 3 + 1, &[instance_of(response)]).await;
        }
    });
    cluster.stop_broker(stopped).await;
    load.await.unwrap();
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_majority_requests_fail_and_say_so() {
    let mut cluster = TestCluster::start_with(3).await;
    all_see_leaders(&cluster).await;
    cluster.deploy().await;
    for id in [0, 1] {
        cluster.stop_broker(id).await;
    }
    until(&cluster.gateway, |topology| topology.leader(1).is_none()).await;
    let refused = cluster.gateway.offer(1, create_command(), TIMEOUT).await.unwrap_err();
    assert!(refused.not_accepted(), "{refused:?}");
    let refused = create(&cluster.gateway, 1).await;
    assert!(matches!(refused, Err(BrokerError::Unavailable { .. })), "{refused:?}");
    for id in [0, 1] {
        cluster.start_broker(id).await;
    }
    all_see_leaders(&cluster).await;
    let created = create(&cluster.gateway, 1).await.unwrap();
    assert!(matches!(created, Response::Accepted { .. }), "{created:?}");
    cluster.stop().await;
}
