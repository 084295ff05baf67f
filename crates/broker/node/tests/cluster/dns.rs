//! Names that resolve late, or to the address of another node.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::Mutex;
use skep_broker_api::{Environment, Topology};
use skep_env::net::{Connection, Listener};
use skep_env::{Network, TcpNetwork};
use skep_node::RunningNode;
use tokio::sync::watch;

use crate::support::*;

/// Loopback TCP with names that the test defines.
#[derive(Debug, Default)]
struct Names {
    records: Mutex<BTreeMap<String, String>>,
    lookups: watch::Sender<BTreeMap<String, u32>>,
}

impl Names {
    fn set(&self, name: &str, address: &str) {
        self.records.lock().insert(name.to_owned(), address.to_owned());
    }

    fn resolve(&self, name: &str) -> io::Result<String> {
        let address = self.records.lock().get(name).cloned();
        self.lookups.send_modify(|counts| *counts.entry(name.to_owned()).or_default() += 1);
        address.ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    /// Waits until a node has retried a name twice.
    async fn retried(&self, name: &str) {
        let mut lookups = self.lookups.subscribe();
        let retried = lookups.wait_for(|counts| counts.get(name).is_some_and(|count| *count > 2));
        tokio::time::timeout(TIMEOUT, retried).await.unwrap().unwrap();
    }
}

#[async_trait]
impl Network for Names {
    async fn listen(&self, name: &str) -> io::Result<Box<dyn Listener>> {
        TcpNetwork.listen(&self.resolve(name)?).await
    }

    async fn connect(&self, name: &str) -> io::Result<Connection> {
        TcpNetwork.connect(&self.resolve(name)?).await
    }
}

/// Starts one of the two brokers of a namespace. All namespaces use the same cluster id.
async fn start(names: &Arc<Names>, namespace: &str, id: u32) -> RunningNode {
    let peers: BTreeMap<_, _> = (0..2).map(|id| (id, format!("skep-{id}.{namespace}:1"))).collect();
    let machine = Environment { network: names.clone(), ..Environment::system() };
    RunningNode::start(config(id, &peers, 1), machine).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_waits_for_its_own_name_and_for_one_that_leads_to_itself() {
    let (names, addresses) = (Arc::new(Names::default()), free_addresses(2));
    names.set("skep-1.a:1", &addresses[&0]);
    let publish = async {
        names.retried("skep-0.a:1").await;
        names.set("skep-0.a:1", &addresses[&0]);
    };
    let (first, ()) = tokio::join!(start(&names, "a", 0), publish);
    names.retried("skep-1.a:1").await;
    assert!(futures::FutureExt::now_or_never(first.failure()).is_none());
    names.set("skep-1.a:1", &addresses[&1]);
    let second = start(&names, "a", 1).await;
    until(&first, Topology::is_led).await;
    tokio::join!(first.shutdown(), second.shutdown());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_of_a_twin_cluster_at_a_stale_address_is_no_peer() {
    let (names, addresses) = (Arc::new(Names::default()), free_addresses(2));
    names.set("skep-0.a:1", &addresses[&0]);
    names.set("skep-1.a:1", &addresses[&1]);
    names.set("skep-1.b:1", &addresses[&1]);
    let stranger = start(&names, "b", 1).await;
    let first = start(&names, "a", 0).await;
    names.retried("skep-1.a:1").await;
    for node in [&first, &stranger] {
        assert_eq!(node.topology().brokers.len(), 1);
        assert!(futures::FutureExt::now_or_never(node.failure()).is_none());
    }
    tokio::join!(first.shutdown(), stranger.shutdown());
}
