//! The wait states of an element instance: timers, messages, signals, conditions and pending triggers.

use skep_protocol::{Key, NO_KEY, ProcessEventRecord, SignalSubscriptionRecord, TimerRecord};

use super::{Lifecycle, ProcessMessageSubscription, Rows, State, SubscriptionState, TenantName};
use crate::limits::SIGNALLED_MAX;

impl State {
    pub(crate) fn timers_of(&self, element_instance_key: Key) -> Vec<(Key, TimerRecord)> {
        self.timers.under(element_instance_key).entries()
    }

    pub(crate) fn message_subscriptions_of(
        &self,
        element_instance_key: Key,
    ) -> Vec<ProcessMessageSubscription> {
        self.process_message_subscriptions.under(element_instance_key).map(|_, row| row.clone())
    }

    /// Whether the partition of a message has not heard yet that an element waits for it.
    pub(crate) fn opens_messages(&self, element_instance_key: Key) -> bool {
        let rows = self.message_subscriptions_of(element_instance_key);
        rows.iter().any(|row| row.state == SubscriptionState::Opening as i32)
    }

    pub(crate) fn signals_of(&self, element_instance_key: Key) -> Vec<SignalSubscriptionRecord> {
        self.signals_awaited.under(element_instance_key).filter_map(|(_, subscription), name| {
            self.signal_subscriptions.get(&(name.clone(), *subscription))
        })
    }

    /// The start events of a signal, oldest first.
    pub(crate) fn signal_start_events(&self, name: &TenantName) -> Vec<SignalSubscriptionRecord> {
        let mut found = self.subscribers_of(name, NO_KEY, Key::MAX - 1, SIGNALLED_MAX);
        if found.len() == SIGNALLED_MAX {
            // Any number of instances may wait, so the rest is found through the processes.
            let after = found.last().map_or(NO_KEY, |it| it.subscription_key);
            self.process_versions_highest.whole().for_each(|id, _| {
                let Some(key) = self.latest_definition_key(id) else { return };
                let awaited = self.signals_awaited.between((key, after + 1), (key + 1, NO_KEY));
                found.extend(awaited.filter_map(|(_, subscription), _| {
                    self.signal_subscriptions.get(&(name.clone(), *subscription))
                }));
            });
            found.sort_by_key(|it| it.subscription_key);
        }
        found.retain(|it| it.catch_event_instance_key == NO_KEY);
        found
    }

    pub(crate) fn subscribers_of(
        &self,
        signal_name: &TenantName,
        after: Key,
        newest: Key,
        most: usize,
    ) -> Vec<SignalSubscriptionRecord> {
        let from = (signal_name.clone(), after + 1);
        let to = (signal_name.clone(), newest + 1);
        self.signal_subscriptions
            .between(from, to)
            .take(most)
            .map(|_, subscription| subscription.clone())
    }

    /// A trigger of an element instance that waits until something else has ended.
    pub(crate) fn pending_trigger(
        &self,
        key: Key,
        wanted: impl Fn(&ProcessEventRecord) -> bool,
    ) -> Option<(Key, ProcessEventRecord)> {
        let triggers = self.event_triggers.under(key);
        triggers.find_map(|(_, event), trigger| wanted(trigger).then(|| (*event, trigger.clone())))
    }

    /// The pending start trigger of an activating element instance, with its key.
    pub(crate) fn kept_start(&self, key: Key) -> Option<(Key, ProcessEventRecord)> {
        self.pending_trigger(key, |trigger| !trigger.interrupts_scope)
    }

    pub(crate) fn has_started(&self, key: Key) -> bool {
        self.is_in(key, Lifecycle::Activating) && self.kept_start(key).is_some()
    }
}
