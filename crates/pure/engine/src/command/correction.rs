//! An item of a correction: checks that its instances are as the plan expects, then migrates, writes and modifies them.

use std::collections::BTreeSet;

use skep_protocol::{
    BatchOperationRecord, BatchOperationType, Command, CorrectedInstance, Correction, Key, Payload,
    ProcessInstanceMigrationIntent, ProcessInstanceMigrationRecord,
    ProcessInstanceModificationIntent, ProcessInstanceModificationRecord, VariableDocumentIntent,
};

use super::audit::ItemEntry;
use super::batch_operation::process_item;
use crate::behavior::precondition;
use crate::context::Context;
use crate::limits::CORRECTIONS_MAX;
use crate::state::{JobState, State, UserTaskState};

/// Why such an operation cannot be created, if it cannot.
pub(super) fn refusal(value: &BatchOperationRecord) -> Option<String> {
    let planned: BTreeSet<Key> =
        value.corrections.iter().map(|it| it.process_instance_key).collect();
    let is_consistent = value.is_correction
        && !value.is_selecting
        && value.batch_operation_type() == BatchOperationType::ModifyProcessInstance
        && planned.len() == value.corrections.len()
        && planned == value.item_keys.iter().copied().collect();
    if !is_consistent {
        return Some("Expected a correction with exactly one plan for each item".to_owned());
    }
    let count = planned.len();
    (count > CORRECTIONS_MAX).then(|| {
        format!("Expected at most {CORRECTIONS_MAX} corrections, but found {count}: split them")
    })
}

/// Applies and audits each step. After an error, the caller has to roll back.
pub(super) fn apply(
    context: &mut Context<'_>,
    operation: &BatchOperationRecord,
    correction: &Correction,
) -> Result<(), String> {
    correction.instances.iter().try_for_each(|it| check(&context.state, it))?;
    if correction.is_stale {
        return Err(format!("{} it has changed", unchanged(correction.process_instance_key)));
    }
    for command in commands(&correction.instances) {
        let entry = ItemEntry::begin(context, operation, &command);
        process_item(context, &command).map_or(Ok(()), Err)?;
        if let Payload::VariableDocument(_, document) = &command.payload {
            check_written(&context.state, document.scope_key)?;
        }
        entry.write(context, None);
    }
    Ok(())
}

fn unchanged(key: Key) -> String {
    format!("Expected process instance '{key}' to be as it was examined, but")
}

fn check(state: &State, expected: &CorrectedInstance) -> Result<(), String> {
    let key = expected.process_instance_key;
    let unchanged = unchanged(key);
    let Some(instance) = state.process_instance(key) else {
        return Err(format!("{unchanged} it has ended"));
    };
    if ![0, instance.record.process_definition_key].contains(&expected.process_definition_key) {
        return Err(format!("{unchanged} it has been migrated"));
    }
    let scopes: BTreeSet<Key> = expected.active_keys.iter().copied().chain([key]).collect();
    if BTreeSet::from_iter(state.elements_inside(key, scopes.len())) != scopes {
        return Err(format!("{unchanged} it has moved on"));
    }
    // The gateway has authorized the caller for this process instance only.
    let named = expected.expected.iter().chain(&expected.writes).map(|it| it.scope_key);
    let mut named = named.chain(expected.unactivated_keys.iter().copied());
    if let Some(scope) = named.find(|it| !scopes.contains(it)) {
        return Err(format!("Expected scope '{scope}' to be active in process instance '{key}'"));
    }
    for element in &expected.unactivated_keys {
        let job_key = state.element_instances.expect(element).job_key;
        if let Some(job) = state.jobs.get(&job_key).filter(|it| it.is(JobState::Activated)) {
            let id = &job.record.element_id;
            return Err(format!("{unchanged} a worker has activated the job of '{id}'"));
        }
    }
    for document in &expected.expected {
        let changed = precondition::changed(state, document.scope_key, &document.variables);
        if let Some(names) = changed.map_err(|it| it.reason)? {
            return Err(format!("{unchanged} these variables have changed: {names}"));
        }
    }
    Ok(())
}

/// A write that waits for task listeners may still be denied, after the other steps have been committed.
fn check_written(state: &State, scope_key: Key) -> Result<(), String> {
    let task_key = state.element_instances.read(&scope_key, |it| it.user_task_key);
    match task_key.and_then(|it| state.user_tasks.get(&it)) {
        Some(task) if task.is(UserTaskState::Updating) => Err(format!(
            "Expected to set the variables of user task '{}' at once, but it has an updating listener",
            task.record.element_id
        )),
        _ => Ok(()),
    }
}

/// The commands that a client would send, in their order.
fn commands(instances: &[CorrectedInstance]) -> Vec<Command> {
    let migrations = instances.iter().filter_map(|it| {
        let (process_instance_key, plan) = (it.process_instance_key, *it.migration.clone()?);
        let record =
            ProcessInstanceMigrationRecord { process_instance_key, dry_run: false, ..plan };
        let intent = ProcessInstanceMigrationIntent::Migrate;
        Some(Command::new(process_instance_key, Payload::ProcessInstanceMigration(intent, record)))
    });
    let writes = instances.iter().flat_map(|it| &it.writes).map(|document| {
        Command::new(
            document.scope_key,
            Payload::VariableDocument(VariableDocumentIntent::Update, document.clone()),
        )
    });
    let modifications = instances.iter().filter_map(|it| {
        let (process_instance_key, plan) = (it.process_instance_key, *it.modification.clone()?);
        let record =
            ProcessInstanceModificationRecord { process_instance_key, dry_run: false, ..plan };
        let intent = ProcessInstanceModificationIntent::Modify;
        Some(Command::new(
            process_instance_key,
            Payload::ProcessInstanceModification(intent, record),
        ))
    });
    migrations.chain(writes).chain(modifications).collect()
}
