//! Lookups of conditional subscriptions. Instances with many have an index in memory, which is derived on first use.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{ConditionalSubscriptionRecord, Key};

use super::{Rows, State};
use crate::limits::CONDITIONS_INDEXED_FROM;

/// The subscriptions of one process instance.
#[derive(Default)]
pub(super) struct Index {
    /// By scope and catch event: those of the scope and of all elements inside it.
    inside: BTreeMap<(Key, String), BTreeSet<Key>>,
    /// By subscription: the scopes under which it is listed.
    scopes: BTreeMap<Key, Vec<Key>>,
}

/// By process instance.
pub(super) type Indexes = BTreeMap<Key, Index>;

impl Index {
    fn insert(&mut self, key: Key, event_id: &str, scopes: Vec<Key>) {
        for scope in &scopes {
            self.inside.entry((*scope, event_id.to_owned())).or_default().insert(key);
        }
        self.scopes.insert(key, scopes);
    }

    fn remove(&mut self, key: Key, event_id: &str) {
        for scope in self.scopes.remove(&key).unwrap_or_default() {
            let id = (scope, event_id.to_owned());
            if self.inside.get_mut(&id).is_some_and(|keys| keys.remove(&key) && keys.is_empty()) {
                self.inside.remove(&id);
            }
        }
    }
}

impl State {
    /// The subscriptions of an element instance and of all elements inside it, for the catch events that are wanted.
    /// Outer ones come first.
    pub(crate) fn conditions_inside(
        &self,
        scope_key: Key,
        wanted: &dyn Fn(&str) -> bool,
    ) -> Vec<(Key, ConditionalSubscriptionRecord)> {
        let table = &self.conditional_subscriptions;
        if table.is_unused() {
            return Vec::new();
        }
        let instance = self.element_instances.read(&scope_key, |it| it.record.process_instance_key);
        let Some(instance) = instance else { return Vec::new() };
        let mut indexes = self.caches.condition_indexes.borrow_mut();
        let index = indexes.entry(instance).or_insert_with(|| self.condition_index(instance));
        let groups = index.inside.range((scope_key, String::new())..(scope_key + 1, String::new()));
        let mut found: Vec<_> = groups
            .filter(|((_, event_id), _)| wanted(event_id))
            .flat_map(|(_, keys)| keys)
            .filter_map(|key| Some((*key, table.get(&(instance, *key))?)))
            .collect();
        if index.scopes.len() < CONDITIONS_INDEXED_FROM {
            indexes.remove(&instance);
        }
        found.sort_by_key(|(key, record)| (record.element_instance_key, *key));
        found
    }

    fn condition_index(&self, instance: Key) -> Index {
        let mut index = Index::default();
        self.conditional_subscriptions.under(instance).for_each(|(_, key), record| {
            index.insert(*key, &record.catch_event_id, self.scopes(record.element_instance_key))
        });
        index
    }

    /// Updates the index when a subscription is created or deleted.
    pub(crate) fn index_condition(
        &self,
        key: Key,
        record: &ConditionalSubscriptionRecord,
        exists: bool,
    ) {
        let mut indexes = self.caches.condition_indexes.borrow_mut();
        let Some(index) = indexes.get_mut(&record.process_instance_key) else { return };
        if exists {
            index.insert(key, &record.catch_event_id, self.scopes(record.element_instance_key));
        } else {
            index.remove(key, &record.catch_event_id);
        }
        if index.scopes.is_empty() {
            indexes.remove(&record.process_instance_key);
        }
    }

    /// The subscriptions of an element instance for some of its events.
    pub(crate) fn conditions_of(
        &self,
        key: Key,
        wanted: &dyn Fn(&str) -> bool,
    ) -> Vec<(Key, ConditionalSubscriptionRecord)> {
        let mut found = self.conditions_inside(key, wanted);
        found.retain(|(_, record)| record.element_instance_key == key);
        found
    }
}
