//! BATCH_OPERATION_CREATION, BATCH_OPERATION_EXECUTION and BATCH_OPERATION_LIFECYCLE_MANAGEMENT: operations, with their items
//! on this partition.

use skep_protocol::{
    BatchOperationLifecycleIntent as Lifecycle, BatchOperationRecord, BatchOperationType, Key,
};

use crate::batch::{Batch, RetentionEvent};
use crate::entity::BatchItem;
use crate::entity::state::BatchState;

pub(super) fn fold_created(batch: &mut Batch, now: i64, value: &BatchOperationRecord) {
    for key in &value.item_keys {
        item(batch, *key, value);
    }
    let row = batch.batch_operations.entry(value.batch_operation_key).or_default().copy(value);
    row.state = Some(BatchState::Active.number());
    row.started = Some(now);
    if !value.actor_id.is_empty() {
        row.actor_id = Some(value.actor_id.clone());
        row.actor_is_client = Some(value.actor_is_client);
    }
}

pub(super) fn fold_appended(batch: &mut Batch, value: &BatchOperationRecord) {
    for key in &value.item_keys {
        item(batch, *key, value);
    }
    let row = batch.batch_operations.entry(value.batch_operation_key).or_default();
    row.items = Some(value.item_count);
}

pub(super) fn fold_executed(batch: &mut Batch, now: i64, value: &BatchOperationRecord) {
    for key in &value.item_keys {
        let row = item(batch, *key, value);
        row.processed = Some(now);
        row.error_message = Some(value.error_message.clone());
    }
    match value.batch_operation_type() {
        // A rejected item has an error message.
        _ if !value.error_message.is_empty() => {}
        BatchOperationType::DeleteProcessInstance => batch.deleted.extend(&value.item_keys),
        BatchOperationType::DeleteDecisionInstance => {
            batch.deleted_evaluations.extend(&value.item_keys)
        }
        _ => {}
    }
}

fn item<'a>(batch: &'a mut Batch, key: Key, value: &BatchOperationRecord) -> &'a mut BatchItem {
    let row = batch.batch_items.entry(format!("{}-{key}", value.batch_operation_key)).or_default();
    row.item = Some(key);
    row.copy(value)
}

pub(super) fn fold(batch: &mut Batch, now: i64, intent: Lifecycle, value: &BatchOperationRecord) {
    let state = match intent {
        Lifecycle::Canceled => BatchState::Canceled,
        Lifecycle::Completed => BatchState::Completed,
        Lifecycle::Suspended => BatchState::Suspended,
        Lifecycle::Resumed => BatchState::Active,
        Lifecycle::Cancel | Lifecycle::Suspend | Lifecycle::Resume => return,
    };
    let row = batch.batch_operations.entry(value.batch_operation_key).or_default();
    row.state = Some(state.number());
    if matches!(state, BatchState::Canceled | BatchState::Completed) {
        row.ended = Some(now);
        batch
            .retention
            .push(RetentionEvent::Standalone { key: value.batch_operation_key, at: now });
    }
}
