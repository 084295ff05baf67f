//! The REST API, version 2: strict in, complete out.
//!
//! Bodies with unknown fields are refused, every required field of an answer is written even when
//! it is null, keys are decimal strings, and every error is a problem detail.

mod ad_hoc;
mod batch_operations;
mod cluster;
mod conditionals;
mod csv;
mod decisions;
mod expression;
mod forms;
mod global_listeners;
mod instances;
mod job_result;
mod jobs;
mod messages;
mod modification;
mod resources;
mod search;
mod statistics;
mod unimplemented;
mod user_tasks;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::routing::{delete, get, patch, post, put};

use crate::limits::REQUEST_BYTES_MAX;
use crate::service::Gateway;
use crate::transport::http::problem;

/// The routes over a gateway.
pub fn router(gateway: Gateway) -> Router {
    let mut router = Router::new()
        .route("/v1/topology", get(cluster::topology))
        .route("/v2/topology", get(cluster::topology))
        .route("/v2/status", get(cluster::status))
        .route("/v2/license", get(cluster::license))
        .route("/v2/authentication/me", get(cluster::me))
        .route("/v2/system/configuration", get(cluster::configuration))
        .route("/v2/clock", put(cluster::pin_clock))
        .route("/v2/clock/reset", post(cluster::reset_clock))
        .route("/v2/deployments", post(resources::deploy))
        .route("/v2/resources/{resourceKey}/deletion", post(resources::delete))
        .route("/v2/resources/{resourceKey}", get(forms::resource))
        .route("/v2/resources/{resourceKey}/content", get(forms::content))
        .route("/v2/resources/{resourceKey}/content/binary", get(forms::binary))
        .route("/v2/forms/{formKey}", get(forms::get))
        .route("/v2/process-definitions/{processDefinitionKey}/form", get(forms::of_process))
        .route("/v2/user-tasks/{userTaskKey}/form", get(forms::of_user_task))
        .route("/v2/expression/evaluation", post(expression::evaluate))
        .route("/v2/decision-definitions/evaluation", post(decisions::evaluate))
        .route("/v2/process-instances", post(instances::create))
        .route("/v2/process-instances/{processInstanceKey}/cancellation", post(instances::cancel))
        .route("/v2/global-task-listeners", post(global_listeners::create))
        .route(
            "/v2/global-task-listeners/{id}",
            get(global_listeners::get)
                .put(global_listeners::update)
                .delete(global_listeners::delete),
        )
        .route("/v2/global-task-listeners/search", post(global_listeners::search))
        .route(
            "/v2/process-instances/{processInstanceKey}/business-id-assignment",
            post(instances::assign_business_id),
        )
        .route("/v2/process-instances/{processInstanceKey}/deletion", post(instances::delete))
        .route(
            "/v2/process-instances/{processInstanceKey}/modification",
            post(modification::modify),
        )
        .route("/v2/process-instances/{processInstanceKey}/migration", post(modification::migrate))
        .route("/v2/process-instances/{processInstanceKey}/suspension", post(instances::suspend))
        .route("/v2/process-instances/{processInstanceKey}/resumption", post(instances::resume))
        .route(
            "/v2/element-instances/{elementInstanceKey}/variables",
            put(instances::set_variables),
        )
        .route("/v2/process-instances/cancellation", post(batch_operations::cancel_instances))
        .route("/v2/process-instances/suspension", post(batch_operations::suspend_instances))
        .route("/v2/process-instances/resumption", post(batch_operations::resume_instances))
        .route("/v2/jobs/batch-update", post(batch_operations::update_jobs))
        .route("/v2/process-instances/deletion", post(batch_operations::delete_instances))
        .route("/v2/process-instances/migration", post(batch_operations::migrate_instances))
        .route("/v2/process-instances/modification", post(batch_operations::modify_instances))
        .route(
            "/v2/process-instances/incident-resolution",
            post(batch_operations::resolve_incidents),
        )
        .route(
            "/v2/process-instances/{processInstanceKey}/incident-resolution",
            post(batch_operations::resolve_incidents_of),
        )
        .route(
            "/v2/batch-operations/{batchOperationKey}/cancellation",
            post(batch_operations::cancel),
        )
        .route(
            "/v2/batch-operations/{batchOperationKey}/suspension",
            post(batch_operations::suspend),
        )
        .route(
            "/v2/batch-operations/{batchOperationKey}/resumption",
            post(batch_operations::resume),
        )
        .route(
            "/v2/element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation",
            post(ad_hoc::activate),
        )
        .route("/v2/conditionals/evaluation", post(conditionals::evaluate))
        .route("/v2/jobs/activation", post(jobs::activate))
        .route("/v2/jobs/{jobKey}", patch(jobs::update))
        .route("/v2/jobs/{jobKey}/completion", post(jobs::complete))
        .route("/v2/jobs/{jobKey}/failure", post(jobs::fail))
        .route("/v2/jobs/{jobKey}/error", post(jobs::throw_error))
        .route("/v2/incidents/{incidentKey}/resolution", post(jobs::resolve_incident))
        .route("/v2/messages/publication", post(messages::publish))
        .route("/v2/messages/correlation", post(messages::correlate))
        .route("/v2/signals/broadcast", post(messages::broadcast));
    // Clients of 8.5 ask for them under the first version.
    for version in ["/v1", "/v2"] {
        let of_task = |rest: &str| format!("{version}/user-tasks/{{userTaskKey}}{rest}");
        router = router
            .route(&of_task(""), patch(user_tasks::update))
            .route(&of_task("/completion"), post(user_tasks::complete))
            .route(&of_task("/assignment"), post(user_tasks::assign))
            .route(&of_task("/assignee"), delete(user_tasks::unassign));
    }
    unimplemented::routes(statistics::routes(searches(router)))
        .fallback(problem::not_found)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
        .layer(axum::middleware::from_fn(problem::complete))
        .layer(axum::middleware::from_fn(csv::answer))
        .with_state(gateway)
}

/// What can be found in the views and in the state.
fn searches(router: Router<Gateway>) -> Router<Gateway> {
    router
        .route("/v2/user-tasks/search", post(search::user_tasks))
        .route("/v2/user-tasks/{userTaskKey}", get(search::user_task))
        .route("/v2/user-tasks/{userTaskKey}/variables/search", post(search::user_task_variables))
        .route(
            "/v2/user-tasks/{userTaskKey}/effective-variables/search",
            post(search::user_task_effective_variables),
        )
        .route("/v2/batch-operations/search", post(search::batch_operations))
        .route("/v2/batch-operations/{batchOperationKey}", get(search::batch_operation))
        .route("/v2/batch-operation-items/search", post(search::batch_operation_items))
        .route("/v2/process-instances/{processInstanceKey}", get(search::process_instance))
        .route("/v2/process-instances/search", post(search::process_instances))
        .route("/v2/element-instances/search", post(search::element_instances))
        .route("/v2/element-instances/{elementInstanceKey}", get(search::element_instance))
        .route("/v2/element-instances/wait-states/search", post(search::wait_states))
        .route(
            "/v2/process-instances/{processInstanceKey}/statistics/wait-states",
            get(search::wait_counts),
        )
        .route("/v2/incidents/search", post(search::incidents))
        .route("/v2/variables/search", post(search::all_variables))
        .route("/v2/variables/{variableKey}", get(search::variable))
        .route("/v2/jobs/search", post(search::jobs))
        .route("/v2/process-definitions/search", post(search::process_definitions))
        .route("/v2/process-definitions/{processDefinitionKey}", get(search::process_definition))
        .route(
            "/v2/process-definitions/{processDefinitionKey}/xml",
            get(search::process_definition_xml),
        )
        .route(
            "/v2/process-instances/{processInstanceKey}/incidents/search",
            post(search::incidents_of_instance),
        )
        .route(
            "/v2/element-instances/{elementInstanceKey}/incidents/search",
            post(search::incidents_of_element),
        )
        .route("/v2/incidents/{incidentKey}", get(search::incident))
        .route("/v2/decision-definitions/search", post(search::decision_definitions))
        .route("/v2/decision-definitions/{decisionDefinitionKey}", get(search::decision_definition))
        .route(
            "/v2/decision-definitions/{decisionDefinitionKey}/xml",
            get(search::decision_definition_xml),
        )
        .route("/v2/decision-requirements/search", post(search::decision_requirements))
        .route(
            "/v2/decision-requirements/{decisionRequirementsKey}",
            get(search::decision_requirements_of_key),
        )
        .route(
            "/v2/decision-requirements/{decisionRequirementsKey}/xml",
            get(search::decision_requirements_xml),
        )
        .route("/v2/decision-instances/search", post(search::decision_instances))
        .route(
            "/v2/decision-instances/{decisionEvaluationInstanceKey}",
            get(search::decision_instance),
        )
        .route("/v2/message-subscriptions/search", post(search::message_subscriptions))
        .route("/v2/correlated-message-subscriptions/search", post(search::message_correlations))
        .route("/v2/resources/search", post(search::resources))
}

#[cfg(test)]
mod tests;
