//! A batch operation with more items than one command takes.

use std::sync::Arc;

use skep_engine::limits::{BATCH_OPERATION_ITEMS_MAX, BATCH_OPERATIONS_KEPT_MAX};
use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, Settings};
use skep_protocol::BatchOperationCreationIntent::{Abort, Append, Create};
use skep_protocol::*;

/// The number of the table of items.
const ITEMS: u8 = 71;

fn run(engine: &mut Engine, command: Command) -> Key {
    let mut outcome = Outcome::default();
    engine.process(command, None, 1_000, &mut outcome);
    let last = outcome.records.pop().unwrap();
    assert_eq!(last.rejection, None);
    last.key
}

/// Selects so many items, and gives up.
fn select_and_abort(engine: &mut Engine, items: usize) {
    let mut send = |intent, batch_operation_key, item_keys| {
        let record = BatchOperationRecord {
            batch_operation_key,
            batch_operation_type: BatchOperationType::DeleteProcessInstance as i32,
            item_keys,
            is_selecting: intent == Create,
            ..BatchOperationRecord::default()
        };
        run(engine, Command::new(NO_KEY, Payload::BatchOperationCreation(intent, record)))
    };
    let operation = send(Create, NO_KEY, Vec::new());
    let keys = Vec::from_iter((1..=items as u64).map(|number| key::compose(1, number)));
    for page in keys.chunks(BATCH_OPERATION_ITEMS_MAX) {
        send(Append, operation, page.to_vec());
    }
    send(Abort, operation, Vec::new());
}

fn stored_items(engine: &Engine) -> usize {
    let mut count = 0;
    engine.visit_rows(&mut |table, _, _| count += usize::from(table == ITEMS));
    count
}

#[test]
fn the_items_of_a_large_operation_leave_the_state_in_slices() {
    let settings = Settings { partition_id: 1, partitions: 1 };
    let engine = &mut Engine::new(settings, Arc::new(NoBacking)).unwrap();
    let (large, small) = (BATCH_OPERATION_ITEMS_MAX + 1, BATCH_OPERATIONS_KEPT_MAX + 1);
    select_and_abort(engine, large);
    assert_eq!(engine.next_due_ms(), None);
    (0..small).for_each(|_| select_and_abort(engine, 1));
    assert_eq!(stored_items(engine), large + small);
    let mut commands = 0;
    while let Some(command) = engine.due(1_000, &mut Vec::new()).pop() {
        run(engine, command);
        commands += 1;
    }
    assert_eq!((stored_items(engine), commands), (small, 102));
}
