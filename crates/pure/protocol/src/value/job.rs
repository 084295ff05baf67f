//! Jobs and their activation.

use bytes::Bytes;

use crate::fields::{Field, root};
use crate::{ActivateElement, DEFAULT_TENANT, Key, Precondition, SecretReferenceRecord};

/// A header of a job.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Header {
    /// Name.
    #[prost(string, tag = "1")]
    pub key: String,
    /// Value.
    #[prost(string, tag = "2")]
    pub value: String,
}

/// What a job is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub enum JobKind {
    /// The work of an element.
    BpmnElement = 0,
    /// Something to do before or after an element.
    ExecutionListener = 1,
    /// Something to do before a user task changes.
    TaskListener = 2,
    /// What to activate next in an ad-hoc sub-process.
    AdHocSubProcess = 3,
}

impl JobKind {
    /// The name that clients and exporters see.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::BpmnElement => "BPMN_ELEMENT",
            Self::ExecutionListener => "EXECUTION_LISTENER",
            Self::TaskListener => "TASK_LISTENER",
            Self::AdHocSubProcess => "AD_HOC_SUB_PROCESS",
        }
    }
}

/// What a listener listens to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum ListenerEvent {
    Unspecified = 0,
    Start = 1,
    End = 2,
    Creating = 3,
    Assigning = 4,
    Updating = 5,
    Completing = 6,
    Canceling = 7,
    BeforeAll = 8,
    Cancel = 9,
}

impl ListenerEvent {
    /// The name that clients and exporters see.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Unspecified => "UNSPECIFIED",
            Self::Start => "START",
            Self::End => "END",
            Self::Creating => "CREATING",
            Self::Assigning => "ASSIGNING",
            Self::Updating => "UPDATING",
            Self::Completing => "COMPLETING",
            Self::Canceling => "CANCELING",
            Self::BeforeAll => "BEFORE_ALL",
            Self::Cancel => "CANCEL",
        }
    }
}

/// What the worker of a listener or of an ad-hoc sub-process decides, besides variables.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobResultRecord {
    /// The change of the user task does not happen.
    #[prost(bool, tag = "1")]
    pub denied: bool,
    /// Why not.
    #[prost(string, tag = "2")]
    pub denied_reason: String,
    /// Attributes of the user task that `corrections` changes, by their names.
    #[prost(string, repeated, tag = "3")]
    pub corrected_attributes: Vec<String>,
    /// Corrected assignee.
    #[prost(string, tag = "4")]
    pub assignee: String,
    /// Corrected due date.
    #[prost(string, tag = "5")]
    pub due_date: String,
    /// Corrected follow-up date.
    #[prost(string, tag = "6")]
    pub follow_up_date: String,
    /// Corrected groups.
    #[prost(string, repeated, tag = "7")]
    pub candidate_groups: Vec<String>,
    /// Corrected people.
    #[prost(string, repeated, tag = "8")]
    pub candidate_users: Vec<String>,
    /// Corrected priority.
    #[prost(int32, tag = "9")]
    pub priority: i32,
    /// Elements to activate in an ad-hoc sub-process.
    #[prost(message, repeated, tag = "10")]
    pub activate_elements: Vec<ActivateElement>,
    /// The ad-hoc sub-process is done.
    #[prost(bool, tag = "11")]
    pub completion_condition_fulfilled: bool,
    /// What still runs in it ends.
    #[prost(bool, tag = "12")]
    pub cancel_remaining_instances: bool,
}

/// Value of JOB.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobRecord {
    /// Job type.
    #[prost(string, tag = "1")]
    pub job_type: String,
    /// Element that the job belongs to.
    #[prost(string, tag = "2")]
    pub element_id: String,
    /// Element instance that the job belongs to.
    #[prost(uint64, tag = "3")]
    pub element_instance_key: Key,
    /// Process id.
    #[prost(string, tag = "4")]
    pub bpmn_process_id: String,
    /// Version of the process definition.
    #[prost(uint32, tag = "5")]
    pub process_definition_version: u32,
    /// Process definition.
    #[prost(uint64, tag = "6")]
    pub process_definition_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "7")]
    pub process_instance_key: Key,
    /// Headers of the model and reserved ones.
    #[prost(message, repeated, tag = "8")]
    pub headers: Vec<Header>,
    /// Worker that holds it.
    #[prost(string, tag = "9")]
    pub worker: String,
    /// Retries left.
    #[prost(int32, tag = "10")]
    pub retries: i32,
    /// Back-off before the next attempt, in milliseconds (FAIL).
    #[prost(int64, tag = "11")]
    pub retry_back_off_ms: i64,
    /// When the back-off ends, epoch milliseconds.
    #[prost(int64, tag = "12")]
    pub recurring_time_ms: i64,
    /// When the activation ends, epoch milliseconds.
    #[prost(int64, tag = "13")]
    pub deadline_ms: i64,
    /// Length of an activation in milliseconds (UPDATE_TIMEOUT).
    #[prost(int64, tag = "14")]
    pub timeout_ms: i64,
    /// Variables given by the worker.
    #[prost(bytes = "bytes", tag = "15")]
    pub variables: Bytes,
    /// Message of a failure or thrown error. YIELD: why the job cannot be delivered, for an incident.
    #[prost(string, tag = "16")]
    pub error_message: String,
    /// Code of a thrown error. YIELD: the name of that incident's error type.
    #[prost(string, tag = "17")]
    pub error_code: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "18")]
    pub tenant_id: String,
    /// UPDATE: change retries (then `retries` counts).
    #[prost(bool, tag = "19")]
    pub changes_retries: bool,
    /// UPDATE: change the timeout (then `timeout_ms` counts).
    #[prost(bool, tag = "20")]
    pub changes_timeout: bool,
    /// Process instance at the top of the calls that led here; 0 when nobody called this one, and in
    /// instances that the first released version started. Always set in
    /// what a worker gets.
    #[prost(uint64, tag = "21")]
    pub root_process_instance_key: Key,
    /// What it is for.
    #[prost(enumeration = "JobKind", tag = "22")]
    pub kind: i32,
    /// What its listener listens to.
    #[prost(enumeration = "ListenerEvent", tag = "23")]
    pub listener_event: i32,
    /// Which of the listeners to that it is for, from 0.
    #[prost(uint32, tag = "24")]
    pub listener_index: u32,
    /// COMPLETE: what its worker decided.
    #[prost(message, optional, boxed, tag = "25")]
    pub result: Option<Box<JobResultRecord>>,
    /// Tags of the process instance.
    #[prost(string, repeated, tag = "26")]
    pub tags: Vec<String>,
    /// Jobs with a higher one are activated before others of their type.
    #[prost(int32, tag = "27")]
    pub priority: i32,
    /// UPDATE: change the priority (then `priority` counts).
    #[prost(bool, tag = "28")]
    pub changes_priority: bool,
    /// What the worker has to show that holds it; empty when anybody may answer.
    #[prost(string, tag = "29")]
    pub lease_token: String,
    /// In an activated job: the business id of its process instance. COMPLETE: the one to assign.
    #[prost(string, tag = "30")]
    pub business_id: String,
    /// The secret references in its variables; only in an activated job, for the gateway to resolve.
    #[prost(message, optional, boxed, tag = "31")]
    pub secrets: Option<Box<SecretReferenceRecord>>,
    /// COMPLETE: it is rejected unless this holds.
    #[prost(message, optional, boxed, tag = "32")]
    pub precondition: Option<Box<Precondition>>,
}

/// Value of JOB_BATCH: activation of jobs of one type.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobBatchRecord {
    /// Job type.
    #[prost(string, tag = "1")]
    pub job_type: String,
    /// Worker name.
    #[prost(string, tag = "2")]
    pub worker: String,
    /// Length of the activation in milliseconds.
    #[prost(int64, tag = "3")]
    pub timeout_ms: i64,
    /// At most so many jobs.
    #[prost(uint32, tag = "4")]
    pub jobs_max: u32,
    /// Names of the variables to hand out; empty means all.
    #[prost(string, repeated, tag = "5")]
    pub fetch_variables: Vec<String>,
    /// ACTIVATED: the jobs.
    #[prost(uint64, repeated, tag = "6")]
    pub job_keys: Vec<Key>,
    /// ACTIVATED: end of the activation, epoch milliseconds.
    #[prost(int64, tag = "7")]
    pub deadline_ms: i64,
    /// ACTIVATED: more jobs were there than fit the answer.
    #[prost(bool, tag = "8")]
    pub truncated: bool,
    /// ACTIVATE: the answer may be so many bytes long; 0 means the default.
    #[prost(uint64, tag = "9")]
    pub response_bytes_max: u64,
    /// ACTIVATE: of these so many bytes are left, because jobs of other partitions are in the answer;
    /// 0 means all. What does not fit them waits for the next activation.
    #[prost(uint64, tag = "10")]
    pub response_bytes_left: u64,
    /// ACTIVATE: only who activates the jobs may answer for them.
    #[prost(bool, tag = "11")]
    pub with_lease: bool,
    /// The tenants whose jobs are wanted, by their ids in the API. None means the default tenant.
    #[prost(string, repeated, tag = "12")]
    pub tenant_ids: Vec<String>,
    /// ACTIVATED: tells this lease from all others on the same jobs. 0 below feature level 4.
    #[prost(uint64, tag = "13")]
    pub lease_id: Key,
}

/// What an update changes, by the names of the fields.
fn changed(retries: bool, timeout: bool, priority: bool) -> &'static [&'static str] {
    match (retries, timeout, priority) {
        (false, false, false) => &[],
        (true, false, false) => &["retries"],
        (false, true, false) => &["timeout"],
        (true, true, false) => &["retries", "timeout"],
        (false, false, true) => &["priority"],
        (true, false, true) => &["retries", "priority"],
        (false, true, true) => &["timeout", "priority"],
        (true, true, true) => &["retries", "timeout", "priority"],
    }
}

crate::fields::fields! {
    Header {
        key "key",
        value "value",
    }
    JobResultRecord {
        denied "denied",
        denied_reason "deniedReason",
        corrected_attributes "correctedAttributes",
        assignee "corrections.assignee",
        due_date "corrections.dueDate",
        follow_up_date "corrections.followUpDate",
        candidate_groups "corrections.candidateGroupsList",
        candidate_users "corrections.candidateUsersList",
        priority "corrections.priority",
        activate_elements "activateElements",
        completion_condition_fulfilled "completionConditionFulfilled",
        cancel_remaining_instances "cancelRemainingInstances",
    }
    JobRecord {
        job_type "type",
        element_id "elementId",
        element_instance_key "elementInstanceKey",
        bpmn_process_id "bpmnProcessId",
        process_definition_version "processDefinitionVersion",
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        headers "customHeaders": Headers,
        worker "worker",
        retries "retries",
        retry_back_off_ms "retryBackoff",
        recurring_time_ms "recurringTime",
        deadline_ms "deadline",
        timeout_ms "timeout",
        variables "variables": Document,
        error_message "errorMessage",
        error_code "errorCode",
        kind "jobKind": JobKind,
        listener_event "jobListenerEventType": ListenerEvent,
        + "changedAttributes" Field::Names(changed(*changes_retries, *changes_timeout, *changes_priority)),
        result "result",
        priority "priority",
        tags "tags",
        lease_token "leaseToken",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    } {
        listener_index "listenerIndex",
        changes_retries "changesRetries",
        changes_timeout "changesTimeout",
        changes_priority "changesPriority",
        business_id "businessId",
        secrets "secrets",
        precondition "precondition",
    }
    JobBatchRecord {
        job_type "type",
        worker "worker",
        timeout_ms "timeout",
        jobs_max "maxJobsToActivate",
        job_keys "jobKeys",
        + "jobs" Field::Names(&[]),
        truncated "truncated",
        tenant_ids "tenantIds": Apart,
        + "tenantIds" if tenant_ids.is_empty() { Field::Names(&[DEFAULT_TENANT]) } else { Field::Texts(tenant_ids) },
    } {
        fetch_variables "fetchVariables",
        deadline_ms "deadline",
        response_bytes_max "responseBytesMax": Number,
        response_bytes_left "responseBytesLeft": Number,
        with_lease "withLease",
        lease_id "leaseId",
    }
}
