//! Admission control while disk space is low.
//!
//! Freeing space needs space too: a cancellation is written to the log, and frees nothing before the next checkpoint.
//! So new work is rejected while there is still space for commands that finish or delete instances. Their checkpoints
//! free space, and new work resumes.

use skep_broker_api::{BrokerError, PartitionHealth};
use skep_raft::Replication;

use crate::handle::AdmissionLevel;
use crate::processor::event_loop::Partition;
use crate::state::StateMachine;

/// The bytes that a partition has accepted and not yet written to its state store or its log.
#[derive(Clone, Copy, Debug, Default)]
pub struct PendingBytes {
    /// Changed rows that no checkpoint has.
    pub state_bytes: u64,
    /// Rounds in flight.
    pub log_bytes: u64,
    /// The committed position, which the view has to reach.
    pub position: u64,
}

/// What the free disk space admits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DiskBudget {
    /// The commands that are accepted.
    pub admits: AdmissionLevel,
    /// The error message for rejected commands.
    pub reason: String,
    /// The view is too far behind. That stalls new work, and does not affect health.
    pub is_view_behind: bool,
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Records why the log cannot be written; `None` when it can again.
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
        let pending = PendingBytes {
            state_bytes: (self.engine.dirty_bytes() + self.checkpoints.unwritten_bytes()) as u64,
            log_bytes: self.in_flight_bytes as u64,
            position: self.applied.position.get(),
        };
        let disk_budget = (self.parts.disk_budget)(pending);
        if disk_budget != self.disk_budget {
            self.disk_budget = disk_budget;
            self.publish_space();
        }
    }

    fn publish_space(&mut self) {
        let restriction = match (&self.stalled, self.disk_budget.admits) {
            (Some(reason), _) => Some((AdmissionLevel::Nothing, reason.clone())),
            (None, AdmissionLevel::Everything) => None,
            (None, admits) => Some((admits, self.disk_budget.reason.clone())),
        };
        self.parts.limiter.set_restriction(restriction.clone());
        let Some((admits, reason)) = restriction else {
            self.parts.status.set_health(PartitionHealth::Healthy);
            return;
        };
        self.parts.status.set_health(PartitionHealth::Unhealthy { reason: reason.clone() });
        let mut waiting = self.take_queued();
        waiting.extend(self.parts.inbox.take_requests());
        for request in waiting {
            if admits.allows(&request.command.payload) {
                self.add_request(request);
            } else {
                self.refuse(request, BrokerError::exhausted(reason.clone()));
            }
        }
    }

    pub(super) fn is_space_low(&self) -> bool {
        self.disk_budget.admits < AdmissionLevel::Everything
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::{
        BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationRecord,
    };

    use super::*;
    use skep_protocol::{BatchOperationType, Payload};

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
            AdmissionLevel::Freeing.allows(&create) && AdmissionLevel::Freeing.allows(&execute)
        };
        assert!(admits(BatchOperationType::CancelProcessInstance));
        assert!(admits(BatchOperationType::DeleteProcessInstance));
        assert!(!admits(BatchOperationType::ModifyProcessInstance));
    }
}
