//! The client side of imports and exports (ADR 60): `skep import`, `skep export instances` and `skep resume import`.
//!
//! A [`Source`] is a stream of deployments and call hierarchies in the import format. [`import()`] sends it to a
//! [`Cluster`] in batches, and [`verify()`] compares it with what the cluster has. Both hand each [`Outcome`] to an
//! [`Observer`], and keep no outcomes. The cluster knows which source keys it has imported, so an interrupted run needs no
//! state of its own: it is run again.
//!
//! The grade of an instance comes from `check`, which follows the paths that it can still take.
//!
//! Not here: arguments and output, which belong to `skep_commands`, and the validation of a hierarchy, which is the engine's.
// It runs at a terminal: it may sleep between retries.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

mod batches;
mod camunda7;
mod camunda8;
mod check;
mod cluster;
mod deleted;
mod export;
mod file;
mod history;
mod http;
mod import;
mod job_limits;
mod limits;
mod messages;
mod models;
mod rehearsal;
mod remote;
mod report;
mod source;
#[cfg(test)]
mod tests;
mod tree;
mod verify;

pub use batches::Options;
pub use camunda7::{
    BinaryVariables, Camunda7Options, Camunda7Source, VariableMapping, import_camunda7_identity,
};
pub use camunda8::{Camunda8Source, IdentityMode, IdentityOutcome, import_identity};
pub use cluster::Cluster;
pub use export::{ExportOptions, export};
pub use file::{DEFAULT_SOURCE, FileSource};
pub use import::{Resumed, import, resume};
pub use job_limits::MovedJobLimit;
pub use messages::Message;
pub use remote::{Remote, Selection};
pub use report::{Counts, Grade, Grades, Kind, Observer, Outcome, Report, Status, Summary};
pub use source::{Instance, Item, Source};
pub use verify::verify;
