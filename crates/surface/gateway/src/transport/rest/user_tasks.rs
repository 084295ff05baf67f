//! Commands on user tasks.

use http::StatusCode;
use skep_protocol::{UserTaskIntent, UserTaskRecord};
use skep_rest_model::user_tasks::{Assignment, Completion, TaskAttributes, Unassignment, Update};

use crate::error::{GatewayError, Result};
use crate::service::command::changed_task;
use crate::service::{Call, Operation, validate};
use crate::transport::http::{OptionalBody, PathKey, Query, document, precondition};

async fn command(
    call: Call,
    operation: Operation,
    key: i64,
    record: Result<(UserTaskIntent, UserTaskRecord)>,
) -> Result<StatusCode> {
    call.run(operation, async |scope| {
        let (intent, record) = record?;
        scope.change_user_task(key, intent, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn complete(
    call: Call,
    PathKey(user_task_key): PathKey,
    OptionalBody(request): OptionalBody<Completion>,
) -> Result<StatusCode> {
    let record = || {
        let record = UserTaskRecord {
            variables: document("variables", request.variables.as_deref())?,
            action: request.action.unwrap_or_default(),
            expected_assignee: request.expected_assignee,
            precondition: precondition(request.expected_variables.as_deref())?,
            ..UserTaskRecord::default()
        };
        Ok((UserTaskIntent::Complete, record))
    };
    command(call, Operation::CompleteUserTask, user_task_key, record()).await
}

pub(super) async fn assign(
    call: Call,
    PathKey(user_task_key): PathKey,
    OptionalBody(request): OptionalBody<Assignment>,
) -> Result<StatusCode> {
    let record = || {
        let assignee = request.assignee.unwrap_or_default();
        validate::name("an assignee", &assignee)?;
        let action = request.action.unwrap_or_default();
        // An assignment that does not override is a claim.
        let intent = match request.allow_override {
            Some(false) => UserTaskIntent::Claim,
            _ => UserTaskIntent::Assign,
        };
        let expected_assignee = request.expected_assignee;
        Ok((
            intent,
            UserTaskRecord { assignee, action, expected_assignee, ..UserTaskRecord::default() },
        ))
    };
    command(call, Operation::AssignUserTask, user_task_key, record()).await
}

pub(super) async fn unassign(
    call: Call,
    PathKey(user_task_key): PathKey,
    Query(Unassignment { expected_assignee }): Query<Unassignment>,
) -> Result<StatusCode> {
    let record = UserTaskRecord { expected_assignee, ..UserTaskRecord::default() };
    command(call, Operation::AssignUserTask, user_task_key, Ok((UserTaskIntent::Assign, record)))
        .await
}

pub(super) async fn update(
    call: Call,
    PathKey(user_task_key): PathKey,
    OptionalBody(request): OptionalBody<Update>,
) -> Result<StatusCode> {
    let record = || {
        let changeset = request.changeset.unwrap_or_default();
        if changeset.assignee.is_some() {
            return Err(GatewayError::invalid(
                "Expected a changeset without an assignee, but it has one; assign the task instead",
            ));
        }
        if changeset == TaskAttributes::default() && request.action.is_none() {
            return Err(GatewayError::invalid(
                "Expected an action, or at least one of [candidateGroups, candidateUsers, dueDate, followUpDate, \
                 priority] in the changeset, but found none",
            ));
        }
        let action = request.action.unwrap_or_default();
        Ok((UserTaskIntent::Update, UserTaskRecord { action, ..changed_task(changeset)? }))
    };
    command(call, Operation::UpdateUserTask, user_task_key, record()).await
}
