//! A reader that runs on leaders goes on when another node leads.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::{ManageRequest, PartitionRole, ReplicaControl, Topology};
use skep_feed::{Place, RunsOn};
use skep_protocol::{Payload, ReaderIntent};

use crate::noting::Noting;
use crate::support::*;

pub(crate) fn leader(topology: &Topology) -> Option<u32> {
    let leads = |broker: &&skep_broker_api::BrokerStatus| {
        broker.partitions.iter().any(|it| it.id == 1 && it.role == PartitionRole::Leader)
    };
    topology.brokers.iter().find(leads).map(|broker| broker.node_id)
}

/// Waits until the log says how far the reader has come, so often.
async fn acknowledged(reader: &Noting, times: usize) {
    let is_it =
        |payload: &Payload| matches!(payload, Payload::Reader(ReaderIntent::Acknowledged, _));
    let told = async {
        while reader.records(1).iter().filter(|it| is_it(&it.payload)).count() < times {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, told).await.unwrap();
}

/// A cluster whose leaders are read.
async fn start() -> (TestCluster, Noting) {
    let reader = Noting::on(RunsOn::Leaders);
    let cluster = TestCluster::start_read_by(3, vec![Arc::new(reader.clone())]).await;
    cluster.deploy().await;
    (cluster, reader)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_next_leader_goes_on_where_the_last_one_was() {
    let (mut cluster, reader) = start().await;
    acknowledged(&reader, 1).await;
    let first = leader(&cluster.gateway.topology()).unwrap();
    cluster.stop_broker(first).await;
    until(&cluster.gateway, |topology| leader(topology).is_some_and(|it| it != first)).await;
    let created = create(&cluster.gateway, 1).await.unwrap();
    complete_all(&cluster.gateway, 1, &[instance_of(created)]).await;
    acknowledged(&reader, 2).await;
    cluster.stop().await;

    assert_whole(&reader);
    let indexes: BTreeSet<u64> = reader.entries(1).iter().map(|entry| entry.index).collect();
    assert!(reader.entries(1).len() < 2 * indexes.len(), "it does not begin anew");
}

/// Every entry was read.
fn assert_whole(reader: &Noting) {
    assert!(reader.began().iter().any(|place| *place > Place::default()));
    let mut entries = reader.entries(1);
    entries.sort_by_key(|entry| entry.index);
    entries.dedup();
    let first = entries[0].index;
    let indexes = entries.iter().map(|entry| entry.index);
    assert!(indexes.eq(first..first + entries.len() as u64), "nothing is missing");
    assert_eq!(reader.gaps(), []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_came_later_reads_what_it_lacks_from_the_others() {
    let (mut cluster, reader) = start().await;
    acknowledged(&reader, 1).await;
    // From here on the log is kept, and the broker that should lead the partition loses all it has.
    reader.forget();
    cluster.stop_broker(0).await;
    until(&cluster.gateway, |topology| leader(topology).is_some_and(|it| it != 0)).await;
    std::fs::remove_dir_all(cluster.folder.path().join("0")).unwrap();
    for _ in 0..5 {
        let created = create(&cluster.gateway, 1).await.unwrap();
        complete_all(&cluster.gateway, 1, &[instance_of(created)]).await;
        for broker in cluster.brokers.values() {
            broker.control_replicas(ReplicaControl::TakeSnapshot).unwrap();
        }
    }
    cluster.start_broker(0).await;
    let leads = async {
        while leader(&cluster.gateway.topology()) != Some(0) {
            // Refused until it has caught up.
            let _ = cluster.brokers[&1].manage(ManageRequest::Rebalance).await;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, leads).await.unwrap();
    let created = create(&cluster.gateway, 1).await.unwrap();
    complete_all(&cluster.gateway, 1, &[instance_of(created)]).await;
    let position = cluster.brokers[&0].inspect(1).await.unwrap().position;
    let read = async {
        while reader.records(1).last().is_none_or(|record| record.position < position) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, read).await.unwrap();
    cluster.stop().await;
    assert_whole(&reader);
}
