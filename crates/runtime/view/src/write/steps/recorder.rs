//! Turns the records of recorded definitions into steps.

use std::collections::BTreeSet;

use rusqlite::Connection;
use skep_feel::msgpack::{append_json, append_json_text};
use skep_protocol::codec::Outline;
use skep_protocol::{
    ElementType, IncidentIntent, IncidentRecord, JobIntent, Key, NO_KEY, Payload,
    ProcessInstanceIntent, ProcessInstanceRecord, ProcessIntent, ProcessRecord, PurgeIntent,
    Record, RecordType, UserTaskIntent, ValueType, VariableIntent, VariableRecord,
};

use super::attribution::Attribution;
use super::definitions::{self, VariableHistory, has_property};
use crate::batch::Batch;
use crate::batch::steps::{Command, Migration, Reason, Step};
use crate::entity::state::{StepCause, StepKind};

/// Reads the log alongside the fold. While no definition is recorded, it inspects only deployments.
#[derive(Debug)]
pub(crate) struct Recorder {
    setting: VariableHistory,
    definitions: BTreeSet<Key>,
    /// The command whose events follow.
    command: Option<Record>,
    attribution: Attribution,
}

/// The process instance of a record.
#[derive(Clone, Copy)]
struct Owner {
    instance: Key,
    definition: Key,
}

macro_rules! owner {
    ($value:ident) => {
        Owner { instance: $value.process_instance_key, definition: $value.process_definition_key }
    };
}

impl Recorder {
    /// A recorder for the log after the database's position.
    pub(crate) fn load(
        connection: &Connection,
        setting: &VariableHistory,
    ) -> rusqlite::Result<Self> {
        Ok(Self::new(setting.clone(), definitions::load(connection, Some(setting))?))
    }

    /// Like [`Self::load`], for a restore: the database's definitions stay recorded, and `setting` selects among the later ones.
    pub(crate) fn resume(
        connection: &Connection,
        setting: VariableHistory,
    ) -> rusqlite::Result<Self> {
        Ok(Self::new(setting.with_recorded(connection)?, definitions::load(connection, None)?))
    }

    fn new(setting: VariableHistory, definitions: BTreeSet<Key>) -> Self {
        Self { setting, definitions, command: None, attribution: Attribution::default() }
    }

    /// Whether it needs a record that the fold skips.
    pub(crate) fn wants(&self, outline: &Outline) -> bool {
        !self.definitions.is_empty()
            && match outline.record_type {
                RecordType::Command => outline.value_type != ValueType::JobBatch as u8,
                RecordType::Event => [ValueType::ProcessInstance, ValueType::MultiInstance]
                    .iter()
                    .any(|it| *it as u8 == outline.value_type),
                RecordType::Rejection => false,
            }
    }

    /// Marks a batch as recorded, before it is written.
    pub(crate) fn finish(&self, batch: &mut Batch) {
        batch.steps.is_recording = !self.definitions.is_empty();
    }

    /// Adds the step of a record, before the fold sees that record.
    pub(crate) fn record(&mut self, batch: &mut Batch, record: &Record) {
        match (record.record_type, &record.payload) {
            (RecordType::Event, Payload::Process(ProcessIntent::Created, value)) => {
                self.deployed(batch, record.key, value);
            }
            _ if self.definitions.is_empty() => {}
            (RecordType::Command, _) => self.command = Some(record.clone()),
            (RecordType::Event, _) => self.event(batch, record),
            (RecordType::Rejection, _) => {}
        }
    }

    fn deployed(&mut self, batch: &mut Batch, key: Key, value: &ProcessRecord) {
        let id = &value.bpmn_process_id;
        let reason = if has_property(&value.resource, id) {
            Some(Reason::Model)
        } else {
            self.setting.selects(id, &value.tenant_id).then_some(Reason::Setting)
        };
        self.definitions.extend(reason.map(|_| key));
        batch.steps.deployed.push((key, reason));
    }

    fn event(&mut self, batch: &mut Batch, record: &Record) {
        let command = self.command.as_ref().filter(|it| it.position == record.source_position);
        self.attribution.observe(record, command);
        match &record.payload {
            Payload::Purge(PurgeIntent::Purged, _) => self.definitions.clear(),
            Payload::ProcessInstance(intent, value) => self.element(batch, record, *intent, value),
            Payload::Variable(intent, value) if self.records(owner!(value)) => {
                self.variable(batch, record, *intent, value);
            }
            Payload::Incident(intent, value) if self.records(owner!(value)) => {
                self.incident(batch, record, *intent, value);
            }
            Payload::Job(
                JobIntent::Completed | JobIntent::Failed | JobIntent::ErrorThrown,
                value,
            ) if self.records(owner!(value)) => {
                let element = (value.element_instance_key, &value.element_id);
                if let Some(command) = self.submission(batch, record, owner!(value), element) {
                    command.row.name = Some(value.job_type.clone());
                    command.worker = (!value.worker.is_empty()).then(|| value.worker.clone());
                }
            }
            Payload::UserTask(UserTaskIntent::Completing, value) if self.records(owner!(value)) => {
                let element = (value.element_instance_key, &value.element_id);
                self.submission(batch, record, owner!(value), element);
            }
            _ => {}
        }
    }

    pub(crate) fn records_definition(&self, definition: Key) -> bool {
        self.definitions.contains(&definition)
    }

    fn records(&self, owner: Owner) -> bool {
        owner.instance != NO_KEY && self.records_definition(owner.definition)
    }

    fn element(
        &self,
        batch: &mut Batch,
        record: &Record,
        intent: ProcessInstanceIntent,
        value: &ProcessInstanceRecord,
    ) {
        use ProcessInstanceIntent as Intent;
        let (owner, is_process) = (owner!(value), value.element_type() == ElementType::Process);
        let is_recorded = self.records(owner);
        if intent == Intent::ElementMigrated && is_process {
            let to = if is_recorded { Migration::ToRecorded } else { Migration::ToUnrecorded };
            self.command_of(batch, record, owner).migration = Some(to);
        }
        let kind = match intent {
            _ if !is_recorded => return,
            Intent::ElementActivating => StepKind::ElementActivated,
            Intent::ElementCompleted => StepKind::ElementCompleted,
            Intent::ElementTerminated => StepKind::ElementTerminated,
            Intent::ElementMigrated => StepKind::ElementMigrated,
            Intent::SequenceFlowTaken => StepKind::FlowTaken,
            _ => return,
        };
        let step = Step {
            kind,
            element: (kind != StepKind::FlowTaken).then_some(record.key),
            element_id: Some(value.element_id.clone()),
            element_type: Some(value.element_type),
            scope: (!is_process).then_some(value.flow_scope_key),
            ..Step::default()
        };
        self.add(batch, record, owner, step);
    }

    fn variable(
        &self,
        batch: &mut Batch,
        record: &Record,
        intent: VariableIntent,
        value: &VariableRecord,
    ) {
        let (element, element_id) = self.attribution.setter(value).unzip();
        let step = Step {
            kind: match intent {
                VariableIntent::Created => StepKind::VariableCreated,
                VariableIntent::Updated => StepKind::VariableUpdated,
            },
            element,
            element_id: element_id.map(str::to_owned),
            scope: Some(value.scope_key),
            name: Some(value.name.clone()),
            value: Some(json(&value.value).unwrap_or_else(|| "null".to_owned())),
            ..Step::default()
        };
        self.add(batch, record, owner!(value), step);
    }

    fn incident(
        &self,
        batch: &mut Batch,
        record: &Record,
        intent: IncidentIntent,
        value: &IncidentRecord,
    ) {
        let mut step = Step {
            element: Some(value.element_instance_key).filter(|it| *it != NO_KEY),
            element_id: Some(value.element_id.clone()),
            name: Some(value.error_type().name().to_owned()),
            ..Step::default()
        };
        match intent {
            IncidentIntent::Created => {
                step.kind = StepKind::IncidentCreated;
                append_json_text(&value.error_message, step.value.insert(String::new()));
            }
            IncidentIntent::Resolved => step.kind = StepKind::IncidentResolved,
            IncidentIntent::Resolve | IncidentIntent::Migrated => return,
        }
        self.add(batch, record, owner!(value), step);
    }

    /// Adds the element and the variables of a command for a job or user task. Only the task's own instance gets them:
    /// the command may also advance a caller, whose readers may differ.
    fn submission<'a>(
        &self,
        batch: &'a mut Batch,
        record: &Record,
        owner: Owner,
        (element, element_id): (Key, &String),
    ) -> Option<&'a mut Command> {
        let submitted = match &self.source(record).filter(|it| it.key == record.key)?.payload {
            Payload::Job(_, job) => json(&job.variables),
            Payload::UserTask(_, task) => json(&task.variables),
            _ => return None,
        };
        batch.bytes += submitted.as_ref().map_or(0, String::len);
        let command = self.command_of(batch, record, owner);
        command.cause_key = Some(record.key);
        (command.row.element, command.row.element_id) = (Some(element), Some(element_id.clone()));
        command.row.value = submitted;
        Some(command)
    }

    fn add(&self, batch: &mut Batch, record: &Record, owner: Owner, step: Step) {
        batch.bytes += step.value.as_ref().map_or(0, String::len);
        batch.steps.rows += 1;
        let step = Step { position: record.position, ..step };
        self.command_of(batch, record, owner).steps.push(step);
    }

    fn source(&self, event: &Record) -> Option<&Record> {
        self.command.as_ref().filter(|it| it.position == event.source_position)
    }

    /// The entry for an event's command and an instance, which is added if it is missing.
    fn command_of<'a>(
        &self,
        batch: &'a mut Batch,
        event: &Record,
        owner: Owner,
    ) -> &'a mut Command {
        let (position, variables_before) = (event.source_position, batch.variables.len());
        batch.steps.commands.entry((owner.instance, position)).or_insert_with(|| {
            batch.steps.rows += 1;
            let (cause, name) = self.source(event).map(|it| cause(&it.payload)).unwrap_or_default();
            Command {
                row: Step { position, name: name.cloned(), ..Step::default() },
                time: event.timestamp_ms,
                definition: owner.definition,
                cause,
                caller: event.caller.clone(),
                variables_before,
                ..Command::default()
            }
        })
    }
}

/// The cause for a command, and the name of its message or signal.
fn cause(command: &Payload) -> (StepCause, Option<&String>) {
    let cause = match command {
        Payload::Message(_, it) => return (StepCause::Message, Some(&it.name)),
        Payload::MessageCorrelation(_, it) => return (StepCause::Message, Some(&it.name)),
        Payload::ProcessMessageSubscription(_, it) => {
            return (StepCause::Message, Some(&it.message_name));
        }
        Payload::Signal(_, it) => return (StepCause::Signal, Some(&it.signal_name)),
        Payload::ProcessInstanceImport(skep_protocol::ProcessInstanceImportIntent::Resume, _) => {
            StepCause::Resumption
        }
        Payload::ProcessInstanceCreation(..) | Payload::ProcessInstanceImport(..) => {
            StepCause::Creation
        }
        Payload::Job(JobIntent::Complete, _) => StepCause::JobCompletion,
        Payload::Job(JobIntent::Fail, _) => StepCause::JobFailure,
        Payload::Job(JobIntent::ThrowError, _) => StepCause::JobError,
        Payload::UserTask(UserTaskIntent::Complete, _) => StepCause::UserTaskCompletion,
        Payload::Timer(..) => StepCause::Timer,
        Payload::ConditionalEvaluation(..) | Payload::ConditionalSubscription(..) => {
            StepCause::Condition
        }
        Payload::VariableDocument(..) => StepCause::VariableUpdate,
        Payload::Incident(..) => StepCause::IncidentResolution,
        Payload::ProcessInstanceModification(..) | Payload::AdHocSubProcessInstruction(..) => {
            StepCause::Modification
        }
        Payload::ProcessInstanceMigration(..) => StepCause::Migration,
        Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _) => StepCause::Cancellation,
        Payload::ProcessInstance(ProcessInstanceIntent::Resume, _) => StepCause::Resumption,
        Payload::BatchOperationCreation(..) | Payload::BatchOperationExecution(..) => {
            StepCause::BatchOperation
        }
        _ => StepCause::Engine,
    };
    (cause, None)
}

/// `None` for a command without variables, which has no document.
fn json(message_pack: &[u8]) -> Option<String> {
    let mut json = String::new();
    append_json(message_pack, &mut json).ok().map(|()| json)
}
