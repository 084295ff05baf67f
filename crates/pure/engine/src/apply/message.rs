//! MESSAGE.

use skep_protocol::{Key, MessageIntent, MessageRecord};

use crate::state::{State, TenantName};

pub(crate) fn apply(state: &mut State, key: Key, intent: MessageIntent, value: &MessageRecord) {
    match intent {
        MessageIntent::Published => {
            state.messages.insert_new(key, value.clone());
            if value.business_id.is_empty() {
                state.messages_by_name.insert(name_of(key, value), ());
            } else {
                for row in business_id_rows(key, value) {
                    state.messages_by_business_id.insert(row, ());
                }
            }
            state.message_deadlines.insert((value.deadline_ms, key), ());
            if !value.message_id.is_empty() {
                state.message_ids.insert(id_of(value), key);
            }
        }
        MessageIntent::Expired | MessageIntent::Deleted => {
            let message = state.messages.take(&key, MessageRecord::clone);
            if message.business_id.is_empty() {
                state.messages_by_name.remove(&name_of(key, &message));
            } else {
                for row in business_id_rows(key, &message) {
                    state.messages_by_business_id.remove(&row);
                }
                let id = TenantName::new(&message.tenant_id, &message.business_id);
                let bound = |key| (id.clone(), key, String::new());
                state.messages_blocked.remove_range(&bound(key), &bound(key + 1));
            }
            remove_deadline(state, key, &message);
            forget_correlations(state, key);
        }
        MessageIntent::ExpiryPostponed => {
            remove_deadline(state, key, &state.messages.expect(&key));
            state.messages_postponed.insert(key, value.deadline_ms);
            state.message_deadlines.insert((value.deadline_ms, key), ());
        }
        MessageIntent::Publish | MessageIntent::Expire | MessageIntent::Delete => {}
    }
}

fn name_of(key: Key, message: &MessageRecord) -> (TenantName, String, Key) {
    (TenantName::new(&message.tenant_id, &message.name), message.correlation_key.clone(), key)
}

fn business_id_rows(key: Key, message: &MessageRecord) -> [(TenantName, String, String, Key); 2] {
    let (name, correlation_key, key) = name_of(key, message);
    ["", &message.business_id].map(|id| (name.clone(), correlation_key.clone(), id.to_owned(), key))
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
    state.message_correlations.remove_range(&(key, String::new()), &(key + 1, String::new()));
}
