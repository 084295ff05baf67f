//! Copies of brokers that run beside their originals, with other addresses in `--peers` (ADR 79).

use std::rc::Rc;
use std::time::Duration;

use crate::cluster::{NodeId, SimCluster};
use crate::node::{Configure, Node, NodeConfig};
use crate::node_id::CLONES;

/// A running copy. It is stopped when it is dropped.
struct Running(Rc<Node>);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.end(None);
    }
}

fn name(id: u32) -> String {
    format!("clone-{id}")
}

/// The settings of the original, without its addresses, its sinks and its backup store.
fn configure(cluster: &SimCluster, id: NodeId) -> Configure {
    let original = cluster.configure(id);
    Box::new(move |life, node| {
        let mut config = original(life, node);
        if let NodeConfig::Broker(broker) = &mut config {
            (broker.readers, broker.backup_dir) = (Vec::new(), None);
            if let Some(settings) = &mut broker.cluster {
                settings
                    .peers
                    .iter_mut()
                    .for_each(|(id, address)| *address = format!("{}:1", name(*id)));
                settings.bind = settings.peers.get(&id.0).cloned();
            }
        }
        config
    })
}

/// Runs snapshots of these brokers on other machines.
pub(super) async fn run_clones(cluster: &SimCluster, brokers: Vec<NodeId>, lasting: Duration) {
    let start = |id: NodeId| {
        let node = Node::new(
            cluster.world(),
            (CLONES + id.0, name(id.0)),
            None,
            0,
            configure(cluster, id),
        );
        node.replace_volume(cluster.node(id).snapshot());
        drop(node.start());
        Running(node)
    };
    let _running: Vec<_> = brokers.into_iter().map(start).collect();
    tokio::time::sleep(lasting).await;
}
