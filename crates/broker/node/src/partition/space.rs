//! What a partition takes on while its disk is short of space.
//!
//! Log and state need room for everything new, and so does getting rid of something: cancelling an instance is
//! written to the log, and frees nothing before the next checkpoint. So new work ends while there is still room
//! for what finishes or frees some; the checkpoints of that give the space back, and new work goes on.

use skep_protocol::{
    BatchOperationType, IncidentIntent, JobBatchIntent, JobIntent, MessageBatchIntent, NO_KEY,
    Payload, ProcessInstanceIntent, ResourceDeletionIntent, TimerIntent,
};

use crate::error::BrokerError;
use crate::partition::Processing;
use crate::partition::processor::Partition;
use crate::replication::Replication;
use crate::topology::PartitionHealth;

/// What is taken on. Each takes what those before it take.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Admits {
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

impl Admits {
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

/// What a partition has taken on and neither its store nor the log on its disk holds yet, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pending {
    pub(crate) state_bytes: u64,
    pub(crate) log_bytes: u64,
}

/// What the disk has room for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Room {
    pub(crate) admits: Admits,
    /// What callers hear who are not taken on.
    pub(crate) reason: String,
}

impl<E: Processing, R: Replication> Partition<E, R> {
    /// The log cannot be written, for this reason, or can again.
    pub(super) fn set_stalled(&mut self, reason: Option<String>) {
        let text = |reason| {
            format!(
                "{reason}: nothing can be written until the cause is gone; writes then resume \
                 automatically"
            )
        };
        self.stalled = reason.map(text);
        self.publish_space();
    }

    pub(super) fn watch_space(&mut self) {
        let pending = Pending {
            state_bytes: (self.engine.dirty_bytes() + self.checkpoints.unwritten_bytes()) as u64,
            log_bytes: self.held_bytes as u64,
        };
        let room = (self.parts.room)(pending);
        if room != self.room {
            self.room = room;
            self.publish_space();
        }
    }

    fn publish_space(&mut self) {
        let short = match (&self.stalled, self.room.admits) {
            (Some(reason), _) => Some((Admits::Nothing, reason.clone())),
            (None, Admits::Everything) => None,
            (None, admits) => Some((admits, self.room.reason.clone())),
        };
        self.parts.limiter.set_short(short.clone());
        let Some((admits, reason)) = short else {
            self.parts.status.set_health(PartitionHealth::Healthy);
            return;
        };
        self.parts.status.set_health(PartitionHealth::Unhealthy { reason: reason.clone() });
        let mut waiting = self.turns.take_all();
        waiting.extend(self.parts.inbox.take_requests());
        for request in waiting {
            if admits.takes(&request.command.payload) {
                self.add_request(request);
            } else {
                self.refuse(request, BrokerError::exhausted(reason.clone()));
            }
        }
    }

    pub(super) fn is_space_low(&self) -> bool {
        self.room.admits < Admits::Everything
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::{
        BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationRecord,
    };

    use super::*;

    #[test]
    fn a_full_disk_admits_cancelling_and_deleting_by_filter() {
        let admits = |kind: BatchOperationType| {
            let batch =
                BatchOperationRecord { batch_operation_type: kind as i32, ..Default::default() };
            let create = Payload::BatchOperationCreation(
                BatchOperationCreationIntent::Create,
                batch.clone(),
            );
            let execute =
                Payload::BatchOperationExecution(BatchOperationExecutionIntent::Execute, batch);
            Admits::Freeing.takes(&create) && Admits::Freeing.takes(&execute)
        };
        assert!(admits(BatchOperationType::CancelProcessInstance));
        assert!(admits(BatchOperationType::DeleteProcessInstance));
        assert!(!admits(BatchOperationType::ModifyProcessInstance));
    }
}
