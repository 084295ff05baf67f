//! Captures a partition's part of a backup, and retains its log until it is copied.
//!
//! A part is the state of the last stored checkpoint and the log from there to CHECKPOINT CREATED. From the commit of
//! that record until the log is copied, no checkpoint is written and the log is not compacted. The copy runs on another
//! thread, and processing continues.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use skep_broker_api::BackupId;
use skep_protocol::{EntryId, PartitionId};
use skep_raft::{Replication, ReplicationError};
use skep_storage::{StateError, StateView};

use crate::feed::Backlog;
use crate::handle::{Inbox, PartStep};
use crate::limits;
use crate::processor::event_loop::Partition;
use crate::state::StateMachine;

/// Writes the parts of backups for one replica.
pub trait PartWriter: Send {
    /// The broker, for messages.
    fn node_id(&self) -> u32;

    /// Whether a backup may need files at this checkpoint.
    fn is_wanted(&self, checkpoint: u64) -> bool;

    /// Opens the state as of the last stored checkpoint.
    ///
    /// # Errors
    /// When the state store cannot be read.
    fn open_state(&self) -> Result<Box<dyn StateView + Send>, StateError>;

    /// Writes a part or its failure on another thread, and reports each [`PartStep`] to `inbox`.
    fn write(
        &self,
        inbox: &Arc<Inbox>,
        partition: PartitionId,
        wanted: PartRequest,
        captured: Result<CapturedPart, PartFailure>,
    );
}

/// A request for a partition's part of a backup.
#[derive(Clone, Copy, Debug)]
pub struct PartRequest {
    /// The checkpoint id.
    pub id: BackupId,
    /// Position of CHECKPOINT CREATED.
    pub(crate) position: u64,
    /// The backup checkpoint already existed, and this is a retry.
    pub is_repeated: bool,
}

/// The backup parts that a partition is writing or has to write.
#[derive(Default)]
pub(super) struct Captures {
    /// The pending requests, each with the last entry to copy.
    wanted: VecDeque<(PartRequest, EntryId)>,
    /// The part whose log is being copied, and the start of that in monotonic microseconds.
    copying: Option<(BackupId, u64)>,
    running: BTreeSet<BackupId>,
}

impl Captures {
    /// Whether checkpoints and log compaction must wait.
    pub(super) fn blocks_checkpoints(&self) -> bool {
        self.copying.is_some() || !self.wanted.is_empty()
    }

    pub(super) fn step(&mut self, step: PartStep) {
        match step {
            PartStep::LogCopied(id) => _ = self.copying.take_if(|(copied, _)| *copied == id),
            PartStep::Ended(id) => _ = self.running.remove(&id),
        }
    }

    /// Abandons the pending parts, because the partition is stopping.
    pub(super) fn abandon(&mut self) {
        self.wanted.clear();
        self.copying = None;
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Queues a part after its CHECKPOINT CREATED is committed, or when the request is retried.
    pub(super) fn request_part(&mut self, wanted: PartRequest) {
        let is_wanted = self.parts.backup.as_ref().is_some_and(|it| it.is_wanted(wanted.id));
        let Some(up_to) = self.applied.entry.filter(|_| is_wanted) else { return };
        let full = self.captures.wanted.len() >= limits::BACKUP_CAPTURES_MAX;
        // If the queue is full, the backup driver retries.
        if !full && self.captures.running.insert(wanted.id) {
            self.parts.status.set_backup_started(wanted.id);
            self.captures.wanted.push_back((wanted, up_to));
        }
    }

    /// Starts the next pending part, once no checkpoint is being written and no other part is copying its log.
    pub(super) fn advance_captures(&mut self, now_us: u64) {
        if self.is_stopping() {
            return self.captures.abandon();
        }
        if let Some((id, since_us)) = self.captures.copying {
            if now_us.saturating_sub(since_us) <= limits::BACKUP_HOLD_US_MAX {
                return;
            }
            tracing::warn!(
                partition = self.parts.id,
                backup = id,
                "the backup store is too slow: the log is no longer retained for the backup"
            );
            self.captures.copying = None;
        }
        if self.checkpoints.is_writing() {
            return;
        }
        let Some((wanted, up_to)) = self.captures.wanted.pop_front() else { return };
        let captured = self.capture(wanted, up_to);
        if captured.is_ok() {
            self.captures.copying = Some((wanted.id, now_us));
        }
        if let Some(writer) = &self.parts.backup {
            writer.write(&self.parts.inbox, self.parts.id, wanted, captured);
        }
    }

    fn capture(&self, wanted: PartRequest, up_to: EntryId) -> Result<CapturedPart, PartFailure> {
        let Some(writer) = &self.parts.backup else {
            return Err(PartFailure::new("this node has no backup store"));
        };
        let stored = self.engine.stored_position();
        if stored >= wanted.position {
            return Err(PartFailure::new(format!(
                "node {} became leader of the partition after the backup started, and its state \
                 is at position {stored}, past the backup's position {}; take another backup",
                writer.node_id(),
                wanted.position
            )));
        }
        let replication = self.parts.replication.clone();
        let checkpointed = (self.parts.factory)().map_err(PartFailure::new)?;
        Ok(CapturedPart {
            backlog: self.parts.feeds.backlog(&checkpointed.readers()),
            position: wanted.position,
            after: self.checkpoints.last(),
            up_to,
            view: writer.open_state().map_err(PartFailure::new)?,
            read: Box::new(move |after, up_to, bytes| replication.read(after, up_to, bytes)),
        })
    }
}

/// Reads committed entries. The arguments are the exclusive start, the inclusive end and a limit in bytes.
pub(crate) type ReadLog = Box<
    dyn Fn(Option<EntryId>, EntryId, usize) -> Result<Vec<(EntryId, Bytes)>, ReplicationError>
        + Send,
>;

/// The content of a part, captured while no checkpoint could change the store.
pub struct CapturedPart {
    /// Position of CHECKPOINT CREATED.
    pub position: u64,
    /// The last entry that `view` reflects.
    pub after: Option<EntryId>,
    /// The last entry to copy.
    pub up_to: EntryId,
    /// The state as of `after`.
    pub view: Box<dyn StateView + Send>,
    /// Reads the log between the two.
    pub read: ReadLog,
    /// The entries up to `after` that exporters have not sent yet.
    pub backlog: Option<Backlog>,
}

/// A node cannot write its part, which fails the backup. The node records the reason in the backup store for the
/// driver.
#[derive(Debug, serde::Serialize, serde::Deserialize, thiserror::Error)]
#[error("{reason}")]
pub struct PartFailure {
    /// Cause and remedy.
    pub reason: String,
}

impl PartFailure {
    /// A failure with this cause.
    pub fn new(reason: impl std::fmt::Display) -> Self {
        Self { reason: reason.to_string() }
    }
}
