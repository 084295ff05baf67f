//! BATCH_OPERATION_CREATION, BATCH_OPERATION_EXECUTION and BATCH_OPERATION_LIFECYCLE_MANAGEMENT: operations, with their items
//! on this partition.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, Key,
};

use crate::batch::Batch;
use crate::entity::state::BatchState;
use crate::row::BatchItem;

pub(super) fn fold_creation(
    batch: &mut Batch,
    now: i64,
    intent: BatchOperationCreationIntent,
    value: &BatchOperationRecord,
) {
    if intent != BatchOperationCreationIntent::Created {
        return;
    }
    for item in &value.item_keys {
        waiting(batch, value.batch_operation_key, *item);
    }
    let row = batch.batch_operations.entry(value.batch_operation_key).or_default();
    row.kind = Some(value.batch_operation_type);
    row.state = Some(BatchState::Active.number());
    row.items = u32::try_from(value.item_keys.len()).ok();
    row.started = Some(now);
    if !value.actor_id.is_empty() {
        row.actor_id = Some(value.actor_id.clone());
        row.actor_is_client = Some(value.actor_is_client);
    }
}

fn waiting(batch: &mut Batch, operation: Key, item: Key) -> &mut BatchItem {
    let row = batch.batch_items.entry(format!("{operation}-{item}")).or_default();
    row.operation = Some(operation);
    row.item = Some(item);
    row
}

pub(super) fn fold_execution(
    batch: &mut Batch,
    now: i64,
    intent: BatchOperationExecutionIntent,
    value: &BatchOperationRecord,
) {
    if intent != BatchOperationExecutionIntent::Executed {
        return;
    }
    for item in &value.item_keys {
        let row = waiting(batch, value.batch_operation_key, *item);
        row.processed = Some(now);
        row.error_message = Some(value.error_message.clone());
    }
}

pub(super) fn fold_lifecycle(
    batch: &mut Batch,
    now: i64,
    intent: BatchOperationLifecycleIntent,
    value: &BatchOperationRecord,
) {
    let state = match intent {
        BatchOperationLifecycleIntent::Canceled => BatchState::Canceled,
        BatchOperationLifecycleIntent::Completed => BatchState::Completed,
        BatchOperationLifecycleIntent::Suspended => BatchState::Suspended,
        BatchOperationLifecycleIntent::Resumed => BatchState::Active,
        BatchOperationLifecycleIntent::Cancel
        | BatchOperationLifecycleIntent::Suspend
        | BatchOperationLifecycleIntent::Resume => return,
    };
    let row = batch.batch_operations.entry(value.batch_operation_key).or_default();
    row.state = Some(state.number());
    if matches!(state, BatchState::Canceled | BatchState::Completed) {
        row.ended = Some(now);
    }
}
