//! Process instances, their elements, creation and sliced work.

use bytes::Bytes;

use crate::fields::Field;
use crate::{Key, PathRecord, VariableInstruction};

crate::records! {
    /// The type of an element.
    pub enum ElementType: i32 {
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

    /// The type of an event definition.
    pub enum EventType: i32 {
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

    /// Intents of PROCESS_INSTANCE.
    pub enum ProcessInstanceIntent: u8 {
        Cancel = 0, SequenceFlowTaken = 1, ElementActivating = 2, ElementActivated = 3,
        ElementCompleting = 4, ElementCompleted = 5, ElementTerminating = 6, ElementTerminated = 7,
        ActivateElement = 8, CompleteElement = 9, TerminateElement = 10, ElementMigrated = 11,
        SequenceFlowDeleted = 15, Suspend = 20, Suspended = 21, Resume = 22, Resumed = 23,
    }

    /// Value of PROCESS_INSTANCE: one element instance, or a taken sequence flow.
    #[fast_encode]
    #[overwrite]
    pub struct ProcessInstanceRecord {
        /// Process id.
        pub bpmn_process_id: String = 1 [counted],
        /// Version of the process definition.
        pub version: u32 = 2,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// Process instance.
        pub process_instance_key: Key = 4,
        /// Element, or sequence flow.
        pub element_id: String = 5 [counted],
        /// Element instance that encloses it; 0 for the process itself.
        pub flow_scope_key: Key = 6,
        /// Element type.
        pub element_type: i32 = 7 [name = "bpmnElementType", enum = ElementType],
        /// Event type.
        pub event_type: i32 = 8 [name = "bpmnEventType", enum = EventType],
        /// Process instance that called this one.
        pub parent_process_instance_key: Key = 9,
        /// Call activity that called this one.
        pub parent_element_instance_key: Key = 10,
        /// ELEMENT_ACTIVATING: its ancestors, unless it is a direct child of a root process instance, or the call
        /// hierarchy is too deep.
        pub path: Option<Box<PathRecord>> = 19 [hidden, no_overwrite, counted],
        "elementInstancePath" => Field::ElementPath(self.path()),
        "processDefinitionPath" => Field::DefinitionPath(self.path()),
        "callingElementPath" => Field::CallPath(self.path()),
        /// Tags of the instance (root only).
        pub tags: Vec<String> = 13,
        /// Business id of a root instance, empty when none.
        pub business_id: String = 12,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 11 [tenant],
        /// The root of the call hierarchy; 0 in the root itself, and in instances that the first release started.
        pub root_process_instance_key: Key = 17 [root],
        /// The depth of this instance in its call hierarchy (root only); bounds recursion.
        pub call_depth: u32 = 14 [internal],
        /// ELEMENT_ACTIVATING: tokens of the flow scope that this element takes.
        pub tokens_taken: u32 = 15 [internal],
        /// The parallel gateway at which tokens wait for each other: the target of a taken flow, or the
        /// gateway that takes them.
        pub join_element_id: String = 16 [internal, counted],
        /// Which instance of a multi-instance activity it is, from 1; 0 for all others.
        pub loop_counter: u32 = 18 [internal],
    }

    /// Intents of PROCESS_INSTANCE_CREATION.
    pub enum ProcessInstanceCreationIntent: u8 {
        Create = 0, Created = 1, CreateWithAwaitingResult = 2,
    }

    /// Value of PROCESS_INSTANCE_CREATION.
    pub struct ProcessInstanceCreationRecord {
        /// Process id; has priority over the key.
        pub bpmn_process_id: String = 1,
        /// Version; negative means the latest.
        pub version: i32 = 2,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// CREATED: the instance.
        pub process_instance_key: Key = 4,
        /// Variables of the root scope (CREATE only).
        pub variables: Bytes = 5 [document, counted],
        /// Elements to start at instead of the none start event.
        pub start_element_ids: Vec<String> = 6 [hidden],
        "startInstructions" => Field::Each("elementId", &self.start_element_ids),
        /// Variables to return with the result; empty means all.
        pub fetch_variables: Vec<String> = 7,
        /// Elements after which the instance is terminated, to test a part of a process.
        pub terminate_after_element_ids: Vec<String> = 13 [hidden],
        "runtimeInstructions" => {
            Field::EachOfType("TERMINATE_PROCESS_INSTANCE", "afterElementId", &self.terminate_after_element_ids)
        },
        /// Tags.
        pub tags: Vec<String> = 8,
        /// Business id, empty when none.
        pub business_id: String = 9,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 10 [tenant],
        /// CREATED: hash of the request, which identifies a retry.
        pub request_fingerprint: u64 = 11 [internal],
        /// CREATE_WITH_AWAITING_RESULT: a unique request id, by which the caller looks the instance up after
        /// a timeout; 0 if it will not.
        pub awaited_as: u64 = 12 [internal],
        /// Selects the latest version of the process id with this tag, in place of `version`.
        pub version_tag: String = 14 [internal, requires = CREATION_BY_VERSION_TAG],
        /// The trace of the request. CREATED has it only if the process passes it on to its jobs.
        pub trace_context: Option<Box<TraceContext>> = 15 [internal],
    }

    /// The headers of W3C Trace Context.
    pub struct TraceContext {
        /// The trace id, the parent span and the flags.
        pub traceparent: String = 1,
        /// Vendor data; may be empty.
        pub tracestate: String = 2,
    }

    /// Intents of PROCESS_INSTANCE_RESULT.
    pub enum ProcessInstanceResultIntent: u8 { Completed = 0 }

    /// Value of PROCESS_INSTANCE_RESULT: an instance that somebody awaits has completed.
    pub struct ProcessInstanceResultRecord {
        /// Process id.
        pub bpmn_process_id: String = 1,
        /// Version.
        pub version: u32 = 2,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// Process instance.
        pub process_instance_key: Key = 4,
        /// Variables of the root scope.
        pub variables: Bytes = 5 [document, counted],
        /// Tags.
        pub tags: Vec<String> = 7,
        /// Business id, empty when none.
        pub business_id: String = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 6 [tenant],
    }

    /// Intents of PROCESS_INSTANCE_BATCH: work that continues in slices.
    pub enum ProcessInstanceBatchIntent: u8 {
        Terminate = 0, Activate = 1, Enqueued = 10, Continue = 11, Continued = 12, Backlogged = 20,
        Released = 21, Drained = 22,
    }

    /// Value of PROCESS_INSTANCE_BATCH: internal work that did not fit one slice and continues later.
    pub struct ProcessInstanceBatchRecord {
        /// Process instance.
        pub process_instance_key: Key = 1,
        /// Tenant; empty for the default one.
        pub tenant_id: String = 5 [tenant],
        /// The steps that are left, encoded by the engine. (Tag 3 is taken.)
        pub steps: Vec<Bytes> = 2 [internal],
        /// They wait until the suspended process instance is resumed.
        pub is_held: bool = 4 [internal],
    }

    /// Intents of PROCESS_EVENT: a trigger that waits for its element.
    pub enum ProcessEventIntent: u8 { Triggering = 0, Triggered = 1 }

    /// Value of PROCESS_EVENT: a trigger on its way to an element of a scope.
    pub struct ProcessEventRecord {
        /// Element instance that was triggered.
        pub scope_key: Key = 1,
        /// Process instance.
        pub process_instance_key: Key = 2,
        /// Process definition.
        pub process_definition_key: Key = 3,
        /// Element that takes the trigger.
        pub target_element_id: String = 4,
        /// Variables of the trigger.
        pub variables: Bytes = 5 [document, counted],
        /// Tenant; empty for the default one.
        pub tenant_id: String = 8 [tenant],
        /// The children of the element instance are terminated first, for an interrupting event sub-process.
        pub interrupts_scope: bool = 6 [internal],
        /// Variables of scopes that are created on the path to the target.
        pub scope_variables: Vec<VariableInstruction> = 7 [internal],
    }
}

impl ElementType {
    /// Whether it is a flow scope, which completes only after its children.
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
}
