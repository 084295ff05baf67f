//! State transitions of a cluster change.
//!
//! Pure functions that give the configuration before an operation has effects, after it is complete, and after a change
//! is cancelled.

use skep_broker_api::{
    BrokerEntry, Change, ChangeStatus, ClusterConfig, CompletedOperation, FinishedChange, Member,
    MemberState, Operation, Refusal,
};
use skep_protocol::PartitionId;

/// The result of an operation, which the configuration records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct OperationOutcome {
    /// The address of the broker that was added.
    pub(super) address: Option<String>,
}

/// Starts a change. One without operations completes at once.
#[must_use]
pub(super) fn start(
    config: &ClusterConfig,
    operations: Vec<Operation>,
    now_ms: i64,
) -> ClusterConfig {
    let mut next = config.next();
    next.pending = Some(Change {
        id: config.next_change_id(),
        status: ChangeStatus::InProgress,
        started_ms: now_ms,
        completed: Vec::new(),
        pending: operations,
        begun: false,
        force: false,
    });
    finish_if_done(&mut next, now_ms);
    next
}

/// Marks the next operation as begun.
#[must_use]
pub(super) fn begin(config: &ClusterConfig) -> ClusterConfig {
    let mut next = config.next();
    let Some(operation) = next.pending.as_ref().and_then(|it| it.pending.first().cloned()) else {
        return next;
    };
    match operation {
        Operation::PartitionJoin { broker_id, partition_id, priority } => {
            next.given_up.retain(|it| (it.partition_id, it.broker_id) != (partition_id, broker_id));
            place(&mut next, partition_id, broker_id, Some(priority), MemberState::Joining);
        }
        Operation::PartitionBootstrap { broker_id, partition_id, priority } => {
            place(&mut next, partition_id, broker_id, Some(priority), MemberState::Bootstrapping);
        }
        Operation::PartitionLeave { broker_id, partition_id }
            if next.member(partition_id, broker_id).is_some() =>
        {
            place(&mut next, partition_id, broker_id, None, MemberState::Leaving);
        }
        _ => {}
    }
    if let Some(change) = &mut next.pending {
        change.begun = true;
    }
    next
}

/// Marks the next operation as complete, and applies it.
#[must_use]
pub(super) fn complete(
    config: &ClusterConfig,
    outcome: &OperationOutcome,
    now_ms: i64,
) -> ClusterConfig {
    let mut next = config.next();
    let Some(change) = &mut next.pending else { return next };
    if change.pending.is_empty() {
        return next;
    }
    let operation = change.pending.remove(0);
    change.begun = false;
    change
        .completed
        .push(CompletedOperation { operation: operation.clone(), completed_ms: now_ms });
    apply(&mut next, &operation, outcome);
    finish_if_done(&mut next, now_ms);
    next
}

fn finish_if_done(config: &mut ClusterConfig, now_ms: i64) {
    let Some(change) = config.pending.take_if(|change| change.pending.is_empty()) else { return };
    let status = match change.status {
        ChangeStatus::Cancelling => ChangeStatus::Cancelled,
        _ => ChangeStatus::Completed,
    };
    config.last = Some(FinishedChange {
        id: change.id,
        status,
        started_ms: change.started_ms,
        completed_ms: now_ms,
    });
}

/// Cancels the pending change. A begun join is undone, a begun removal is finished, and unused new partitions are
/// discarded. Completed operations stay, and leave a valid configuration.
///
/// # Errors
/// Not found if this change is not pending; conflict if it can no longer be cancelled.
pub(super) fn cancel(
    config: &ClusterConfig,
    id: u64,
    now_ms: i64,
) -> Result<ClusterConfig, Refusal> {
    let Some(change) = config.pending.as_ref().filter(|change| change.id == id) else {
        return Err(Refusal::not_found(format!("change {id} is not in progress")));
    };
    if change.status == ChangeStatus::Cancelling {
        return Err(Refusal::conflict(format!("change {id} is being cancelled already")));
    }
    if matches!(change.pending.first(), Some(Operation::Purge { .. })) {
        return Err(Refusal::conflict(format!(
            "change {id} is a purge and cannot be cancelled: some partitions may have deleted \
             their data already; wait for it to finish"
        )));
    }
    let begun = change.pending.first().filter(|_| change.begun);
    let completed = change.completed.iter().map(|done| &done.operation);
    let mut so_far = completed.chain(begun);
    if so_far.any(|done| matches!(done, Operation::StartPartitionScaleUp { .. }))
        && config.partitions.len() as u64 > u64::from(config.partition_count)
    {
        return Err(Refusal::conflict(format!(
            "change {id} can no longer be cancelled: partition 1 is already distributing to the \
             new partitions; wait for it to finish"
        )));
    }
    let mut undo = Vec::new();
    match begun {
        Some(Operation::PartitionJoin { broker_id, partition_id, .. })
            if *partition_id <= config.partition_count =>
        {
            let (broker_id, partition_id) = (*broker_id, *partition_id);
            undo.push(Operation::PartitionLeave { broker_id, partition_id });
        }
        Some(leave @ Operation::PartitionLeave { .. }) => undo.push(leave.clone()),
        _ => {}
    }
    // Highest first, so that the partition ids stay contiguous.
    let unused = config.partitions.keys().rev().filter(|id| **id > config.partition_count);
    undo.extend(unused.map(|&partition_id| Operation::PartitionDiscard { partition_id }));
    let mut next = config.next();
    if let Some(change) = &mut next.pending {
        change.status = ChangeStatus::Cancelling;
        change.pending = undo;
        change.begun = false;
    }
    finish_if_done(&mut next, now_ms);
    Ok(next)
}

/// The configuration after all these operations.
pub(super) fn expected(config: &ClusterConfig, operations: &[Operation]) -> ClusterConfig {
    let mut expected = config.clone();
    for operation in operations {
        apply(&mut expected, operation, &OperationOutcome::default());
    }
    expected
}

fn apply(config: &mut ClusterConfig, operation: &Operation, outcome: &OperationOutcome) {
    match operation {
        Operation::BrokerAdd { broker_id } => {
            let address = outcome.address.clone().unwrap_or_default();
            config.brokers.insert(*broker_id, BrokerEntry { address });
        }
        Operation::BrokerRemove { broker_id } => {
            config.brokers.remove(broker_id);
        }
        Operation::PartitionJoin { broker_id, partition_id, priority }
        | Operation::PartitionBootstrap { broker_id, partition_id, priority } => {
            place(config, *partition_id, *broker_id, Some(*priority), MemberState::Active);
        }
        Operation::PartitionLeave { broker_id, partition_id } => {
            config.members_mut(*partition_id).retain(|member| member.node != *broker_id);
        }
        Operation::PartitionReconfigurePriority { broker_id, partition_id, priority } => {
            place(config, *partition_id, *broker_id, Some(*priority), MemberState::Active);
        }
        Operation::PartitionDiscard { partition_id } => {
            config.partitions.remove(partition_id);
        }
        Operation::UpdateRoutingState { desired_partition_count } => {
            config.partition_count = *desired_partition_count;
        }
        Operation::UpdateReplicationFactor { replication_factor } => {
            config.replication_factor = *replication_factor;
        }
        Operation::StartPartitionScaleUp { .. }
        | Operation::AwaitRedistributionCompletion { .. }
        | Operation::Purge { .. } => {}
    }
}

/// Adds or updates a member, and keeps the members sorted by descending priority.
fn place(
    config: &mut ClusterConfig,
    partition: PartitionId,
    node: u32,
    priority: Option<u32>,
    state: MemberState,
) {
    let members = config.members_mut(partition);
    match members.iter_mut().find(|member| member.node == node) {
        Some(member) => {
            member.state = state;
            member.priority = priority.unwrap_or(member.priority);
        }
        None => members.push(Member { node, priority: priority.unwrap_or(1), state }),
    }
    members.sort_by_key(|member| (std::cmp::Reverse(member.priority), member.node));
}
