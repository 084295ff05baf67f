//! Signals, and who waits for them.

use bytes::Bytes;

use crate::Key;
use crate::fields::root;

/// Value of SIGNAL.
#[derive(Clone, PartialEq, prost::Message)]
pub struct SignalRecord {
    /// Signal name.
    #[prost(string, tag = "1")]
    pub signal_name: String,
    /// Variables.
    #[prost(bytes = "bytes", tag = "2")]
    pub variables: Bytes,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "3")]
    pub tenant_id: String,
    /// BROADCAST between partitions: the length of the chain of thrown signals that ends in this one.
    #[prost(uint32, tag = "4")]
    pub hops: u32,
}

/// Value of SIGNAL_SUBSCRIPTION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct SignalSubscriptionRecord {
    /// Signal name.
    #[prost(string, tag = "1")]
    pub signal_name: String,
    /// Event that waits.
    #[prost(string, tag = "2")]
    pub catch_event_id: String,
    /// Element instance that waits; 0 for start events.
    #[prost(uint64, tag = "3")]
    pub catch_event_instance_key: Key,
    /// BPMN process id.
    #[prost(string, tag = "4")]
    pub bpmn_process_id: String,
    /// Process definition.
    #[prost(uint64, tag = "5")]
    pub process_definition_key: Key,
    /// Process instance; 0 for start events.
    #[prost(uint64, tag = "6")]
    pub process_instance_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "7")]
    pub tenant_id: String,
    /// Key of the subscription.
    #[prost(uint64, tag = "8")]
    pub subscription_key: Key,
    /// Process instance at the top of the calls that led to that one; 0 when nobody called it.
    #[prost(uint64, tag = "9")]
    pub root_process_instance_key: Key,
}

crate::fields::fields! {
    SignalRecord {
        signal_name "signalName",
        variables "variables": Document,
        tenant_id "tenantId": Tenant,
    } {
        hops "hops",
    }
    SignalSubscriptionRecord {
        bpmn_process_id "bpmnProcessId",
        process_definition_key "processDefinitionKey",
        catch_event_id "catchEventId",
        catch_event_instance_key "catchEventInstanceKey",
        signal_name "signalName",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    } {
        process_instance_key "processInstanceKey",
        subscription_key "subscriptionKey",
    }
}
