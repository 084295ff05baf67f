//! User tasks that the engine itself keeps.

use bytes::Bytes;

use crate::fields::root;
use crate::{Header, Key, Precondition};

/// Value of USER_TASK.
#[derive(Clone, PartialEq, prost::Message)]
pub struct UserTaskRecord {
    /// The task.
    #[prost(uint64, tag = "1")]
    pub user_task_key: Key,
    /// Who does it; empty when nobody is assigned.
    #[prost(string, tag = "2")]
    pub assignee: String,
    /// Groups that may do it.
    #[prost(string, repeated, tag = "3")]
    pub candidate_groups: Vec<String>,
    /// People who may do it.
    #[prost(string, repeated, tag = "4")]
    pub candidate_users: Vec<String>,
    /// When it should be done, ISO-8601; empty when never.
    #[prost(string, tag = "5")]
    pub due_date: String,
    /// When somebody should look at it, ISO-8601; empty when never.
    #[prost(string, tag = "6")]
    pub follow_up_date: String,
    /// Deployed form, 0 when none.
    #[prost(uint64, tag = "7")]
    pub form_key: Key,
    /// Form that somebody else keeps, empty when none.
    #[prost(string, tag = "8")]
    pub external_form_reference: String,
    /// 0 to 100.
    #[prost(int32, tag = "9")]
    pub priority: i32,
    /// What the client calls what it does.
    #[prost(string, tag = "10")]
    pub action: String,
    /// Attributes that a command or a listener changes.
    #[prost(string, repeated, tag = "11")]
    pub changed_attributes: Vec<String>,
    /// When it was created, epoch milliseconds.
    #[prost(int64, tag = "12")]
    pub creation_timestamp_ms: i64,
    /// Headers of the model.
    #[prost(message, repeated, tag = "13")]
    pub headers: Vec<Header>,
    /// Variables with which it is completed.
    #[prost(bytes = "bytes", tag = "14")]
    pub variables: Bytes,
    /// Element.
    #[prost(string, tag = "15")]
    pub element_id: String,
    /// Element instance.
    #[prost(uint64, tag = "16")]
    pub element_instance_key: Key,
    /// Process id.
    #[prost(string, tag = "17")]
    pub bpmn_process_id: String,
    /// Version of the process definition.
    #[prost(uint32, tag = "18")]
    pub process_definition_version: u32,
    /// Process definition.
    #[prost(uint64, tag = "19")]
    pub process_definition_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "20")]
    pub process_instance_key: Key,
    /// Process instance at the top of the calls that led here; 0 when nobody called this one.
    #[prost(uint64, tag = "21")]
    pub root_process_instance_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "22")]
    pub tenant_id: String,
    /// Why a listener denied what was asked for.
    #[prost(string, tag = "23")]
    pub denied_reason: String,
    /// In a command: it is rejected unless the task has this assignee; empty means unassigned.
    #[prost(string, optional, tag = "24")]
    pub expected_assignee: Option<String>,
    /// COMPLETE: it is rejected unless this holds. COMPLETING: it is denied unless this still holds after the listeners.
    #[prost(message, optional, boxed, tag = "25")]
    pub precondition: Option<Box<Precondition>>,
}

crate::fields::fields! {
    UserTaskRecord {
        user_task_key "userTaskKey",
        assignee "assignee",
        candidate_groups "candidateGroupsList",
        candidate_users "candidateUsersList",
        due_date "dueDate",
        follow_up_date "followUpDate",
        form_key "formKey",
        external_form_reference "externalFormReference",
        priority "priority",
        action "action",
        changed_attributes "changedAttributes",
        creation_timestamp_ms "creationTimestamp",
        headers "customHeaders": Headers,
        variables "variables": Document,
        element_id "elementId",
        element_instance_key "elementInstanceKey",
        bpmn_process_id "bpmnProcessId",
        process_definition_version "processDefinitionVersion",
        process_definition_key "processDefinitionKey",
        process_instance_key "processInstanceKey",
        denied_reason "deniedReason",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    } {
        expected_assignee "expectedAssignee",
        precondition "precondition",
    }
}
