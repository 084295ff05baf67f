//! Index of the timers and conditions of start events by process definition. Derived on first use, never stored.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use skep_protocol::{Key, NO_KEY};

use super::{State, Table, TableValue};

/// (process definition, timer or conditional subscription).
pub(super) type Index = BTreeSet<(Key, Key)>;

fn add_rows<V: TableValue>(
    index: &mut Index,
    table: &Table<(Key, Key), V>,
    definition_of: fn(&V) -> Key,
) {
    table.scan(&(NO_KEY, NO_KEY), Some(&(NO_KEY + 1, NO_KEY)), &mut |(_, key), row| {
        index.insert((definition_of(row), *key));
        ControlFlow::Continue(())
    });
}

impl State {
    /// The rows that the start events of a definition have in `timers` or `conditional_subscriptions`.
    pub(crate) fn start_event_rows<V: TableValue>(
        &self,
        table: &Table<(Key, Key), V>,
        definition: Key,
    ) -> Vec<(Key, V)> {
        let mut index = self.start_events.borrow_mut();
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
            && let Some(index) = self.start_events.get_mut()
        {
            if exists {
                index.insert((definition, key));
            } else {
                index.remove(&(definition, key));
            }
        }
    }
}
