//! Copies of data folders that run beside their original.

use std::fs;
use std::path::Path;

use skep_broker_api::{Backend, Environment, Topology};
use skep_data_folder::DataLocation;
use skep_node::{BrokerConfig, RunningNode};
use tokio::net::TcpListener;

use crate::support::*;

pub(crate) fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        match entry.path().is_dir() {
            true => copy_folder(&entry.path(), &to.join(entry.file_name())),
            false => drop(fs::copy(entry.path(), to.join(entry.file_name())).unwrap()),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_with_new_peers_never_dials_the_original() {
    let mut cluster = TestCluster::start_with(3).await;
    cluster.deploy().await;
    let mut originals = Vec::new();
    for id in 0..3 {
        cluster.stop_broker(id).await;
    }
    cluster.gateway.shutdown().await;
    for address in cluster.peers.values() {
        originals.push(TcpListener::bind(address).await.unwrap());
    }
    // Broker 2 stays down, and at first it is not even among the peers.
    let peers = free_addresses(3);
    cluster.peers = peers.clone().into_iter().take(2).collect();
    for _ in 0..2 {
        for id in 0..2 {
            let data = DataLocation::Folder(cluster.folder.path().join(id.to_string()));
            let config = BrokerConfig { data, ..config(id, &cluster.peers, 3) };
            cluster
                .brokers
                .insert(id, RunningNode::start(config, Environment::system()).await.unwrap());
        }
        for node in cluster.brokers.values() {
            let stored = async || node.cluster_config().unwrap().brokers.clone();
            eventually(stored, |it| it[&0].address == peers[&0] && it[&2].address.is_empty()).await;
            until(node, Topology::is_led).await;
        }
        for node in std::mem::take(&mut cluster.brokers).values() {
            node.shutdown().await;
        }
    }
    cluster.peers = peers;
    for id in 0..3 {
        cluster.start_broker(id).await;
    }
    until_ready(cluster.brokers.values()).await;
    let stored = async || cluster.brokers[&0].cluster_config().unwrap().brokers[&2].address.clone();
    eventually(stored, |it| *it == cluster.peers[&2]).await;
    for listener in originals {
        let accepted = listener.into_std().unwrap().accept();
        assert_eq!(accepted.unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    }
    cluster.stop().await;
}
