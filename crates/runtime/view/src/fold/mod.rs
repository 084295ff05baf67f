//! From records to rows: one file for each kind of entity. Only events tell something.
//!
//! An event may be about something whose beginning the log does not have any more. It is noted all the same: rows
//! know what they were told.

mod audit;
mod batch_operation;
mod decision;
mod decision_evaluation;
mod deletion;
mod import;
mod incident;
mod job;
mod message;
mod process;
mod process_instance;
mod resource;
mod tally;
mod user_task;
mod variable;

use skep_protocol::codec::Outline;
use skep_protocol::{Payload, ProcessInstanceIntent, PurgeIntent, Record, RecordType, ValueType};

use crate::batch::Batch;
use message::Moment;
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
pub(crate) fn is_told(outline: &Outline) -> bool {
    if outline.record_type != RecordType::Event || IGNORED.contains(&outline.value_type) {
        return false;
    }
    let is_of_element = outline.value_type == ValueType::ProcessInstance as u8;
    // An unknown intent is decoded, so that it fails.
    !is_of_element
        || ProcessInstanceIntent::from_number(outline.intent).is_none_or(process_instance::is_told)
}

/// Adds a record to a batch.
pub(crate) fn fold(batch: &mut Batch, record: &Record) {
    if record.record_type != RecordType::Event {
        return;
    }
    let (key, now) = (record.key, record.timestamp_ms);
    deletion::fold(batch, key, &record.payload);
    tally::fold(&mut batch.tally, now, &record.payload);
    if let Some(touched) = &mut batch.touched {
        touched.note(&record.payload);
    }
    match &record.payload {
        Payload::ProcessInstance(intent, value) => {
            process_instance::fold(batch, key, now, *intent, value);
        }
        Payload::Variable(intent, value) => variable::fold(batch, key, *intent, value),
        Payload::Job(intent, value) => job::fold(batch, key, now, *intent, value),
        Payload::JobBatch(intent, value) => job::fold_batch(batch, now, *intent, value),
        Payload::Incident(intent, value) => incident::fold(batch, key, now, *intent, value),
        Payload::UserTask(intent, value) => user_task::fold(batch, key, now, *intent, value),
        Payload::Process(intent, value) => process::fold(batch, key, *intent, value),
        Payload::ProcessInstanceBusinessId(intent, value) => {
            process_instance::fold_business_id(batch, *intent, value);
        }
        Payload::ProcessMessageSubscription(intent, value) => {
            message::fold(batch, key, Moment { position: record.position, now }, *intent, value);
        }
        Payload::MessageStartEventSubscription(intent, value) => {
            let at = Moment { position: record.position, now };
            message::fold_start(batch, key, at, *intent, value);
        }
        Payload::Decision(intent, value) => decision::fold(batch, key, *intent, value),
        Payload::DecisionRequirements(intent, value) => {
            decision::fold_requirements(batch, key, *intent, value);
        }
        Payload::DecisionEvaluation(intent, value) => {
            decision_evaluation::fold(batch, key, now, *intent, value);
        }
        Payload::AgentDefinition(..) | Payload::AgentInstance(..) | Payload::AgentHistory(..) => {
            crate::agents::fold(batch, record);
        }
        Payload::ImportedKey(_, value) => import::fold(batch, key, value),
        Payload::Resource(intent, value) => resource::fold(batch, key, *intent, value),
        Payload::BatchOperationCreation(intent, value) => {
            batch_operation::fold_creation(batch, now, *intent, value);
        }
        Payload::BatchOperationExecution(intent, value) => {
            batch_operation::fold_execution(batch, now, *intent, value);
        }
        Payload::BatchOperationLifecycle(intent, value) => {
            batch_operation::fold_lifecycle(batch, now, *intent, value);
        }
        Payload::Audit(_, entry) => audit::fold(batch, key, entry),
        Payload::Purge(PurgeIntent::Purged, _) => {
            *batch = Batch { is_purge: true, times: Some((now, now)), ..Batch::default() };
        }
        // A type that leaves this list must leave `IGNORED` too.
        Payload::Deployment(..)
        | Payload::HistoryDeletion(..)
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
        | Payload::Purge(..)
        | Payload::Reader(..)
        | Payload::Checkpoint(..) => {}
    }
}

/// Strings as a JSON array.
fn list(texts: &[String]) -> String {
    serde_json::to_string(texts).unwrap_or_else(|_| "[]".to_owned())
}

/// Headers as a JSON object. Of two with the same name the later one wins.
fn headers(headers: &[skep_protocol::Header]) -> String {
    let pairs = headers.iter().map(|header| (header.key.clone(), header.value.clone().into()));
    serde_json::Value::Object(pairs.collect()).to_string()
}

#[cfg(test)]
mod tests;
