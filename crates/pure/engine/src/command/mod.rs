//! One file per kind of command: validate, decide, write records.

mod acknowledgement;
mod ad_hoc;
mod agent;
pub(crate) mod audit;
mod authorization;
pub(crate) mod batch;
pub(crate) mod batch_operation;
mod batch_selection;
mod business_id;
pub(crate) mod checkpoint;
mod claim;
mod conditional;
mod correction;
mod creation;
mod decision_evaluation;
pub(crate) mod deployment;
mod history_deletion;
mod identity;
mod import;
mod incident;
mod job;
mod job_batch;
mod job_limit;
mod job_permit;
mod job_pool;
mod job_retry;
mod job_selection;
mod message;
mod message_correlation;
mod message_import;
mod message_subscription;
mod migration;
mod modification;
mod process_instance;
mod process_message_subscription;
pub(crate) mod purge;
mod reader;
mod rejection;
mod resource;
mod resource_deletion;
mod retention;
mod scale;
mod signal;
mod suspension;
mod timer;
mod user_task;
mod variable_document;

use skep_protocol::{
    AdHocSubProcessInstructionIntent, AgentInstanceIntent as Agent, AuditIntent,
    BatchOperationCreationIntent, BatchOperationExecutionIntent, CheckpointIntent, Command,
    CommandDistributionIntent, ConditionalEvaluationIntent, DecisionEvaluationIntent,
    DefinitionDrainIntent as Drain, DefinitionHoldIntent, DeploymentIntent,
    HistoryDeletionIntent as Deletion, IncidentIntent, MessageBatchIntent,
    MessageCorrelationIntent, MessageImportIntent, Payload, ProcessInstanceBatchIntent,
    ProcessInstanceBusinessIdIntent, ProcessInstanceCreationIntent, ProcessInstanceIntent,
    ProcessInstanceMigrationIntent, ProcessInstanceModificationIntent, ReaderIntent, Rejection,
    ResourceDeletionIntent, RetentionIntent, SignalIntent, VariableDocumentIntent,
};

use self::rejection::{Verdict, invalid_argument, invalid_state, unknown_command};
use crate::behavior::distribute;
use crate::context::Context;
use crate::state::checkpoint_order::is_after;
use crate::value::document;

/// Processes one command: exactly one event or rejection fulfils it.
pub(crate) fn process(context: &mut Context<'_>, command: &Command) {
    context.begin(command);
    if let Err(rejection) = admit(context, command).and_then(|()| dispatch(context, command)) {
        context.reject(command, rejection);
    }
}

/// The commands that deploy and run processes.
fn dispatch(context: &mut Context<'_>, command: &Command) -> Verdict {
    match &command.payload {
        Payload::Deployment(DeploymentIntent::Create, value) => {
            deployment::create(context, command, value)?
        }
        Payload::Deployment(DeploymentIntent::Distribute, value) => {
            distribute::receive(context, command, |context| deployment::receive(context, value));
        }
        Payload::DecisionEvaluation(DecisionEvaluationIntent::Evaluate, value) => {
            decision_evaluation::evaluate(context, value)?;
        }
        Payload::ProcessInstanceCreation(
            intent @ (ProcessInstanceCreationIntent::Create
            | ProcessInstanceCreationIntent::CreateWithAwaitingResult),
            value,
        ) => creation::create(context, command, *intent, value)?,
        Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _) => {
            process_instance::cancel(context, command)?
        }
        Payload::ProcessInstance(
            intent @ (ProcessInstanceIntent::Suspend | ProcessInstanceIntent::Resume),
            _,
        ) => suspension::change(context, command, *intent)?,
        Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assign, value) => {
            business_id::assign(context, command, value)?;
        }
        Payload::AgentInstance(intent @ (Agent::Create | Agent::Update), value) => {
            agent::report(context, command, *intent, value)?;
        }
        Payload::ProcessInstanceImport(..) => import::process(context, command)?,
        Payload::Job(intent, value) => job::process(context, command, *intent, value)?,
        Payload::UserTask(intent, value) => user_task::process(context, command, *intent, value)?,
        Payload::JobBatch(skep_protocol::JobBatchIntent::Activate, value) => {
            job_batch::activate(context, command, value)?;
        }
        Payload::Incident(IncidentIntent::Resolve, value) => {
            incident::resolve(context, command, value)?
        }
        Payload::VariableDocument(VariableDocumentIntent::Update, value) => {
            variable_document::update(context, command, value)?;
        }
        Payload::Message(intent, value) => message::process(context, command, *intent, value)?,
        Payload::MessageBatch(MessageBatchIntent::Expire, _) => message::expire(context),
        Payload::MessageCorrelation(MessageCorrelationIntent::Correlate, value) => {
            message_correlation::correlate(context, value)?;
        }
        Payload::BusinessIdClaim(intent, it) => claim::process(context, command, *intent, it),
        Payload::MessageSubscription(intent, value) => {
            message_subscription::process(context, command, *intent, value)?;
        }
        Payload::ProcessMessageSubscription(intent, value) => {
            process_message_subscription::process(context, command, *intent, value)?;
        }
        Payload::Timer(intent, value) => timer::process(context, command, *intent, value)?,
        Payload::Signal(SignalIntent::Broadcast, value) => {
            signal::broadcast(context, command, value)?
        }
        Payload::ProcessInstanceModification(ProcessInstanceModificationIntent::Modify, value) => {
            modification::modify(context, command, value)?;
        }
        Payload::ProcessInstanceMigration(ProcessInstanceMigrationIntent::Migrate, value) => {
            migration::migrate(context, command, value)?;
        }
        Payload::AdHocSubProcessInstruction(AdHocSubProcessInstructionIntent::Activate, value) => {
            ad_hoc::activate(context, command, value)?;
        }
        Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluate, value) => {
            conditional::evaluate(context, command, value)?;
        }
        Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Continue, _) => {
            batch::resume(context, command)?
        }
        _ => dispatch_administration(context, command)?,
    }
    Ok(())
}

/// Settings, identity data, deletions, batch operations, distributions, and the operation of the cluster.
fn dispatch_administration(context: &mut Context<'_>, command: &Command) -> Verdict {
    match &command.payload {
        Payload::HistoryDeletion(intent @ (Deletion::Delete | Deletion::Confirm), value) => {
            history_deletion::process(context, command, *intent, value)?;
        }
        crate::resource::payloads!() => resource::change(context, command)?,
        skep_protocol::identity_payload!() | Payload::IdentitySetup(..) => {
            identity::process(context, command)?
        }
        Payload::IdentityIndex(intent, value) => {
            identity::index::process(context, command, *intent, value)?
        }
        Payload::JobLimit(intent, value) => job_limit::process(context, command, *intent, value)?,
        Payload::JobPermit(intent, value) => job_permit::process(context, command, *intent, value)?,
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Create, value) => {
            batch_operation::create(context, command, value)?;
        }
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Append, value) => {
            batch_selection::append(context, command, value)?;
        }
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Start, value) => {
            batch_selection::start(context, command, value)?;
        }
        Payload::BatchOperationCreation(BatchOperationCreationIntent::Abort, value) => {
            batch_selection::abort(context, value)?;
        }
        Payload::BatchOperationExecution(BatchOperationExecutionIntent::Execute, _) => {
            batch_operation::execute(context, command)?;
        }
        Payload::BatchOperationLifecycle(intent, value) => {
            batch_operation::change(context, command, *intent, value)?;
        }
        Payload::DefinitionDrain(intent @ (Drain::Await | Drain::Confirm), value) => {
            resource_deletion::receive_drain(context, command, *intent, value);
        }
        Payload::DefinitionHold(DefinitionHoldIntent::Release, value) => {
            distribute::receive(context, command, |context| {
                deployment::hold::receive(context, value)
            });
        }
        Payload::MessageImport(MessageImportIntent::Import, value) => {
            message_import::import(context, command, value)?
        }
        Payload::ResourceDeletion(ResourceDeletionIntent::Delete, value) => {
            resource_deletion::delete(context, command, value)?;
        }
        Payload::CommandDistribution(CommandDistributionIntent::Acknowledge, value) => {
            acknowledgement::acknowledge(context, command, value);
        }
        Payload::Scale(intent, value) => scale::process(context, command, *intent, value)?,
        Payload::Purge(intent, value) => purge::process(context, command, *intent, value)?,
        Payload::Retention(RetentionIntent::Update, value) => retention::update(context, value)?,
        Payload::Checkpoint(CheckpointIntent::Create, value) => {
            checkpoint::create(context, value);
        }
        Payload::Audit(AuditIntent::Record, entry) => audit::record(context, (**entry).clone()),
        Payload::Reader(ReaderIntent::Acknowledge, value) => {
            reader::acknowledge(context, value)?;
        }
        _ => return Err(unknown_command(command)),
    }
    Ok(())
}

/// The checks that all commands share.
fn admit(context: &mut Context<'_>, command: &Command) -> Result<(), Rejection> {
    if is_after(command.checkpoint_id, context.state.meta.checkpoint_id) {
        return Err(invalid_state(format!(
            "Expected checkpoint '{}' to exist before a command that was sent after it, but it does not",
            command.checkpoint_id
        )));
    }
    authorization::authorize(context, command)?;
    // The origin has accepted a distributed command, and a rejection here would block its successors.
    let refusal = document::refusal(command.payload.variables())
        .filter(|_| !distribute::is_received(context, command));
    refusal.map_or(Ok(()), |reason| Err(invalid_argument(reason)))
}
