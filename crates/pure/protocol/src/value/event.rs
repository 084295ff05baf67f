//! Escalations, compensation and conditions.

use bytes::Bytes;

use crate::Key;
use crate::fields::root;

/// Value of ESCALATION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct EscalationRecord {
    /// Process instance of the event that threw it.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// Code.
    #[prost(string, tag = "2")]
    pub escalation_code: String,
    /// Event that threw it.
    #[prost(string, tag = "3")]
    pub throw_element_id: String,
    /// Event that caught it, empty when none did.
    #[prost(string, tag = "4")]
    pub catch_element_id: String,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "5")]
    pub tenant_id: String,
}

/// Value of COMPENSATION_SUBSCRIPTION: an activity that has completed and can be compensated.
#[derive(Clone, PartialEq, prost::Message)]
pub struct CompensationSubscriptionRecord {
    /// Process instance.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// Process definition.
    #[prost(uint64, tag = "2")]
    pub process_definition_key: Key,
    /// The activity.
    #[prost(string, tag = "3")]
    pub compensable_activity_id: String,
    /// Its instance, which has ended.
    #[prost(uint64, tag = "4")]
    pub compensable_activity_instance_key: Key,
    /// Element instance around it.
    #[prost(uint64, tag = "5")]
    pub compensable_activity_scope_key: Key,
    /// What compensates it; empty for a sub-process with such activities inside.
    #[prost(string, tag = "6")]
    pub compensation_handler_id: String,
    /// Instance of that.
    #[prost(uint64, tag = "7")]
    pub compensation_handler_instance_key: Key,
    /// Event that asked for it.
    #[prost(string, tag = "8")]
    pub throw_event_id: String,
    /// Instance of that.
    #[prost(uint64, tag = "9")]
    pub throw_event_instance_key: Key,
    /// Variables that the activity had of its own.
    #[prost(bytes = "bytes", tag = "10")]
    pub variables: Bytes,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "11")]
    pub tenant_id: String,
}

/// Value of CONDITIONAL_SUBSCRIPTION: an event that waits until a condition holds.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ConditionalSubscriptionRecord {
    /// Element instance that waits.
    #[prost(uint64, tag = "1")]
    pub element_instance_key: Key,
    /// Element instance over whose variables the condition is evaluated.
    #[prost(uint64, tag = "2")]
    pub scope_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "3")]
    pub process_instance_key: Key,
    /// Process definition.
    #[prost(uint64, tag = "4")]
    pub process_definition_key: Key,
    /// Event that waits.
    #[prost(string, tag = "5")]
    pub catch_event_id: String,
    /// The condition.
    #[prost(string, tag = "6")]
    pub condition: String,
    /// Its first time ends the wait.
    #[prost(bool, tag = "7")]
    pub interrupting: bool,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "8")]
    pub tenant_id: String,
    /// Process instance at the top of the calls that led to that one; 0 when nobody called it.
    #[prost(uint64, tag = "9")]
    pub root_process_instance_key: Key,
}

crate::fields::fields! {
    EscalationRecord {
        process_instance_key "processInstanceKey",
        escalation_code "escalationCode",
        throw_element_id "throwElementId",
        catch_element_id "catchElementId",
        tenant_id "tenantId": Tenant,
    }
    CompensationSubscriptionRecord {
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        compensable_activity_id "compensableActivityId",
        compensable_activity_instance_key "compensableActivityInstanceKey",
        compensable_activity_scope_key "compensableActivityScopeKey",
        compensation_handler_id "compensationHandlerId",
        compensation_handler_instance_key "compensationHandlerInstanceKey",
        throw_event_id "throwEventId",
        throw_event_instance_key "throwEventInstanceKey",
        variables "variables": Document,
        tenant_id "tenantId": Tenant,
    }
    ConditionalSubscriptionRecord {
        element_instance_key "elementInstanceKey",
        scope_key "scopeKey",
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        catch_event_id "catchEventId",
        condition "condition",
        interrupting "interrupting",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    }
}
