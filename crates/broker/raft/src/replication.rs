//! The replication interface: proposed batches are committed in one order on every replica.
//!
//! The stream processor pipelines its proposals and receives their outcomes as
//! [`ReplicationEvent`]s. [`crate::RaftReplication`] is the durable implementation, for any number
//! of replicas. [`crate::MemoryReplication`] is for tests and for nodes without a data folder.

use std::future::Future;
use std::time::Duration;

use bytes::Bytes;
use skep_protocol::EntryId;

use crate::events::EventQueue;

/// A request was rejected, or the replica has stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("replication has stopped: {0}")]
pub struct ReplicationError(pub String);

/// One replica of a partition.
pub trait Replication: Send + Sync + 'static {
    /// Proposes a batch that was produced as the leader of `term`. Returns when it is queued, not
    /// when it is committed. Batches commit in proposal order; a lost leadership may drop a batch,
    /// and then drops all later ones.
    ///
    /// The caller must check [`Replication::events`] before it waits again: an event that arrives during this call
    /// may not wake it.
    ///
    /// # Errors
    /// When the replica has stopped.
    fn propose(
        &self,
        term: u64,
        batch: Bytes,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Hints, before a proposal, that the caller's thread is idle until the commit.
    fn set_idle(&self, _is_idle: bool) {}

    /// For a leader, the time since it won its election. `None` if it has neither followed nor led since its start, so
    /// that all that time went into becoming the leader.
    fn takeover_time(&self) -> Option<Duration> {
        None
    }

    /// The queue of this replica's events.
    fn events(&self) -> &EventQueue;

    /// Reads the committed batches in `(after, up_to]`: about `max_bytes`, and at least one if any
    /// exists. `None` starts at the beginning of the log.
    ///
    /// # Errors
    /// When the log cannot be read, or the entries were purged.
    fn read(
        &self,
        after: Option<EntryId>,
        up_to: EntryId,
        max_bytes: usize,
    ) -> Result<Vec<(EntryId, Bytes)>, ReplicationError>;

    /// Reads the committed range `[from, to_exclusive)`: about `max_bytes`, and at least one entry.
    /// Returns `None` if `from` is purged. Unlike [`Replication::read`], it can return batches that
    /// the state machine skipped; their records do not continue the preceding ones.
    ///
    /// # Errors
    /// When the log cannot be read.
    fn log(
        &self,
        from: u64,
        to_exclusive: u64,
        max_bytes: usize,
    ) -> Result<Option<Vec<(EntryId, Bytes)>>, ReplicationError>;

    /// [`Replication::log`] from the local backfill, or another replica that still has it: empty when none has, and
    /// `None` when one that may have it does not respond.
    fn log_elsewhere(
        &self,
        _from: u64,
        _to_exclusive: u64,
        _max_bytes: usize,
    ) -> impl Future<Output = Option<Vec<(EntryId, Bytes)>>> + Send {
        std::future::ready(Some(Vec::new()))
    }

    /// Whether the local log is durable up to this committed entry. A quorum can commit it before that.
    fn is_flushed(&self, entry: EntryId) -> bool;

    /// Reports a durable checkpoint at `entry`. The log up to it may be purged, except that readers
    /// still need the entries from index `needed` on.
    ///
    /// # Errors
    /// When the replica has stopped.
    fn checkpointed(
        &self,
        entry: EntryId,
        needed: u64,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// The replication metadata to store with a checkpoint at this entry.
    fn checkpoint_meta(&self, entry: EntryId) -> Vec<u8>;

    /// Transfers leadership; returns when the target is the leader.
    ///
    /// # Errors
    /// When this replica is not the leader or has stopped, or the target is not a voter or lags too
    /// far. Leadership then stays here, or an election decides.
    fn transfer_leader(
        &self,
        node_id: u64,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Stops the replica; in-flight appends complete or are dropped. Afterwards its log may be reopened.
    fn shutdown(&self) -> impl Future<Output = ()> + Send;
}
