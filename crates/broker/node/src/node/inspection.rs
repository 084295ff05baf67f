//! Reads a replica's state for operators and tests.

use skep_broker_api::{Inspection, StateSummary};
use skep_partition::{ControlMessage, Inspector};
use skep_protocol::PartitionId;
use tokio::sync::oneshot;

use crate::node::RunningNode;

impl RunningNode {
    /// The state of this node's replica of a partition, as soon as no round is in flight. `None` if there is no such
    /// replica, or it stops.
    pub async fn inspect(&self, partition: PartitionId) -> Option<Inspection> {
        let (reply, inspection) = oneshot::channel();
        self.inbox_of(partition)?.control(ControlMessage::Inspect(Inspector::Rows(reply)));
        inspection.await.ok()
    }

    /// Like [`RunningNode::inspect`], but only a summary, in constant memory. The partition is blocked meanwhile.
    pub(crate) async fn summarize_blocking(&self, partition: PartitionId) -> Option<StateSummary> {
        let (reply, summary) = oneshot::channel();
        self.inbox_of(partition)?.control(ControlMessage::Inspect(Inspector::Summary(reply)));
        summary.await.ok()
    }
}
