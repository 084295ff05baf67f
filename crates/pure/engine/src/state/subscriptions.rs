//! Lookups of message subscriptions. A correlation key with many has an index in memory, derived on first use.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use skep_protocol::{Key, MessageSubscriptionRecord, NO_KEY};

use super::{MessageSubscription, State, TenantName};
use crate::limits::SUBSCRIPTIONS_INDEXED_FROM;

/// A message name and a correlation key.
type Topic = (TenantName, String);

pub(super) type Indexes = BTreeMap<Topic, Index>;

/// The subscriptions of one topic.
#[derive(Default)]
pub(super) struct Index {
    count: usize,
    /// By business id and process id: their number, and those that can take a message. The empty business id has all.
    processes: BTreeMap<(String, String), (usize, BTreeSet<Key>)>,
}

/// The entries of a subscription in [`Index::processes`].
fn entries(record: &MessageSubscriptionRecord) -> impl Iterator<Item = (String, String)> {
    let own = Some(record.business_id.as_str()).filter(|id| !id.is_empty());
    [""].into_iter().chain(own).map(|id| (id.to_owned(), record.bpmn_process_id.clone()))
}

impl Index {
    fn insert(&mut self, key: Key, row: &MessageSubscription) {
        self.count += 1;
        for entry in entries(&row.record) {
            let (count, available) = self.processes.entry(entry).or_default();
            *count += 1;
            if !row.record.interrupting || row.correlating.is_empty() {
                available.insert(key);
            }
        }
    }

    fn remove(&mut self, key: Key, row: &MessageSubscription) {
        self.count -= 1;
        for entry in entries(&row.record) {
            let Some((count, available)) = self.processes.get_mut(&entry) else { continue };
            available.remove(&key);
            *count -= 1;
            if *count == 0 {
                self.processes.remove(&entry);
            }
        }
    }

    /// By process id: the available subscriptions for a message with this business id.
    fn available(&self, business_id: &str) -> impl Iterator<Item = (&String, &BTreeSet<Key>)> {
        let rest = self.processes.range((business_id.to_owned(), String::new())..);
        rest.take_while(move |((id, _), _)| id == business_id).map(|((_, id), (_, it))| (id, it))
    }
}

/// (name, correlation key, subscription).
pub(crate) fn subscription_id(
    key: Key,
    record: &MessageSubscriptionRecord,
) -> (TenantName, String, Key) {
    (TenantName::new(&record.tenant_id, &record.message_name), record.correlation_key.clone(), key)
}

impl State {
    /// The oldest available subscription of each process, oldest first.
    pub(crate) fn message_recipients(
        &self,
        name: TenantName,
        correlation_key: &str,
        business_id: &str,
    ) -> Vec<Key> {
        self.with_index((name, correlation_key.to_owned()), |index| {
            let mut keys = Vec::from_iter(
                index.available(business_id).filter_map(|(_, it)| it.first().copied()),
            );
            keys.sort_unstable();
            keys
        })
    }

    /// The oldest other available subscription with the same topic and process, for a message with this business id.
    pub(crate) fn next_recipient(
        &self,
        key: Key,
        record: &MessageSubscriptionRecord,
        business_id: &str,
    ) -> Option<(Key, MessageSubscription)> {
        let (name, correlation_key, _) = subscription_id(key, record);
        let next = self.with_index((name, correlation_key), |index| {
            index
                .processes
                .get(&(business_id.to_owned(), record.bpmn_process_id.clone()))?
                .1
                .iter()
                .copied()
                .find(|it| *it != key)
        })?;
        Some((next, self.message_subscriptions.get(&next)?))
    }

    /// The ids of the processes that have a subscription, each with whether one is available.
    pub(crate) fn subscribed_processes(
        &self,
        name: TenantName,
        correlation_key: &str,
        business_id: &str,
    ) -> BTreeMap<String, bool> {
        self.with_index((name, correlation_key.to_owned()), |index| {
            index.available(business_id).map(|(id, it)| (id.clone(), !it.is_empty())).collect()
        })
    }

    fn with_index<R>(&self, topic: Topic, read: impl FnOnce(&Index) -> R) -> R {
        let mut indexes = self.caches.subscription_indexes.borrow_mut();
        if let Some(index) = indexes.get(&topic) {
            return read(index);
        }
        let mut index = Index::default();
        let (from, to) = ((topic.0.clone(), topic.1.clone(), NO_KEY), (topic.0, topic.1, Key::MAX));
        // Built once: with a limit, every message for this topic would be rejected.
        let allowance = self.rows_read.allow(None);
        self.message_subscriptions_by_name.scan(&from, Some(&to), &mut |(_, _, key), ()| {
            self.message_subscriptions.read(key, |row| index.insert(*key, row));
            ControlFlow::Continue(())
        });
        self.rows_read.allow(allowance);
        let result = read(&index);
        if index.count >= SUBSCRIPTIONS_INDEXED_FROM {
            indexes.insert((to.0, to.1), index);
        }
        result
    }

    /// Creates, changes or deletes a subscription, and keeps its index current.
    pub(crate) fn change_subscription(&mut self, key: Key, change: impl FnOnce(&mut Self)) {
        self.update_index(key, Index::remove);
        change(self);
        self.update_index(key, Index::insert);
    }

    fn update_index(&mut self, key: Key, update: fn(&mut Index, Key, &MessageSubscription)) {
        let indexes = self.caches.subscription_indexes.get_mut();
        if indexes.is_empty() {
            return;
        }
        self.message_subscriptions.read(&key, |row| {
            let topic = topic_of(row);
            let Some(index) = indexes.get_mut(&topic) else { return };
            update(index, key, row);
            if index.count < SUBSCRIPTIONS_INDEXED_FROM / 2 {
                indexes.remove(&topic);
            }
        });
    }
}

fn topic_of(MessageSubscription { record, .. }: &MessageSubscription) -> Topic {
    (TenantName::new(&record.tenant_id, &record.message_name), record.correlation_key.clone())
}
