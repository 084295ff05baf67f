//! Commands on one user task.

use skep_protocol::{Command, Rejection, RejectionType, UserTaskIntent, UserTaskRecord};

use crate::context::Context;
use crate::document;
use crate::element::{check_dates, copy_attributes};
use crate::state::{UserTask, UserTaskState};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: UserTaskIntent,
    value: &UserTaskRecord,
) {
    let key = command.key;
    let change = match intent {
        UserTaskIntent::Complete => complete,
        UserTaskIntent::Assign => assign,
        UserTaskIntent::Claim => claim,
        UserTaskIntent::Update => update,
        _ => {
            let reason = format!("Expected a command, but USER_TASK {} is not one", intent.name());
            return context.reject(command, RejectionType::InvalidArgument, reason);
        }
    };
    let verb = intent.name().to_lowercase();
    let Some(task) = context.state.user_tasks.get(&key) else {
        let reason = format!(
            "Expected to {verb} user task with key '{key}', but no such user task was found"
        );
        return context.reject(command, RejectionType::NotFound, reason);
    };
    if context.state.is_suspended(task.record.process_instance_key) {
        let reason = format!(
            "Expected to {verb} user task with key '{key}', but its process instance '{}' is suspended. Resume it first.",
            task.record.process_instance_key
        );
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    if !task.is(UserTaskState::Created) {
        let state = task.state_name();
        let reason =
            format!("Expected to {verb} user task with key '{key}', but it is in state '{state}'");
        return context.reject(command, RejectionType::InvalidState, reason);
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
        let reason = format!(
            "Expected user task with key '{key}' to be {expected}, but its assignee has changed. Reload the task."
        );
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    if let Err(rejection) = context.check_task_precondition(&task.record, value) {
        return context.reject(command, rejection.kind, rejection.reason);
    }
    match change(&task, value) {
        Ok((intent, next)) => {
            // The answer waits for the listeners of the task.
            context.await_user_task(key);
            context.change_user_task(key, intent, next);
        }
        Err(rejection) => context.reject(command, rejection.kind, rejection.reason),
    }
}

impl Context<'_> {
    /// Whoever sent the command hears of it when the listeners of the task have.
    pub(super) fn await_user_task(&mut self, key: u64) {
        if let Some(request) = self.request.take() {
            self.waiting.user_tasks.insert(key, request);
        }
    }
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
    if !document::is_valid(&value.variables) {
        let reason = "Expected the variables to be one MessagePack map, but they are not";
        return Err(Rejection::new(RejectionType::InvalidArgument, reason));
    }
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
        let reason =
            format!("Expected to claim user task with key '{key}', but provided assignee is empty");
        return Err(Rejection::new(RejectionType::InvalidState, reason));
    }
    if !task.record.assignee.is_empty() && task.record.assignee != value.assignee {
        let reason = format!(
            "Expected to claim user task with key '{key}', but it has already been assigned"
        );
        return Err(Rejection::new(RejectionType::InvalidState, reason));
    }
    let mut next = with_action(task, value, "claim");
    copy_attributes(&mut next, &["assignee".to_owned()], value);
    Ok((UserTaskIntent::Claiming, next))
}

fn update(task: &UserTask, value: &UserTaskRecord) -> Change {
    check_dates(&value.due_date, &value.follow_up_date)
        .map_err(|reason| Rejection::new(RejectionType::InvalidArgument, reason))?;
    let mut next = with_action(task, value, "update");
    copy_attributes(&mut next, &value.changed_attributes, value);
    Ok((UserTaskIntent::Updating, next))
}
