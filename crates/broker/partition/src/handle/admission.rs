//! Admission levels: which commands a partition accepts while disk space is low.

use skep_protocol::{
    BatchOperationType, IncidentIntent, JobBatchIntent, JobIntent, MessageBatchIntent,
    MessageIntent, NO_KEY, Payload, ProcessInstanceIntent, ResourceDeletionIntent, TimerIntent,
};

/// The commands that a partition accepts. Each level includes the ones before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum AdmissionLevel {
    /// No command, because nothing can be written.
    Nothing,
    /// Commands that free space and need almost none.
    Freeing,
    /// Also commands that help running instances to finish.
    Finishing,
    /// All commands.
    #[default]
    Everything,
}

impl AdmissionLevel {
    /// Whether this level admits a command.
    pub(crate) fn allows(self, payload: &Payload) -> bool {
        let needed = match payload {
            Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _)
            | Payload::ResourceDeletion(ResourceDeletionIntent::Delete, _)
            | Payload::ProcessInstanceBatch(..)
            | Payload::MessageBatch(MessageBatchIntent::Expire, _)
            | Payload::Message(MessageIntent::Delete, _)
            | Payload::HistoryDeletion(..)
            | Payload::DefinitionDrain(..) | Payload::DefinitionHold(..)
            | Payload::Purge(..)
            | Payload::Retention(..)
            // Access must be revocable at any time.
            | skep_protocol::identity_payload!()
            | Payload::IdentitySetup(..)
            // An operation was admitted when it was created.
            | Payload::BatchOperationExecution(..)
            | Payload::BatchOperationLifecycle(..)
            | Payload::CommandDistribution(..) => Self::Freeing,
            Payload::BatchOperationCreation(_, batch) => match batch.batch_operation_type() {
                BatchOperationType::CancelProcessInstance
                | BatchOperationType::DeleteDecisionInstance
                | BatchOperationType::DeleteProcessInstance => Self::Freeing,
                BatchOperationType::ResolveIncident | BatchOperationType::UpdateJob => Self::Finishing,
                _ => Self::Everything,
            },
            // A job's result is small compared with the state that it helps to free.
            Payload::Job(
                JobIntent::Complete
                | JobIntent::Fail
                | JobIntent::ThrowError
                | JobIntent::Yield
                | JobIntent::TimeOut
                | JobIntent::RecurAfterBackoff
                | JobIntent::UpdateRetries
                | JobIntent::UpdateTimeout
                | JobIntent::Update,
                _,
            )
            | Payload::JobBatch(JobBatchIntent::Activate, _)
            | Payload::JobLimit(..)
            | Payload::JobPermit(..)
            | Payload::Incident(IncidentIntent::Resolve, _)
            // Resolving an incident often needs a corrected variable first.
            | Payload::VariableDocument(..)
            | Payload::Checkpoint(..)
            | Payload::Scale(..) => Self::Finishing,
            // This excludes start event timers, which have no element instance.
            Payload::Timer(TimerIntent::Trigger | TimerIntent::Fire | TimerIntent::Update, timer)
                if timer.element_instance_key != NO_KEY =>
            {
                Self::Finishing
            }
            _ => Self::Everything,
        };
        needed <= self
    }
}
