//! MESSAGE.

use std::ops::ControlFlow;

use skep_protocol::{Key, MessageIntent, MessageRecord};

use crate::state::{State, TenantName};

pub(crate) fn apply(state: &mut State, key: Key, intent: MessageIntent, value: &MessageRecord) {
    match intent {
        MessageIntent::Published => {
            state.messages.insert_new(key, value.clone());
            state.messages_by_name.insert(
                (
                    TenantName::new(&value.tenant_id, &value.name),
                    value.correlation_key.clone(),
                    key,
                ),
                (),
            );
            state.message_deadlines.insert((value.deadline_ms, key), ());
            if !value.message_id.is_empty() {
                state.message_ids.insert(id_of(value), key);
            }
        }
        MessageIntent::Expired => {
            let message = state.messages.take(&key, MessageRecord::clone);
            state.messages_by_name.remove(&(
                TenantName::new(&message.tenant_id, &message.name),
                message.correlation_key.clone(),
                key,
            ));
            remove_deadline(state, key, &message);
            forget_correlations(state, key);
        }
        MessageIntent::ExpiryPostponed => {
            remove_deadline(state, key, &state.messages.expect(&key));
            state.messages_postponed.insert(key, value.deadline_ms);
            state.message_deadlines.insert((value.deadline_ms, key), ());
        }
        MessageIntent::Publish | MessageIntent::Expire => {}
    }
}

/// The message id is released at the first deadline.
fn remove_deadline(state: &mut State, key: Key, message: &MessageRecord) {
    let postponed_ms = state.messages_postponed.get(&key);
    state.message_deadlines.remove(&(postponed_ms.unwrap_or(message.deadline_ms), key));
    if postponed_ms.is_some() {
        state.messages_postponed.remove(&key);
    } else if !message.message_id.is_empty() {
        state.message_ids.remove(&id_of(message));
    }
}

fn id_of(message: &MessageRecord) -> (TenantName, String, String) {
    (
        TenantName::new(&message.tenant_id, &message.name),
        message.correlation_key.clone(),
        message.message_id.clone(),
    )
}

fn forget_correlations(state: &mut State, key: Key) {
    let mut correlations = Vec::new();
    state.message_correlations.scan(
        &(key, String::new()),
        Some(&(key + 1, String::new())),
        &mut |key, ()| {
            correlations.push(key.clone());
            ControlFlow::Continue(())
        },
    );
    for correlation in correlations {
        state.message_correlations.remove(&correlation);
    }
}
