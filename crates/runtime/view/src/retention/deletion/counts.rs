//! Updates the counts for rows that are deleted without a trigger.

use std::collections::BTreeMap;

use rusqlite::Transaction;
use skep_protocol::{ElementType, Key};

use crate::aggregate::delta::{Delta, Fact};
use crate::aggregate::states;

/// The contribution of deleted process and element instances to the counts.
#[derive(Default)]
pub(super) struct Deleted {
    rollups: Delta,
    /// By definition, state, whether they are multi-instance bodies, and element id.
    states: BTreeMap<(Key, i64, bool), BTreeMap<String, i64>>,
}

impl Deleted {
    /// Adds a row that all counts include.
    pub(super) fn add(&mut self, fact: Fact<'_>) {
        self.add_to_rollups(fact);
        self.add_to_states(fact);
    }

    pub(super) fn add_to_rollups(&mut self, fact: Fact<'_>) {
        self.rollups.count(fact, -1);
    }

    pub(super) fn add_to_states(&mut self, fact: Fact<'_>) {
        let (definition, id, state) = states::name(fact);
        let is_body = fact.kind == Some(ElementType::MultiInstanceBody as i32);
        let counts = self.states.entry((definition, state, is_body)).or_default();
        // The id is copied only for its first row.
        match counts.get_mut(id) {
            Some(count) => *count += 1,
            None => _ = counts.insert(id.to_owned(), 1),
        }
    }

    pub(super) fn write(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let subtract = |table: &str| {
            transaction.prepare_cached(&format!(
                "UPDATE {table} SET count = count - ? WHERE definition = ? AND element_id = ? AND state = ?"
            ))
        };
        let (mut all, mut bodies) = (subtract("state_count")?, subtract("body_count")?);
        for ((definition, state, is_body), counts) in &self.states {
            for (id, count) in counts {
                all.execute((count, definition, id, state))?;
                if *is_body {
                    bodies.execute((count, definition, id, state))?;
                }
            }
        }
        self.rollups.write(transaction)
    }
}
