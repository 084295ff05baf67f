//! Failures that stop a replica.

use skep_engine::BackingError;
use skep_raft::{OpenError, ReplicationError};

use crate::feed::FeedError;
use crate::state::StoreError;

/// A replica must not go on, and nothing in this process can help. Its health shows the text, by which an operator
/// acts; the other replicas of the partition go on without it.
#[derive(Debug, thiserror::Error)]
pub enum ReplicaFailure {
    /// What the last checkpoint stored cannot be used.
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
    /// Who reads the log cannot begin.
    #[error(transparent)]
    Feeds(#[from] FeedError),
    /// An entry does not fit the state, or cannot be read.
    #[error("entry {index} of the log cannot be applied: {reason}; this replica must stop")]
    Entry {
        /// Its index.
        index: u64,
        /// What does not fit.
        reason: String,
    },
    /// Entries that were committed are not there.
    #[error("the log ends before entry {0}")]
    LogEnds(u64),
    /// The replication has stopped for this reason.
    #[error("{0}")]
    Stopped(String),
}
