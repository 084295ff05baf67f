//! VARIABLE_DOCUMENT UPDATE. On a user task it is an update of the task: its listeners see the variables first, and may
//! deny them.

use skep_protocol::{
    Command, Key, Payload, UserTaskIntent, UserTaskRecord, VariableDocumentIntent,
    VariableDocumentRecord,
};

use super::rejection::{Verdict, entries_of, invalid_state, missing_target};
use super::user_task::await_user_task;
use crate::context::Context;
use crate::state::{UserTask, UserTaskState};

pub(super) fn update(
    context: &mut Context<'_>,
    command: &Command,
    value: &VariableDocumentRecord,
) -> Verdict {
    let scope_key = value.scope_key;
    if !context.state.element_instances.contains(&scope_key) {
        return Err(missing_target(command));
    }
    let entries = entries_of(&value.variables)?;
    let record = VariableDocumentRecord { variables: bytes::Bytes::new(), ..value.clone() };
    match user_task_to_ask(context, scope_key) {
        Ok(None) => {
            context.set_variables(&record, entries);
            let key = context.next_key();
            let payload = Payload::VariableDocument(VariableDocumentIntent::Updated, record);
            context.accept(key, payload);
        }
        Ok(Some(task)) => {
            // The answer waits for the listeners of the task.
            context.new_event(Payload::VariableDocument(VariableDocumentIntent::Updating, record));
            let task_key = task.record.user_task_key;
            await_user_task(context, task_key);
            let next = UserTaskRecord {
                variables: value.variables.clone(),
                action: "update".to_owned(),
                changed_attributes: vec!["variables".to_owned()],
                ..task.record
            };
            context.change_user_task(task_key, UserTaskIntent::Updating, next);
        }
        Err(reason) => return Err(invalid_state(reason)),
    }
    Ok(())
}

/// The user task whose listeners have a say in its variables; otherwise why nothing can be set now.
fn user_task_to_ask(context: &Context<'_>, scope_key: Key) -> Result<Option<UserTask>, String> {
    let instances = &context.state.element_instances;
    let keys = instances.read(&scope_key, |it| (it.user_task_key, it.job_key));
    let (task_key, job_key) = keys.unwrap_or_default();
    let Some(task) = context.state.user_tasks.get(&task_key) else { return Ok(None) };
    let expected =
        format!("Expected to update variables for element with key '{scope_key}', but its");
    if context.state.is_suspended(task.record.process_instance_key) {
        let key = task.record.process_instance_key;
        return Err(format!("{expected} process instance '{key}' is suspended. Resume it first."));
    }
    if task.is(UserTaskState::Created) {
        return Ok(Some(task));
    }
    // Resolving its incident may require a variable update.
    let is_stopped = context.state.incidents_by_element.contains(&scope_key)
        || context.state.incidents_by_job.contains(&job_key);
    if is_stopped {
        return Ok(None);
    }
    let state = task.state_name();
    Err(format!("{expected} user task with key '{task_key}' is in state '{state}'"))
}
