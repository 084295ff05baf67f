//! Searches in the incidents.

use bytes::Bytes;
use skep_protocol::access::Rights;
use skep_protocol::{IncidentRecord, Key, NO_KEY};

use super::access::READ_INSTANCE;
use super::lookup::Lookup;
use super::table::{Entity, IndexHint};
use crate::state::{Rows, State};
use skep_search::Cell;
use skep_search::Row;

skep_protocol::messages! {
    /// Fields of an incident.
    pub enum IncidentField: i32 {
        IncidentKey = 0,
        ErrorType = 1,
        ErrorMessage = 2,
        ProcessDefinitionId = 3,
        ProcessDefinitionKey = 4,
        ProcessInstanceKey = 5,
        ElementId = 6,
        ElementInstanceKey = 7,
        JobKey = 8,
        TenantId = 9,
        CreationTime = 10,
    }

    /// An incident, with what people want to know besides its record.
    pub struct Incident {
        /// Its key.
        pub key: Key = 1,
        /// Its record, without the step to repeat.
        pub record: IncidentRecord = 2,
        /// Name of the element, or its id.
        pub element_name: String = 3,
        /// The instance that a client started and that led to this one; 0 when there is none.
        pub root_process_instance_key: Key = 4,
    }
}

impl Row for Incident {
    fn cell(&self, field: i32) -> Cell<'_> {
        cell(self.key, &self.record, field)
    }
}

fn cell(incident_key: Key, record: &IncidentRecord, field: i32) -> Cell<'_> {
    match IncidentField::try_from(field).unwrap_or(IncidentField::IncidentKey) {
        IncidentField::IncidentKey => Cell::key(incident_key),
        IncidentField::ErrorType => Cell::Text(record.error_type().name()),
        IncidentField::ErrorMessage => Cell::Text(&record.error_message),
        IncidentField::ProcessDefinitionId => Cell::Text(&record.bpmn_process_id),
        IncidentField::ProcessDefinitionKey => Cell::key(record.process_definition_key),
        IncidentField::ProcessInstanceKey => Cell::key(record.process_instance_key),
        IncidentField::ElementId => Cell::Text(&record.element_id),
        IncidentField::ElementInstanceKey => Cell::key(record.element_instance_key),
        IncidentField::JobKey => Cell::key(record.job_key),
        IncidentField::TenantId => Cell::tenant(&record.tenant_id),
        IncidentField::CreationTime => Cell::Number(record.created_ms),
    }
}

impl Entity for Incident {
    type Stored = IncidentRecord;

    fn is_readable(stored: &IncidentRecord, rights: &Rights) -> bool {
        rights.has_tenant(&stored.tenant_id)
            && rights.allows(READ_INSTANCE, &stored.bpmn_process_id)
    }

    fn table(state: &State) -> &impl Rows<Key, IncidentRecord> {
        &state.incidents
    }

    fn index_hint(field: i32) -> IndexHint {
        match IncidentField::try_from(field) {
            Ok(IncidentField::IncidentKey) => IndexHint::Key,
            Ok(IncidentField::ProcessInstanceKey) => IndexHint::Instance,
            Ok(IncidentField::ElementInstanceKey | IncidentField::JobKey) => IndexHint::Older,
            _ => IndexHint::Nothing,
        }
    }

    fn stored_cell(key: Key, stored: &IncidentRecord, field: i32) -> Cell<'_> {
        cell(key, stored, field)
    }

    fn new(key: Key, stored: &IncidentRecord) -> Self {
        let record = IncidentRecord { retry_step: Bytes::new(), ..stored.clone() };
        Self { key, record, element_name: String::new(), root_process_instance_key: NO_KEY }
    }

    fn complete(&mut self, lookup: &mut Lookup<'_>) {
        let record = &self.record;
        self.element_name = lookup.element_name(record.process_definition_key, &record.element_id);
        self.root_process_instance_key =
            lookup.root_of(record.root_process_instance_key, record.process_instance_key);
    }

    fn count(state: &State) -> Option<u64> {
        let counts = &state.incident_counts;
        counts.is_complete().then(|| counts.total())
    }
}
