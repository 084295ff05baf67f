//! The transport of commands between the partitions of a standalone broker.

use std::sync::Arc;

use skep_partition::{ReplicaRegistry, Transport};
use skep_protocol::{Command, PartitionId};

/// Puts commands directly into the local inboxes.
pub(crate) struct LocalTransport(pub(crate) Arc<ReplicaRegistry>);

impl Transport for LocalTransport {
    fn send(&self, partition: PartitionId, command: Command) {
        match self.0.get(partition) {
            Some(replica) => replica.inbox.command(command),
            None => tracing::warn!(partition, "dropped a command for an unknown partition"),
        }
    }
}
