//! Process instances, their elements, creation and sliced work.

use bytes::Bytes;

use crate::fields::{Field, root};
use crate::{Key, PathRecord, VariableInstruction};

/// What an element is, by the names that exporters show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum ElementType {
    Unspecified = 0,
    Process = 1,
    SubProcess = 2,
    EventSubProcess = 3,
    StartEvent = 4,
    IntermediateCatchEvent = 5,
    IntermediateThrowEvent = 6,
    BoundaryEvent = 7,
    EndEvent = 8,
    ServiceTask = 9,
    ReceiveTask = 10,
    UserTask = 11,
    ManualTask = 12,
    Task = 13,
    ExclusiveGateway = 14,
    ParallelGateway = 15,
    EventBasedGateway = 16,
    InclusiveGateway = 17,
    SequenceFlow = 18,
    MultiInstanceBody = 19,
    CallActivity = 20,
    BusinessRuleTask = 21,
    ScriptTask = 22,
    SendTask = 23,
    AdHocSubProcess = 24,
    AdHocSubProcessInnerInstance = 25,
}

impl ElementType {
    /// Whether elements are inside whose paths have to end before it does.
    #[must_use]
    pub fn is_scope(self) -> bool {
        match self {
            Self::Process
            | Self::SubProcess
            | Self::EventSubProcess
            | Self::MultiInstanceBody
            | Self::AdHocSubProcess
            | Self::AdHocSubProcessInnerInstance => true,
            Self::Unspecified
            | Self::StartEvent
            | Self::IntermediateCatchEvent
            | Self::IntermediateThrowEvent
            | Self::BoundaryEvent
            | Self::EndEvent
            | Self::ServiceTask
            | Self::ReceiveTask
            | Self::UserTask
            | Self::ManualTask
            | Self::Task
            | Self::ExclusiveGateway
            | Self::ParallelGateway
            | Self::EventBasedGateway
            | Self::InclusiveGateway
            | Self::SequenceFlow
            | Self::CallActivity
            | Self::BusinessRuleTask
            | Self::ScriptTask
            | Self::SendTask => false,
        }
    }

    /// The name that exporters and golden scripts show.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Unspecified => "UNSPECIFIED",
            Self::Process => "PROCESS",
            Self::SubProcess => "SUB_PROCESS",
            Self::EventSubProcess => "EVENT_SUB_PROCESS",
            Self::StartEvent => "START_EVENT",
            Self::IntermediateCatchEvent => "INTERMEDIATE_CATCH_EVENT",
            Self::IntermediateThrowEvent => "INTERMEDIATE_THROW_EVENT",
            Self::BoundaryEvent => "BOUNDARY_EVENT",
            Self::EndEvent => "END_EVENT",
            Self::ServiceTask => "SERVICE_TASK",
            Self::ReceiveTask => "RECEIVE_TASK",
            Self::UserTask => "USER_TASK",
            Self::ManualTask => "MANUAL_TASK",
            Self::Task => "TASK",
            Self::ExclusiveGateway => "EXCLUSIVE_GATEWAY",
            Self::ParallelGateway => "PARALLEL_GATEWAY",
            Self::EventBasedGateway => "EVENT_BASED_GATEWAY",
            Self::InclusiveGateway => "INCLUSIVE_GATEWAY",
            Self::SequenceFlow => "SEQUENCE_FLOW",
            Self::MultiInstanceBody => "MULTI_INSTANCE_BODY",
            Self::CallActivity => "CALL_ACTIVITY",
            Self::BusinessRuleTask => "BUSINESS_RULE_TASK",
            Self::ScriptTask => "SCRIPT_TASK",
            Self::SendTask => "SEND_TASK",
            Self::AdHocSubProcess => "AD_HOC_SUB_PROCESS",
            Self::AdHocSubProcessInnerInstance => "AD_HOC_SUB_PROCESS_INNER_INSTANCE",
        }
    }
}

/// What an event waits for or throws, by the names that exporters show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum EventType {
    Unspecified = 0,
    None = 1,
    Message = 2,
    Timer = 3,
    Error = 4,
    Terminate = 5,
    Signal = 6,
    Escalation = 7,
    Link = 8,
    Compensation = 9,
    Conditional = 10,
}

impl EventType {
    /// The name that exporters show.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Unspecified => "UNSPECIFIED",
            Self::None => "NONE",
            Self::Message => "MESSAGE",
            Self::Timer => "TIMER",
            Self::Error => "ERROR",
            Self::Terminate => "TERMINATE",
            Self::Signal => "SIGNAL",
            Self::Escalation => "ESCALATION",
            Self::Link => "LINK",
            Self::Compensation => "COMPENSATION",
            Self::Conditional => "CONDITIONAL",
        }
    }
}

/// Value of PROCESS_INSTANCE: one element instance, or a taken sequence flow.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceRecord {
    /// Process id.
    #[prost(string, tag = "1")]
    pub bpmn_process_id: String,
    /// Version of the process definition.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "4")]
    pub process_instance_key: Key,
    /// Element, or sequence flow.
    #[prost(string, tag = "5")]
    pub element_id: String,
    /// Element instance that encloses it; 0 for the process itself.
    #[prost(uint64, tag = "6")]
    pub flow_scope_key: Key,
    /// Element type.
    #[prost(enumeration = "ElementType", tag = "7")]
    pub element_type: i32,
    /// Event type.
    #[prost(enumeration = "EventType", tag = "8")]
    pub event_type: i32,
    /// Process instance that called this one.
    #[prost(uint64, tag = "9")]
    pub parent_process_instance_key: Key,
    /// Call activity that called this one.
    #[prost(uint64, tag = "10")]
    pub parent_element_instance_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "11")]
    pub tenant_id: String,
    /// Business id of a root instance, empty when none.
    #[prost(string, tag = "12")]
    pub business_id: String,
    /// Tags of the instance (root only).
    #[prost(string, repeated, tag = "13")]
    pub tags: Vec<String>,
    /// How many instances call each other above this one (root only); bounds recursion.
    #[prost(uint32, tag = "14")]
    pub call_depth: u32,
    /// ELEMENT_ACTIVATING: tokens of the flow scope that this element takes.
    #[prost(uint32, tag = "15")]
    pub tokens_taken: u32,
    /// The parallel gateway at which tokens wait for each other: the target of a taken flow, or the
    /// gateway that takes them.
    #[prost(string, tag = "16")]
    pub join_element_id: String,
    /// Process instance at the top of the calls that led here; 0 when nobody called this one, and in
    /// instances that the first released version started.
    #[prost(uint64, tag = "17")]
    pub root_process_instance_key: Key,
    /// Which instance of a multi-instance activity it is, from 1; 0 for all others.
    #[prost(uint32, tag = "18")]
    pub loop_counter: u32,
    /// ELEMENT_ACTIVATING: what is around it, unless it stands directly in a process that nobody called, or too many
    /// call each other.
    #[prost(message, optional, boxed, tag = "19")]
    pub path: Option<Box<PathRecord>>,
}

/// Value of PROCESS_INSTANCE_CREATION.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceCreationRecord {
    /// Process id; has priority over the key.
    #[prost(string, tag = "1")]
    pub bpmn_process_id: String,
    /// Version; negative means the latest.
    #[prost(int32, tag = "2")]
    pub version: i32,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// CREATED: the instance.
    #[prost(uint64, tag = "4")]
    pub process_instance_key: Key,
    /// Variables of the root scope (CREATE only).
    #[prost(bytes = "bytes", tag = "5")]
    pub variables: Bytes,
    /// Elements to start at instead of the none start event.
    #[prost(string, repeated, tag = "6")]
    pub start_element_ids: Vec<String>,
    /// Variables to give back with the result; empty means all.
    #[prost(string, repeated, tag = "7")]
    pub fetch_variables: Vec<String>,
    /// Tags.
    #[prost(string, repeated, tag = "8")]
    pub tags: Vec<String>,
    /// Business id, empty when none.
    #[prost(string, tag = "9")]
    pub business_id: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "10")]
    pub tenant_id: String,
    /// CREATED: hash of the request, by which a retry is known.
    #[prost(uint64, tag = "11")]
    pub request_fingerprint: u64,
    /// CREATE_WITH_AWAITING_RESULT: a number that no other request has, by which the caller asks what
    /// became of the instance when its time is up; 0 when it will not ask.
    #[prost(uint64, tag = "12")]
    pub awaited_as: u64,
    /// Elements behind which the instance ends: a test of a part of a process.
    #[prost(string, repeated, tag = "13")]
    pub terminate_after_element_ids: Vec<String>,
    /// Selects the latest version of the process id with this tag, in place of `version`.
    #[prost(string, tag = "14")]
    pub version_tag: String,
}

/// Value of PROCESS_INSTANCE_RESULT: an instance that somebody awaits has completed.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceResultRecord {
    /// Process id.
    #[prost(string, tag = "1")]
    pub bpmn_process_id: String,
    /// Version.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "4")]
    pub process_instance_key: Key,
    /// Variables of the root scope.
    #[prost(bytes = "bytes", tag = "5")]
    pub variables: Bytes,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "6")]
    pub tenant_id: String,
    /// Tags.
    #[prost(string, repeated, tag = "7")]
    pub tags: Vec<String>,
    /// Business id, empty when none.
    #[prost(string, tag = "8")]
    pub business_id: String,
}

/// Value of PROCESS_INSTANCE_BATCH: internal work that did not fit one slice and goes on later.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessInstanceBatchRecord {
    /// Process instance.
    #[prost(uint64, tag = "1")]
    pub process_instance_key: Key,
    /// The steps that are left, encoded by the engine. (Tag 3 is taken.)
    #[prost(bytes = "bytes", repeated, tag = "2")]
    pub steps: Vec<Bytes>,
    /// They wait until the process instance, which is suspended, goes on.
    #[prost(bool, tag = "4")]
    pub is_held: bool,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "5")]
    pub tenant_id: String,
}

/// Value of PROCESS_EVENT: a trigger on its way to an element of a scope.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ProcessEventRecord {
    /// Element instance that was triggered.
    #[prost(uint64, tag = "1")]
    pub scope_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "2")]
    pub process_instance_key: Key,
    /// Process definition.
    #[prost(uint64, tag = "3")]
    pub process_definition_key: Key,
    /// Element that takes the trigger.
    #[prost(string, tag = "4")]
    pub target_element_id: String,
    /// Variables of the trigger.
    #[prost(bytes = "bytes", tag = "5")]
    pub variables: Bytes,
    /// Everything inside the element instance ends before: an event sub-process takes its place.
    #[prost(bool, tag = "6")]
    pub interrupts_scope: bool,
    /// Variables of scopes that are made on the way to the target.
    #[prost(message, repeated, tag = "7")]
    pub scope_variables: Vec<VariableInstruction>,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "8")]
    pub tenant_id: String,
}

crate::fields::fields! {
    ProcessInstanceRecord as record {
        bpmn_process_id "bpmnProcessId",
        version "version",
        process_definition_key "processDefinitionKey",
        process_instance_key "processInstanceKey",
        element_id "elementId",
        flow_scope_key "flowScopeKey",
        element_type "bpmnElementType": ElementType,
        event_type "bpmnEventType": EventType,
        parent_process_instance_key "parentProcessInstanceKey",
        parent_element_instance_key "parentElementInstanceKey",
        path "elementInstancePath": Apart,
        + "elementInstancePath" Field::ElementPath(record.path()),
        + "processDefinitionPath" Field::DefinitionPath(record.path()),
        + "callingElementPath" Field::CallPath(record.path()),
        tags "tags",
        business_id "businessId",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    } {
        call_depth "callDepth",
        tokens_taken "tokensTaken",
        join_element_id "joinElementId",
        loop_counter "loopCounter",
    }
    ProcessInstanceCreationRecord {
        bpmn_process_id "bpmnProcessId",
        version "version",
        process_definition_key "processDefinitionKey",
        process_instance_key "processInstanceKey",
        variables "variables": Document,
        start_element_ids "startInstructions": Apart,
        + "startInstructions" Field::Each("elementId", start_element_ids),
        fetch_variables "fetchVariables",
        terminate_after_element_ids "runtimeInstructions": Apart,
        + "runtimeInstructions" Field::Each("afterElementId", terminate_after_element_ids),
        tags "tags",
        business_id "businessId",
        tenant_id "tenantId": Tenant,
    } {
        request_fingerprint "requestFingerprint": Number,
        awaited_as "awaitedAs": Number,
        version_tag "versionTag",
    }
    ProcessInstanceResultRecord {
        bpmn_process_id "bpmnProcessId",
        version "version",
        process_definition_key "processDefinitionKey",
        process_instance_key "processInstanceKey",
        variables "variables": Document,
        tags "tags",
        business_id "businessId",
        tenant_id "tenantId": Tenant,
    }
    ProcessInstanceBatchRecord {
        process_instance_key "processInstanceKey",
        tenant_id "tenantId": Tenant,
    } {
        steps "steps",
        is_held "isHeld",
    }
    ProcessEventRecord {
        scope_key "scopeKey",
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        target_element_id "targetElementId",
        variables "variables": Document,
        tenant_id "tenantId": Tenant,
    } {
        interrupts_scope "interruptsScope",
        scope_variables "scopeVariables",
    }
}
