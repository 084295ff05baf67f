//! Claims on the business ids of another partition.

use bytes::Bytes;

use crate::Key;

/// Value of BUSINESS_ID_CLAIM: the partition of a message asks the partition of a business id for its exclusive use.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct BusinessIdClaimRecord {
    /// The claim, a key of the partition that makes it. It is never used for a second one.
    #[prost(uint64, tag = "1")]
    pub claim_key: Key,
    /// The process in which the id is unique.
    #[prost(string, tag = "2")]
    pub bpmn_process_id: String,
    /// The id.
    #[prost(string, tag = "3")]
    pub business_id: String,
    /// The message that is to start an instance; 0 for the claim of a migrated instance.
    #[prost(uint64, tag = "4")]
    pub message_key: Key,
    /// Its name.
    #[prost(string, tag = "5")]
    pub message_name: String,
    /// Its correlation key.
    #[prost(string, tag = "6")]
    pub correlation_key: String,
    /// Its variables (REQUESTED), which outlast a message without a time to live.
    #[prost(bytes = "bytes", tag = "7")]
    pub variables: Bytes,
    /// The instance that has the id, once there is one.
    #[prost(uint64, tag = "8")]
    pub process_instance_key: Key,
    /// The instance or claim that has the id instead (DEFER).
    #[prost(uint64, tag = "9")]
    pub holder_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "10")]
    pub tenant_id: String,
}

crate::fields::fields! {
    BusinessIdClaimRecord {
        claim_key "claimKey",
        bpmn_process_id "bpmnProcessId",
        business_id "businessId",
        message_key "messageKey",
        message_name "messageName",
        correlation_key "correlationKey",
        variables "variables": Document,
        process_instance_key "processInstanceKey",
        holder_key "holderKey",
        tenant_id "tenantId": Tenant,
    }
}
