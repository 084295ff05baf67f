//! The deletion of all data of a cluster.

use crate::PartitionId;

/// Value of PURGE: every partition deletes its definitions, instances and history.
#[derive(Clone, PartialEq, prost::Message)]
pub struct PurgeRecord {
    /// Number of the purge, the same on all partitions, ascending from 1.
    #[prost(uint64, tag = "1")]
    pub purge_id: u64,
    /// Position of the PURGED event on this partition.
    #[prost(uint64, tag = "2")]
    pub purge_position: u64,
    /// Time of that event, epoch milliseconds.
    #[prost(int64, tag = "3")]
    pub purged_ms: i64,
    /// DISTRIBUTE: the number of partitions. The purge may delete a SCALE_UP that the receiver has not seen yet.
    #[prost(uint32, tag = "4")]
    pub partition_count: u32,
    /// IGNORED and STATUS_RESPONSE: the partitions that have not acknowledged the purge.
    #[prost(uint32, repeated, tag = "5")]
    pub pending_partitions: Vec<PartitionId>,
}

crate::fields::fields! {
    PurgeRecord {
        purge_id "purgeId": Number,
        purge_position "purgePosition": Number,
        purged_ms "purgedAt",
        partition_count "partitionCount",
        pending_partitions "pendingPartitions",
    }
}
