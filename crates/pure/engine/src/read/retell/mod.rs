//! The state as synthetic events, for readers of the log that start after its beginning.
//!
//! They are read in pages from an immutable [`Backing`], outside the partition's thread. The state has neither ended
//! entities nor history: a job that failed twice is one with fewer retries. Timestamps are those in the state, or 0.

mod agent;
mod batch;
mod import;
mod instance;

use std::sync::Arc;

use skep_protocol::{
    AgentDefinitionIntent, Caller, DecisionIntent, DecisionRequirementsIntent, FormIntent,
    IncidentIntent, Key, NO_KEY, Payload, ProcessIntent, ProcessRecord, Record, RecordType,
    ResourceIntent, RetentionIntent,
};

use crate::limits::{RETOLD_BYTES_MAX, RETOLD_RECORDS_MAX};
use crate::state::{Backing, BackingError, Rows, State};

/// A cursor over the synthetic events of a state.
pub struct Retelling {
    state: State,
    /// The index in [`TABLES`] and the key at which the next page begins.
    next: (usize, Key),
    /// See [`Page::next_item`].
    next_item: Key,
}

/// Fills a page from a key on, and returns the first key that is left.
type Tell = fn(&State, Key, &mut Page) -> Option<Key>;

/// The tables in the order of their events: what others refer to comes first.
const TABLES: [Tell; 13] = [
    |state, _, page| {
        let record = state.retention();
        if !record.rules.is_empty() {
            page.event(NO_KEY, 0, Payload::Retention(RetentionIntent::Updated, record));
        }
        None
    },
    |state, from, page| page.fill(state, &state.processes, from, tell_process),
    |state, from, page| {
        page.fill(state, &state.decision_requirements, from, |_, key, row, page| {
            let created = DecisionRequirementsIntent::Created;
            page.event(key, 0, Payload::DecisionRequirements(created, row.clone()));
        })
    },
    |state, from, page| {
        page.fill(state, &state.decisions, from, |_, key, row, page| {
            page.event(key, 0, Payload::Decision(DecisionIntent::Created, row.clone()));
        })
    },
    |state, from, page| {
        page.fill(state, &state.forms, from, |_, key, row, page| {
            page.event(key, 0, Payload::Form(FormIntent::Created, row.clone()));
        })
    },
    |state, from, page| {
        page.fill(state, &state.resources, from, |_, key, row, page| {
            page.event(key, 0, Payload::Resource(ResourceIntent::Created, row.clone()));
        })
    },
    |state, from, page| page.fill(state, &state.element_instances, from, instance::tell),
    |state, from, page| {
        page.fill(state, &state.jobs, from, |state, key, row, page| {
            instance::tell_job(state, key, row, page)
        })
    },
    |state, from, page| page.fill(state, &state.user_tasks, from, instance::tell_task),
    |state, from, page| {
        page.fill(state, &state.incidents, from, |_, key, row, page| {
            page.event(
                key,
                row.created_ms,
                Payload::Incident(IncidentIntent::Created, row.clone()),
            );
        })
    },
    |state, from, page| page.fill(state, &state.agent_instances, from, agent::tell),
    |state, from, page| page.fill(state, &state.agent_history, from, agent::tell_item),
    batch::fill,
];

fn tell_process(state: &State, key: Key, row: &ProcessRecord, page: &mut Page) {
    page.event(key, 0, Payload::Process(ProcessIntent::Created, row.clone()));
    for agent in &row.agent_definitions {
        let created = Payload::AgentDefinition(AgentDefinitionIntent::Created, agent.clone());
        page.event(agent.agent_definition_key, 0, created);
    }
    if !state.is_deployed(row) {
        page.event(key, 0, Payload::Process(ProcessIntent::Deleting, row.clone()));
    }
}

impl Retelling {
    /// Begins with what `backing` holds.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn new(backing: Arc<dyn Backing>) -> Result<Self, BackingError> {
        Ok(Self { state: State::new(&backing)?, next: (0, NO_KEY), next_item: NO_KEY })
    }

    /// The last position whose events are in the state.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.state.meta.last_position
    }

    /// The position of the last purge in the state; 0 when there was none. Readers delete what they have of before.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn purge_position(&self) -> Result<u64, BackingError> {
        let position = self.state.last_purge().record.purge_position;
        self.state.take_failure().map_or(Ok(position), Err)
    }

    /// The next events; `None` after the last page.
    ///
    /// # Errors
    /// When the backing cannot be read.
    pub fn page(&mut self) -> Result<Option<Vec<Record>>, BackingError> {
        let (table, from) = self.next;
        let Some(tell) = TABLES.get(table) else { return Ok(None) };
        let (position, next_item) = (self.position(), self.next_item);
        let mut page = Page { position, records: Vec::new(), bytes: 0, next_item };
        let next = tell(&self.state, from, &mut page);
        if let Some(failure) = self.state.take_failure() {
            return Err(failure);
        }
        self.next = next.map_or((table + 1, NO_KEY), |key| (table, key));
        self.next_item = page.next_item;
        Ok(Some(page.records))
    }
}

/// One page of events.
struct Page {
    position: u64,
    records: Vec<Record>,
    /// Of variables and files.
    bytes: usize,
    /// The item at which a batch operation that spans pages continues.
    next_item: Key,
}

impl Page {
    fn is_full(&self) -> bool {
        self.records.len() >= RETOLD_RECORDS_MAX || self.bytes >= RETOLD_BYTES_MAX
    }

    fn event(&mut self, key: Key, timestamp_ms: i64, payload: Payload) {
        self.bytes += payload.bytes_estimate();
        self.records.push(Record {
            position: self.position,
            source_position: 0,
            key,
            timestamp_ms,
            record_type: RecordType::Event,
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload,
        });
    }

    /// Adds the events of rows from a key on until the page is full, and returns the first key that is left.
    fn fill<V>(
        &mut self,
        state: &State,
        table: &impl Rows<Key, V>,
        from: Key,
        tell: impl Fn(&State, Key, &V, &mut Self),
    ) -> Option<Key> {
        table.between(from, Key::MAX).find_map(|key, row| {
            if self.is_full() {
                return Some(*key);
            }
            tell(state, *key, row, self);
            None
        })
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::{RetentionRecord, RetentionRule};

    use super::*;
    use crate::state::{BatchOperation, BatchState, NoBacking};

    #[test]
    fn the_retention_comes_first() {
        let record = RetentionRecord { sequence: 3, rules: vec![RetentionRule::default()] };
        let mut retelling = Retelling::new(Arc::new(NoBacking)).unwrap();
        retelling.state.set_retention(record.clone());
        let page = retelling.page().unwrap().unwrap();
        assert_eq!(page[0].payload, Payload::Retention(RetentionIntent::Updated, record));
    }

    #[test]
    fn a_large_batch_operation_spans_pages() {
        let mut retelling = Retelling::new(Arc::new(NoBacking)).unwrap();
        let sizes = [(7, 2 * RETOLD_RECORDS_MAX as u64 + 1), (8, 1)];
        for (key, items) in sizes {
            let state = &mut retelling.state;
            let (items, canceled) = (u32::try_from(items).unwrap(), BatchState::Canceled as i32);
            let row = BatchOperation { items, state: canceled, ..BatchOperation::default() };
            state.batch_operations.insert(key, row);
            for item in 1..=items {
                state.batch_operation_items.insert((key, item.into()), Default::default());
            }
        }
        let mut told = Vec::new();
        for record in std::iter::from_fn(|| retelling.page().unwrap()).flatten() {
            let (Payload::BatchOperationCreation(_, it) | Payload::BatchOperationLifecycle(_, it)) =
                &record.payload
            else {
                panic!("{record:?}")
            };
            told.push((
                record.key,
                record.payload.intent_name(),
                it.item_keys.len(),
                it.item_count,
            ));
        }
        let expected = [
            (7, "CREATED", 1_000, 0),
            (7, "APPENDED", 1_000, 2_001),
            (7, "APPENDED", 1, 2_001),
            (7, "CANCELED", 0, 0),
            (8, "CREATED", 1, 0),
            (8, "CANCELED", 0, 0),
        ];
        assert_eq!(told, expected);
    }
}
