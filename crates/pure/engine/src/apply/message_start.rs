//! MESSAGE_START_EVENT_SUBSCRIPTION.

use skep_protocol::{
    Key, MessageStartEventSubscriptionIntent as Intent, MessageStartEventSubscriptionRecord,
};

use crate::state::{MessageLock, State, TenantName};

pub(crate) fn apply(
    state: &mut State,
    intent: Intent,
    value: &MessageStartEventSubscriptionRecord,
) {
    let id = (
        TenantName::new(&value.tenant_id, &value.message_name),
        value.process_definition_key,
        value.start_event_id.clone(),
    );
    match intent {
        Intent::Created => {
            state.message_start_subscriptions.insert(id, value.clone());
        }
        Intent::Deleted => state.message_start_subscriptions.remove(&id),
        Intent::Correlated => {
            if state.messages.contains(&value.message_key) {
                state
                    .message_correlations
                    .insert((value.message_key, value.bpmn_process_id.clone()), ());
            }
            if !value.correlation_key.is_empty() {
                lock(state, value);
            }
            if !value.business_id.is_empty() && state.messages_blocked.contains(&blocked(value)) {
                state.messages_blocked.remove(&blocked(value));
            }
        }
        Intent::Blocked => {
            state.messages_blocked.insert(blocked(value), ());
        }
        // The instance that it started belongs to another process now, where the key may be taken.
        Intent::Migrated => {
            let old = state.message_locks_held.expect(&value.process_instance_key);
            state.message_locks_held.remove(&value.process_instance_key);
            state.message_locks.remove(&old.id());
            let id = (
                TenantName::new(&value.tenant_id, &value.bpmn_process_id),
                value.correlation_key.clone(),
            );
            if !state.message_locks.contains(&id) {
                lock(state, value);
            }
        }
    }
}

fn blocked(value: &MessageStartEventSubscriptionRecord) -> (TenantName, Key, String) {
    let id = TenantName::new(&value.tenant_id, &value.business_id);
    (id, value.message_key, value.bpmn_process_id.clone())
}

fn lock(state: &mut State, value: &MessageStartEventSubscriptionRecord) {
    let lock = MessageLock {
        bpmn_process_id: value.bpmn_process_id.clone(),
        correlation_key: value.correlation_key.clone(),
        message_key: value.message_key,
        tenant_id: value.tenant_id.clone(),
    };
    let id = lock.id();
    let holder = state.message_locks.get(&id);
    assert!(holder.is_none(), "{holder:?} holds the lock {id:?} already");
    state.message_locks.insert(id, value.process_instance_key);
    state.message_locks_held.insert(value.process_instance_key, lock);
}
