//! What rows are completed with, and how long that takes.

use std::sync::Arc;

use skep_protocol::access::Rights;
use skep_protocol::{Key, NO_KEY};

use crate::definitions::{Definition, Definitions};
use crate::state::State;

/// A slice of a reading: what it reads from, and what it has done.
pub(super) struct Lookup<'a> {
    pub(super) state: &'a State,
    definitions: &'a mut Definitions,
    /// `None` if the query is unrestricted.
    pub(super) rights: Option<&'a Rights>,
    /// Work so far, in looks at a row.
    spent: usize,
    rows_max: usize,
}

impl<'a> Lookup<'a> {
    pub(super) fn new(
        state: &'a State,
        definitions: &'a mut Definitions,
        rights: Option<&'a Rights>,
        rows_max: usize,
    ) -> Self {
        Self { state, definitions, rights, spent: 0, rows_max }
    }

    /// So much was done.
    pub(super) fn spend(&mut self, rows: usize) {
        self.spent = self.spent.saturating_add(rows);
    }

    /// Whether the slice is over.
    pub(super) fn is_over(&self) -> bool {
        self.spent >= self.rows_max
    }

    /// How many rows may still be looked at; at least one.
    pub(super) fn left(&self) -> usize {
        self.rows_max.saturating_sub(self.spent).max(1)
    }

    /// A process definition, if there still is one.
    pub(super) fn definition(&mut self, key: Key) -> Option<Arc<Definition>> {
        let is_parsed = self.definitions.is_parsed(key);
        let definition = self.definitions.get(self.state, key);
        if definition.is_some() && !is_parsed {
            // A model that is parsed takes as long as many rows.
            self.spent = self.rows_max;
        }
        definition
    }

    /// The name of an element, or its id when it has none or its definition is gone.
    pub(super) fn element_name(&mut self, definition_key: Key, element_id: &str) -> String {
        let definition = self.definition(definition_key);
        let found = definition.as_ref().and_then(|definition| definition.process.find(element_id));
        found.map_or_else(|| element_id.to_owned(), |(_, element)| element.name.to_string())
    }

    /// The name of a process, or its id when its definition is gone.
    pub(super) fn process_name(&mut self, definition_key: Key, process_id: &str) -> String {
        let definition = self.definition(definition_key);
        definition.map_or_else(|| process_id.to_owned(), |it| it.process.name.to_string())
    }

    /// The instance that a client started and that led to this one.
    pub(super) fn root_of(&self, noted: Key, process_instance_key: Key) -> Key {
        match noted {
            // Nobody called it, or it is of a version that did not note it.
            NO_KEY => self.state.root_process_instance_key(process_instance_key),
            root => root,
        }
    }
}
