//! The number of partitions.

use crate::{Key, PartitionId};

/// Value of SCALE: the partitions become more.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ScaleRecord {
    /// How many partitions there will be, or are.
    #[prost(uint32, tag = "1")]
    pub desired_partition_count: u32,
    /// STATUS_RESPONSE: the partitions that have everything that was deployed.
    #[prost(uint32, repeated, tag = "2")]
    pub redistributed_partitions: Vec<PartitionId>,
    /// SCALING_UP: how many there were before.
    #[prost(uint32, tag = "3")]
    pub previous_partition_count: u32,
    /// BOOTSTRAP and what follows: the new partition that it is about.
    #[prost(uint32, tag = "4")]
    pub partition_id: PartitionId,
    /// BOOTSTRAPPING: definitions up to this one are on their way to the partition.
    #[prost(uint64, tag = "5")]
    pub definitions_up_to: Key,
    /// BOOTSTRAPPING: the last distribution with which they are.
    #[prost(uint64, tag = "6")]
    pub last_distribution_key: Key,
    /// BOOTSTRAPPING: that were all; later deployments are distributed to it as to any partition.
    #[prost(bool, tag = "7")]
    pub complete: bool,
    /// SCALE_UP after a forced reconfiguration: the receiver deletes what this lacks. Earlier releases ignore it.
    #[prost(message, optional, boxed, tag = "8")]
    pub inventory: Option<Box<DistributedInventory>>,
}

/// The distributed state that the deployment partition has.
#[derive(Clone, PartialEq, prost::Message)]
pub struct DistributedInventory {
    /// The keys of its processes, decision requirements, forms and resources, ascending.
    #[prost(uint64, repeated, tag = "1")]
    pub definition_keys: Vec<Key>,
    /// Those with a lower key are not listed.
    #[prost(uint64, tag = "2")]
    pub definitions_from: Key,
    /// The distribution topics of its cluster variables and global listeners, ascending.
    #[prost(string, repeated, tag = "3")]
    pub topics: Vec<String>,
}

crate::fields::fields! {
    ScaleRecord {
        desired_partition_count "desiredPartitionCount",
        redistributed_partitions "redistributedPartitions",
        previous_partition_count "previousPartitionCount",
        partition_id "partitionId",
        definitions_up_to "definitionsUpTo",
        last_distribution_key "lastDistributionKey",
        complete "complete",
        inventory "inventory": Apart,
    }
}
