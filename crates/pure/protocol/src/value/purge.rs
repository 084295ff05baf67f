//! The deletion of all data of a cluster.

use crate::PartitionId;

crate::records! {
    /// Intents of PURGE: all data of the cluster is deleted.
    pub enum PurgeIntent: u8 {
        Purge = 0, Purged = 1, Ignored = 2, Distribute = 3, Status = 4, StatusResponse = 5,
    }

    /// Value of PURGE: every partition deletes its definitions, instances and history.
    pub struct PurgeRecord {
        /// Number of the purge, the same on all partitions, ascending from 1.
        pub purge_id: u64 = 1,
        /// Position of the PURGED event on this partition.
        pub purge_position: u64 = 2,
        /// Time of that event, epoch milliseconds.
        pub purged_ms: i64 = 3 [name = "purgedAt"],
        /// DISTRIBUTE: the number of partitions. The purge may delete a SCALE_UP that the receiver has not seen yet.
        pub partition_count: u32 = 4,
        /// IGNORED and STATUS_RESPONSE: the partitions that have not acknowledged the purge.
        pub pending_partitions: Vec<PartitionId> = 5,
    }
}
