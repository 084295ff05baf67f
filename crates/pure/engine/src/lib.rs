//! The BPMN engine: a pure function from commands to events.
//!
//! [`Engine::process`] takes one command and the current time, reads state and returns an
//! [`Outcome`]: the records for the log, and the effects that leave the partition once those records
//! are committed. Appliers change the state as each event is written, so processing and
//! [`Engine::replay`] reach the same state by construction.
//!
//! # Layers
//!
//! A module uses only those below it in this table; `cargo xtask tidy` checks the imports. `Context` has methods in
//! `context`, `behavior` and `execution`, and no layer calls those of a higher one.
//!
//! | module | contents |
//! |---|---|
//! | `engine` | the public [`Engine`]: processing and its failures, replay, checkpoints, due work and retries |
//! | `command` | one handler per command, after `command::authorization`; `command::audit` writes its audit entry |
//! | [`read`] | state queries, run in slices and never logged; the state as synthetic events. It does not use `command` |
//! | `import` | installs call hierarchies of other engines: validation against the model, and derivation of omitted values |
//! | `execution` | the element lifecycle, one file per element type, and event delivery: the only recursive layer |
//! | `behavior` | variables, mappings, jobs, incidents, user tasks, subscriptions, claims and command distribution |
//! | `context` | one command's record writer, step queue and effects, and the leader's memory that outlives it |
//! | `apply` | event appliers, one file per value type: the only writers of state |
//! | `model` | parsed processes and decisions, and the evaluation of their expressions |
//! | `resource` | cluster variables and global listeners, behind one trait. It does not use `model` |
//! | [`state`] | typed in-memory tables over a [`Backing`], their queries, steps and the budget of a command |
//! | `value` | variable documents, and copies and sizes of records |
//! | [`limits`] | every limit, with its reason |
//!
//! # Execution
//!
//! Follow-up work runs from a queue, never by recursion. A slice ends after
//! [`SLICE_STEPS_MAX`](limits::SLICE_STEPS_MAX) steps,
//! [`SLICE_RECORDS_MAX`](limits::SLICE_RECORDS_MAX) records,
//! [`SLICE_ROWS_MAX`](limits::SLICE_ROWS_MAX) rows read,
//! [`SLICE_BYTES_MAX`](limits::SLICE_BYTES_MAX) bytes of records or
//! [`SLICE_WORK_MAX`](limits::SLICE_WORK_MAX) expression steps. The remaining steps are written as a
//! `PROCESS_INSTANCE_BATCH` record and continue with a later command, so no instance blocks the
//! partition. A command whose outcome exceeds one log entry is rolled back and rejected. Infinite
//! loops and unbounded growth raise an incident (ADR 25).
//!
//! Decisions are evaluated inline, on the partition that needs them. The `DECISION_EVALUATION`
//! record contains the whole trace, so replay never evaluates a decision again.
//!
//! # Failures
//!
//! A failure that a user can cause is a `Problem`. It becomes an incident that stores the step to
//! retry. An internal failure is caught in [`Engine::process`]: the command's changes are rolled
//! back, its sender receives `PROCESSING_ERROR`, the instance gets an incident, and the partition
//! continues.
//!
//! Appliers assert their invariants, in release builds too: an updated or removed row exists, a new
//! row does not, state transitions are valid, and no counter falls below zero. The table methods
//! check this themselves; `remove_if_there` is for events that may be duplicated or late. During
//! processing, a failed assertion is an internal failure as above. During replay it stops the
//! replica: the [`ReplayError`] names the record's position, type and key and the inconsistency, and
//! the state remains as it was before that log entry.
//!
//! # State
//!
//! Commands, elements and triggers have read-only access to the state (`Context::state`), which the
//! compiler enforces. Read caches (`state/job_heads.rs`, `state/jobs_by_process.rs`, the first row of
//! a table) are not state and may be dropped.
//!
//! A table has three layers: changes since the last [`Checkpoint`], changes that a checkpoint is
//! currently writing, and the backing store. A row that is created and deleted between two
//! checkpoints never reaches the store (ADR 1).
//!
//! # Tenants
//!
//! Every record about something of a tenant carries that tenant; the default one is the empty string.
//! Tables that are keyed by a name take a `TenantName`, so no lookup can leave its tenant. Keys are
//! unique across tenants: a command that combines a key with a tenant or another key compares the tenants.
//!
//! # Between partitions
//!
//! - Deployments are distributed at least once and in order (ADR 6). Their events are upserts, so
//!   redelivery is idempotent
//!   (`tests/scripts/dmn/a_distribution_delivered_twice_leaves_one_version.txt`).
//! - Job limits are kept by permits, which partition 1 grants to the others (ADR 62).
//! - The partition count is state. `SCALE` raises it, and a new partition receives the deployed
//!   resources by distribution. Correlation keys do not move: they are hashed over the cluster's
//!   initial partitions.
//! - An inter-partition command carries its sender's last `CHECKPOINT`, which the receiver creates
//!   first. The logs up to their `CHECKPOINT CREATED` records therefore form a consistent cut, which
//!   backups use.
//! - It also carries its sender's last `PURGE`. A receiver that is behind purges first, and one that
//!   is ahead rejects the command (ADR 26).
//!
//! The ADRs are in `docs/adr/`. This crate never uses async, a clock, threads, randomness, IO or
//! hash order (`HashMap`), and never writes state outside `apply` and `Resource::apply`, which it calls.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]

mod apply;
mod behavior;
mod command;
mod context;
mod engine;
mod execution;
mod import;
pub mod limits;
mod model;
#[cfg(feature = "mutation")]
pub mod mutation;
pub mod read;
mod resource;
pub mod state;
mod value;

pub use command::deployment::{Trial, try_deployment};
pub use context::{ActivatedJob, Effect, Outcome, RequestId, Response, Settings};
pub use engine::{
    Engine, PendingDistributions, READER_VALUE_PREFIX, ReplayError, Replayer, RestorePoint,
    position_of_meta,
};
pub use import::has_local_key;
pub use read::retell::Retelling;
pub use state::subject::subject;
pub use state::{Backing, BackingError, Checkpoint, RowVisitor, WrittenVisitor, checkpoint_order};
pub use value::job::job_length;
pub use value::json_length::json_length;
