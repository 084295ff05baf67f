//! Ad-hoc sub-processes.

use bytes::Bytes;

use crate::Key;

/// An element to activate inside an ad-hoc sub-process.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ActivateElement {
    /// The element.
    #[prost(string, tag = "1")]
    pub element_id: String,
    /// Variables of its own scope.
    #[prost(bytes = "bytes", tag = "2")]
    pub variables: Bytes,
}

/// Value of AD_HOC_SUB_PROCESS_INSTRUCTION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct AdHocSubProcessInstructionRecord {
    /// The sub-process.
    #[prost(uint64, tag = "1")]
    pub ad_hoc_sub_process_instance_key: Key,
    /// What to activate in it.
    #[prost(message, repeated, tag = "2")]
    pub activate_elements: Vec<ActivateElement>,
    /// End what runs in it.
    #[prost(bool, tag = "3")]
    pub cancel_remaining_instances: bool,
    /// Complete it when nothing runs in it.
    #[prost(bool, tag = "4")]
    pub completion_condition_fulfilled: bool,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "5")]
    pub tenant_id: String,
}

crate::fields::fields! {
    ActivateElement {
        element_id "elementId",
        variables "variables": Document,
    }
    AdHocSubProcessInstructionRecord {
        ad_hoc_sub_process_instance_key "adHocSubProcessInstanceKey",
        activate_elements "activateElements",
        cancel_remaining_instances "cancelRemainingInstances",
        completion_condition_fulfilled "completionConditionFulfilled",
        tenant_id "tenantId": Tenant,
    }
}
