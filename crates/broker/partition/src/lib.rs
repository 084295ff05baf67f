//! One replica of a partition: the stream processor between the engine and the replicated log.
//!
//! 1. A command enters the inbox of the leader. Backpressure may reject it here.
//! 2. The stream processor drains the inbox in rounds, bounded by a number of commands and by time. The engine turns each
//!    command into records and effects, and applies the events to its state.
//! 3. The records of a round are proposed as one Raft entry. The next round does not wait for the commit.
//! 4. When the entry is committed, its effects are released in order: responses, job pushes, commands for other
//!    partitions. Nothing leaves a partition before that.
//!
//! The leader's state is therefore ahead of the committed log by the rounds in flight. If they fail, the partition rebuilds
//! its engine from the last checkpoint and the committed log. No client has seen the discarded state.
//!
//! | module | contents |
//! |---|---|
//! | `registry` | the replicas of a node, and the admission of commands |
//! | `processor` | the event loop: rounds, scheduling, release of effects, replay, checkpoints |
//! | `divergence` | comparison of the replicas' state digests (ADR 22) |
//! | `feed` | readers of the committed log, and log retention for them |
//! | `handle` | inbox, backpressure and status, shared with other threads |
//! | `state` | the state store, and processed and committed positions |
//! | `jobs` | job streams and long polls |
//!
//! Each module uses only those below it. The crate knows nothing of links, the cluster configuration or backup formats.
//!
//! # Assertions
//! Invariants on terms and positions are asserted in release builds. A violation stops this replica and fails its health
//! check; a restart rebuilds it from the checkpoint and the log.

mod divergence;
mod feed;
mod handle;
mod jobs;
pub mod limits;
pub mod metrics;
mod processor;
mod registry;
mod state;
mod transport;
mod wake_batch;

pub use divergence::{
    Comparison, ComparisonSchedule, ComparisonVerdict, DivergenceTracker, PinnedState,
    ReplicaDigest, ReplicaGroup,
};
pub use feed::{
    Backlog, BacklogState, Epoch, FeedError, FeedParts, FeedStatus, Feeds, LostRecords, ReadError,
    accepted_entries, is_relevant, mark_restored, outage_of,
};
pub use handle::{
    AdmissionLevel, CheckpointError, ClientRequest, ControlMessage, Inbox, Inspector, PartStep,
    RequestLimiter, SharedStatus,
};
pub use jobs::{
    ActivatedJobs, AnnouncementSink, Announcements, CommandResult, DeliveryAck, JobHub, JobStream,
    JobStreamSpec, JobStreamStatus, JobsAvailable, RecentWorkers, ResultSink, StreamListener,
};
pub use processor::{
    CapturedPart, CheckpointJob, CheckpointSettings, DiskBudget, KeyPolicy, MemoryShare,
    PartFailure, PartRequest, PartWriter, Partition, PartitionParts, PendingBytes, ReplicaFailure,
    Restart,
};
pub use registry::{CatchUp, ReplicaHandle, ReplicaRegistry};
pub use state::{
    Checkpoint, EngineFactory, Processed, StateChanges, StateMachine, Store, StoreError, StoredMeta,
};
pub use transport::Transport;
pub use wake_batch::WakeBatch;
