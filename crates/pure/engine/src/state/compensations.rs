//! Lookups of compensation subscriptions. Instances with many have an index in memory, which is derived on first use.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{CompensationSubscriptionRecord, Key, NO_KEY};

use super::{Rows, State};
use crate::limits::COMPENSATIONS_INDEXED_FROM;

/// A query for subscriptions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Compensations {
    /// Not triggered, of activities that completed directly in this scope.
    OpenIn(Key),
    /// Triggered by this throw event.
    ThrownBy(Key),
    /// Being compensated by this handler.
    HandledBy(Key),
}

/// By process instance: the queries that match each subscription.
pub(super) type Indexes = BTreeMap<Key, BTreeSet<(Compensations, Key)>>;

fn entries(key: Key, record: &CompensationSubscriptionRecord) -> Vec<(Compensations, Key)> {
    match record.throw_event_instance_key {
        NO_KEY => vec![(Compensations::OpenIn(record.compensable_activity_scope_key), key)],
        thrower => vec![
            (Compensations::ThrownBy(thrower), key),
            (Compensations::HandledBy(record.compensation_handler_instance_key), key),
        ],
    }
}

impl State {
    /// The oldest subscriptions of a process instance that match, at most `most`.
    pub(crate) fn compensations(
        &self,
        instance: Key,
        query: Compensations,
        most: usize,
    ) -> Vec<(Key, CompensationSubscriptionRecord)> {
        let (table, mut indexes) =
            (&self.compensation_subscriptions, self.caches.compensation_indexes.borrow_mut());
        let index = indexes.entry(instance).or_insert_with(|| {
            let mut index = BTreeSet::new();
            table.under(instance).for_each(|(_, key), record| index.extend(entries(*key, record)));
            index
        });
        let keys = index.range((query, NO_KEY)..(query, Key::MAX)).take(most);
        let found =
            keys.filter_map(|(_, key)| Some((*key, table.get(&(instance, *key))?))).collect();
        if index.len() < COMPENSATIONS_INDEXED_FROM {
            indexes.remove(&instance);
        }
        found
    }

    /// Updates the index before the row of a subscription becomes `next`.
    pub(crate) fn index_compensation(
        &mut self,
        id: (Key, Key),
        next: Option<&CompensationSubscriptionRecord>,
    ) {
        let indexes = self.caches.compensation_indexes.get_mut();
        let Some(index) = indexes.get_mut(&id.0) else { return };
        for entry in
            self.compensation_subscriptions.read(&id, |row| entries(id.1, row)).unwrap_or_default()
        {
            index.remove(&entry);
        }
        index.extend(next.into_iter().flat_map(|next| entries(id.1, next)));
        if index.is_empty() {
            indexes.remove(&id.0);
        }
    }
}
