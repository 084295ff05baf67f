//! The replication interface: proposed batches are committed in one order on every replica.
//!
//! The stream processor proposes batches and hears what became of them as [`ReplicationEvent`]s. It
//! never waits for one batch before it proposes the next. [`RaftReplication`] is the real thing for
//! one replica and for many; [`MemoryReplication`] keeps everything in memory, for tests and for
//! nodes without a data folder.

use std::future::Future;

use bytes::Bytes;
use skep_protocol::EntryId;

use crate::events::EventQueue;

/// A proposal was not taken, or the replica has stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("replication has stopped: {0}")]
pub struct ReplicationError(pub String);

/// One replica of a partition.
pub trait Replication: Send + Sync + 'static {
    /// Hands over a batch that was decided while leading `term`; returns when it is taken, not when
    /// it is committed. Batches are committed in the order in which they were proposed, or dropped together with all later ones
    /// when leadership is lost.
    ///
    /// # Errors
    /// When the replica has stopped.
    fn propose(
        &self,
        term: u64,
        batch: Bytes,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Says before a proposal whether the caller's thread has nothing to do until the commit.
    fn set_idle(&self, _is_idle: bool) {}

    /// What has happened.
    fn events(&self) -> &EventQueue;

    /// Committed batches after `after` (from the beginning of the log without it), in order: at
    /// least one, when there is one, and about `max_bytes`.
    ///
    /// # Errors
    /// When the log cannot be read, or the entries were purged.
    fn read(
        &self,
        after: Option<EntryId>,
        up_to: EntryId,
        max_bytes: usize,
    ) -> Result<Vec<(EntryId, Bytes)>, ReplicationError>;

    /// Entries of the log from this index up to another one, which is committed: at least one, and about
    /// `max_bytes`. None when the log begins later. Unlike with [`Replication::read`], before the last checkpoint
    /// there may be batches that were not taken: their records do not follow those before them.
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

    /// State as of this entry is durable in the state store: the log before it may go, but for what readers need
    /// from the entry with the index `needed` on.
    ///
    /// # Errors
    /// When the replica has stopped.
    fn checkpointed(
        &self,
        entry: EntryId,
        needed: u64,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// What has to be stored with a checkpoint as of this entry, besides the state.
    fn checkpoint_meta(&self, entry: EntryId) -> Vec<u8>;

    /// Hands leadership to another node; returns when that node leads.
    ///
    /// # Errors
    /// When this replica does not lead, the other is no voter or too far behind, or the replica has
    /// stopped. Leadership stays here then, or goes to whoever is elected.
    fn transfer_leader(
        &self,
        node_id: u64,
    ) -> impl Future<Output = Result<(), ReplicationError>> + Send;

    /// Ends the replica; appends under way are finished or dropped.
    fn shutdown(&self) -> impl Future<Output = ()> + Send;
}
