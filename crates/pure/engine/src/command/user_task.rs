//! Commands on one user task.

use skep_protocol::{Command, Rejection, UserTaskIntent, UserTaskRecord};

use super::rejection::{
    Verdict, check_variables, invalid_argument, invalid_state, missing_target, not_a_command,
    user_task_verb,
};
use crate::behavior::user_task::{check_dates, check_task_precondition, copy_attributes};
use crate::context::Context;
use crate::state::{UserTask, UserTaskState};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: UserTaskIntent,
    value: &UserTaskRecord,
) -> Verdict {
    let key = command.key;
    let change = match intent {
        UserTaskIntent::Complete => complete,
        UserTaskIntent::Assign => assign,
        UserTaskIntent::Claim => claim,
        UserTaskIntent::Update => update,
        _ => return Err(not_a_command(command)),
    };
    let verb = user_task_verb(intent, value);
    let task = context.state.user_tasks.get(&key).ok_or_else(|| missing_target(command))?;
    if context.state.is_suspended(task.record.process_instance_key) {
        return Err(invalid_state(format!(
            "Expected to {verb} user task with key '{key}', but its process instance '{}' is suspended. Resume it first.",
            task.record.process_instance_key
        )));
    }
    if !task.is(UserTaskState::Created) {
        let state = task.state_name();
        return Err(invalid_state(format!(
            "Expected to {verb} user task with key '{key}', but it is in state '{state}'"
        )));
    }
    if let Some(expected) =
        value.expected_assignee.as_ref().filter(|it| **it != task.record.assignee)
    {
        // The caller may lack the right to read the task, so the reason does not name its assignee.
        let expected = if expected.is_empty() {
            "unassigned".to_owned()
        } else {
            format!("assigned to '{expected}'")
        };
        return Err(invalid_state(format!(
            "Expected user task with key '{key}' to be {expected}, but its assignee has changed. Reload the task."
        )));
    }
    check_task_precondition(&context.state, &task.record, value)?;
    let (intent, next) = change(&task, value)?;
    // The response waits for the listeners of the task.
    await_user_task(context, key);
    context.change_user_task(key, intent, next);
    Ok(())
}

type Change = Result<(UserTaskIntent, UserTaskRecord), Rejection>;

fn with_action(task: &UserTask, value: &UserTaskRecord, default: &str) -> UserTaskRecord {
    let action = if value.action.is_empty() { default } else { &value.action };
    UserTaskRecord {
        action: action.to_owned(),
        changed_attributes: Vec::new(),
        ..task.record.clone()
    }
}

fn complete(task: &UserTask, value: &UserTaskRecord) -> Change {
    check_variables(&value.variables)?;
    let (variables, precondition) = (value.variables.clone(), value.precondition.clone());
    let next = UserTaskRecord { variables, precondition, ..with_action(task, value, "complete") };
    Ok((UserTaskIntent::Completing, next))
}

fn assign(task: &UserTask, value: &UserTaskRecord) -> Change {
    let action = if value.assignee.is_empty() { "unassign" } else { "assign" };
    let mut next = with_action(task, value, action);
    copy_attributes(&mut next, &["assignee".to_owned()], value);
    Ok((UserTaskIntent::Assigning, next))
}

fn claim(task: &UserTask, value: &UserTaskRecord) -> Change {
    let key = task.record.user_task_key;
    if value.assignee.is_empty() {
        return Err(invalid_state(format!(
            "Expected to claim user task with key '{key}', but provided assignee is empty"
        )));
    }
    if !task.record.assignee.is_empty() && task.record.assignee != value.assignee {
        return Err(invalid_state(format!(
            "Expected to claim user task with key '{key}', but it has already been assigned"
        )));
    }
    let mut next = with_action(task, value, "claim");
    copy_attributes(&mut next, &["assignee".to_owned()], value);
    Ok((UserTaskIntent::Claiming, next))
}

fn update(task: &UserTask, value: &UserTaskRecord) -> Change {
    check_dates(&value.due_date, &value.follow_up_date).map_err(invalid_argument)?;
    let mut next = with_action(task, value, "update");
    copy_attributes(&mut next, &value.changed_attributes, value);
    Ok((UserTaskIntent::Updating, next))
}

/// Defers the response until the task's listeners are done.
pub(super) fn await_user_task(context: &mut Context<'_>, key: u64) {
    if let Some(request) = context.request.take() {
        context.waiting.user_tasks.insert(key, request);
    }
}
