//! COMPENSATION_SUBSCRIPTION and CONDITIONAL_SUBSCRIPTION.

use skep_protocol::{
    CompensationSubscriptionIntent, CompensationSubscriptionRecord, ConditionalSubscriptionIntent,
    ConditionalSubscriptionRecord, Key,
};

use crate::state::State;

pub(crate) fn apply_compensation(
    state: &mut State,
    key: Key,
    intent: CompensationSubscriptionIntent,
    value: &CompensationSubscriptionRecord,
) {
    let id = (value.process_instance_key, key);
    match intent {
        CompensationSubscriptionIntent::Created => {
            state.index_compensation(id, Some(value));
            state.compensation_subscriptions.insert_new(id, value.clone());
        }
        CompensationSubscriptionIntent::Triggered | CompensationSubscriptionIntent::Migrated => {
            state.index_compensation(id, Some(value));
            state.compensation_subscriptions.update(&id, |row| *row = value.clone());
        }
        CompensationSubscriptionIntent::Completed | CompensationSubscriptionIntent::Deleted => {
            state.index_compensation(id, None);
            state.compensation_subscriptions.remove(&id);
        }
    }
}

pub(crate) fn apply_conditional(
    state: &mut State,
    key: Key,
    intent: ConditionalSubscriptionIntent,
    value: &ConditionalSubscriptionRecord,
) {
    let id = (value.process_instance_key, key);
    match intent {
        ConditionalSubscriptionIntent::Created => {
            state.index_condition(key, value, true);
            state.index_start_event(id, value.process_definition_key, true);
            state.conditional_subscriptions.insert_new(id, value.clone());
        }
        // One that does not interrupt goes on waiting.
        ConditionalSubscriptionIntent::Triggered => {}
        ConditionalSubscriptionIntent::Deleted => {
            state.index_condition(key, value, false);
            state.index_start_event(id, value.process_definition_key, false);
            state.conditional_subscriptions.remove(&id);
        }
    }
}
