//! PROCESS_MESSAGE_SUBSCRIPTION: the instance's side.

use skep_protocol::{ProcessMessageSubscriptionIntent as Intent, ProcessMessageSubscriptionRecord};

use crate::state::{ProcessMessageSubscription, State, SubscriptionState};

pub(crate) fn apply(state: &mut State, intent: Intent, value: &ProcessMessageSubscriptionRecord) {
    let id = (value.element_instance_key, value.message_name.clone());
    match intent {
        Intent::Creating => {
            let row = ProcessMessageSubscription::new(value.clone(), SubscriptionState::Opening);
            state.process_message_subscriptions.insert(id.clone(), row);
            state.process_message_subscriptions_pending.insert(id, ());
        }
        Intent::Created => {
            state
                .process_message_subscriptions
                .update(&id, |row| row.state = SubscriptionState::Open as i32);
            state.process_message_subscriptions_pending.remove(&id);
        }
        Intent::Correlated => {
            if value.remembered {
                state
                    .process_message_correlations
                    .insert((value.element_instance_key, value.message_key), value.clone());
            }
            // A message may come before or after the subscription is confirmed.
            state.process_message_subscriptions_pending.remove_if_there(&id);
            if value.interrupting {
                state.process_message_subscriptions.remove(&id);
            } else {
                let mut is_migrating = false;
                state.process_message_subscriptions.update(&id, |row| {
                    row.state = SubscriptionState::Open as i32;
                    row.take(value.sequence);
                    is_migrating = row.is_migrating;
                });
                if is_migrating {
                    state.process_message_subscriptions_pending.insert(id, ());
                }
            }
        }
        Intent::Deleting => {
            let row = state.process_message_subscriptions.get(&id);
            let mut row = row.unwrap_or_else(|| {
                ProcessMessageSubscription::new(value.clone(), SubscriptionState::Closing)
            });
            row.state = SubscriptionState::Closing as i32;
            state.process_message_subscriptions.insert(id.clone(), row);
            state.process_message_subscriptions_pending.insert(id, ());
        }
        Intent::Migrated => {
            let mut is_migrating = false;
            state.process_message_subscriptions.update(&id, |row| {
                row.is_migrating |= value.generation > row.record.generation;
                is_migrating = row.is_migrating;
                row.record = value.clone().into();
            });
            if is_migrating {
                state.process_message_subscriptions_pending.insert(id, ());
            }
        }
        Intent::MigrationConfirmed => {
            state.process_message_subscriptions.update(&id, |row| row.is_migrating = false);
            state.process_message_subscriptions_pending.remove(&id);
        }
        Intent::Deleted => {
            state.process_message_subscriptions.remove(&id);
            state.process_message_subscriptions_pending.remove(&id);
        }
        // The message's side has heard that this message was taken: it will not ask again. It says so each
        // time that it is told.
        Intent::Acknowledged => {
            let correlation = (value.element_instance_key, value.message_key);
            state.process_message_correlations.remove_if_there(&correlation);
        }
        Intent::Create
        | Intent::Correlate
        | Intent::Delete
        | Intent::ConfirmMigration
        | Intent::Acknowledge => {}
    }
}
