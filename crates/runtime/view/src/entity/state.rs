//! Enumerations with their names in the API. Databases store the numbers, so a new variant goes to the end.

macro_rules! states {
    ($($(#[$doc:meta])* $name:ident { $first:ident $first_text:literal, $($variant:ident $text:literal,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
        #[allow(dead_code, reason = "some variants exist only in Camunda's API")]
        pub(crate) enum $name { #[default] $first, $($variant,)* }

        impl $name {
            /// The names, by number.
            pub(crate) const NAMES: &'static [&'static str] = &[$first_text, $($text,)*];

            pub(crate) fn number(self) -> u8 {
                self as u8
            }
        }
    )*};
}

states! {
    /// Of a process instance.
    InstanceState { Active "ACTIVE", Completed "COMPLETED", Terminated "TERMINATED", Suspended "SUSPENDED", }
    /// Of an element instance.
    ElementState { Active "ACTIVE", Completed "COMPLETED", Terminated "TERMINATED", }
    /// Of an incident.
    IncidentState { Active "ACTIVE", Migrated "MIGRATED", Resolved "RESOLVED", Pending "PENDING", Unknown "UNKNOWN", }
    /// Of a job.
    JobState {
        Created "CREATED", Completed "COMPLETED", Failed "FAILED", RetriesUpdated "RETRIES_UPDATED",
        TimeoutUpdated "TIMEOUT_UPDATED", PriorityUpdated "PRIORITY_UPDATED", TimedOut "TIMED_OUT",
        Canceled "CANCELED", ErrorThrown "ERROR_THROWN", Migrated "MIGRATED",
    }
    /// Of a user task.
    TaskState {
        Creating "CREATING", Created "CREATED", Assigning "ASSIGNING", Updating "UPDATING", Completing "COMPLETING",
        Completed "COMPLETED", Canceling "CANCELING", Canceled "CANCELED", Failed "FAILED",
    }
    /// Of a process definition.
    DefinitionState { Active "ACTIVE", Draining "DRAINING", Deleted "DELETED", }
    /// Of a decision instance.
    DecisionState { Evaluated "EVALUATED", Failed "FAILED", Unspecified "UNSPECIFIED", Unknown "UNKNOWN", }
    /// The type of a decision. Types that Camunda's API lacks are `Unknown`.
    DecisionKind {
        Table "DECISION_TABLE", Literal "LITERAL_EXPRESSION", Unspecified "UNSPECIFIED", Unknown "UNKNOWN",
    }
    /// Of a message subscription: its last event.
    SubscriptionState { Created "CREATED", Correlated "CORRELATED", Deleted "DELETED", Migrated "MIGRATED", }
    /// The kind of element that a message subscription belongs to.
    SubscriptionKind { Start "START_EVENT", Process "PROCESS_EVENT", }
    /// Of a batch operation.
    BatchState {
        Active "ACTIVE", Suspended "SUSPENDED", Completed "COMPLETED", Canceled "CANCELED", Created "CREATED",
        Failed "FAILED", PartiallyCompleted "PARTIALLY_COMPLETED",
    }
    /// The type of a step in the variable history.
    StepKind {
        Command "COMMAND",
        Gap "GAP",
        ElementCompleted "ELEMENT_COMPLETED",
        ElementTerminated "ELEMENT_TERMINATED",
        ElementActivated "ELEMENT_ACTIVATED",
        ElementMigrated "ELEMENT_MIGRATED",
        ElementSnapshot "ELEMENT_SNAPSHOT",
        FlowTaken "SEQUENCE_FLOW_TAKEN",
        VariableCreated "VARIABLE_CREATED",
        VariableUpdated "VARIABLE_UPDATED",
        VariableSnapshot "VARIABLE_SNAPSHOT",
        IncidentCreated "INCIDENT_CREATED",
        IncidentResolved "INCIDENT_RESOLVED",
    }
    /// The kind of command that caused a step.
    StepCause {
        Engine "ENGINE",
        Creation "CREATION",
        JobCompletion "JOB_COMPLETION",
        JobFailure "JOB_FAILURE",
        JobError "JOB_ERROR",
        UserTaskCompletion "USER_TASK_COMPLETION",
        Message "MESSAGE",
        Signal "SIGNAL",
        Timer "TIMER",
        Condition "CONDITION",
        VariableUpdate "VARIABLE_UPDATE",
        IncidentResolution "INCIDENT_RESOLUTION",
        Modification "MODIFICATION",
        Migration "MIGRATION",
        Cancellation "CANCELLATION",
        Resumption "RESUMPTION",
        BatchOperation "BATCH_OPERATION",
    }
}
