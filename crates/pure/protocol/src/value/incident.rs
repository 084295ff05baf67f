//! Incidents and internal errors.

use crate::fields::Field;
use crate::{Key, PathRecord};

crate::records! {
    /// Why an incident was raised.
    pub enum ErrorType: i32 {
        Unknown = 0,
        IoMappingError = 1,
        JobNoRetries = 2,
        ConditionError = 3,
        ExtractValueError = 4,
        CalledElementError = 5,
        UnhandledErrorEvent = 6,
        MessageSizeExceeded = 7,
        CalledDecisionError = 8,
        DecisionEvaluationError = 9,
        FormNotFound = 10,
        ExecutionListenerNoRetries = 11,
        ResourceNotFound = 12,
        TaskListenerNoRetries = 13,
        AdHocSubProcessNoRetries = 14,
        SecretResolutionError = 16,
    }

    /// Intents of INCIDENT.
    pub enum IncidentIntent: u8 { Created = 0, Resolve = 1, Resolved = 2, Migrated = 3 }

    /// Value of INCIDENT.
    pub struct IncidentRecord {
        /// Kind.
        pub error_type: i32 = 1 [enum = ErrorType],
        /// What went wrong and what to do.
        pub error_message: String = 2 [counted],
        /// Process id.
        pub bpmn_process_id: String = 3,
        /// Process definition.
        pub process_definition_key: Key = 4,
        /// Process instance.
        pub process_instance_key: Key = 5,
        /// Element.
        pub element_id: String = 6,
        /// Element instance.
        pub element_instance_key: Key = 7,
        /// Job, when it is about one.
        pub job_key: Key = 8,
        /// Scope whose variables to look at.
        pub variable_scope_key: Key = 9,
        /// The path to the element instance; none when there is no element, and in incidents that are older than this field.
        pub path: Option<Box<PathRecord>> = 14 [hidden, counted],
        "elementInstancePath" => Field::ElementPath(self.path()),
        "processDefinitionPath" => Field::DefinitionPath(self.path()),
        "callingElementPath" => Field::CallPath(self.path()),
        /// Tenant; empty means the default one.
        pub tenant_id: String = 10 [tenant],
        /// The root of the call hierarchy.
        pub root_process_instance_key: Key = 13 [root],
        /// The step to repeat when the incident is resolved, encoded by the engine; empty means: activate
        /// or complete the element again, by its state.
        pub retry_step: bytes::Bytes = 11 [internal, counted],
        /// When it was raised, epoch milliseconds; 0 while that is only known by the record's own time, and
        /// for incidents that are older than this field.
        pub created_ms: i64 = 12 [name = "created", internal],
        /// RESOLVE: variables to set before the retry, starting from the incident's variable scope.
        pub variables: bytes::Bytes = 15 [document, internal, counted, requires = RESOLUTION_VARIABLES],
    }

    /// Intents of ERROR: the engine failed on a command; the instance has an incident.
    pub enum ErrorIntent: u8 { Created = 0 }

    /// Value of ERROR: the engine itself failed on a command; nothing else of it was applied.
    pub struct ErrorRecord {
        /// What happened.
        pub exception_message: String = 1 [counted],
        "stacktrace" => Field::Text(""),
        /// Position of the command.
        pub error_event_position: u64 = 2,
        /// Process instance, when known.
        pub process_instance_key: Key = 3,
    }
}
