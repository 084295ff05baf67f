//! The REST API, version 2. `routes.rs` lists every endpoint.
//!
//! Requests with unknown fields are rejected. Responses have every required field, even if it is
//! null. Keys are decimal strings, and every error is a problem detail.

mod ad_hoc;
mod admin;
mod agents;
mod analytics;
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
mod expression;
mod forms;
mod frequent;
mod global_listeners;
mod identity;
mod imports;
mod incidents;
mod instances;
mod job_limits;
mod job_list;
mod job_result;
mod jobs;
mod messages;
mod modification;
mod resources;
mod routes;
mod search;
mod secrets;
mod statistics;
mod steps;
mod timers;
mod user_tasks;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::middleware::from_fn;
use tower::layer::layer_fn;

pub(crate) use self::frequent::FrequentRoute;
pub(crate) use self::routes::routes;
use crate::limits::REQUEST_BYTES_MAX;
use crate::service::Gateway;
use crate::transport::http::route::{self, Route};
use crate::transport::http::{caveats, problem};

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
