//! PROCESS_MESSAGE_SUBSCRIPTION and MESSAGE_START_EVENT_SUBSCRIPTION: who waits for messages, and what came.

use skep_protocol::{
    Key, MessageStartEventSubscriptionIntent, MessageStartEventSubscriptionRecord,
    ProcessMessageSubscriptionIntent, ProcessMessageSubscriptionRecord,
};

use crate::batch::{Batch, ClosedStart};
use crate::entity::state::{SubscriptionKind, SubscriptionState};
use crate::row::{MessageCorrelation, MessageSubscription};

/// When and where a record was written.
#[derive(Clone, Copy)]
pub(super) struct Moment {
    pub(super) position: u64,
    pub(super) now: i64,
}

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    at: Moment,
    intent: ProcessMessageSubscriptionIntent,
    value: &ProcessMessageSubscriptionRecord,
) {
    let state = match intent {
        ProcessMessageSubscriptionIntent::Creating => SubscriptionState::Created,
        ProcessMessageSubscriptionIntent::Correlated if value.interrupting => {
            SubscriptionState::Correlated
        }
        // It waits for the next one.
        ProcessMessageSubscriptionIntent::Correlated => SubscriptionState::Created,
        ProcessMessageSubscriptionIntent::Migrated => SubscriptionState::Migrated,
        ProcessMessageSubscriptionIntent::Deleting | ProcessMessageSubscriptionIntent::Deleted => {
            SubscriptionState::Deleted
        }
        // The other partition heard of it; a message may have come before.
        ProcessMessageSubscriptionIntent::Created
        | ProcessMessageSubscriptionIntent::Create
        | ProcessMessageSubscriptionIntent::Correlate
        | ProcessMessageSubscriptionIntent::Delete
        | ProcessMessageSubscriptionIntent::ConfirmMigration
        | ProcessMessageSubscriptionIntent::MigrationConfirmed
        | ProcessMessageSubscriptionIntent::Acknowledge
        | ProcessMessageSubscriptionIntent::Acknowledged => return,
    };
    // Without an element, the other partition is told once more that it is closed.
    if value.element_id.is_empty() {
        return;
    }
    let row = batch.message_subscriptions.entry(key).or_default();
    row.instance = Some(value.process_instance_key);
    row.definition = Some(value.process_definition_key);
    row.element_id = Some(value.element_id.clone());
    row.element = Some(value.element_instance_key);
    row.kind = Some(SubscriptionKind::Process.number());
    row.state = Some(state.number());
    row.message_name = Some(value.message_name.clone());
    row.correlation_key = Some(value.correlation_key.clone());
    row.updated = Some(at.now);
    if intent == ProcessMessageSubscriptionIntent::Correlated {
        let row = MessageCorrelation {
            message: Some(value.message_key),
            instance: Some(value.process_instance_key),
            definition: Some(value.process_definition_key),
            element_id: Some(value.element_id.clone()),
            element: Some(value.element_instance_key),
            subscription: Some(key),
            message_name: Some(value.message_name.clone()),
            correlation_key: Some(value.correlation_key.clone()),
            correlated: Some(at.now),
        };
        batch.message_correlations.insert(at.position, row);
    }
}

pub(super) fn fold_start(
    batch: &mut Batch,
    key: Key,
    at: Moment,
    intent: MessageStartEventSubscriptionIntent,
    value: &MessageStartEventSubscriptionRecord,
) {
    match intent {
        MessageStartEventSubscriptionIntent::Created => {
            // Other partitions store it under the key of the deployment partition, without an instance.
            let shared = Some(value.subscription_key).filter(|it| ![0, key].contains(it));
            let row = MessageSubscription {
                instance: shared.is_none().then_some(0),
                definition: Some(value.process_definition_key),
                element_id: Some(value.start_event_id.clone()),
                element: Some(0),
                kind: Some(SubscriptionKind::Start.number()),
                state: Some(SubscriptionState::Created.number()),
                message_name: Some(value.message_name.clone()),
                correlation_key: Some(String::new()),
                updated: Some(at.now),
            };
            batch.message_subscriptions.insert(shared.unwrap_or(key), row);
        }
        MessageStartEventSubscriptionIntent::Migrated
        | MessageStartEventSubscriptionIntent::Blocked => {}
        MessageStartEventSubscriptionIntent::Deleted => close_start(batch, at.now, value),
        MessageStartEventSubscriptionIntent::Correlated => {
            let row = MessageCorrelation {
                message: Some(value.message_key),
                instance: Some(value.process_instance_key),
                definition: Some(value.process_definition_key),
                element_id: Some(value.start_event_id.clone()),
                message_name: Some(value.message_name.clone()),
                correlation_key: Some(value.correlation_key.clone()),
                correlated: Some(at.now),
                ..MessageCorrelation::default()
            };
            batch.message_correlations.insert(at.position, row);
        }
    }
}

/// The record has a key of its own, so the subscription is found by its start event.
fn close_start(batch: &mut Batch, now: i64, value: &MessageStartEventSubscriptionRecord) {
    let is_meant = |row: &&mut MessageSubscription| {
        row.definition == Some(value.process_definition_key)
            && row.element_id.as_ref() == Some(&value.start_event_id)
            && row.kind == Some(SubscriptionKind::Start.number())
    };
    for row in batch.message_subscriptions.values_mut().filter(is_meant) {
        row.state = Some(SubscriptionState::Deleted.number());
        row.updated = Some(now);
    }
    batch.closed_starts.push(ClosedStart {
        definition: value.process_definition_key,
        element_id: value.start_event_id.clone(),
        at: now,
    });
}
