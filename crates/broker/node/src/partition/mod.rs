//! One partition: inbox, stream processor, checkpoints.
//!
//! Everything of a partition runs on one thread. [`Partition::run`] is the loop: it hears what the
//! replication did, processes a round of commands, proposes its records, and releases the effects
//! of rounds that are committed.

mod batching;
mod captures;
mod checkpoint;
mod committed_readers;
mod contention;
mod distributions;
mod due_queue;
mod engine;
mod failure;
mod inbox;
mod incident_log;
mod keys;
mod limiter;
mod memory;
mod pacing;
mod position;
mod processor;
mod push;
mod reads;
mod release;
mod replay;
mod round;
mod snapshot;
mod space;
mod status;
mod store;
mod stored_meta;
#[cfg(test)]
mod tests;
mod turns;
mod watchdog;

pub(crate) use captures::{PartStep, Wanted};
pub(crate) use checkpoint::{CheckpointError, CheckpointJob, CheckpointSettings};
pub(crate) use engine::{EngineFactory, Processing, StateChanges};
pub(crate) use failure::ReplicaFailure;
pub(crate) use inbox::{Accepted, Answer, Control, Inbox, Reply, Request};
pub(crate) use keys::KeyPolicy;
pub(crate) use limiter::Limiter;
pub(crate) use memory::MemoryShare;
pub(crate) use position::{Committed, Processed};
pub(crate) use processor::{Partition, Parts};
pub(crate) use reads::ReadReply;
pub(crate) use snapshot::CheckpointSnapshot;
pub(crate) use space::{Admits, Pending, Room};
pub(crate) use status::Status;
pub(crate) use store::Store;
pub(crate) use stored_meta::{StoreError, StoredMeta};
