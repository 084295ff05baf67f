//! The number of partitions.

use crate::{Key, PartitionId};

crate::records! {
    /// Intents of SCALE: more partitions.
    pub enum ScaleIntent: u8 {
        ScaleUp = 0, ScalingUp = 1, ScaledUp = 2, Status = 3, StatusResponse = 4,
        PartitionBootstrapped = 6, Bootstrap = 20, Bootstrapping = 21,
    }

    /// Value of SCALE: an increase of the partition count.
    pub struct ScaleRecord {
        /// How many partitions there will be, or are.
        pub desired_partition_count: u32 = 1,
        /// STATUS_RESPONSE: the partitions that have everything that was deployed.
        pub redistributed_partitions: Vec<PartitionId> = 2,
        /// SCALING_UP: how many there were before.
        pub previous_partition_count: u32 = 3,
        /// BOOTSTRAP and what follows: the new partition that it is about.
        pub partition_id: PartitionId = 4,
        /// BOOTSTRAPPING: definitions up to this one are on their way to the partition.
        pub definitions_up_to: Key = 5,
        /// BOOTSTRAPPING: the last distribution that carries them.
        pub last_distribution_key: Key = 6,
        /// BOOTSTRAPPING: all definitions are sent; later deployments are distributed to it as to any partition.
        pub complete: bool = 7,
        /// SCALE_UP after a forced reconfiguration: the receiver deletes what this lacks. Earlier releases ignore it.
        pub inventory: Option<Box<DistributedInventory>> = 8 [hidden],
    }

    /// The distributed state that the deployment partition has.
    #[no_export]
    pub struct DistributedInventory {
        /// The keys of its processes, decision requirements, forms and resources, ascending.
        pub definition_keys: Vec<Key> = 1,
        /// Those with a lower key are not listed.
        pub definitions_from: Key = 2,
        /// The distribution topics of its cluster variables and global listeners, ascending.
        pub topics: Vec<String> = 3,
    }
}
