//! BATCH_OPERATION: the same command for many process instances or incidents. Each partition processes the items whose
//! keys it owns, in chunks, and stores the result of each.

use std::collections::BTreeSet;

use skep_protocol::key::partition_of;
use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationExecutionIntent,
    BatchOperationLifecycleIntent as Intent, BatchOperationRecord, BatchOperationType, Command,
    HistoryDeletionIntent, HistoryDeletionRecord, HistoryType, IncidentIntent, IncidentRecord,
    JobIntent, JobRecord, Key, MoveInstruction, NO_KEY, Payload, ProcessInstanceIntent,
    ProcessInstanceMigrationIntent, ProcessInstanceMigrationRecord,
    ProcessInstanceModificationIntent, ProcessInstanceModificationRecord, ProcessInstanceRecord,
};

use super::audit::ItemEntry;
use super::history_deletion::still_runs;
use super::rejection::{Verdict, invalid_argument, invalid_state, not_a_command, not_found};
use super::{batch_selection, correction};
use crate::behavior::{definition_history, distribute};
use crate::context::Context;
use crate::limits::{BATCH_ITEMS_DISCARDED_MAX, BATCH_ITEMS_MAX, BATCH_OPERATION_ITEMS_MAX};
use crate::model::navigation::instances_of;
use crate::state::{BatchOperation, BatchState, Rows, target};

pub(super) fn create(
    context: &mut Context<'_>,
    command: &Command,
    value: &BatchOperationRecord,
) -> Verdict {
    if command.key != NO_KEY {
        distribute::receive(context, command, |context| {
            begin(context, value);
            complete_if_done(context, value.batch_operation_key);
        });
        return Ok(());
    }
    if let Some(reason) = refusal(value) {
        return Err(invalid_argument(reason));
    }
    let created = start(context, value);
    let key = created.batch_operation_key;
    let answer = Payload::BatchOperationCreation(BatchOperationCreationIntent::Created, created);
    context.respond_accepted(key, answer);
    Ok(())
}

/// Creates an operation on all partitions. Returns it without its items.
pub(super) fn start(
    context: &mut Context<'_>,
    value: &BatchOperationRecord,
) -> BatchOperationRecord {
    let key = context.next_key();
    let mut item_keys = value.item_keys.clone();
    item_keys.sort_unstable();
    item_keys.dedup();
    let value = BatchOperationRecord { batch_operation_key: key, item_keys, ..value.clone() };
    begin(context, &value);
    let created = value.without_items();
    let others = context.others();
    let create = Payload::BatchOperationCreation(BatchOperationCreationIntent::Create, value);
    distribute::start(context, key, &create, &others);
    complete_if_done(context, key);
    created
}

fn refusal(value: &BatchOperationRecord) -> Option<String> {
    if value.is_correction || !value.corrections.is_empty() {
        return correction::refusal(value);
    }
    let lacks_plan = match value.batch_operation_type() {
        BatchOperationType::Unspecified => {
            return Some(
                "Expected a known batch operation type, but the type is unknown".to_owned(),
            );
        }
        BatchOperationType::MigrateProcessInstance => value.migration.is_none(),
        BatchOperationType::ModifyProcessInstance => value.modification.is_none(),
        BatchOperationType::UpdateJob => value.job.is_none(),
        BatchOperationType::CancelProcessInstance
        | BatchOperationType::DeleteDecisionInstance
        | BatchOperationType::DeleteProcessInstance
        | BatchOperationType::SuspendProcessInstance
        | BatchOperationType::ResumeProcessInstance
        | BatchOperationType::ResolveIncident => false,
    };
    if lacks_plan {
        return Some("Expected the batch operation to have a plan, but it is missing".to_owned());
    }
    size_refusal(value)
}

/// Why the items do not fit one command, if they do not.
pub(super) fn size_refusal(value: &BatchOperationRecord) -> Option<String> {
    let items = value.item_keys.len();
    (items > BATCH_OPERATION_ITEMS_MAX).then(|| {
        format!(
            "Expected an operation on at most {BATCH_OPERATION_ITEMS_MAX} items, but it has {items}: split it"
        )
    })
}

/// The items of this partition.
fn begin(context: &mut Context<'_>, value: &BatchOperationRecord) {
    let own = context.settings.partition_id;
    let mut value = value.clone();
    if value.items_per_second != 0 && value.item_keys.iter().any(|key| partition_of(*key) != own) {
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let partitions: BTreeSet<_> =
            value.item_keys.iter().map(|key| partition_of(*key)).collect();
        value.total_items = count(value.item_keys.len());
        value.rate_slot = count(partitions.range(..own).count());
    }
    value.item_keys.retain(|key| partition_of(*key) == own);
    value.corrections.retain(|it| partition_of(it.process_instance_key) == own);
    let key = value.batch_operation_key;
    if value.is_selecting {
        value.deadline_ms = batch_selection::deadline_ms(context, key);
    }
    let intent = BatchOperationCreationIntent::Created;
    context.event(key, Payload::BatchOperationCreation(intent, value));
}

/// Does the due work of an operation: usually the next slice of items.
pub(super) fn execute(context: &mut Context<'_>, command: &Command) -> Verdict {
    let key = command.key;
    match context.state.batch_operations.get(&key) {
        Some(it) if it.record.is_selecting => batch_selection::time_out(context, &it)?,
        Some(it) if it.is(BatchState::Active) && it.record.is_correction => {
            execute_correction(context, command, &it);
        }
        Some(it) if it.is(BatchState::Active) => execute_slice(context, key, &it),
        None if context
            .state
            .batch_operations_due
            .contains(&(BatchOperation::DISCARD_DUE_MS, key)) =>
        {
            discard_slice(context, key);
        }
        _ => {
            return Err(invalid_state(format!(
                "Expected batch operation '{key}' to be active, but it is not"
            )));
        }
    }
    Ok(())
}

/// Writes EXECUTING for the next items, and returns them.
fn begin_slice(context: &mut Context<'_>, key: Key, operation: &BatchOperation) -> Vec<Key> {
    let items = next_items(context, key, operation);
    let executing =
        BatchOperationRecord { item_keys: items.clone(), ..progress(operation, String::new()) };
    context.event(
        key,
        Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executing, executing),
    );
    items
}

/// A correction has one item per command, so that a rejected step can roll back the earlier ones.
fn execute_correction(context: &mut Context<'_>, command: &Command, operation: &BatchOperation) {
    let (key, effects) = (command.key, context.outcome.effects.len());
    if let Some(item) = begin_slice(context, key, operation).pop() {
        let plan = context.state.batch_operation_items.expect(&(key, item)).correction;
        let plan = plan.expect("an item keeps its plan until its turn");
        let failure = correction::apply(context, &operation.record, &plan).err();
        if let Some(reason) = &failure {
            context.take_back(effects);
            context.begin(command);
            begin_slice(context, key, operation);
            let command = command_for(&operation.record, item);
            ItemEntry::begin(context, &operation.record, &command).write(context, Some(reason));
        }
        finish_item(context, operation, item, failure.unwrap_or_default());
    }
    complete_if_done(context, key);
}

fn execute_slice(context: &mut Context<'_>, key: Key, operation: &BatchOperation) {
    for item in begin_slice(context, key, operation) {
        let refused = execute_item(context, &operation.record, item);
        finish_item(context, operation, item, refused.unwrap_or_default());
    }
    complete_if_done(context, key);
}

/// Removes the first items of a forgotten operation. An event without an item is the last.
fn discard_slice(context: &mut Context<'_>, key: Key) {
    let items = context.state.batch_operation_items.under(key).take(BATCH_ITEMS_DISCARDED_MAX);
    let item_keys = Vec::from_iter(items.map(|(_, item), _| *item).pop());
    let record = BatchOperationRecord { batch_operation_key: key, item_keys, ..Default::default() };
    let intent = BatchOperationExecutionIntent::Discarded;
    context.event(key, Payload::BatchOperationExecution(intent, record));
}

/// Executes and audits one item. Returns why it failed, if it did.
fn execute_item(
    context: &mut Context<'_>,
    operation: &BatchOperationRecord,
    item: Key,
) -> Option<String> {
    let kind = operation.batch_operation_type();
    if kind == BatchOperationType::ResolveIncident {
        return resolve_all(context, operation, item);
    }
    let command = command_for(operation, item);
    let entry = ItemEntry::begin(context, operation, &command);
    let refused = match kind {
        BatchOperationType::DeleteProcessInstance => still_runs(context, item),
        BatchOperationType::DeleteDecisionInstance => None,
        BatchOperationType::ModifyProcessInstance => modify(context, command),
        _ => process_item(context, &command),
    };
    entry.write(context, refused.as_deref());
    refused
}

/// Every item of this partition has had its turn. The origin also waits for the distribution: a reader adds up the shares
/// that exist, and would take the whole operation for completed.
pub(crate) fn complete_if_done(context: &mut Context<'_>, key: Key) {
    let is_done = |operation: &BatchOperation| {
        (operation.is(BatchState::Active)
            && !operation.record.is_selecting
            && operation.executed == operation.items)
            .then_some(operation.record.resource_key)
    };
    if let Some(definition) = context.state.batch_operations.read(&key, is_done).flatten()
        && !context.state.distributions.contains(&key)
    {
        write_change(context, key, Intent::Completed);
        definition_history::confirm_if_unused(context, definition);
    }
}

fn finish_item(
    context: &mut Context<'_>,
    operation: &BatchOperation,
    item: Key,
    error_message: String,
) {
    let key = operation.record.batch_operation_key;
    let done = BatchOperationRecord { item_keys: vec![item], ..progress(operation, error_message) };
    let payload = Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executed, done);
    context.event(key, payload);
}

/// A slice of items has failed: they are executed one by one, and one that fails alone is rejected.
pub(crate) fn slice_failed(context: &mut Context<'_>, key: Key, reason: &str) {
    let operation = context.state.batch_operations.get(&key);
    let Some(operation) = operation.filter(|it| !it.record.is_selecting) else { return };
    let item_keys =
        if operation.one_by_one { next_items(context, key, &operation) } else { Vec::new() };
    let executing = BatchOperationRecord {
        item_keys: item_keys.clone(),
        ..progress(&operation, String::new())
    };
    let payload =
        Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executing, executing);
    context.event(key, payload);
    for item in item_keys {
        let command = command_for(&operation.record, item);
        ItemEntry::begin(context, &operation.record, &command).write(context, Some(reason));
        finish_item(context, &operation, item, reason.to_owned());
    }
    complete_if_done(context, key);
}

/// Applies those moves whose source is active in this instance. If none is, the item fails with that reason.
fn modify(context: &mut Context<'_>, mut command: Command) -> Option<String> {
    let item = command.key;
    if let Payload::ProcessInstanceModification(_, plan) = &mut command.payload
        && let Ok(root) = context.current(item)
    {
        let process = &root.definition.process;
        let applies = |one: &MoveInstruction| {
            let source = one.source.as_ref().and_then(|source| process.find(&source.element_id));
            source.is_none_or(|(index, _)| {
                !instances_of(&context.state, process, item, index).is_empty()
            })
        };
        if plan.move_instructions.iter().any(applies) {
            plan.move_instructions.retain(applies);
        }
    }
    process_item(context, &command)
}

/// An incident, or all that a process instance has.
fn resolve_all(
    context: &mut Context<'_>,
    operation: &BatchOperationRecord,
    item: Key,
) -> Option<String> {
    if !context.state.element_instances.contains(&item) {
        return resolve(context, operation, item);
    }
    let mut refused = None;
    for incident in context.state.incidents_inside(item) {
        // A called instance that is an item itself is retried once, as that item.
        let owner =
            context.state.incidents.read(&incident, |it| it.process_instance_key).unwrap_or(item);
        if owner == item
            || !context
                .state
                .batch_operation_items
                .contains(&(operation.batch_operation_key, owner))
        {
            refused = refused.or(resolve(context, operation, incident));
        }
    }
    refused
}

/// Retries for a job that has none left: a batch resolution of incidents does not name their jobs.
const RETRIES: i32 = 1;

fn resolve(
    context: &mut Context<'_>,
    operation: &BatchOperationRecord,
    incident: Key,
) -> Option<String> {
    let command = command_for(operation, incident);
    let entry = ItemEntry::begin(context, operation, &command);
    let refused = add_retries(context, incident).or_else(|| process_item(context, &command));
    entry.write(context, refused.as_deref());
    refused
}

fn add_retries(context: &mut Context<'_>, incident: Key) -> Option<String> {
    let job = context.state.incidents.get(&incident).map_or(NO_KEY, |it| it.job_key);
    context.state.jobs.get(&job).filter(|job| job.record.retries <= 0)?;
    let record = JobRecord { changes_retries: true, retries: RETRIES, ..JobRecord::default() };
    process_item(context, &Command::new(job, Payload::Job(JobIntent::UpdateRetries, record)))
}

fn next_items(context: &Context<'_>, key: Key, operation: &BatchOperation) -> Vec<Key> {
    let rate = i64::from(operation.record.items_per_second);
    let most =
        if operation.one_by_one || operation.record.is_correction { 1 } else { BATCH_ITEMS_MAX };
    let (own, total) = operation.share();
    let count = if rate == 0 {
        most
    } else {
        usize::try_from(rate * own / total).unwrap_or(most).clamp(1, most)
    };
    let (from, to) = ((key, operation.next_item), (key + 1, NO_KEY));
    context.state.batch_operation_items.between(from, to).take(count).map(|(_, item), _| *item)
}

/// The progress record of a running batch operation.
fn progress(operation: &BatchOperation, error_message: String) -> BatchOperationRecord {
    BatchOperationRecord {
        batch_operation_key: operation.record.batch_operation_key,
        batch_operation_type: operation.record.batch_operation_type,
        items_per_second: operation.record.items_per_second,
        error_message,
        ..BatchOperationRecord::default()
    }
}

/// The command that a client would send for one item.
fn command_for(operation: &BatchOperationRecord, item: Key) -> Command {
    let of_instance = |intent| Payload::ProcessInstance(intent, ProcessInstanceRecord::default());
    let deletion = |kind: HistoryType| {
        let record = HistoryDeletionRecord { resource_type: kind as i32, ..Default::default() };
        Payload::HistoryDeletion(HistoryDeletionIntent::Delete, record)
    };
    let payload = match operation.batch_operation_type() {
        BatchOperationType::MigrateProcessInstance => {
            let plan = operation.migration.as_deref().cloned().unwrap_or_default();
            let record = ProcessInstanceMigrationRecord {
                process_instance_key: item,
                dry_run: false,
                ..plan
            };
            Payload::ProcessInstanceMigration(ProcessInstanceMigrationIntent::Migrate, record)
        }
        BatchOperationType::ModifyProcessInstance => {
            let plan = operation.modification.as_deref().cloned().unwrap_or_default();
            let record = ProcessInstanceModificationRecord {
                process_instance_key: item,
                dry_run: false,
                ..plan
            };
            Payload::ProcessInstanceModification(ProcessInstanceModificationIntent::Modify, record)
        }
        BatchOperationType::ResolveIncident => {
            let variables = operation.variables.clone();
            let record = IncidentRecord { variables, ..IncidentRecord::default() };
            Payload::Incident(IncidentIntent::Resolve, record)
        }
        BatchOperationType::UpdateJob => {
            let record = operation.job.as_deref().cloned().unwrap_or_default();
            Payload::Job(JobIntent::Update, record)
        }
        BatchOperationType::SuspendProcessInstance => of_instance(ProcessInstanceIntent::Suspend),
        BatchOperationType::ResumeProcessInstance => of_instance(ProcessInstanceIntent::Resume),
        BatchOperationType::DeleteDecisionInstance => deletion(HistoryType::DecisionInstance),
        BatchOperationType::DeleteProcessInstance => deletion(HistoryType::ProcessInstance),
        BatchOperationType::CancelProcessInstance | BatchOperationType::Unspecified => {
            of_instance(ProcessInstanceIntent::Cancel)
        }
    };
    Command::new(item, payload)
}

/// Pauses an operation, goes on with it, or ends it.
pub(super) fn change(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &BatchOperationRecord,
) -> Verdict {
    let key = value.batch_operation_key;
    let is_distributed =
        command.key != NO_KEY && partition_of(command.key) != context.settings.partition_id;
    if is_distributed {
        distribute::receive(context, command, |context| {
            // This partition may be done with its items.
            if let Some(done) = follows(context, key, intent) {
                write_change(context, key, done);
            }
        });
        return Ok(());
    }
    let (verb, done) = match intent {
        Intent::Cancel => ("cancel", Intent::Canceled),
        Intent::Suspend => ("suspend", Intent::Suspended),
        Intent::Resume => ("resume", Intent::Resumed),
        _ => return Err(not_a_command(command)),
    };
    if !context.state.batch_operations.contains(&key) {
        return Err(not_found(format!(
            "Expected to {verb} batch operation '{key}', but no such batch operation was found"
        )));
    }
    // Other states may differ between partitions; a cancellation holds for all.
    let is_canceled = context.state.batch_operations.read(&key, |it| it.is(BatchState::Canceled));
    if is_canceled == Some(true) && intent != Intent::Cancel {
        return Err(invalid_state(format!(
            "Expected to {verb} batch operation '{key}', but it is canceled. Create a new one for the remaining items"
        )));
    }
    if follows(context, key, intent).is_some() {
        write_change(context, key, done);
    }
    let record =
        BatchOperationRecord { batch_operation_key: key, ..BatchOperationRecord::default() };
    let answer = Payload::BatchOperationLifecycle(done, record.clone());
    if context.others().is_empty() {
        context.respond_accepted(key, answer);
        return Ok(());
    }
    let distribution = context.next_key();
    distribute::to_all(
        context,
        distribution,
        &Payload::BatchOperationLifecycle(intent, record),
        (key, answer),
    );
    Ok(())
}

/// The event that a change leads to here, unless the operation is in no state for it.
fn follows(context: &Context<'_>, key: Key, intent: Intent) -> Option<Intent> {
    let operation = context.state.batch_operations.get(&key)?;
    let (active, suspended) =
        (operation.is(BatchState::Active), operation.is(BatchState::Suspended));
    match intent {
        Intent::Cancel if active || suspended => Some(Intent::Canceled),
        Intent::Suspend if active => Some(Intent::Suspended),
        Intent::Resume if suspended => Some(Intent::Resumed),
        _ => None,
    }
}

pub(super) fn write_change(context: &mut Context<'_>, key: Key, intent: Intent) {
    let record =
        BatchOperationRecord { batch_operation_key: key, ..BatchOperationRecord::default() };
    context.event(key, Payload::BatchOperationLifecycle(intent, record));
}

/// Processes the command of an item. Returns the reason if it was rejected.
pub(super) fn process_item(context: &mut Context<'_>, command: &Command) -> Option<String> {
    let mut command = command.clone();
    target::inherit_tenant(&context.state, &mut command);
    context.nested(|context| super::process(context, &command))
}
