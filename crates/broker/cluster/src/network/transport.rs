//! The transport of commands between partitions, over links.

use std::sync::{Arc, Weak};

use skep_broker_api::NodeName;
use skep_partition::{ReplicaRegistry, Transport};
use skep_protocol::{Command, PartitionId};

use crate::network::frame::Frame;
use crate::network::metrics::WITHOUT_LEADER;
use crate::network::node::Cluster;

/// To the leader of the partition, here or elsewhere. Without one the command is dropped: the engine
/// of its sender repeats it.
pub struct ClusterTransport {
    /// The replicas on this node.
    pub members: Arc<ReplicaRegistry>,
    /// Not an owner: what partitions hold must not keep links alive.
    pub cluster: Weak<Cluster>,
}

impl Transport for ClusterTransport {
    fn send(&self, partition: PartitionId, command: Command) {
        if let Some(member) = self.members.get(partition)
            && member.status.is_leader()
        {
            member.inbox.command(command);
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
