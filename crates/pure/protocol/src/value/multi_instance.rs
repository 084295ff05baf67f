//! Multi-instance activities.

use bytes::Bytes;

use crate::Key;

/// Value of MULTI_INSTANCE.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MultiInstanceRecord {
    /// The body: the element instance around the instances.
    #[prost(uint64, tag = "1")]
    pub element_instance_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "2")]
    pub process_instance_key: Key,
    /// INPUT_COLLECTION_EVALUATED: a list, with one item for each instance.
    #[prost(bytes = "bytes", tag = "3")]
    pub input_collection: Bytes,
    /// INPUT_COLLECTION_EVALUATED: how many items there are.
    #[prost(uint32, tag = "4")]
    pub instances: u32,
    /// OUTPUT_COLLECTED: the instance that gave it, from 1.
    #[prost(uint32, tag = "5")]
    pub loop_counter: u32,
    /// OUTPUT_COLLECTED: what it gave. IMPORTED: the output collection so far, if there is one.
    #[prost(bytes = "bytes", tag = "6")]
    pub output: Bytes,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "7")]
    pub tenant_id: String,
    /// IMPORTED: the instances that have ended.
    #[prost(uint32, tag = "8")]
    pub ended: u32,
    /// IMPORTED: those of them that have completed.
    #[prost(uint32, tag = "9")]
    pub completed: u32,
}

crate::fields::fields! {
    MultiInstanceRecord {
        element_instance_key "elementInstanceKey",
        process_instance_key "processInstanceKey",
        input_collection "inputCollection": Value,
        tenant_id "tenantId": Tenant,
    } {
        instances "instances",
        loop_counter "loopCounter",
        output "output": Value,
        ended "ended",
        completed "completed",
    }
}
