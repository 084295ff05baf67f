//! Timers.

use crate::Key;
use crate::fields::root;

/// Value of TIMER.
#[derive(Clone, PartialEq, prost::Message)]
pub struct TimerRecord {
    /// Element instance that waits; 0 for timer start events.
    #[prost(uint64, tag = "1")]
    pub element_instance_key: Key,
    /// Process instance; 0 for timer start events.
    #[prost(uint64, tag = "2")]
    pub process_instance_key: Key,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// Element that is triggered.
    #[prost(string, tag = "4")]
    pub target_element_id: String,
    /// When, epoch milliseconds.
    #[prost(int64, tag = "5")]
    pub due_date_ms: i64,
    /// How often it still fires; -1 for ever.
    #[prost(int32, tag = "6")]
    pub repetitions: i32,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "7")]
    pub tenant_id: String,
    /// From when the intervals of a cycle are counted, epoch milliseconds; the due date if there is none.
    #[prost(int64, optional, tag = "8")]
    pub counted_from_ms: Option<i64>,
    /// Incident of a start event whose next time could not be found, 0 for none. Such a timer starts no
    /// instance: when it is due the search is tried again.
    #[prost(uint64, tag = "9")]
    pub incident_key: Key,
    /// Process instance at the top of the calls that led to that one; 0 when nobody called it.
    #[prost(uint64, tag = "10")]
    pub root_process_instance_key: Key,
    /// The due date that the model gave it, if a client has changed that. A cycle continues from it.
    #[prost(int64, optional, tag = "11")]
    pub original_due_date_ms: Option<i64>,
}

crate::fields::fields! {
    TimerRecord {
        element_instance_key "elementInstanceKey",
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        target_element_id "targetElementId",
        due_date_ms "dueDate",
        repetitions "repetitions",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    } {
        counted_from_ms "countedFrom",
        incident_key "incidentKey",
        original_due_date_ms "originalDueDate",
    }
}
