//! The views of the other replicas of a partition, as far as this one needs them.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use skep_protocol::PartitionId;

use crate::question::{ViewRequest, ViewResponse};

/// Knows them; whoever runs a view in a cluster gives it one.
#[async_trait]
pub trait Others: Send + Sync + fmt::Debug {
    /// The nodes that are to have another replica of a partition, those first that are asked first.
    fn nodes(&self, partition: PartitionId) -> Vec<u32>;

    /// Whether this node leads a partition, and so writes its backups.
    fn is_leader(&self, partition: PartitionId) -> bool;

    /// Asks the view of a partition on a node; nothing when the node cannot be reached, or does not answer in time.
    async fn ask(
        &self,
        node: u32,
        partition: PartitionId,
        asked: ViewRequest,
        patience: Duration,
    ) -> Option<ViewResponse>;
}
