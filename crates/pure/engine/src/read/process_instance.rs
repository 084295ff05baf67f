//! Process instances: where one stands, and which there are.

use std::ops::ControlFlow;

use prost::Message;
use skep_protocol::access::Rights;
use skep_protocol::{ElementType, Key, NO_KEY, ProcessInstanceRecord};

use super::access::may_read;
use super::lookup::Lookup;
use super::table::{Entity, Tells};
use super::walk::Trouble;
use crate::limits::INCIDENT_ELEMENTS_MAX;
use crate::state::{ElementInstance, State, Table};
use skep_search::Cell;
use skep_search::Row;

/// Fields of a process instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum ProcessInstanceField {
    ProcessInstanceKey = 0,
    ProcessDefinitionId = 1,
    ProcessDefinitionName = 2,
    ProcessDefinitionVersion = 3,
    ProcessDefinitionVersionTag = 4,
    ProcessDefinitionKey = 5,
    ParentProcessInstanceKey = 6,
    ParentElementInstanceKey = 7,
    StartDate = 8,
    State = 9,
    HasIncident = 10,
    TenantId = 11,
    BusinessId = 12,
    Tag = 13,
    /// One of its variables.
    Variable = 14,
}

/// A process instance that has not ended.
#[derive(Clone, PartialEq, Message)]
pub struct ProcessInstance {
    /// Its key; 0 when there is no such instance.
    #[prost(uint64, tag = "1")]
    pub key: Key,
    /// Its record.
    #[prost(message, required, tag = "2")]
    pub record: ProcessInstanceRecord,
    /// When it was created, epoch milliseconds.
    #[prost(int64, tag = "3")]
    pub started_ms: i64,
    /// Name of the process, or its id.
    #[prost(string, tag = "4")]
    pub process_name: String,
    /// Version tag of its definition, empty when none.
    #[prost(string, tag = "5")]
    pub version_tag: String,
    /// An incident in it, or in an instance that it called; 0 when there is none.
    #[prost(uint64, tag = "6")]
    pub incident_key: Key,
    /// The instance that a client started and that led to this one.
    #[prost(uint64, tag = "7")]
    pub root_process_instance_key: Key,
    /// Somebody suspended it.
    #[prost(bool, tag = "8")]
    pub is_suspended: bool,
}

impl ProcessInstance {
    /// Its state, by the name that clients know.
    #[must_use]
    pub fn state(&self) -> &'static str {
        if self.is_suspended { "SUSPENDED" } else { "ACTIVE" }
    }

    fn describe(&mut self, lookup: &mut Lookup<'_>) {
        let id = &self.record.bpmn_process_id;
        self.process_name = lookup.process_name(self.record.process_definition_key, id);
        let definition = lookup.definition(self.record.process_definition_key);
        let tag = definition.map(|definition| definition.process.version_tag.to_string());
        self.version_tag = tag.unwrap_or_default();
        self.is_suspended = lookup.state.is_suspended(self.key);
        self.root_process_instance_key =
            lookup.root_of(self.record.root_process_instance_key, self.key);
    }
}

impl Row for ProcessInstance {
    fn cell(&self, field: i32) -> Cell<'_> {
        match ProcessInstanceField::try_from(field) {
            Ok(ProcessInstanceField::ProcessDefinitionName) => Cell::Text(&self.process_name),
            Ok(ProcessInstanceField::ProcessDefinitionVersionTag) => Cell::text(&self.version_tag),
            Ok(ProcessInstanceField::State) => Cell::Text(self.state()),
            Ok(ProcessInstanceField::HasIncident) => {
                Cell::Number(i64::from(self.incident_key != NO_KEY))
            }
            _ => cell(self.key, &self.record, self.started_ms, field),
        }
    }
}

fn cell(key: Key, record: &ProcessInstanceRecord, started_ms: i64, field: i32) -> Cell<'_> {
    match ProcessInstanceField::try_from(field).unwrap_or(ProcessInstanceField::ProcessInstanceKey)
    {
        ProcessInstanceField::ProcessInstanceKey => Cell::key(key),
        ProcessInstanceField::ProcessDefinitionId => Cell::Text(&record.bpmn_process_id),
        ProcessInstanceField::ProcessDefinitionVersion => Cell::Number(record.version.into()),
        ProcessInstanceField::ProcessDefinitionKey => Cell::key(record.process_definition_key),
        ProcessInstanceField::ParentProcessInstanceKey => {
            Cell::key(record.parent_process_instance_key)
        }
        ProcessInstanceField::ParentElementInstanceKey => {
            Cell::key(record.parent_element_instance_key)
        }
        ProcessInstanceField::StartDate => Cell::Number(started_ms),
        ProcessInstanceField::TenantId => Cell::tenant(&record.tenant_id),
        ProcessInstanceField::BusinessId => Cell::text(&record.business_id),
        ProcessInstanceField::Tag => Cell::texts(&record.tags),
        ProcessInstanceField::ProcessDefinitionName
        | ProcessInstanceField::ProcessDefinitionVersionTag
        | ProcessInstanceField::State
        | ProcessInstanceField::HasIncident
        | ProcessInstanceField::Variable => Cell::Missing,
    }
}

fn is_process(stored: &ElementInstance) -> bool {
    stored.record.element_type() == ElementType::Process
}

impl Entity for ProcessInstance {
    type Stored = ElementInstance;

    fn is_readable(stored: &ElementInstance, rights: &Rights) -> bool {
        may_read(rights, &stored.record)
    }

    fn table(state: &State) -> &Table<Key, ElementInstance> {
        &state.element_instances
    }

    fn tells(field: i32) -> Tells {
        match ProcessInstanceField::try_from(field) {
            Ok(ProcessInstanceField::ProcessInstanceKey) => Tells::Key,
            Ok(
                ProcessInstanceField::ParentProcessInstanceKey
                | ProcessInstanceField::ParentElementInstanceKey,
            ) => Tells::Older,
            Ok(
                ProcessInstanceField::ProcessDefinitionName
                | ProcessInstanceField::ProcessDefinitionVersionTag
                | ProcessInstanceField::State
                | ProcessInstanceField::HasIncident
                | ProcessInstanceField::Variable,
            ) => Tells::Added,
            _ => Tells::Nothing,
        }
    }

    fn is_one(stored: &ElementInstance) -> bool {
        is_process(stored)
    }

    fn stored_cell(key: Key, stored: &ElementInstance, field: i32) -> Cell<'_> {
        cell(key, &stored.record, stored.started_ms, field)
    }

    fn new(key: Key, stored: &ElementInstance) -> Self {
        let (record, started_ms) = ((*stored.record).clone(), stored.started_ms);
        Self { key, record, started_ms, ..Self::default() }
    }

    fn complete(&mut self, lookup: &mut Lookup<'_>) {
        self.describe(lookup);
        let mut trouble = Trouble::of(self.key);
        for _ in 0..INCIDENT_ELEMENTS_MAX / ELEMENTS_AT_ONCE {
            lookup.spend(1);
            if let ControlFlow::Break(found) = trouble.look_on(lookup.state, ELEMENTS_AT_ONCE) {
                self.incident_key = found.unwrap_or_default();
                return;
            }
        }
    }

    fn scope(&self, _: i32) -> Key {
        self.key
    }
}

/// Element instances that are looked at in one step.
const ELEMENTS_AT_ONCE: usize = 20;

/// Looks on for incidents in the instance; gives the answer when that is known.
pub(super) fn look(
    lookup: &mut Lookup<'_>,
    key: Key,
    trouble: &mut Trouble,
) -> Option<ProcessInstance> {
    let state = lookup.state;
    let Some(stored) = state.element_instances.get(&key).filter(is_process) else {
        return Some(ProcessInstance::default());
    };
    let incident = trouble.look_on(state, lookup.left()).break_value()?;
    let mut instance = ProcessInstance::new(key, &stored);
    instance.describe(lookup);
    instance.incident_key = incident.unwrap_or_default();
    Some(instance)
}
