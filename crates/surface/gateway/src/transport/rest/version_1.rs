//! The paths that clients of Camunda 8.5 use.

use skep_rest_model::cluster::Topology;

use super::{cluster, user_tasks};
use crate::service::Operation as Op;
use crate::transport::http::{Route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    [
        scoped("GET /v1/topology", "Get brokers and partitions", Op::Topology, cluster::topology).returns::<Topology>(),
        scoped("PATCH /v1/user-tasks/{userTaskKey}", "Update a user task", Op::UpdateUserTask, user_tasks::update),
        scoped("POST /v1/user-tasks/{userTaskKey}/completion", "Complete a user task",
            Op::CompleteUserTask, user_tasks::complete),
        scoped("POST /v1/user-tasks/{userTaskKey}/assignment", "Assign or claim a user task",
            Op::AssignUserTask, user_tasks::assign),
        scoped("DELETE /v1/user-tasks/{userTaskKey}/assignee", "Unassign a user task",
            Op::AssignUserTask, user_tasks::unassign),
    ].map(Route::deprecated).into()
}
