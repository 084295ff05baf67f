//! Batch operations and their items. A large operation spans pages.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, Key, NO_KEY, Payload,
};

use super::Page;
use crate::limits::RETOLD_RECORDS_MAX;
use crate::state::{BatchOperation, BatchState, Rows, State};

/// Fills a page from an operation on, and returns the first one that is left in whole or in part.
pub(super) fn fill(state: &State, from: Key, page: &mut Page) -> Option<Key> {
    state.batch_operations.between(from, Key::MAX).find_map(|key, row| {
        if page.is_full() {
            return Some(*key);
        }
        page.next_item = tell_items(state, *key, row, page);
        if page.next_item != NO_KEY {
            return Some(*key);
        }
        tell_state(*key, row, page);
        None
    })
}

/// The next items of an operation, and what became of them. Returns the first item that is left, if any.
fn tell_items(state: &State, key: Key, row: &BatchOperation, page: &mut Page) -> Key {
    let items = state.batch_operation_items.between((key, page.next_item), (key + 1, NO_KEY));
    let mut items = items.take(RETOLD_RECORDS_MAX + 1).map(|(_, item), had| (*item, had.clone()));
    let left = items.drain(items.len().min(RETOLD_RECORDS_MAX)..).next();
    let item_keys = items.iter().map(|(item, _)| *item).collect();
    let (intent, value) = if page.next_item == NO_KEY {
        let created = BatchOperationRecord { item_keys, ..row.record.clone() };
        (BatchOperationCreationIntent::Created, created)
    } else {
        let appended =
            BatchOperationRecord { item_keys, item_count: row.items, ..record(key, row) };
        (BatchOperationCreationIntent::Appended, appended)
    };
    page.event(key, row.started_ms, Payload::BatchOperationCreation(intent, value));
    for (item, had) in items.into_iter().filter(|(_, had)| had.processed_ms != 0) {
        let value = BatchOperationRecord {
            item_keys: vec![item],
            error_message: had.error_message,
            ..record(key, row)
        };
        let intent = BatchOperationExecutionIntent::Executed;
        page.event(key, had.processed_ms, Payload::BatchOperationExecution(intent, value));
    }
    left.map_or(NO_KEY, |(item, _)| item)
}

/// Where an operation stands.
fn tell_state(key: Key, row: &BatchOperation, page: &mut Page) {
    let changes = [
        (BatchState::Suspended, BatchOperationLifecycleIntent::Suspended, 0),
        (BatchState::Completed, BatchOperationLifecycleIntent::Completed, row.ended_ms),
        (BatchState::Canceled, BatchOperationLifecycleIntent::Canceled, row.ended_ms),
    ];
    if let Some((_, change, at_ms)) = changes.into_iter().find(|(state, _, _)| row.is(*state)) {
        page.event(key, at_ms, Payload::BatchOperationLifecycle(change, record(key, row)));
    }
}

fn record(key: Key, row: &BatchOperation) -> BatchOperationRecord {
    BatchOperationRecord {
        batch_operation_key: key,
        batch_operation_type: row.record.batch_operation_type,
        ..BatchOperationRecord::default()
    }
}
