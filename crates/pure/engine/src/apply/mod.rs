//! Event appliers: the only writers of state.
//!
//! An applier turns one event into changes of tables. It never decides and never looks at a model: whatever
//! it needs is in the event or in state. Replay runs the same code.
//!
//! An applier asserts its invariants: a removed row exists, and no counter falls below zero. On a violation it panics,
//! and `engine` rolls back the command or stops the replay. Events from older engines and possible duplicates are
//! tolerated, with a comment that gives the reason.

mod agent;
mod batch_operation;
mod checkpoint;
mod claim;
mod decision;
mod deployment;
mod distribution;
mod drain;
mod event_subscription;
mod form;
mod history_deletion;
mod identity;
mod import;
mod incident;
mod job;
mod job_limit;
mod message;
mod message_start;
mod message_subscription;
mod multi_instance;
mod process_instance;
mod process_message_subscription;
mod purge;
mod reader;
mod scale;
mod shared_business_id;
mod signal_subscription;
mod suspension;
mod timer;
mod user_task;
mod variable;

use skep_protocol::{
    Key, PartitionId, Payload, ProcessInstanceBatchIntent, ProcessInstanceBatchRecord, Record,
    RecordType,
};

use crate::resource;
use crate::state::State;

pub(crate) use job::lease_token;
pub(crate) use multi_instance::chunk_of;
pub(crate) use variable::Batcher;

/// The command that was applied last gave nothing, and is not written: its position is free.
pub(crate) fn take_back_command(state: &mut State) {
    state.meta.last_position -= 1;
}

/// Moves the position to a record, and the key counter to an event.
#[inline]
fn advance(state: &mut State, partition_id: PartitionId, record: &Record) {
    let last = state.meta.last_position;
    assert!(record.position == last + 1, "position {} after {last}", record.position);
    state.meta.last_position = record.position;
    if record.record_type != RecordType::Event {
        return;
    }
    #[cfg(feature = "mutation")]
    let partition_id = if crate::mutation::is_in_replay("keys are not counted in replay") {
        PartitionId::MAX
    } else {
        partition_id
    };
    state.note_key(partition_id, record.key);
}

/// Applies one record; commands and rejections only move the position.
pub(crate) fn apply(state: &mut State, partition_id: PartitionId, record: &Record) {
    advance(state, partition_id, record);
    if record.record_type != RecordType::Event {
        return;
    }
    let key = record.key;
    match &record.payload {
        Payload::ProcessInstance(intent, value) => {
            process_instance::apply(state, key, *intent, value, record.timestamp_ms);
        }
        Payload::ProcessInstanceBusinessId(intent, value) => {
            process_instance::apply_business_id(state, *intent, value);
        }
        Payload::ProcessInstanceCreation(intent, value) => {
            process_instance::apply_creation(state, *intent, value, record);
        }
        Payload::ProcessInstanceImport(intent, value) => import::apply(state, *intent, value),
        Payload::ImportedKey(_, value) => import::apply_key(state, key, value),
        Payload::Variable(_, value) => variable::apply(state, key, value),
        Payload::Job(intent, value) => job::apply(state, key, *intent, value),
        Payload::JobBatch(_, value) => job::apply_batch(state, value),
        Payload::JobLimit(_, value) => job_limit::apply(state, value, record.timestamp_ms),
        Payload::JobPermit(intent, it) => job_limit::apply_permit(state, *intent, it, record),
        Payload::Incident(intent, value) => {
            incident::apply(state, key, *intent, value, record.timestamp_ms);
        }
        Payload::Timer(intent, value) => timer::apply(state, key, *intent, value),
        Payload::SignalSubscription(intent, value) => {
            signal_subscription::apply(state, *intent, value);
        }
        Payload::ProcessEvent(intent, value) => {
            process_instance::apply_trigger(state, key, *intent, value)
        }
        Payload::ProcessInstanceBatch(intent, value) => apply_steps(state, key, *intent, value),
        Payload::AdHocSubProcessInstruction(intent, value) => {
            process_instance::apply_instruction(state, *intent, value);
        }
        Payload::MultiInstance(intent, value) => multi_instance::apply(state, *intent, value),
        resource::payloads!() => {
            if let Some(change) = resource::change_of(&record.payload).filter(|it| it.is_event) {
                change.resource.apply(state, change.operation);
            }
        }
        skep_protocol::identity_payload!() => identity::apply(state, record),
        Payload::IdentityIndex(_, value) => identity::apply_index(state, value),
        Payload::IdentitySetup(_, value) => identity::apply_setup(state, value),
        Payload::UserTask(intent, value) => user_task::apply(state, key, *intent, value),
        Payload::VariableDocument(intent, value) => {
            user_task::apply_document(state, key, *intent, value);
        }
        Payload::CompensationSubscription(intent, value) => {
            event_subscription::apply_compensation(state, key, *intent, value);
        }
        Payload::ConditionalSubscription(intent, value) => {
            event_subscription::apply_conditional(state, key, *intent, value);
        }
        Payload::SecretReference(_, value) if value.fields.is_empty() => {
            state.secret_references.remove(&key);
        }
        Payload::SecretReference(_, value) => state.secret_references.insert(key, value.clone()),
        Payload::AgentInstance(intent, value) => {
            agent::apply(state, key, *intent, value, record.timestamp_ms);
        }
        Payload::AgentHistory(intent, value) => agent::apply_history(state, key, *intent, value),
        Payload::Audit(..) => {}
        Payload::Message(..)
        | Payload::MessageSubscription(..)
        | Payload::ProcessMessageSubscription(..)
        | Payload::MessageStartEventSubscription(..)
        | Payload::MessageImport(..)
        | Payload::BusinessIdClaim(..) => apply_messaging(state, record),
        Payload::Process(..)
        | Payload::Decision(..)
        | Payload::DecisionRequirements(..)
        | Payload::Form(..)
        | Payload::DefinitionHold(..)
        | Payload::Resource(..) => apply_definition(state, record),
        Payload::CommandDistribution(..)
        | Payload::BatchOperationCreation(..)
        | Payload::BatchOperationExecution(..)
        | Payload::BatchOperationLifecycle(..)
        | Payload::HistoryDeletion(..)
        | Payload::DefinitionDrain(..)
        | Payload::Scale(..)
        | Payload::Purge(..)
        | Payload::Reader(..)
        | Payload::Retention(..)
        | Payload::Checkpoint(..) => apply_administration(state, record),
        // These state facts for exporters; what they change is in the events around them.
        Payload::Deployment(..)
        | Payload::AgentDefinition(..)
        | Payload::DecisionEvaluation(..)
        | Payload::ProcessInstanceResult(..)
        | Payload::MessageCorrelation(..)
        | Payload::MessageBatch(..)
        | Payload::Signal(..)
        | Payload::ProcessInstanceModification(..)
        | Payload::ProcessInstanceMigration(..)
        | Payload::ConditionalEvaluation(..)
        | Payload::Escalation(..)
        | Payload::ExpressionWarning(..)
        | Payload::ResourceDeletion(..)
        | Payload::Error(..) => {}
    }
}

/// Messages, their subscriptions, and the claims of their business ids.
fn apply_messaging(state: &mut State, record: &Record) {
    let key = record.key;
    match &record.payload {
        Payload::Message(intent, value) => message::apply(state, key, *intent, value),
        Payload::MessageSubscription(intent, value) => {
            message_subscription::apply(state, key, *intent, value, record.timestamp_ms);
        }
        Payload::ProcessMessageSubscription(intent, value) => {
            process_message_subscription::apply(state, *intent, value);
        }
        Payload::MessageStartEventSubscription(intent, value) => {
            message_start::apply(state, *intent, value);
        }
        Payload::MessageImport(_, value) => import::apply_message(state, key, value),
        Payload::BusinessIdClaim(intent, value) => claim::apply(state, *intent, value, record),
        other => unreachable!("{} has another applier", other.value_type().name()),
    }
}

/// Deployed resources.
fn apply_definition(state: &mut State, record: &Record) {
    let key = record.key;
    match &record.payload {
        Payload::Process(intent, value) => deployment::apply(state, key, *intent, value),
        Payload::DefinitionHold(intent, value) => import::apply_hold(state, *intent, value),
        Payload::Decision(intent, value) => decision::apply(state, key, *intent, value),
        Payload::DecisionRequirements(intent, value) => {
            decision::apply_requirements(state, key, *intent, value);
        }
        Payload::Form(intent, value) => form::apply(state, key, *intent, value),
        Payload::Resource(intent, value) => form::apply_resource(state, key, *intent, value),
        other => unreachable!("{} has another applier", other.value_type().name()),
    }
}

/// Distributions, batch operations, and the operation of the cluster.
fn apply_administration(state: &mut State, record: &Record) {
    let key = record.key;
    match &record.payload {
        Payload::CommandDistribution(intent, value) => {
            distribution::apply(state, key, *intent, value, record.timestamp_ms)
        }
        Payload::BatchOperationCreation(intent, value) => {
            batch_operation::apply_creation(state, *intent, value, record.timestamp_ms);
        }
        Payload::BatchOperationExecution(intent, value) => {
            batch_operation::apply_execution(state, *intent, value, record.timestamp_ms);
        }
        Payload::BatchOperationLifecycle(intent, value) => {
            batch_operation::apply_lifecycle(state, *intent, value, record.timestamp_ms);
        }
        Payload::DefinitionDrain(intent, value) => drain::apply(state, *intent, value),
        Payload::HistoryDeletion(intent, value) => history_deletion::apply(state, *intent, value),
        Payload::Scale(intent, value) => scale::apply(state, key, *intent, value),
        Payload::Purge(intent, value) => purge::apply(state, key, *intent, value),
        Payload::Retention(_, value) => state.set_retention(value.clone()),
        Payload::Reader(intent, value) => reader::apply(state, *intent, value),
        Payload::Checkpoint(intent, value) => checkpoint::apply(state, *intent, value),
        other => unreachable!("{} has another applier", other.value_type().name()),
    }
}

fn apply_steps(
    state: &mut State,
    key: Key,
    intent: ProcessInstanceBatchIntent,
    value: &ProcessInstanceBatchRecord,
) {
    match intent {
        ProcessInstanceBatchIntent::Enqueued if value.is_held => {
            state.batches_held.insert_new((value.process_instance_key, key), value.clone());
        }
        ProcessInstanceBatchIntent::Enqueued => state.insert_batch(key, value.clone()),
        ProcessInstanceBatchIntent::Continued => state.remove_batch(key),
        ProcessInstanceBatchIntent::Backlogged => state.step_backlogs.insert(key, ()),
        ProcessInstanceBatchIntent::Released => {
            state.batches_held.remove(&(value.process_instance_key, key))
        }
        ProcessInstanceBatchIntent::Drained => state.step_backlogs.remove(&key),
        ProcessInstanceBatchIntent::Terminate
        | ProcessInstanceBatchIntent::Activate
        | ProcessInstanceBatchIntent::Continue => {}
    }
}
