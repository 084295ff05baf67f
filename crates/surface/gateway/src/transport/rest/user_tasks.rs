//! User tasks.

use serde_json::Value;
use skep_protocol::{UserTaskIntent, UserTaskRecord};
use skep_rest_model::resources::Form;
use skep_rest_model::search::Truncation;
use skep_rest_model::user_tasks::{Assignment, Completion, TaskAttributes, Unassignment, Update};
use skep_view::entity;

use super::forms;
use super::search::{listing, lookup, page, search, values};
use crate::error::{GatewayError, Result};
use crate::service::command::changed_task;
use crate::service::query::ViewSearch;
use crate::service::{Operation as Op, Scope, validate};
use crate::transport::http::{OptionalBody, PathKey, Query, Route, document, precondition, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        search("POST /v2/user-tasks/search", "Search user tasks", Op::SearchUserTasks, &entity::USER_TASKS),
        lookup("GET /v2/user-tasks/{userTaskKey}", "Get a user task", Op::GetUserTask, &entity::USER_TASKS),
        scoped("PATCH /v2/user-tasks/{userTaskKey}", "Update a user task", Op::UpdateUserTask, update)
            .note("The changeset must not contain `assignee`."),
        scoped("POST /v2/user-tasks/{userTaskKey}/completion", "Complete a user task", Op::CompleteUserTask, complete),
        scoped("POST /v2/user-tasks/{userTaskKey}/assignment", "Assign or claim a user task", Op::AssignUserTask, assign),
        scoped("DELETE /v2/user-tasks/{userTaskKey}/assignee", "Unassign a user task", Op::AssignUserTask, unassign),
        search("POST /v2/job-based-user-tasks/search", "Search job-based user tasks",
            Op::SearchJobs, &entity::JOB_USER_TASKS).note("A Skep extension."),
        scoped("GET /v2/user-tasks/{userTaskKey}/form", "Get a task's form, if it has one",
            Op::GetUserTaskForm, forms::of_user_task).returns::<Form>().responds(204, None),
        variables("POST /v2/user-tasks/{userTaskKey}/variables/search",
            "Search the variables in a task's scopes", entity::VISIBLE_TO_TASK),
        variables("POST /v2/user-tasks/{userTaskKey}/effective-variables/search",
            "Search a task's variables, without shadowed ones", entity::EFFECTIVE_FOR_TASK),
    ]
}

pub(super) async fn complete(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Completion>,
) -> Result<()> {
    let record = UserTaskRecord {
        variables: document("variables", request.variables.as_deref())?,
        action: request.action.unwrap_or_default(),
        expected_assignee: request.expected_assignee,
        precondition: precondition(request.expected_variables.as_deref())?,
        ..UserTaskRecord::default()
    };
    scope.change_user_task(key, UserTaskIntent::Complete, record).await
}

pub(super) async fn assign(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Assignment>,
) -> Result<()> {
    let Assignment { assignee, allow_override, action, expected_assignee } = request;
    let (assignee, action) = (assignee.unwrap_or_default(), action.unwrap_or_default());
    validate::name("an assignee", &assignee)?;
    // An assignment that does not override is a claim.
    let intent = match allow_override {
        Some(false) => UserTaskIntent::Claim,
        _ => UserTaskIntent::Assign,
    };
    let record = UserTaskRecord { assignee, action, expected_assignee, ..Default::default() };
    scope.change_user_task(key, intent, record).await
}

pub(super) async fn unassign(
    scope: Scope,
    PathKey(key): PathKey,
    Query(Unassignment { expected_assignee }): Query<Unassignment>,
) -> Result<()> {
    let record = UserTaskRecord { expected_assignee, ..UserTaskRecord::default() };
    scope.change_user_task(key, UserTaskIntent::Assign, record).await
}

pub(super) async fn update(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Update>,
) -> Result<()> {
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
    let record = UserTaskRecord { action, ..changed_task(changeset)? };
    scope.change_user_task(key, UserTaskIntent::Update, record).await
}

/// A route that searches the variables that a relation links to a task.
fn variables(endpoint: &'static str, summary: &'static str, relation: &'static str) -> Route {
    let handler = move |scope: Scope,
                        PathKey(key): PathKey,
                        Query(truncation): Query<Truncation>,
                        OptionalBody(request): OptionalBody<Value>| async move {
        // A malformed request is 400 whatever the task, and a missing task is 404, not an empty page.
        let entity = scope.task_variables(key).await;
        let read_as = entity.as_ref().map_or(&entity::TASK_VARIABLES, |it| *it);
        let search = ViewSearch::read(read_as, &request, values(&truncation))?;
        entity?;
        page(&scope, search.with_key(relation, key)).await
    };
    listing(
        &entity::TASK_VARIABLES,
        scoped(endpoint, summary, Op::SearchUserTaskVariables, handler),
    )
}
