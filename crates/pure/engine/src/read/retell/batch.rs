//! Batch operations and their items.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, BatchOperationLifecycleIntent,
    BatchOperationRecord, Key, Payload,
};

use super::Page;
use crate::state::{BatchOperation, BatchState, Rows, State};

/// An operation, what became of its items, and where it stands.
pub(super) fn tell(state: &State, key: Key, row: &BatchOperation, page: &mut Page) {
    let (mut item_keys, mut executed) = (Vec::new(), Vec::new());
    state.batch_operation_items.under(key).for_each(|(_, item), had| {
        item_keys.push(*item);
        if had.processed_ms != 0 {
            executed.push((*item, had.clone()));
        }
    });
    let created = BatchOperationRecord { item_keys, ..row.record.clone() };
    let creation = BatchOperationCreationIntent::Created;
    page.event(key, row.started_ms, Payload::BatchOperationCreation(creation, created));
    for (item, had) in executed {
        let value = BatchOperationRecord {
            batch_operation_key: key,
            batch_operation_type: row.record.batch_operation_type,
            item_keys: vec![item],
            error_message: had.error_message,
            ..BatchOperationRecord::default()
        };
        let intent = BatchOperationExecutionIntent::Executed;
        page.event(key, had.processed_ms, Payload::BatchOperationExecution(intent, value));
    }
    let changes = [
        (BatchState::Suspended, BatchOperationLifecycleIntent::Suspended, 0),
        (BatchState::Completed, BatchOperationLifecycleIntent::Completed, row.ended_ms),
        (BatchState::Canceled, BatchOperationLifecycleIntent::Canceled, row.ended_ms),
    ];
    if let Some((_, change, at_ms)) = changes.into_iter().find(|(state, _, _)| row.is(*state)) {
        let value = BatchOperationRecord {
            batch_operation_key: key,
            batch_operation_type: row.record.batch_operation_type,
            ..BatchOperationRecord::default()
        };
        page.event(key, at_ms, Payload::BatchOperationLifecycle(change, value));
    }
}
