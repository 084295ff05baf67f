//! MESSAGE_SUBSCRIPTION: the message's side.

use skep_protocol::key::{compose, partition_of};
use skep_protocol::{Key, MessageSubscriptionIntent as Intent, MessageSubscriptionRecord, NO_KEY};

use crate::limits::{CLOSED_FORGOTTEN_MAX, CLOSED_KEYS_REMEMBERED};
use crate::state::{
    CorrelatingMessage, MessageBacklog, MessageSubscription, Rows, State, subscription_id,
};

pub(crate) fn apply(
    state: &mut State,
    key: Key,
    intent: Intent,
    value: &MessageSubscriptionRecord,
    now_ms: i64,
) {
    state.change_subscription(key, |state| change(state, key, intent, value, now_ms));
}

fn change(
    state: &mut State,
    key: Key,
    intent: Intent,
    value: &MessageSubscriptionRecord,
    now_ms: i64,
) {
    match intent {
        Intent::Created => {
            let row = MessageSubscription {
                record: value.clone().into(),
                correlating: Vec::new(),
                sequence: 0,
            };
            state.message_subscriptions.insert_new(key, row);
            state.message_subscriptions_by_name.insert(subscription_id(key, value), ());
            state
                .message_subscriptions_by_element
                .insert((value.element_instance_key, value.message_name.clone()), key);
        }
        Intent::Correlating => {
            state.message_subscriptions.update(&key, |row| {
                let message = value.message_key;
                let is_new = row.correlating.iter().all(|other| other.message_key != message);
                assert!(is_new, "message {message} is already correlating to subscription {key}");
                row.sequence = row.sequence.max(value.sequence);
                row.correlating.push(CorrelatingMessage {
                    message_key: value.message_key,
                    variables: value.variables.clone(),
                    sequence: value.sequence,
                });
            });
            state.message_subscriptions_pending.insert(key, ());
            if state.messages.contains(&value.message_key) {
                state
                    .message_correlations
                    .insert((value.message_key, value.bpmn_process_id.clone()), ());
            }
        }
        Intent::Correlated => {
            if value.interrupting {
                remove(state, key, value);
                remember_closed(state, key, value);
            } else {
                answered(state, key, value.message_key);
                // A migration on the instance's side may have changed it.
                state.message_subscriptions.update(&key, |row| {
                    if row.record.interrupting {
                        row.record.interrupting = false;
                    }
                });
            }
        }
        Intent::Rejected => {
            // The message may go to another subscription of the same process, if it has not expired:
            // then it is forgotten where it went.
            state.undo_correlation(value.message_key, &value.bpmn_process_id);
            answered(state, key, value.message_key);
        }
        Intent::Deleted => {
            // Without a key it is closed before it was opened.
            if key != NO_KEY {
                remove(state, key, value);
            }
            remember_closed(state, key, value);
        }
        Intent::Migrated => migrated(state, key, value),
        Intent::Backlogged => {
            let id = subscription_id(key, value);
            let since_ms =
                state.message_backlogs.read(&id, |it| it.since_ms.min(now_ms)).unwrap_or(now_ms);
            state.message_backlogs.insert(id, MessageBacklog { record: value.clone(), since_ms });
        }
        Intent::Drained => state.message_backlogs.remove(&subscription_id(key, value)),
        Intent::Create | Intent::Migrate | Intent::Correlate | Intent::Reject | Intent::Delete => {}
    }
}

/// The subscription, and the messages in flight to it, count under the new process id.
fn migrated(state: &mut State, key: Key, value: &MessageSubscriptionRecord) {
    let row = state.message_subscriptions.expect(&key);
    for CorrelatingMessage { message_key, .. } in row.correlating {
        if state.messages.contains(&message_key) {
            state.undo_correlation(message_key, &row.record.bpmn_process_id);
            state.message_correlations.insert((message_key, value.bpmn_process_id.clone()), ());
        }
    }
    state.message_subscriptions.update(&key, |row| {
        row.record.bpmn_process_id.clone_from(&value.bpmn_process_id);
        row.record.generation = value.generation;
    });
    let id = subscription_id(key, value);
    if state.message_backlogs.contains(&id) {
        state
            .message_backlogs
            .update(&id, |it| it.record.bpmn_process_id.clone_from(&value.bpmn_process_id));
    }
}

fn answered(state: &mut State, key: Key, message_key: Key) {
    let mut idle = true;
    state.message_subscriptions.update(&key, |row| {
        row.correlating.retain(|pending| pending.message_key != message_key);
        idle = row.correlating.is_empty();
    });
    if idle {
        state.message_subscriptions_pending.remove(&key);
    }
}

fn remove(state: &mut State, key: Key, value: &MessageSubscriptionRecord) {
    state.message_subscriptions.remove(&key);
    // It is pending only while a message is on its way.
    state.message_subscriptions_pending.remove_if_there(&key);
    state.message_subscriptions_by_name.remove(&subscription_id(key, value));
    let by_element = (value.element_instance_key, value.message_name.clone());
    if state.message_subscriptions_by_element.get(&by_element) == Some(key) {
        state.message_subscriptions_by_element.remove(&by_element);
    }
}

/// Records a closed subscription, so that a late request cannot reopen and leak it.
fn remember_closed(state: &mut State, key: Key, value: &MessageSubscriptionRecord) {
    let instance_partition = partition_of(value.process_instance_key);
    if instance_partition == partition_of(key) {
        return;
    }
    state.message_subscriptions_closed.insert(value.subscription_key, ());
    // Keys ascend with time: requests to open old ones are not under way any more.
    let oldest = value.subscription_key.saturating_sub(CLOSED_KEYS_REMEMBERED);
    let from = compose(instance_partition, 0);
    let forgotten =
        state.message_subscriptions_closed.between(from, oldest).take(CLOSED_FORGOTTEN_MAX).keys();
    for key in forgotten {
        state.message_subscriptions_closed.remove(&key);
    }
}
