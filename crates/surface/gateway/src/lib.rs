//! The public API of a node: REST, gRPC, the console and the management port.
//!
//! # Layers
//!
//! Imports point downward only, and transports do not import each other. `cargo xtask tidy` checks both.
//!
//! | layer | job |
//! |---|---|
//! | `server/` | listeners, connection limits, origin checks, graceful shutdown |
//! | `transport/` | wire formats: `rest`, `grpc`, `console`, `management`, `login`, over the shared `http` helpers |
//! | `service/` | authentication, access control, command routing, job activation, queries |
//! | `backend/` | the [`Backend`] trait, and its implementation by a running node |
//! | `error`, `json`, `limits`, `version` | types that all layers use |
//!
//! # Access
//!
//! Every command and every read of state or view is a method of `Scope`. A transport gets a
//! `Scope` only by naming an `Operation` for a `Call`, and a `Call` only from the request that
//! carries the caller. The backend is private to `service/access`: all other code sees `Node`,
//! which has topology, health and administration but no process data.
//!
//! # Queries
//!
//! `skep_view::entity` declares each searchable entity. Request parsing, searches of the engine's
//! state and the OpenAPI document all take their fields from there. A search goes to every
//! partition that can hold a match, and `service/query/merge.rs` merges the results into one page.
//! It sees every command that any gateway has acknowledged (read-your-writes): the backend gets the
//! commit position from the leader. Without a leader, it sees those that this gateway acknowledged.
//!
//! # Routes and OpenAPI
//!
//! Each resource of the REST API is a module of `transport/rest` with a table of its routes;
//! `service/resource.rs` has the commands and queries that resources share. The console's table is
//! `transport/console/routes.rs`. The tables build the router and `GET /openapi.json`, whose
//! schemas are derived from the request and response types in `skep_rest_model`. The
//! tests check their requests and responses against that document (`testing/conformance.rs`).
//! Searches as CSV are a middleware over all search routes (`transport/rest/csv.rs`).
//!
//! # Not here
//!
//! Business rules, which belong to the engine, and durable state.

mod backend;
mod error;
mod json;
pub mod limits;
pub mod server;
mod service;
#[cfg(test)]
mod testing;
mod transport;
pub mod version;

pub use backend::{
    Backend, BoxFuture, ClockControl, Delivery, JobStream, JobSubscription, OpenStream, SubmitError,
};
pub use error::{ErrorKind, GatewayError};
pub use service::imports::{deployment_command, import_command, import_result};
pub use service::{
    Accepted, AccessPolicy, Address, DocumentSettings, Gateway, TenantRateLimits, authentication,
    identity, metrics,
};
pub use transport::{console, grpc, management, rest};

/// The wire contract, generated from `proto/gateway.proto` (server side only).
#[allow(missing_docs, unreachable_pub, unused_qualifications, clippy::all)]
pub mod proto {
    tonic::include_proto!("gateway_protocol");
}

/// Skep's own part of the wire contract, generated from `proto/search.proto` (server side only).
#[allow(missing_docs, unreachable_pub, unused_qualifications, clippy::all)]
pub mod search_proto {
    tonic::include_proto!("skep.search.v1");
}
