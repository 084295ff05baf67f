//! Deleted process definitions that still have instances.

use crate::{Key, PartitionId};

crate::records! {
    /// Intents of DEFINITION_DRAIN.
    pub enum DefinitionDrainIntent: u8 { Await = 20, Awaiting = 21, Confirm = 22, Confirmed = 23 }

    /// Value of DEFINITION_DRAIN: the deployment partition keeps a deleted definition until no partition has an instance of it.
    pub struct DefinitionDrainRecord {
        /// The definition.
        pub process_definition_key: Key = 1,
        /// The partition that is awaited, or that confirms.
        pub partition_id: PartitionId = 2,
    }
}
