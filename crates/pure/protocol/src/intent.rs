//! Intents: what a record wishes or states about its value. The numbers are those of Zeebe's protocol
//! where it has the intent; others begin at 20.

macro_rules! intents {
    ($($(#[$doc:meta])* $name:ident { $($variant:ident = $number:literal $text:literal,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[repr(u8)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        pub enum $name { $($variant = $number,)* }

        impl $name {
            /// The name that exporters and golden scripts show.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $text,)* }
            }

            /// The intent with this number.
            #[must_use]
            pub fn from_number(number: u8) -> Option<Self> {
                match number { $($number => Some(Self::$variant),)* _ => None }
            }
        }
    )*};
}

intents! {
    /// Intents of JOB.
    JobIntent {
        Created = 0 "CREATED", Complete = 1 "COMPLETE", Completed = 2 "COMPLETED",
        TimeOut = 3 "TIME_OUT", TimedOut = 4 "TIMED_OUT", Fail = 5 "FAIL", Failed = 6 "FAILED",
        UpdateRetries = 7 "UPDATE_RETRIES", RetriesUpdated = 8 "RETRIES_UPDATED",
        Cancel = 9 "CANCEL", Canceled = 10 "CANCELED",
        ThrowError = 11 "THROW_ERROR", ErrorThrown = 12 "ERROR_THROWN",
        RecurAfterBackoff = 13 "RECUR_AFTER_BACKOFF", RecurredAfterBackoff = 14 "RECURRED_AFTER_BACKOFF",
        Yield = 15 "YIELD", Yielded = 16 "YIELDED",
        UpdateTimeout = 17 "UPDATE_TIMEOUT", TimeoutUpdated = 18 "TIMEOUT_UPDATED", Migrated = 19 "MIGRATED",
        Update = 20 "UPDATE", Updated = 21 "UPDATED",
    }
    /// Intents of JOB_BATCH.
    JobBatchIntent { Activate = 0 "ACTIVATE", Activated = 1 "ACTIVATED", }
    /// Intents of JOB_LIMIT. DISTRIBUTE carries one change to the other partitions, and SYNCHRONIZE all limits.
    JobLimitIntent {
        Update = 20 "UPDATE", Updated = 21 "UPDATED", Delete = 22 "DELETE", Deleted = 23 "DELETED",
        Pause = 24 "PAUSE", Resume = 25 "RESUME", Distribute = 26 "DISTRIBUTE", Synchronize = 27 "SYNCHRONIZE",
    }
    /// Intents of JOB_PERMIT. A REPORT is REPORTED by its sender and RECORDED by partition 1; a GRANT is GRANTED by
    /// partition 1 and ADMITTED by its receiver.
    JobPermitIntent {
        Settle = 20 "SETTLE", Reindexed = 21 "REINDEXED",
        Report = 22 "REPORT", Reported = 23 "REPORTED", Recorded = 24 "RECORDED",
        Grant = 25 "GRANT", Granted = 26 "GRANTED", Admitted = 27 "ADMITTED", Revoked = 28 "REVOKED",
        Transferred = 29 "TRANSFERRED", Evaluated = 30 "EVALUATED",
    }
    /// Intents of DEPLOYMENT.
    DeploymentIntent {
        Create = 0 "CREATE", Created = 1 "CREATED", Distribute = 2 "DISTRIBUTE",
        Distributed = 3 "DISTRIBUTED", FullyDistributed = 4 "FULLY_DISTRIBUTED",
    }
    /// Intents of PROCESS.
    ProcessIntent { Created = 0 "CREATED", Deleting = 1 "DELETING", Deleted = 2 "DELETED", }
    /// Intents of DECISION.
    DecisionIntent { Created = 0 "CREATED", Deleted = 1 "DELETED", }
    /// Intents of DECISION_REQUIREMENTS.
    DecisionRequirementsIntent { Created = 0 "CREATED", Deleted = 1 "DELETED", }
    /// Intents of DECISION_EVALUATION.
    DecisionEvaluationIntent { Evaluated = 0 "EVALUATED", Failed = 1 "FAILED", Evaluate = 2 "EVALUATE", }
    /// Intents of PROCESS_INSTANCE.
    ProcessInstanceIntent {
        Cancel = 0 "CANCEL", SequenceFlowTaken = 1 "SEQUENCE_FLOW_TAKEN",
        ElementActivating = 2 "ELEMENT_ACTIVATING", ElementActivated = 3 "ELEMENT_ACTIVATED",
        ElementCompleting = 4 "ELEMENT_COMPLETING", ElementCompleted = 5 "ELEMENT_COMPLETED",
        ElementTerminating = 6 "ELEMENT_TERMINATING", ElementTerminated = 7 "ELEMENT_TERMINATED",
        ActivateElement = 8 "ACTIVATE_ELEMENT", CompleteElement = 9 "COMPLETE_ELEMENT",
        TerminateElement = 10 "TERMINATE_ELEMENT", ElementMigrated = 11 "ELEMENT_MIGRATED",
        SequenceFlowDeleted = 15 "SEQUENCE_FLOW_DELETED",
        Suspend = 20 "SUSPEND", Suspended = 21 "SUSPENDED", Resume = 22 "RESUME", Resumed = 23 "RESUMED",
    }
    /// Intents of PROCESS_INSTANCE_CREATION.
    ProcessInstanceCreationIntent {
        Create = 0 "CREATE", Created = 1 "CREATED",
        CreateWithAwaitingResult = 2 "CREATE_WITH_AWAITING_RESULT",
    }
    /// Intents of PROCESS_INSTANCE_RESULT.
    ProcessInstanceResultIntent { Completed = 0 "COMPLETED", }
    /// Intents of PROCESS_INSTANCE_BATCH: work that goes on in slices.
    ProcessInstanceBatchIntent {
        Terminate = 0 "TERMINATE", Activate = 1 "ACTIVATE",
        Enqueued = 10 "ENQUEUED", Continue = 11 "CONTINUE", Continued = 12 "CONTINUED",
        Backlogged = 20 "BACKLOGGED", Released = 21 "RELEASED", Drained = 22 "DRAINED",
    }
    /// Intents of PROCESS_EVENT: a trigger that waits for its element.
    ProcessEventIntent { Triggering = 0 "TRIGGERING", Triggered = 1 "TRIGGERED", }
    /// Intents of VARIABLE.
    VariableIntent { Created = 0 "CREATED", Updated = 1 "UPDATED", }
    /// Intents of VARIABLE_DOCUMENT.
    VariableDocumentIntent {
        Update = 0 "UPDATE", Updated = 1 "UPDATED", Updating = 2 "UPDATING", UpdateDenied = 3 "UPDATE_DENIED",
    }
    /// Intents of INCIDENT.
    IncidentIntent {
        Created = 0 "CREATED", Resolve = 1 "RESOLVE", Resolved = 2 "RESOLVED", Migrated = 3 "MIGRATED",
    }
    /// Intents of TIMER. TRIGGER is for a timer that is due; a client sends FIRE, whatever the due date.
    TimerIntent {
        Created = 0 "CREATED", Trigger = 1 "TRIGGER", Triggered = 2 "TRIGGERED",
        Cancel = 3 "CANCEL", Canceled = 4 "CANCELED", Migrated = 5 "MIGRATED",
        Update = 20 "UPDATE", Updated = 21 "UPDATED", Fire = 22 "FIRE",
    }
    /// Intents of MESSAGE.
    MessageIntent {
        Publish = 0 "PUBLISH", Published = 1 "PUBLISHED", Expire = 2 "EXPIRE", Expired = 3 "EXPIRED",
        ExpiryPostponed = 20 "EXPIRY_POSTPONED", Delete = 21 "DELETE", Deleted = 22 "DELETED",
    }
    /// Intents of MESSAGE_BATCH.
    MessageBatchIntent { Expire = 0 "EXPIRE", }
    /// Intents of MESSAGE_CORRELATION.
    MessageCorrelationIntent {
        Correlating = 0 "CORRELATING", Correlate = 1 "CORRELATE", Correlated = 2 "CORRELATED",
        NotCorrelated = 3 "NOT_CORRELATED",
    }
    /// Intents of MESSAGE_SUBSCRIPTION: the message's side.
    MessageSubscriptionIntent {
        Create = 0 "CREATE", Created = 1 "CREATED", Correlate = 2 "CORRELATE",
        Correlated = 3 "CORRELATED", Reject = 4 "REJECT", Rejected = 5 "REJECTED",
        Delete = 6 "DELETE", Deleted = 7 "DELETED", Correlating = 8 "CORRELATING",
        Migrate = 9 "MIGRATE", Migrated = 10 "MIGRATED",
        Backlogged = 20 "BACKLOGGED", Drained = 21 "DRAINED",
    }
    /// Intents of PROCESS_MESSAGE_SUBSCRIPTION: the instance's side.
    ProcessMessageSubscriptionIntent {
        Creating = 0 "CREATING", Create = 1 "CREATE", Created = 2 "CREATED",
        Correlate = 3 "CORRELATE", Correlated = 4 "CORRELATED",
        Deleting = 5 "DELETING", Delete = 6 "DELETE", Deleted = 7 "DELETED", Migrated = 8 "MIGRATED",
        Acknowledge = 20 "ACKNOWLEDGE", Acknowledged = 21 "ACKNOWLEDGED",
        ConfirmMigration = 22 "CONFIRM_MIGRATION", MigrationConfirmed = 23 "MIGRATION_CONFIRMED",
    }
    /// Intents of MESSAGE_START_EVENT_SUBSCRIPTION.
    MessageStartEventSubscriptionIntent {
        Created = 0 "CREATED", Correlated = 1 "CORRELATED", Deleted = 2 "DELETED",
        Migrated = 20 "MIGRATED", Blocked = 21 "BLOCKED",
    }
    /// Intents of SIGNAL.
    SignalIntent { Broadcast = 0 "BROADCAST", Broadcasted = 1 "BROADCASTED", }
    /// Intents of SIGNAL_SUBSCRIPTION.
    SignalSubscriptionIntent { Created = 0 "CREATED", Deleted = 1 "DELETED", }
    /// Intents of RESOURCE_DELETION.
    ResourceDeletionIntent { Delete = 0 "DELETE", Deleting = 1 "DELETING", Deleted = 2 "DELETED", }
    /// Intents of COMMAND_DISTRIBUTION.
    CommandDistributionIntent {
        Started = 0 "STARTED", Distributing = 1 "DISTRIBUTING", Acknowledge = 2 "ACKNOWLEDGE",
        Acknowledged = 3 "ACKNOWLEDGED", Finished = 4 "FINISHED", Enqueued = 5 "ENQUEUED",
        Received = 20 "RECEIVED", Skipped = 21 "SKIPPED", Discarded = 22 "DISCARDED",
    }
    /// Intents of USER_TASK.
    UserTaskIntent {
        Creating = 0 "CREATING", Created = 1 "CREATED", Complete = 2 "COMPLETE", Completing = 3 "COMPLETING",
        Completed = 4 "COMPLETED", Canceling = 5 "CANCELING", Canceled = 6 "CANCELED", Assign = 7 "ASSIGN",
        Assigning = 8 "ASSIGNING", Assigned = 9 "ASSIGNED", Claim = 10 "CLAIM", Update = 11 "UPDATE",
        Updating = 12 "UPDATING", Updated = 13 "UPDATED", Migrated = 14 "MIGRATED",
        CompletionDenied = 17 "COMPLETION_DENIED", Corrected = 18 "CORRECTED",
        AssignmentDenied = 19 "ASSIGNMENT_DENIED", Claiming = 20 "CLAIMING", UpdateDenied = 21 "UPDATE_DENIED",
    }
    /// Intents of PROCESS_INSTANCE_BUSINESS_ID.
    ProcessInstanceBusinessIdIntent { Assign = 0 "ASSIGN", Assigned = 1 "ASSIGNED", Shared = 21 "SHARED", }
    /// Intents of PROCESS_INSTANCE_MODIFICATION.
    ProcessInstanceModificationIntent { Modify = 0 "MODIFY", Modified = 1 "MODIFIED", }
    /// Intents of PROCESS_INSTANCE_MIGRATION.
    ProcessInstanceMigrationIntent { Migrate = 0 "MIGRATE", Migrated = 1 "MIGRATED", }
    /// Intents of CLUSTER_VARIABLE.
    ClusterVariableIntent {
        Create = 0 "CREATE", Created = 1 "CREATED", Update = 2 "UPDATE", Updated = 3 "UPDATED",
        Delete = 4 "DELETE", Deleted = 5 "DELETED",
    }
    /// Intents of GLOBAL_LISTENER.
    GlobalListenerIntent {
        Create = 0 "CREATE", Created = 1 "CREATED", Update = 2 "UPDATE", Updated = 3 "UPDATED",
        Delete = 4 "DELETE", Deleted = 5 "DELETED",
    }
    /// Intents of USER, GROUP, ROLE, MAPPING_RULE, TENANT and AUTHORIZATION, with the numbers of GROUP.
    IdentityIntent {
        Create = 0 "CREATE", Created = 1 "CREATED", Update = 2 "UPDATE", Updated = 3 "UPDATED",
        Delete = 4 "DELETE", Deleted = 5 "DELETED", AddEntity = 6 "ADD_ENTITY", EntityAdded = 7 "ENTITY_ADDED",
        RemoveEntity = 8 "REMOVE_ENTITY", EntityRemoved = 9 "ENTITY_REMOVED",
    }
    /// Intents of AUDIT_LOG.
    AuditIntent { Record = 0 "RECORD", Recorded = 1 "RECORDED", }
    /// Intents of IDENTITY_SETUP. SET_UP creates the first administrator for a client, BOOTSTRAP for a broker if there is
    /// none, and RESET for a broker in any case.
    IdentitySetupIntent {
        Initialize = 0 "INITIALIZE", Initialized = 1 "INITIALIZED",
        SetUp = 20 "SET_UP", Bootstrap = 21 "BOOTSTRAP", Reset = 22 "RESET",
    }
    /// Intents of IDENTITY_INDEX.
    IdentityIndexIntent { Backfill = 0 "BACKFILL", Distribute = 1 "DISTRIBUTE", Updated = 2 "UPDATED", }
    /// Intents of HISTORY_DELETION.
    HistoryDeletionIntent {
        Delete = 0 "DELETE", Deleted = 1 "DELETED",
        Awaiting = 20 "AWAITING", Confirm = 21 "CONFIRM", Confirmed = 22 "CONFIRMED",
    }
    /// Intents of CONDITIONAL_EVALUATION.
    ConditionalEvaluationIntent { Evaluate = 0 "EVALUATE", Evaluated = 1 "EVALUATED", }
    /// Intents of BATCH_OPERATION_CREATION.
    BatchOperationCreationIntent { Create = 0 "CREATE", Created = 1 "CREATED", }
    /// Intents of BATCH_OPERATION_EXECUTION.
    BatchOperationExecutionIntent {
        Execute = 0 "EXECUTE", Executing = 1 "EXECUTING", Executed = 2 "EXECUTED",
    }
    /// Intents of BATCH_OPERATION_LIFECYCLE_MANAGEMENT.
    BatchOperationLifecycleIntent {
        Cancel = 8 "CANCEL", Canceled = 9 "CANCELED", Suspend = 10 "SUSPEND", Suspended = 11 "SUSPENDED",
        Resume = 12 "RESUME", Resumed = 13 "RESUMED", Completed = 15 "COMPLETED",
    }
    /// Intents of FORM.
    FormIntent { Created = 0 "CREATED", Deleted = 1 "DELETED", }
    /// Intents of RESOURCE: deployed files that are neither process, decision nor form.
    ResourceIntent { Created = 0 "CREATED", Deleted = 1 "DELETED", }
    /// Intents of MULTI_INSTANCE.
    MultiInstanceIntent {
        InputCollectionEvaluated = 0 "INPUT_COLLECTION_EVALUATED",
        OutputCollected = 20 "OUTPUT_COLLECTED", ConditionFulfilled = 21 "CONDITION_FULFILLED",
        Imported = 22 "IMPORTED",
    }
    /// Intents of ESCALATION.
    EscalationIntent { Escalated = 0 "ESCALATED", NotEscalated = 1 "NOT_ESCALATED", }
    /// Intents of COMPENSATION_SUBSCRIPTION.
    CompensationSubscriptionIntent {
        Created = 0 "CREATED", Triggered = 1 "TRIGGERED", Completed = 2 "COMPLETED", Deleted = 3 "DELETED",
        Migrated = 4 "MIGRATED",
    }
    /// Intents of CONDITIONAL_SUBSCRIPTION.
    ConditionalSubscriptionIntent { Created = 0 "CREATED", Triggered = 2 "TRIGGERED", Deleted = 3 "DELETED", }
    /// Intents of AD_HOC_SUB_PROCESS_INSTRUCTION.
    AdHocSubProcessInstructionIntent {
        Activate = 0 "ACTIVATE", Activated = 1 "ACTIVATED", Complete = 2 "COMPLETE", Completed = 3 "COMPLETED",
    }
    /// Intents of BUSINESS_ID_CLAIM: the commands, the events of the claimant, and those of the id's partition.
    BusinessIdClaimIntent {
        Request = 20 "REQUEST", Grant = 21 "GRANT", Defer = 22 "DEFER",
        Confirm = 23 "CONFIRM", Release = 24 "RELEASE", Remove = 25 "REMOVE",
        Requested = 26 "REQUESTED", Answered = 27 "ANSWERED", Acquired = 28 "ACQUIRED",
        Releasing = 29 "RELEASING", Removed = 30 "REMOVED",
        Queued = 31 "QUEUED", Granted = 32 "GRANTED", Confirmed = 33 "CONFIRMED", Released = 34 "RELEASED",
    }
    /// Intents of DEFINITION_DRAIN.
    DefinitionDrainIntent {
        Await = 20 "AWAIT", Awaiting = 21 "AWAITING", Confirm = 22 "CONFIRM", Confirmed = 23 "CONFIRMED",
    }
    /// Intents of SECRET_REFERENCE.
    SecretReferenceIntent { Mapped = 20 "MAPPED", }
    /// Intents of AGENT_DEFINITION. It is deleted with its process definition.
    AgentDefinitionIntent { Created = 20 "CREATED", }
    /// Intents of AGENT_INSTANCE.
    AgentInstanceIntent {
        Create = 20 "CREATE", Created = 21 "CREATED", Update = 22 "UPDATE", Updated = 23 "UPDATED",
        Migrated = 24 "MIGRATED", Completed = 25 "COMPLETED",
    }
    /// Intents of AGENT_HISTORY.
    AgentHistoryIntent { Created = 20 "CREATED", Committed = 21 "COMMITTED", Discarded = 22 "DISCARDED", }
    /// Intents of PROCESS_INSTANCE_IMPORT.
    ProcessInstanceImportIntent {
        Import = 20 "IMPORT", Imported = 21 "IMPORTED", Resume = 22 "RESUME", Resumed = 23 "RESUMED",
    }
    /// Intents of DEFINITION_HOLD. RELEASE carries a resumption to the other partitions.
    DefinitionHoldIntent { Updated = 20 "UPDATED", Release = 21 "RELEASE", Released = 22 "RELEASED", }
    /// Intents of MESSAGE_IMPORT.
    MessageImportIntent { Import = 20 "IMPORT", Imported = 21 "IMPORTED", }
    /// Intents of IMPORTED_KEY.
    ImportedKeyIntent { Mapped = 20 "MAPPED", }
    /// Intents of SCALE: more partitions.
    ScaleIntent {
        ScaleUp = 0 "SCALE_UP", ScalingUp = 1 "SCALING_UP", ScaledUp = 2 "SCALED_UP",
        Status = 3 "STATUS", StatusResponse = 4 "STATUS_RESPONSE",
        PartitionBootstrapped = 6 "PARTITION_BOOTSTRAPPED",
        Bootstrap = 20 "BOOTSTRAP", Bootstrapping = 21 "BOOTSTRAPPING",
    }
    /// Intents of PURGE: all data of the cluster is deleted.
    PurgeIntent {
        Purge = 0 "PURGE", Purged = 1 "PURGED", Ignored = 2 "IGNORED", Distribute = 3 "DISTRIBUTE",
        Status = 4 "STATUS", StatusResponse = 5 "STATUS_RESPONSE",
    }
    /// Intents of READER: how far readers of the log have come that run on leaders.
    ReaderIntent { Acknowledge = 0 "ACKNOWLEDGE", Acknowledged = 1 "ACKNOWLEDGED", }
    /// Intents of CHECKPOINT: the cut that backups of all partitions share.
    CheckpointIntent { Create = 0 "CREATE", Created = 1 "CREATED", Ignored = 2 "IGNORED", }
    /// Intents of ERROR: the engine failed on a command; the instance has an incident.
    ErrorIntent { Created = 0 "CREATED", }
}
