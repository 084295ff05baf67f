//! gRPC and REST over the broker: shape checks, routing, long polling, job streams.
//!
//! [`Gateway`] turns requests into commands, finds the partition, and understands the answers;
//! [`grpc`] and [`rest`] are two spellings of it, [`management`] is the port for operators, and
//! [`server`] puts all three on sockets. The gateway reaches a broker through [`Backend`] and
//! keeps nothing durable.
//!
//! Absent on purpose: business rules (what a command does is the engine's), records in JSON, and
//! any state that a restart would miss.

mod awaited;
mod backend;
mod broker;
mod call;
mod changes;
mod check;
mod clock;
mod commands;
mod conditionals;
pub mod console;
mod decisions;
mod delivery;
mod dry_run;
mod error;
mod gateway;
pub mod grpc;
mod job_result;
pub mod limits;
pub mod management;
pub mod metrics;
mod outcome;
mod poll;
pub mod rest;
mod search;
pub mod server;
mod task_attributes;
#[cfg(test)]
mod testing;
pub mod transcode;
pub mod version;
mod wait;

pub use backend::{Backend, BoxFuture, ClockControl, Delivery, JobStream, OpenStream, SubmitError};
pub use error::{ErrorKind, GatewayError};
pub use gateway::{Accepted, Address, Gateway};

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
