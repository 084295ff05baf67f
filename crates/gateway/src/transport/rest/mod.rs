//! The REST API, version 2. `routes.rs` lists every endpoint.
//!
//! Requests with unknown fields are rejected. Responses have every required field, even if it is
//! null. Keys are decimal strings, and every error is a problem detail.

mod ad_hoc;
mod analytics;
mod batch_operations;
mod cluster;
mod conditionals;
mod csv;
mod csv_variables;
mod decisions;
mod expression;
mod forms;
mod global_listeners;
mod identity;
mod incidents;
mod instances;
mod job_result;
mod jobs;
mod messages;
mod modification;
mod resources;
mod responses;
mod routes;
mod search;
mod statistics;
mod unimplemented;
mod user_tasks;

use axum::Router;
use axum::extract::DefaultBodyLimit;

pub(crate) use self::routes::routes;
use crate::limits::REQUEST_BYTES_MAX;
use crate::service::Gateway;
use crate::transport::http::{problem, route};

/// The router of the REST API.
pub fn router(gateway: Gateway) -> Router {
    route::router(routes())
        .fallback(problem::not_found)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX))
        .layer(axum::middleware::from_fn(problem::complete))
        .layer(axum::middleware::from_fn_with_state(gateway.clone(), csv::export))
        .with_state(gateway)
}

#[cfg(test)]
mod tests;
