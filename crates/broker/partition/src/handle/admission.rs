//! Admission levels: which commands a partition accepts while disk space is low.

use skep_protocol::{
    BatchOperationType, IncidentIntent, JobBatchIntent, JobIntent, MessageBatchIntent, NO_KEY,
    Payload, ProcessInstanceIntent, ResourceDeletionIntent, TimerIntent,
};

/// What is taken on. Each takes what those before it take.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum AdmissionLevel {
    /// Nothing: it could not be written.
    Nothing,
    /// What frees space and needs next to none.
    Freeing,
    /// What brings instances to their end, too.
    Finishing,
    /// Everything.
    #[default]
    Everything,
}

impl AdmissionLevel {
    /// Whether a command is taken.
    pub(crate) fn takes(self, payload: &Payload) -> bool {
        let needed = match payload {
            Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _)
            | Payload::ResourceDeletion(ResourceDeletionIntent::Delete, _)
            | Payload::ProcessInstanceBatch(..)
            | Payload::MessageBatch(MessageBatchIntent::Expire, _)
            | Payload::HistoryDeletion(..)
            | Payload::Purge(..)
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
            // What a worker found out is small beside what it ends.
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
            | Payload::Incident(IncidentIntent::Resolve, _)
            // To resolve an incident takes a corrected variable first.
            | Payload::VariableDocument(..)
            | Payload::Checkpoint(..)
            | Payload::Scale(..) => Self::Finishing,
            // One that starts a process has no element instance.
            Payload::Timer(TimerIntent::Trigger, timer) if timer.element_instance_key != NO_KEY => {
                Self::Finishing
            }
            _ => Self::Everything,
        };
        needed <= self
    }
}
