//! The stream processor of a partition.
//!
//! A partition runs on one thread. [`Partition::run`] is the event loop: it handles Raft events, processes a round of
//! commands, proposes its records, and releases the effects of committed rounds.

mod batch_window;
mod batching;
mod captures;
mod checkpoint;
mod committed_readers;
mod contention;
mod distributions;
mod due_queue;
mod event_loop;
mod failure;
mod incident_log;
mod inspection;
mod keys;
mod leadership;
mod memory;
mod pacing;
mod parts;
mod push;
mod reads;
mod release;
mod replay;
mod round;
mod scheduler;
mod space;
#[cfg(test)]
mod tests;
mod write_stall;

pub use captures::{CapturedPart, PartFailure, PartRequest, PartWriter};
pub use checkpoint::{CheckpointJob, CheckpointSettings};
pub use event_loop::Partition;
pub use failure::ReplicaFailure;
pub use keys::{KeyPolicy, Restart};
pub use memory::MemoryShare;
pub use parts::PartitionParts;
pub use space::{DiskBudget, PendingBytes};
