//! A broker restarts at another address.

use tokio::net::TcpListener;

use crate::support::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_moved_broker_is_dialled_although_its_old_address_does_not_respond() {
    let mut cluster = TestCluster::start_with(3).await;
    cluster.stop_broker(2).await;
    // As on a frozen machine, connections are established and time out in the handshake.
    let silent = TcpListener::bind(&cluster.peers[&2]).await.unwrap();
    let _pending = silent.accept().await.unwrap();

    cluster.peers.insert(2, skep_ports::address().unwrap().to_string());
    cluster.start_broker(2).await;
    until_ready([&cluster.brokers[&2]]).await;
    until(&cluster.brokers[&0], |it| it.brokers.len() == 3).await;
    until(&cluster.brokers[&1], |it| it.brokers.len() == 3).await;
    cluster.stop().await;
}
