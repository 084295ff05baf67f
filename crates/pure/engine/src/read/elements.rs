//! Searches of element instances.

use skep_protocol::access::Rights;
use skep_protocol::{ElementType, Key, NO_KEY, ProcessInstanceRecord};

use super::access::may_read;
use super::lookup::Lookup;
use super::table::{Entity, IndexHint};
use super::waits::{Wait, waits_of};
use super::walk::incident_at;
use crate::state::{ElementInstance, Rows, State};
use skep_search::Cell;
use skep_search::Row;

skep_protocol::messages! {
    /// Fields of an element instance.
    pub enum ElementField: i32 {
        ElementInstanceKey = 0,
        ProcessInstanceKey = 1,
        ProcessDefinitionKey = 2,
        ProcessDefinitionId = 3,
        StartDate = 4,
        ElementId = 5,
        ElementName = 6,
        ElementType = 7,
        IncidentKey = 8,
        HasIncident = 9,
        ScopeKey = 10,
        TenantId = 11,
    }

    /// An element instance that has not ended. The process itself is none: it has a question of its own.
    pub struct Element {
        /// Its key.
        pub key: Key = 1,
        /// Its record.
        pub record: ProcessInstanceRecord = 2,
        /// When it was activated, epoch milliseconds.
        pub started_ms: i64 = 3,
        /// Its name in the model, or its id.
        pub element_name: String = 4,
        /// The incident that stops it; 0 when none does.
        pub incident_key: Key = 5,
        /// The instance that a client started and that led to this one.
        pub root_process_instance_key: Key = 6,
        /// Its wait states.
        pub waits: Vec<Wait> = 7,
    }
}

impl Row for Element {
    fn cell(&self, field: i32) -> Cell<'_> {
        match ElementField::try_from(field) {
            Ok(ElementField::ElementName) => Cell::Text(&self.element_name),
            Ok(ElementField::IncidentKey) => Cell::key(self.incident_key),
            Ok(ElementField::HasIncident) => Cell::Number(i64::from(self.incident_key != NO_KEY)),
            _ => cell(self.key, &self.record, self.started_ms, field),
        }
    }
}

fn cell(key: Key, record: &ProcessInstanceRecord, started_ms: i64, field: i32) -> Cell<'_> {
    match ElementField::try_from(field).unwrap_or(ElementField::ElementInstanceKey) {
        ElementField::ElementInstanceKey => Cell::key(key),
        ElementField::ProcessInstanceKey => Cell::key(record.process_instance_key),
        ElementField::ProcessDefinitionKey => Cell::key(record.process_definition_key),
        ElementField::ProcessDefinitionId => Cell::Text(&record.bpmn_process_id),
        ElementField::StartDate => Cell::Number(started_ms),
        ElementField::ElementId => Cell::Text(&record.element_id),
        ElementField::ElementType => Cell::Text(record.element_type().name()),
        ElementField::ScopeKey => Cell::key(record.flow_scope_key),
        ElementField::TenantId => Cell::tenant(&record.tenant_id),
        ElementField::ElementName | ElementField::IncidentKey | ElementField::HasIncident => {
            Cell::Missing
        }
    }
}

impl Entity for Element {
    type Stored = ElementInstance;

    const OF_ELEMENT: Option<fn(Key, &ElementInstance) -> Key> = Some(|key, _| key);

    fn is_readable(stored: &ElementInstance, rights: &Rights) -> bool {
        may_read(rights, &stored.record)
    }

    fn table(state: &State) -> &impl Rows<Key, ElementInstance> {
        &state.element_instances
    }

    fn index_hint(field: i32) -> IndexHint {
        match ElementField::try_from(field) {
            Ok(ElementField::ElementInstanceKey) => IndexHint::Key,
            Ok(ElementField::ProcessInstanceKey) => IndexHint::Instance,
            Ok(ElementField::ScopeKey) => IndexHint::Older,
            Ok(
                ElementField::ElementName | ElementField::IncidentKey | ElementField::HasIncident,
            ) => IndexHint::Added,
            _ => IndexHint::Nothing,
        }
    }

    fn is_one(stored: &ElementInstance) -> bool {
        stored.record.element_type() != ElementType::Process
    }

    fn stored_cell(key: Key, stored: &ElementInstance, field: i32) -> Cell<'_> {
        cell(key, &stored.record, stored.started_ms, field)
    }

    fn new(key: Key, stored: &ElementInstance) -> Self {
        let (record, started_ms) = ((*stored.record).clone(), stored.started_ms);
        Self { key, record, started_ms, ..Self::default() }
    }

    fn complete(&mut self, lookup: &mut Lookup<'_>) {
        let record = &self.record;
        self.element_name = lookup.element_name(record.process_definition_key, &record.element_id);
        self.incident_key = incident_at(lookup.state, self.key).unwrap_or_default();
        self.root_process_instance_key =
            lookup.root_of(record.root_process_instance_key, record.process_instance_key);
        self.waits = waits_of(lookup.state, self.key);
    }
}
