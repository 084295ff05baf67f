//! A plain list of what the records of a partition tell: a row for each thing, in the words of the search API. Nothing
//! here is known to the view, whose answers are held against it.

use std::collections::BTreeMap;

use skep_feel::msgpack::append_json;
use skep_protocol::{
    ElementType, IncidentIntent, IncidentRecord, JobIntent, JobRecord, Key, Payload,
    ProcessInstanceIntent, ProcessInstanceRecord, Record, RecordType, VariableIntent,
    VariableRecord,
};
use skep_search::{Cell, Field, Row as Fields, Value};

/// Kinds of things that are listed, as the API names them.
pub(super) const KINDS: [&str; 5] =
    ["process-instances", "element-instances", "jobs", "incidents", "variables"];

/// A thing.
#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    /// By name of the field.
    pub(super) fields: BTreeMap<&'static str, Value>,
}

/// A row of the list by the numbers that an entity gives its fields.
pub(super) struct Numbered<'a>(pub(super) &'a [Field], pub(super) &'a Row);

impl Fields for Numbered<'_> {
    fn cell(&self, field: i32) -> Cell<'_> {
        let field = self.0.iter().find(|it| it.number == field);
        field.and_then(|field| self.1.fields.get(field.name)).map_or(Cell::Missing, Value::cell)
    }
}

/// Everything that a partition told, by kind and key.
#[derive(Default)]
pub(super) struct List {
    pub(super) rows: BTreeMap<&'static str, BTreeMap<Key, Row>>,
    /// When each process instance has ended.
    ended_ms: BTreeMap<Key, i64>,
}

impl List {
    pub(super) fn of(records: &[Record]) -> Self {
        let mut list = Self::default();
        records.iter().for_each(|record| list.note(record));
        list
    }

    /// When the root process instance of a row has ended.
    pub(super) fn root_ended_ms(&self, row: &Row) -> Option<i64> {
        let key = |row: &Row, field: &str| match row.fields.get(field)?.cell() {
            Cell::Number(key) => Some(key.cast_unsigned()),
            _ => None,
        };
        let parent = |child: &Key| {
            key(self.rows.get("process-instances")?.get(child)?, "parentProcessInstanceKey")
        };
        let root = std::iter::successors(key(row, "processInstanceKey"), parent).last()?;
        self.ended_ms.get(&root).copied()
    }

    fn row(&mut self, kind: &'static str, key: Key) -> &mut Row {
        self.rows.entry(kind).or_default().entry(key).or_default()
    }

    fn note(&mut self, record: &Record) {
        if record.record_type != RecordType::Event {
            return;
        }
        match &record.payload {
            Payload::ProcessInstance(intent, value) => {
                self.note_element(record.key, record, *intent, value);
            }
            Payload::Job(intent, value) => self.note_job(record.key, *intent, value),
            Payload::Incident(intent, value) => self.note_incident(record.key, *intent, value),
            Payload::Variable(intent, value) => self.note_variable(record.key, *intent, value),
            _ => {}
        }
    }

    fn note_element(
        &mut self,
        key: Key,
        record: &Record,
        intent: ProcessInstanceIntent,
        value: &ProcessInstanceRecord,
    ) {
        let is_process = value.element_type() == ElementType::Process;
        let (kind, own) = if is_process {
            ("process-instances", "processInstanceKey")
        } else {
            ("element-instances", "elementInstanceKey")
        };
        let state = match intent {
            ProcessInstanceIntent::ElementActivating => "ACTIVE",
            ProcessInstanceIntent::Resumed if is_process => "ACTIVE",
            ProcessInstanceIntent::Suspended if is_process => "SUSPENDED",
            ProcessInstanceIntent::ElementCompleted => "COMPLETED",
            ProcessInstanceIntent::ElementTerminated => "TERMINATED",
            _ => return,
        };
        if is_process && matches!(state, "COMPLETED" | "TERMINATED") {
            self.ended_ms.insert(key, record.timestamp_ms);
        }
        let row = self.row(kind, key);
        row.fields.insert("state", state.into());
        if intent == ProcessInstanceIntent::ElementActivating {
            row.fields.insert("startDate", record.timestamp_ms.into());
            row.fields.insert("processInstanceKey", number(value.process_instance_key));
            row.fields.insert("processDefinitionKey", number(value.process_definition_key));
            row.fields.insert("processDefinitionId", value.bpmn_process_id.as_str().into());
            if is_process {
                row.fields
                    .insert("parentProcessInstanceKey", number(value.parent_process_instance_key));
            } else {
                row.fields.insert("elementId", value.element_id.as_str().into());
            }
            row.fields.insert(own, number(key));
        }
    }

    fn note_job(&mut self, key: Key, intent: JobIntent, value: &JobRecord) {
        let row = self.row("jobs", key);
        if intent == JobIntent::Created {
            row.fields.extend([
                ("jobKey", number(key)),
                ("type", value.job_type.as_str().into()),
                ("elementId", value.element_id.as_str().into()),
                ("elementInstanceKey", number(value.element_instance_key)),
                ("processInstanceKey", number(value.process_instance_key)),
            ]);
        }
        if matches!(intent, JobIntent::Created | JobIntent::Failed | JobIntent::RetriesUpdated)
            || intent == JobIntent::Updated && value.changes_retries
        {
            row.fields.insert("retries", i64::from(value.retries).into());
        }
    }

    fn note_incident(&mut self, key: Key, intent: IncidentIntent, value: &IncidentRecord) {
        let row = self.row("incidents", key);
        match intent {
            IncidentIntent::Created => row.fields.extend([
                ("incidentKey", number(key)),
                ("state", "ACTIVE".into()),
                ("errorType", value.error_type().name().into()),
                ("elementId", value.element_id.as_str().into()),
                ("elementInstanceKey", number(value.element_instance_key)),
                ("processInstanceKey", number(value.process_instance_key)),
                ("jobKey", number(value.job_key)),
            ]),
            IncidentIntent::Resolved => {
                row.fields.insert("state", "RESOLVED".into());
            }
            IncidentIntent::Migrated | IncidentIntent::Resolve => {}
        }
    }

    fn note_variable(&mut self, key: Key, intent: VariableIntent, value: &VariableRecord) {
        let mut json = String::new();
        if !matches!(intent, VariableIntent::Created | VariableIntent::Updated)
            || append_json(&value.value, &mut json).is_err()
        {
            return;
        }
        self.row("variables", key).fields.extend([
            ("variableKey", number(key)),
            ("name", value.name.as_str().into()),
            ("value", json.as_str().into()),
            ("scopeKey", number(value.scope_key)),
            ("processInstanceKey", number(value.process_instance_key)),
        ]);
    }
}

/// A key; nothing when there is none.
fn number(key: Key) -> Value {
    if key == skep_protocol::NO_KEY { Value::default() } else { key.cast_signed().into() }
}
