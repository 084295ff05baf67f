//! The transport of commands between partitions, over links.

use std::sync::{Arc, Weak};

use skep_broker_api::NodeName;
use skep_partition::{ReplicaRegistry, Transport};
use skep_protocol::{Command, PartitionId};

use crate::network::frame::Frame;
use crate::network::metrics::WITHOUT_LEADER;
use crate::network::node::Cluster;

/// Sends a command to the partition's leader, local or remote. Without a leader it is dropped, and the sender's engine
/// retries.
pub struct ClusterTransport {
    /// The replicas on this node.
    pub registry: Arc<ReplicaRegistry>,
    /// Weak, so that partitions do not keep the links alive.
    pub cluster: Weak<Cluster>,
}

impl Transport for ClusterTransport {
    fn send(&self, partition: PartitionId, command: Command) {
        if let Some(replica) = self.registry.get(partition)
            && replica.status.is_leader()
        {
            replica.inbox.command(command);
            return;
        }
        let sent = self.cluster.upgrade().is_some_and(|cluster| {
            let leader = cluster.view.leader(partition).map(NodeName::Broker);
            let link = leader.and_then(|leader| cluster.link(leader));
            let frame = Frame::Command { partition, command: Box::new(command) };
            link.is_some_and(|link| link.send(&frame).is_ok())
        });
        if !sent {
            metrics::counter!(WITHOUT_LEADER).increment(1);
            tracing::debug!(
                partition,
                "dropped an inter-partition command: no leader is reachable"
            );
        }
    }
}
