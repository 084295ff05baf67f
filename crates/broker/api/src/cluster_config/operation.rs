//! Cluster changes, and the operations that they consist of.

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;

/// One step of a change. Their names are those of the cluster API; `partition_id` 0 is the metadata
/// group itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    tag = "operation",
    rename_all = "SCREAMING_SNAKE_CASE",
    rename_all_fields = "camelCase",
    deny_unknown_fields
)]
pub enum Operation {
    /// Adds a connected broker to the cluster.
    BrokerAdd {
        /// The broker.
        broker_id: u32,
    },
    /// A broker without replicas leaves the cluster.
    BrokerRemove {
        /// The broker.
        broker_id: u32,
    },
    /// Adds a replica as a learner, and promotes it to a voter when it has caught up.
    PartitionJoin {
        /// The broker.
        broker_id: u32,
        /// The partition.
        partition_id: PartitionId,
        /// Its priority.
        priority: u32,
    },
    /// Removes a replica, after a leadership transfer if it leads.
    PartitionLeave {
        /// The broker.
        broker_id: u32,
        /// The partition.
        partition_id: PartitionId,
    },
    /// A replica gets another priority.
    PartitionReconfigurePriority {
        /// The broker.
        broker_id: u32,
        /// The partition.
        partition_id: PartitionId,
        /// Its new priority.
        priority: u32,
    },
    /// Bootstraps a new partition with one replica.
    PartitionBootstrap {
        /// The broker.
        broker_id: u32,
        /// The partition.
        partition_id: PartitionId,
        /// Its priority.
        priority: u32,
    },
    /// Removes a new partition that was never used, when its change is cancelled.
    PartitionDiscard {
        /// The partition.
        partition_id: PartitionId,
    },
    /// Announces the new partitions to partition 1, which then distributes to them.
    StartPartitionScaleUp {
        /// The new partition count.
        desired_partition_count: u32,
    },
    /// Waits until the new partitions have all deployments.
    AwaitRedistributionCompletion {
        /// The new partition count.
        desired_partition_count: u32,
    },
    /// New instances and polls go to the new partitions too.
    UpdateRoutingState {
        /// The new partition count.
        desired_partition_count: u32,
    },
    /// Sets the replication factor that later changes maintain.
    UpdateReplicationFactor {
        /// Replicas of each partition.
        replication_factor: u32,
    },
    /// Every partition deletes all its data.
    Purge {
        /// The purge id. Partitions keep the last one, even across a restore, so it is not the change id.
        purge_id: u64,
    },
}

impl Operation {
    /// The broker that it is about, if it is about one.
    #[must_use]
    pub fn broker_id(&self) -> Option<u32> {
        match self {
            Self::BrokerAdd { broker_id }
            | Self::BrokerRemove { broker_id }
            | Self::PartitionJoin { broker_id, .. }
            | Self::PartitionLeave { broker_id, .. }
            | Self::PartitionReconfigurePriority { broker_id, .. }
            | Self::PartitionBootstrap { broker_id, .. } => Some(*broker_id),
            _ => None,
        }
    }
}

/// The status of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ChangeStatus {
    /// Its operations are being executed.
    InProgress,
    /// The begun operation is being finished or undone; the rest are dropped.
    Cancelling,
    /// All operations are complete.
    Completed,
    /// It was cancelled.
    Cancelled,
    /// It was a restore that has failed. Needs feature level 3.
    Failed,
}

/// A completed operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CompletedOperation {
    /// The operation.
    pub operation: Operation,
    /// When, epoch milliseconds.
    pub completed_ms: i64,
}

/// The pending change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    /// Its id, which increases with each change.
    pub id: u64,
    /// In progress or cancelling.
    pub status: ChangeStatus,
    /// When it began, epoch milliseconds.
    pub started_ms: i64,
    /// The completed operations.
    pub completed: Vec<CompletedOperation>,
    /// The remaining operations, in order.
    pub pending: Vec<Operation>,
    /// The first pending operation may have had effects.
    pub begun: bool,
    /// Replicas may leave with data that cannot be copied. Needs feature level 3.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force: bool,
}

/// The last finished change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FinishedChange {
    /// Its id.
    pub id: u64,
    /// Completed, cancelled or failed.
    pub status: ChangeStatus,
    /// When it began, epoch milliseconds.
    pub started_ms: i64,
    /// When it ended, epoch milliseconds.
    pub completed_ms: i64,
}
