//! Lookups of start events. The index of their timers and conditions is derived on first use, and never stored.

use std::collections::BTreeSet;
use std::ops::Range;

use skep_protocol::{Key, MessageStartEventSubscriptionRecord, NO_KEY};

use super::{Rows, State, Table, TableValue, TenantName};

/// (process definition, timer or conditional subscription).
pub(super) type Index = BTreeSet<(Key, Key)>;

fn add_rows<V: TableValue>(
    index: &mut Index,
    table: &Table<(Key, Key), V>,
    definition_of: fn(&V) -> Key,
) {
    table.under(NO_KEY).for_each(|(_, key), row| {
        index.insert((definition_of(row), *key));
    });
}

impl State {
    /// The rows that the start events of a definition have in `timers` or `conditional_subscriptions`.
    pub(crate) fn start_event_rows<V: TableValue>(
        &self,
        table: &Table<(Key, Key), V>,
        definition: Key,
    ) -> Vec<(Key, V)> {
        let mut index = self.caches.start_events.borrow_mut();
        let index = index.get_or_insert_with(|| {
            let mut index = Index::new();
            add_rows(&mut index, &self.timers, |it| it.process_definition_key);
            add_rows(&mut index, &self.conditional_subscriptions, |it| it.process_definition_key);
            index
        });
        let keys = index.range((definition, NO_KEY)..(definition + 1, NO_KEY));
        keys.filter_map(|(_, key)| Some((*key, table.get(&(NO_KEY, *key))?))).collect()
    }

    /// Notes that a row of one of these tables was inserted or removed. That of a start event has no owner.
    pub(crate) fn index_start_event(
        &mut self,
        (owner, key): (Key, Key),
        definition: Key,
        exists: bool,
    ) {
        if owner == NO_KEY
            && let Some(index) = self.caches.start_events.get_mut()
        {
            if exists {
                index.insert((definition, key));
            } else {
                index.remove(&(definition, key));
            }
        }
    }

    /// The instance that stands in the way of another one with its correlation key.
    pub(crate) fn running_instance(
        &self,
        subscription: &MessageStartEventSubscriptionRecord,
        correlation_key: &str,
    ) -> Option<RunningInstance> {
        if correlation_key.is_empty() {
            return None;
        }
        let process = TenantName::new(&subscription.tenant_id, &subscription.bpmn_process_id);
        let lock = (process, correlation_key.to_owned());
        let key = self.message_locks.get(&lock)?;
        Some(RunningInstance {
            key,
            bpmn_process_id: subscription.bpmn_process_id.clone(),
            shares: "correlation key",
        })
    }

    pub(crate) fn start_subscriptions(
        &self,
        message_name: &TenantName,
        definitions: Range<Key>,
    ) -> Vec<MessageStartEventSubscriptionRecord> {
        let from = (message_name.clone(), definitions.start, String::new());
        let to = (message_name.clone(), definitions.end, String::new());
        self.message_start_subscriptions
            .between(from, to)
            .map(|_, subscription| subscription.clone())
    }
}

/// The one instance of a process that a message with its correlation key may have started.
pub(crate) struct RunningInstance {
    pub(crate) key: Key,
    pub(crate) bpmn_process_id: String,
    /// What it has in common with the message.
    pub(crate) shares: &'static str,
}
