//! BATCH_OPERATION_CREATION, BATCH_OPERATION_EXECUTION and BATCH_OPERATION_LIFECYCLE_MANAGEMENT.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, Key,
};

use crate::limits::{BATCH_ITEMS_KEPT_MAX, BATCH_OPERATION_ITEMS_MAX, BATCH_OPERATIONS_KEPT_MAX};
use crate::state::{BatchOperation, BatchOperationItem, BatchState, Rows, State};

pub(crate) fn apply_creation(
    state: &mut State,
    intent: BatchOperationCreationIntent,
    value: &BatchOperationRecord,
    now_ms: i64,
) {
    let key = value.batch_operation_key;
    match intent {
        BatchOperationCreationIntent::Created => create(state, value, now_ms),
        BatchOperationCreationIntent::Appended => {
            insert_items(state, value);
            state.batch_operations.update(&key, |operation| operation.items = value.item_count);
            reschedule(state, key, deadline_ms(value));
        }
        BatchOperationCreationIntent::Started => {
            state.batch_operations.update(&key, |operation| {
                operation.record.is_selecting = false;
                operation.record.total_items = value.total_items;
            });
            let is_active = state.batch_operations.expect(&key).is(BatchState::Active);
            reschedule(state, key, is_active.then(|| first_due_ms(value, now_ms)));
        }
        BatchOperationCreationIntent::Create
        | BatchOperationCreationIntent::Append
        | BatchOperationCreationIntent::Start
        | BatchOperationCreationIntent::Abort => {}
    }
}

fn create(state: &mut State, value: &BatchOperationRecord, now_ms: i64) {
    let key = value.batch_operation_key;
    insert_items(state, value);
    let due_ms = if value.is_selecting {
        deadline_ms(value)
    } else if value.item_keys.is_empty() {
        Some(now_ms)
    } else {
        Some(first_due_ms(value, now_ms))
    };
    let operation = BatchOperation {
        record: value.without_items(),
        items: u32::try_from(value.item_keys.len()).unwrap_or(u32::MAX),
        state: BatchState::Active as i32,
        due_ms: due_ms.unwrap_or_default(),
        started_ms: now_ms,
        ..BatchOperation::default()
    };
    state.batch_operations.insert(key, operation);
    if let Some(due_ms) = due_ms {
        state.batch_operations_due.insert((due_ms, key), ());
    }
    forget_old(state);
}

fn insert_items(state: &mut State, value: &BatchOperationRecord) {
    let key = value.batch_operation_key;
    for item in &value.item_keys {
        state.batch_operation_items.insert((key, *item), BatchOperationItem::default());
    }
    for correction in &value.corrections {
        let item = (key, correction.process_instance_key);
        state
            .batch_operation_items
            .update(&item, |it| it.correction = Some(correction.clone().into()));
    }
}

/// Partitions that share a rate begin one after the other.
fn first_due_ms(value: &BatchOperationRecord, now_ms: i64) -> i64 {
    let delay_ms = (i64::from(value.rate_slot) * 1_000).checked_div(value.items_per_second.into());
    now_ms.saturating_add(delay_ms.unwrap_or(0))
}

/// During its selection an operation is due only on the origin, at the deadline.
fn deadline_ms(value: &BatchOperationRecord) -> Option<i64> {
    (value.deadline_ms != 0).then_some(value.deadline_ms)
}

fn reschedule(state: &mut State, key: Key, due_ms: Option<i64>) {
    let before = state.batch_operations.expect(&key).due_ms;
    state.batch_operations_due.remove_if_there(&(before, key));
    if let Some(due_ms) = due_ms {
        state.batch_operations_due.insert((due_ms, key), ());
        state.batch_operations.update(&key, |operation| operation.due_ms = due_ms);
    }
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
                let row =
                    BatchOperationItem { error_message, processed_ms: now_ms, correction: None };
                state.batch_operation_items.insert((key, *item), row);
            }
            state.batch_operations.update(&key, |operation| {
                operation.executed += 1;
                operation.failed += u32::from(failed);
            });
        }
        BatchOperationExecutionIntent::Discarded => match value.item_keys.last() {
            Some(last) => state.batch_operation_items.remove_range(&(key, 0), &(key, last + 1)),
            None => state.batch_operations_due.remove(&(BatchOperation::DISCARD_DUE_MS, key)),
        },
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
        BatchOperationLifecycleIntent::Suspended => switch(state, key, BatchState::Suspended, None),
        BatchOperationLifecycleIntent::Resumed => {
            switch(state, key, BatchState::Active, Some(now_ms));
        }
        BatchOperationLifecycleIntent::Cancel
        | BatchOperationLifecycleIntent::Suspend
        | BatchOperationLifecycleIntent::Resume => {}
    }
}

/// Suspends or resumes. The deadline of a selection holds in either state.
fn switch(state: &mut State, key: Key, to: BatchState, due_ms: Option<i64>) {
    state.batch_operations.update(&key, |operation| operation.state = to as i32);
    if !state.batch_operations.expect(&key).record.is_selecting {
        reschedule(state, key, due_ms);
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
    if state.batch_operations.expect(&key).record.is_correction {
        let items = state.batch_operation_items.under(key);
        for item in items.filter_map(|item, row| row.correction.is_some().then_some(*item)) {
            state.batch_operation_items.update(&item, |it| it.correction = None);
        }
    }
}

/// Operations that ended long ago go with their items. Those of a large one are discarded by later commands.
fn forget_old(state: &mut State) {
    let mut ended = state
        .batch_operations
        .whole()
        .filter_map(|key, it| (it.ended_ms > 0).then_some((*key, it.items as usize)));
    let (mut kept, mut kept_items) = (0, 0);
    while kept < BATCH_OPERATIONS_KEPT_MAX
        && kept_items < BATCH_ITEMS_KEPT_MAX
        && let Some((_, items)) = ended.pop()
    {
        (kept, kept_items) = (kept + 1, kept_items + items);
    }
    for (key, items) in ended {
        state.batch_operations.remove(&key);
        if items <= BATCH_OPERATION_ITEMS_MAX {
            state.batch_operation_items.remove_range(&(key, 0), &(key + 1, 0));
        } else {
            state.batch_operations_due.insert((BatchOperation::DISCARD_DUE_MS, key), ());
        }
    }
}
