//! The interface to the views of a partition's other replicas.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use skep_protocol::PartitionId;

use crate::request::{ViewRequest, ViewResponse};

/// Access to the other replicas. The node implements it when it runs in a cluster.
#[async_trait]
pub trait PeerViews: Send + Sync + fmt::Debug {
    /// The nodes that are assigned another replica of a partition, in the order in which to query them.
    fn nodes(&self, partition: PartitionId) -> Vec<u32>;

    /// Whether this node leads a partition, and so writes its backups.
    fn is_leader(&self, partition: PartitionId) -> bool;

    /// Queries the view of a partition on a node; `None` if the node is unreachable or the request times out.
    async fn ask(
        &self,
        node: u32,
        partition: PartitionId,
        request: ViewRequest,
        timeout: Duration,
    ) -> Option<ViewResponse>;
}
