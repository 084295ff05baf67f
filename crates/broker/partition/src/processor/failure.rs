//! Failures that stop a replica.

use skep_engine::BackingError;
use skep_raft::{OpenError, ReplicationError};

use crate::feed::FeedError;
use crate::state::StoreError;

/// A fatal failure of one replica. Its health check shows the message; the other replicas continue without it.
#[derive(Debug, thiserror::Error)]
pub enum ReplicaFailure {
    /// The last checkpoint is unusable.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The engine could not read its state.
    #[error(transparent)]
    State(#[from] BackingError),
    /// The log cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// The log cannot be read or written.
    #[error(transparent)]
    Replication(#[from] ReplicationError),
    /// The log readers cannot start.
    #[error(transparent)]
    Feeds(#[from] FeedError),
    /// An entry cannot be decoded or applied.
    #[error("entry {index} of the log cannot be applied: {reason}; this replica must stop")]
    Entry {
        /// Its index.
        index: u64,
        /// The cause.
        reason: String,
    },
    /// Committed entries are missing from the log.
    #[error("the log ends before entry {0}")]
    LogEnds(u64),
    /// Raft has stopped, or the replica has diverged, for this reason.
    #[error("{0}")]
    Stopped(String),
}
