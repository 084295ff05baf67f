//! Deleted process definitions that still have instances.

use crate::{Key, PartitionId};

/// Value of DEFINITION_DRAIN: the deployment partition keeps a deleted definition until no partition has an instance of it.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct DefinitionDrainRecord {
    /// The definition.
    #[prost(uint64, tag = "1")]
    pub process_definition_key: Key,
    /// The partition that is awaited, or that confirms.
    #[prost(uint32, tag = "2")]
    pub partition_id: PartitionId,
}

crate::fields::fields! {
    DefinitionDrainRecord {
        process_definition_key "processDefinitionKey",
        partition_id "partitionId",
    }
}
