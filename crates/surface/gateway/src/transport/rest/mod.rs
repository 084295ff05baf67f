//! The REST API, version 2. Each resource is one module, with a table of its routes and their handlers.
//!
//! Requests with unknown fields are rejected. Responses have every required field, even if it is
//! null. Keys are decimal strings, and every error is a problem detail.

mod admin;
mod agents;
mod analytics;
mod audit_log;
mod batch_operations;
mod buffered_messages;
mod cluster;
mod cluster_variables;
mod conditionals;
mod connectors;
mod csv;
mod csv_variables;
mod decision_dry_run;
mod decisions;
mod documents;
mod elements;
mod expression;
mod forms;
mod frequent;
mod global_listeners;
mod identity;
mod import_routes;
mod imports;
mod incidents;
mod instances;
mod job_limits;
mod job_list;
mod job_records;
mod jobs;
mod messages;
mod modification;
mod process_definitions;
mod resources;
mod search;
mod secrets;
mod statistics;
mod timers;
mod user_tasks;
mod version_1;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::middleware::from_fn;
use tower::layer::layer_fn;

pub(crate) use self::frequent::FrequentRoute;
use crate::limits::REQUEST_BYTES_MAX;
use crate::service::Gateway;
use crate::transport::http::route::{self, Route};
use crate::transport::http::{caveats, problem};

/// Every route, with its tag. The router and the OpenAPI document are both built from them.
pub(crate) fn routes() -> Vec<Route> {
    let resources = [
        ("Cluster", cluster::routes()),
        ("Administration", admin::routes()),
        ("Cluster administration", admin::cluster_routes()),
        ("Resources", resources::routes()),
        ("Process definitions", process_definitions::routes()),
        ("Process instances", instances::routes()),
        ("Element instances and variables", elements::routes()),
        ("Jobs", jobs::routes()),
        ("Job limits", job_limits::routes()),
        ("User tasks", user_tasks::routes()),
        ("Incidents", incidents::routes()),
        ("Audit log", audit_log::routes()),
        ("Messages and signals", messages::routes()),
        ("Timers and buffered messages", timers::routes()),
        ("Decisions and expressions", decisions::routes()),
        ("Batch operations", batch_operations::routes()),
        ("Global task listeners", global_listeners::routes()),
        ("Connectors", connectors::routes()),
        ("Cluster variables", cluster_variables::routes()),
        ("Secrets", secrets::routes()),
        ("Agents", agents::routes()),
        ("Imports and exports", import_routes::routes()),
        ("Documents", documents::routes()),
        ("Version 1", version_1::routes()),
    ];
    route::tagged(resources.into_iter().chain(identity::routes()))
}

/// The resources that the commands of the CLI need. The gRPC port serves them too, through `server/tunnel.rs`.
pub(crate) const TUNNELED: &[&str] = &[
    "authentication/me",
    "authorizations",
    "buffered-messages",
    "cluster-variables",
    "decision-requirements",
    "exports",
    "global-task-listeners",
    "groups",
    "imported-keys",
    "imports",
    "job-limits",
    "mapping-rules",
    "process-definitions",
    "process-instances",
    "resources",
    "roles",
    "system/configuration",
    "tenants",
    "timers",
    "topology",
    "user-tasks",
    "users",
    "variables",
];

/// The router of the REST API.
pub fn router(gateway: Gateway) -> Router {
    let plain: Vec<Route> = routes().into_iter().filter(Route::is_plain).collect();
    // All methods of a path have to be in one router.
    let paths: Vec<_> = plain.iter().filter(|it| it.serves_file()).map(|it| it.path).collect();
    let (files, others) = plain.into_iter().partition(|route| paths.contains(&route.path));
    let files = route::router(files)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(from_fn(caveats::disclose))
        .layer(from_fn(problem::complete_any));
    route::router(others)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(from_fn(caveats::disclose))
        .layer(layer_fn(problem::Complete))
        .merge(files)
        .with_state(gateway.clone())
        .merge(layered_router(gateway))
}

/// The routes that need more middleware than a command does: searches and uploads. Only this router may get a `LinkedSearch`,
/// because its CSV layer checks the path.
pub(crate) fn layered_router(gateway: Gateway) -> Router {
    route::router(routes().into_iter().filter(|route| !route.is_plain()).collect())
        .fallback(problem::not_found)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
        .layer(from_fn(caveats::disclose))
        .layer(layer_fn(problem::Complete))
        .layer(axum::middleware::from_fn_with_state(gateway.clone(), csv::export))
        .with_state(gateway)
}

#[cfg(test)]
mod tests;
