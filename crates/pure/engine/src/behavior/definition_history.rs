//! Deletes the history of a deleted process definition or decision requirements graph, once no partition uses it.
//!
//! Each partition confirms to the deployment partition that the definition has drained, and that its share of the batch
//! operation, if any, is complete. After the last confirmation all partitions write HISTORY_DELETION DELETED, and their views
//! delete the rest. No view may do so earlier: searches read the definitions of all instances from the deployment partition.

use skep_protocol::{Command, HistoryDeletionIntent, HistoryDeletionRecord, Key, Payload};

use super::distribute;
use crate::context::{Context, DEPLOYMENT_PARTITION};
use crate::state::BatchState;

/// Begins to wait: the coordinator for all partitions, another partition for itself.
pub(crate) fn begin(context: &mut Context<'_>, deletion: &HistoryDeletionRecord) {
    let own = context.settings.partition_id;
    let awaited =
        if own == DEPLOYMENT_PARTITION { 1..=context.partition_count() } else { own..=own };
    for partition_id in awaited {
        let row = HistoryDeletionRecord { partition_id, ..deletion.clone() };
        write(context, HistoryDeletionIntent::Awaiting, row);
    }
    confirm_if_unused(context, deletion.resource_key);
}

/// Confirms for this partition, if a deletion waits for it and it is done with the definition.
pub(crate) fn confirm_if_unused(context: &mut Context<'_>, definition: Key) {
    let (state, own) = (&context.state, context.settings.partition_id);
    let Some(row) = state.history_deletions.get(&(definition, own)) else { return };
    let is_completed =
        state.batch_operations.read(&row.batch_operation_key, |it| it.is(BatchState::Completed));
    if state.processes.contains(&definition) || is_completed == Some(false) {
        return;
    }
    if own == DEPLOYMENT_PARTITION {
        return confirmed(context, row);
    }
    write(context, HistoryDeletionIntent::Confirmed, row.clone());
    let key = context.next_key();
    let confirm = Payload::HistoryDeletion(HistoryDeletionIntent::Confirm, row);
    distribute::start(context, key, &confirm, &[DEPLOYMENT_PARTITION]);
}

/// HISTORY_DELETION CONFIRM from another partition.
pub(crate) fn receive_confirmation(
    context: &mut Context<'_>,
    command: &Command,
    value: &HistoryDeletionRecord,
) {
    distribute::receive(context, command, |context| {
        // A repeated request is confirmed twice.
        let id = (value.resource_key, value.partition_id);
        if let Some(row) = context.state.history_deletions.get(&id) {
            confirmed(context, row);
        }
    });
}

/// HISTORY_DELETION DELETE from the coordinator.
pub(crate) fn receive_deletion(
    context: &mut Context<'_>,
    command: &Command,
    value: &HistoryDeletionRecord,
) {
    distribute::receive(context, command, |context| {
        write(context, HistoryDeletionIntent::Deleted, value.clone());
    });
}

fn confirmed(context: &mut Context<'_>, row: HistoryDeletionRecord) {
    write(context, HistoryDeletionIntent::Confirmed, row.clone());
    let is_awaited =
        |partition| context.state.history_deletions.contains(&(row.resource_key, partition));
    if (1..=context.partition_count()).any(is_awaited) {
        return;
    }
    let deletion = HistoryDeletionRecord { partition_id: 0, ..row };
    write(context, HistoryDeletionIntent::Deleted, deletion.clone());
    let others = context.others();
    if !others.is_empty() {
        let key = context.next_key();
        let delete = Payload::HistoryDeletion(HistoryDeletionIntent::Delete, deletion);
        distribute::start(context, key, &delete, &others);
    }
}

fn write(context: &mut Context<'_>, intent: HistoryDeletionIntent, value: HistoryDeletionRecord) {
    context.event(value.resource_key, Payload::HistoryDeletion(intent, value));
}
