//! BATCH_OPERATION_CREATION, BATCH_OPERATION_EXECUTION and BATCH_OPERATION_LIFECYCLE_MANAGEMENT.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, Key,
};

use crate::limits::BATCH_OPERATIONS_KEPT_MAX;
use crate::state::{BatchOperation, BatchOperationItem, BatchState, Rows, State};

pub(crate) fn apply_creation(
    state: &mut State,
    intent: BatchOperationCreationIntent,
    value: &BatchOperationRecord,
    now_ms: i64,
) {
    if intent != BatchOperationCreationIntent::Created {
        return;
    }
    let key = value.batch_operation_key;
    for item in &value.item_keys {
        state.batch_operation_items.insert((key, *item), BatchOperationItem::default());
    }
    let delay_ms = (i64::from(value.rate_slot) * 1_000).checked_div(value.items_per_second.into());
    let due_ms =
        now_ms.saturating_add(delay_ms.filter(|_| !value.item_keys.is_empty()).unwrap_or(0));
    let operation = BatchOperation {
        record: BatchOperationRecord { item_keys: Vec::new(), ..value.clone() },
        items: u32::try_from(value.item_keys.len()).unwrap_or(u32::MAX),
        state: BatchState::Active as i32,
        due_ms,
        started_ms: now_ms,
        ..BatchOperation::default()
    };
    state.batch_operations.insert(key, operation);
    state.batch_operations_due.insert((due_ms, key), ());
    forget_old(state);
}

pub(crate) fn apply_execution(
    state: &mut State,
    intent: BatchOperationExecutionIntent,
    value: &BatchOperationRecord,
    now_ms: i64,
) {
    let key = value.batch_operation_key;
    match intent {
        BatchOperationExecutionIntent::Execute => {}
        // So many items have their turn now; the next ones as late as the rate asks for.
        BatchOperationExecutionIntent::Executing => {
            let items = i64::try_from(value.item_keys.len()).unwrap_or(i64::MAX);
            let operation = state.batch_operations.expect(&key);
            let ((own, total), before) = (operation.share(), operation.due_ms);
            let pause_ms = match i64::from(value.items_per_second) {
                0 => 0,
                rate => items.saturating_mul(1_000).saturating_mul(total) / (rate * own),
            };
            let due_ms = now_ms.max(before).saturating_add(pause_ms);
            state.batch_operations_due.remove(&(before, key));
            state.batch_operations_due.insert((due_ms, key), ());
            state.batch_operations.update(&key, |operation| {
                operation.due_ms = due_ms;
                match value.item_keys.last() {
                    Some(last) => operation.next_item = last + 1,
                    None => operation.one_by_one = true,
                }
            });
        }
        BatchOperationExecutionIntent::Executed => {
            let failed = !value.error_message.is_empty();
            for item in &value.item_keys {
                let error_message = value.error_message.clone();
                let row = BatchOperationItem { error_message, processed_ms: now_ms };
                state.batch_operation_items.insert((key, *item), row);
            }
            state.batch_operations.update(&key, |operation| {
                operation.executed += 1;
                operation.failed += u32::from(failed);
            });
        }
    }
}

pub(crate) fn apply_lifecycle(
    state: &mut State,
    intent: BatchOperationLifecycleIntent,
    value: &BatchOperationRecord,
    now_ms: i64,
) {
    let key = value.batch_operation_key;
    match intent {
        BatchOperationLifecycleIntent::Completed => end(state, key, BatchState::Completed, now_ms),
        BatchOperationLifecycleIntent::Canceled => end(state, key, BatchState::Canceled, now_ms),
        BatchOperationLifecycleIntent::Suspended => {
            let due_ms = state.batch_operations.expect(&key).due_ms;
            state.batch_operations_due.remove(&(due_ms, key));
            state
                .batch_operations
                .update(&key, |operation| operation.state = BatchState::Suspended as i32);
        }
        BatchOperationLifecycleIntent::Resumed => {
            state.batch_operations_due.insert((now_ms, key), ());
            state.batch_operations.update(&key, |operation| {
                operation.state = BatchState::Active as i32;
                operation.due_ms = now_ms;
            });
        }
        BatchOperationLifecycleIntent::Cancel
        | BatchOperationLifecycleIntent::Suspend
        | BatchOperationLifecycleIntent::Resume => {}
    }
}

fn end(state: &mut State, key: Key, last: BatchState, now_ms: i64) {
    let due_ms = state.batch_operations.expect(&key).due_ms;
    // A suspended one is not due.
    state.batch_operations_due.remove_if_there(&(due_ms, key));
    state.batch_operations.update(&key, |operation| {
        operation.state = last as i32;
        operation.ended_ms = now_ms;
        // An ended operation stays in the state, and its variables may be large.
        operation.record.variables = bytes::Bytes::new();
    });
}

/// Operations that ended long ago go with their items.
fn forget_old(state: &mut State) {
    let ended =
        state.batch_operations.whole().filter_map(|key, it| (it.ended_ms > 0).then_some(*key));
    let surplus = ended.len().saturating_sub(BATCH_OPERATIONS_KEPT_MAX);
    for key in ended.into_iter().take(surplus) {
        state.batch_operations.remove(&key);
        state.batch_operation_items.remove_range(&(key, 0), &(key + 1, 0));
    }
}
