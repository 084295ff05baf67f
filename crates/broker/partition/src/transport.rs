//! The transport of commands between partitions.

use skep_protocol::{Command, PartitionId};

/// Delivers commands to partitions at most once, and in order for each sender and receiver. The sender's engine retries
/// until it gets an acknowledgement.
pub trait Transport: Send + Sync {
    /// Sends a command to a partition. It bypasses backpressure, but a full inbox drops it.
    fn send(&self, partition: PartitionId, command: Command);
}
