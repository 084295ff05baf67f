//! Folds records into the rows of a batch. Only events change rows.
//!
//! The columns that are copied from a record are declared with their entity. These modules add those that depend on the
//! event, such as states and times. An event whose earlier history is missing from the log still yields a partial row.

mod batch_operation;
mod counters;
mod decision_evaluation;
mod deletion;
mod import;
mod incident;
mod job;
mod message;
mod process;
mod process_instance;
mod user_task;
mod variable;

use skep_protocol::codec::Outline;
use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent, DecisionIntent,
    DecisionRequirementsIntent, JobBatchIntent, Payload, ProcessInstanceBusinessIdIntent,
    ProcessInstanceIntent, PurgeIntent, Record, RecordType, ResourceIntent, ValueType,
};

use crate::batch::{AgentEvent, Batch, RetentionEvent};

pub(crate) use variable::fold_siblings;

/// Frequent events that change no row, and are not decoded. A type that [`fold`] handles must not be listed.
const IGNORED: [u8; 7] = [
    ValueType::ProcessInstanceCreation as u8,
    ValueType::ProcessInstanceResult as u8,
    ValueType::ProcessEvent as u8,
    ValueType::Message as u8,
    ValueType::MessageSubscription as u8,
    ValueType::Timer as u8,
    ValueType::MultiInstance as u8,
];

/// Whether a record may change a row, judged before its value is decoded. Most records do not.
pub(crate) fn is_relevant(outline: &Outline) -> bool {
    if outline.record_type != RecordType::Event || IGNORED.contains(&outline.value_type) {
        return false;
    }
    let is_of_element = outline.value_type == ValueType::ProcessInstance as u8;
    // An unknown intent is decoded, so that it fails.
    !is_of_element
        || ProcessInstanceIntent::from_number(outline.intent)
            .is_none_or(process_instance::is_relevant)
}

/// Whether a record may delete history, other than by a purge.
pub(crate) fn may_delete(outline: &Outline) -> bool {
    [ValueType::HistoryDeletion as u8, ValueType::BatchOperationExecution as u8]
        .contains(&outline.value_type)
}

/// Adds a record to a batch.
pub(crate) fn fold(batch: &mut Batch, record: &Record) {
    if record.record_type != RecordType::Event {
        return;
    }
    let (key, now) = (record.key, record.timestamp_ms);
    counters::fold(&mut batch.counters, now, &record.payload);
    if let Some(touched) = &mut batch.touched {
        touched.note(&record.payload);
    }
    match &record.payload {
        Payload::ProcessInstance(intent, value) => {
            process_instance::fold(batch, key, now, *intent, value);
        }
        Payload::Variable(intent, value) => variable::fold(batch, key, *intent, value),
        Payload::Job(intent, value) => job::fold(batch, key, now, *intent, value),
        Payload::JobBatch(JobBatchIntent::Activated, value) => {
            job::fold_activated(batch, now, value)
        }
        Payload::Incident(intent, value) => incident::fold(batch, key, now, *intent, value),
        Payload::UserTask(intent, value) => user_task::fold(batch, key, now, *intent, value),
        Payload::Process(intent, value) => process::fold(batch, key, *intent, value),
        Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assigned, value) => {
            process_instance::fold_business_id(batch, value);
        }
        Payload::ProcessMessageSubscription(intent, value) => {
            message::fold(batch, record, *intent, value)
        }
        Payload::MessageStartEventSubscription(intent, value) => {
            message::fold_start(batch, record, *intent, value)
        }
        Payload::Decision(intent, value) => {
            batch.set_tenant(key, &value.tenant_id);
            let row = batch.decision_definitions.entry(key).or_default().copy(value);
            row.is_deleted = Some(*intent == DecisionIntent::Deleted);
        }
        Payload::DecisionRequirements(DecisionRequirementsIntent::Deleted, _) => {}
        Payload::DecisionRequirements(_, value) => {
            batch.bytes += value.resource.len();
            batch.set_tenant(key, &value.tenant_id);
            batch.decision_requirements.entry(key).or_default().copy(value);
        }
        Payload::DecisionEvaluation(intent, value) => {
            decision_evaluation::fold(batch, key, now, *intent, value);
        }
        Payload::AgentDefinition(..) | Payload::AgentInstance(..) | Payload::AgentHistory(..) => {
            batch.bytes += record.payload.bytes_estimate();
            batch.agents.push(AgentEvent { key, at: now, payload: record.payload.clone() });
        }
        Payload::ExpressionWarning(_, value) => {
            batch.bytes += record.payload.bytes_estimate();
            batch.warnings.push((key, value.clone()));
        }
        Payload::ImportedKey(_, value) => import::fold(batch, key, value),
        Payload::Resource(intent, value) => {
            batch.set_tenant(key, &value.tenant_id);
            let row = batch.resources.entry(key).or_default().copy(value);
            row.is_deleted = Some(*intent == ResourceIntent::Deleted);
        }
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Created, value) => {
            batch_operation::fold_created(batch, now, value);
        }
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Appended, value) => {
            batch_operation::fold_appended(batch, value);
        }
        Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executed, value) => {
            batch_operation::fold_executed(batch, now, value);
        }
        Payload::BatchOperationLifecycle(intent, value) => {
            batch_operation::fold(batch, now, *intent, value)
        }
        Payload::Audit(_, entry) => {
            batch.audit_log.entry(key).or_default().copy(entry);
            batch.retention.push(RetentionEvent::Standalone { key, at: entry.time_ms });
        }
        Payload::HistoryDeletion(intent, value) => deletion::fold(batch, key, *intent, value),
        Payload::Purge(PurgeIntent::Purged, _) => {
            let mut retention = std::mem::take(&mut batch.retention);
            retention.retain(|it| matches!(it, RetentionEvent::Updated(_)));
            *batch =
                Batch { is_purge: true, times: Some((now, now)), retention, ..Batch::default() };
        }
        Payload::Retention(_, value) => {
            batch.retention.push(RetentionEvent::Updated(value.clone()))
        }
        // The other intents of the types above.
        Payload::JobBatch(..)
        | Payload::ProcessInstanceBusinessId(..)
        | Payload::BatchOperationCreation(..)
        | Payload::BatchOperationExecution(..)
        | Payload::Purge(..) => {}
        // No wildcard: a new type must not be skipped by default. A type that leaves this list must leave `IGNORED` too.
        Payload::Deployment(..)
        | Payload::Message(..)
        | Payload::MessageSubscription(..)
        | Payload::BusinessIdClaim(..)
        | Payload::DefinitionDrain(..)
        | Payload::DefinitionHold(..)
        | Payload::MessageImport(..)
        | Payload::Timer(..)
        | Payload::VariableDocument(..)
        | Payload::ProcessInstanceCreation(..)
        | Payload::Error(..)
        | Payload::ProcessInstanceResult(..)
        | Payload::ProcessEvent(..)
        | Payload::ProcessInstanceModification(..)
        | Payload::Escalation(..)
        | Payload::SignalSubscription(..)
        | Payload::Signal(..)
        | Payload::ResourceDeletion(..)
        | Payload::CommandDistribution(..)
        | Payload::ProcessInstanceBatch(..)
        | Payload::MessageBatch(..)
        | Payload::Form(..)
        | Payload::ProcessInstanceMigration(..)
        | Payload::ProcessInstanceImport(..)
        | Payload::CompensationSubscription(..)
        | Payload::MessageCorrelation(..)
        | Payload::AdHocSubProcessInstruction(..)
        | Payload::MultiInstance(..)
        | Payload::ConditionalSubscription(..)
        | Payload::ConditionalEvaluation(..)
        | Payload::JobLimit(..)
        | Payload::JobPermit(..)
        | Payload::GlobalListener(..)
        | Payload::ClusterVariable(..)
        | skep_protocol::identity_payload!()
        | Payload::IdentitySetup(..)
        | Payload::IdentityIndex(..)
        | Payload::Scale(..)
        | Payload::SecretReference(..)
        | Payload::Reader(..)
        | Payload::Checkpoint(..) => {}
    }
}

#[cfg(test)]
mod tests;
