//! BATCH_OPERATION_CREATION APPEND, START and ABORT: the items of an operation arrive in pages (ADR 43).
//!
//! The gateway sends all three to the origin, the partition that created the operation, and may repeat them. The origin
//! alone decides between START and a cancellation. Distributions are ordered, so a partition has all its pages at START.

use std::collections::BTreeMap;

use skep_protocol::key::partition_of;
use skep_protocol::{
    BatchOperationCreationIntent as Intent, BatchOperationLifecycleIntent as Lifecycle,
    BatchOperationRecord, Command, Key, NO_KEY, PartitionId, Payload, Rejection,
};

use super::batch_operation::{complete_if_done, size_refusal, write_change};
use super::rejection::{Verdict, invalid_argument, invalid_state, not_found};
use crate::behavior::distribute;
use crate::context::Context;
use crate::limits::BATCH_SELECTION_TIMEOUT_MS;
use crate::state::{BatchOperation, BatchState, Rows};

/// APPEND: hands each partition its items of a page.
pub(super) fn append(
    context: &mut Context<'_>,
    command: &Command,
    value: &BatchOperationRecord,
) -> Verdict {
    let key = value.batch_operation_key;
    if command.key != NO_KEY {
        distribute::receive(context, command, |context| {
            append_here(context, key, value.item_keys.clone());
        });
        return Ok(());
    }
    if !uncanceled(context, key)?.record.is_selecting {
        return Err(invalid_state(format!(
            "Expected to add items to batch operation '{key}', but it has started"
        )));
    }
    if let Some(reason) = size_refusal(value) {
        return Err(invalid_argument(reason));
    }
    let mut pages: BTreeMap<PartitionId, Vec<Key>> = BTreeMap::new();
    for item in &value.item_keys {
        pages.entry(partition_of(*item)).or_default().push(*item);
    }
    if let Some(unknown) = pages.keys().find(|it| !(1..=context.partition_count()).contains(it)) {
        return Err(invalid_argument(format!(
            "Expected the items of batch operation '{key}' to be on known partitions, but one is on partition {unknown}"
        )));
    }
    // Also without own items, because it renews the deadline.
    append_here(context, key, pages.remove(&context.settings.partition_id).unwrap_or_default());
    for (partition, item_keys) in pages {
        let page = BatchOperationRecord { item_keys, ..record_of(key) };
        let (distribution, append) =
            (context.next_key(), Payload::BatchOperationCreation(Intent::Append, page));
        distribute::start(context, distribution, &append, &[partition]);
    }
    context
        .respond_accepted(key, Payload::BatchOperationCreation(Intent::Appended, record_of(key)));
    Ok(())
}

/// Adds the items that the operation does not have yet.
fn append_here(context: &mut Context<'_>, key: Key, mut item_keys: Vec<Key>) {
    let Some(operation) = selecting(context, key) else { return };
    item_keys.sort_unstable();
    item_keys.dedup();
    let items = &context.state.batch_operation_items;
    // Pages ascend, so one seek usually shows that all are new.
    if let Some(first) = item_keys.first()
        && items.between((key, *first), (key + 1, NO_KEY)).any(|_, _| true)
    {
        item_keys.retain(|item| !items.contains(&(key, *item)));
    }
    let added = u32::try_from(item_keys.len()).unwrap_or(u32::MAX);
    let appended = BatchOperationRecord {
        batch_operation_type: operation.record.batch_operation_type,
        item_keys,
        item_count: operation.items.saturating_add(added),
        deadline_ms: deadline_ms(context, key),
        ..record_of(key)
    };
    context.event(key, Payload::BatchOperationCreation(Intent::Appended, appended));
}

/// START: the selection is complete, and all partitions execute it.
pub(super) fn start(
    context: &mut Context<'_>,
    command: &Command,
    value: &BatchOperationRecord,
) -> Verdict {
    let (key, total_items) = (value.batch_operation_key, value.total_items);
    if command.key != NO_KEY {
        distribute::receive(context, command, |context| start_here(context, key, total_items));
        return Ok(());
    }
    if uncanceled(context, key)?.record.is_selecting {
        start_here(context, key, total_items);
        let start = BatchOperationRecord { total_items, ..record_of(key) };
        send_to_others(context, &Payload::BatchOperationCreation(Intent::Start, start));
    }
    context.respond_accepted(key, Payload::BatchOperationCreation(Intent::Started, record_of(key)));
    Ok(())
}

fn start_here(context: &mut Context<'_>, key: Key, total_items: u32) {
    let Some(operation) = selecting(context, key) else { return };
    let started = BatchOperationRecord {
        batch_operation_type: operation.record.batch_operation_type,
        items_per_second: operation.record.items_per_second,
        total_items,
        rate_slot: context.settings.partition_id - 1,
        ..record_of(key)
    };
    context.event(key, Payload::BatchOperationCreation(Intent::Started, started));
    complete_if_done(context, key);
}

/// ABORT: the gateway could not complete the selection.
pub(super) fn abort(context: &mut Context<'_>, value: &BatchOperationRecord) -> Verdict {
    let key = value.batch_operation_key;
    if selecting(context, key).is_none() {
        return Err(invalid_state(format!(
            "Expected to abort the selection of batch operation '{key}', but it has none in progress"
        )));
    }
    cancel(context, key);
    context.respond_accepted(
        key,
        Payload::BatchOperationLifecycle(Lifecycle::Canceled, record_of(key)),
    );
    Ok(())
}

/// Cancels a selection whose gateway has fallen silent. A page may have arrived since it came due.
pub(super) fn time_out(context: &mut Context<'_>, operation: &BatchOperation) -> Verdict {
    let key = operation.record.batch_operation_key;
    if operation.due_ms > context.now_ms || selecting(context, key).is_none() {
        return Err(invalid_state(format!(
            "Expected the selection of batch operation '{key}' to have timed out, but it has not"
        )));
    }
    cancel(context, key);
    Ok(())
}

/// When a selection times out unless it continues; 0 on other partitions than its origin.
pub(super) fn deadline_ms(context: &Context<'_>, key: Key) -> i64 {
    let is_origin = partition_of(key) == context.settings.partition_id;
    if is_origin { context.now_ms.saturating_add(BATCH_SELECTION_TIMEOUT_MS) } else { 0 }
}

fn cancel(context: &mut Context<'_>, key: Key) {
    write_change(context, key, Lifecycle::Canceled);
    send_to_others(context, &Payload::BatchOperationLifecycle(Lifecycle::Cancel, record_of(key)));
}

fn send_to_others(context: &mut Context<'_>, payload: &Payload) {
    let others = context.others();
    if !others.is_empty() {
        let distribution = context.next_key();
        distribute::start(context, distribution, payload, &others);
    }
}

/// The operation, while its selection is in progress. A partition that was added meanwhile has neither it nor items.
fn selecting(context: &Context<'_>, key: Key) -> Option<BatchOperation> {
    let operation = context.state.batch_operations.get(&key);
    operation.filter(|it| it.record.is_selecting && !it.is(BatchState::Canceled))
}

fn uncanceled(context: &Context<'_>, key: Key) -> Result<BatchOperation, Rejection> {
    match context.state.batch_operations.get(&key) {
        Some(operation) if !operation.is(BatchState::Canceled) => Ok(operation),
        Some(_) => Err(invalid_state(format!(
            "Expected to continue the selection of batch operation '{key}', but it is canceled"
        ))),
        None => Err(not_found(format!(
            "Expected to continue the selection of batch operation '{key}', but no such batch operation was found"
        ))),
    }
}

fn record_of(batch_operation_key: Key) -> BatchOperationRecord {
    BatchOperationRecord { batch_operation_key, ..BatchOperationRecord::default() }
}
