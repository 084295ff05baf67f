//! Checkpoints: changed rows are written to the state store in the background, then the log is compacted.
//!
//! A checkpoint is frozen at the end of a round. It is written when that round is committed and
//! flushed locally, not before: the store must never hold what the log may still lose (ADR 5).

use std::sync::Arc;

use skep_protocol::EntryId;
use skep_raft::Replication;

use crate::handle::{CheckpointError, Inbox};
use crate::limits;
use crate::metrics::seconds;
use crate::processor::event_loop::{Partition, Step};
use crate::state::{Checkpoint, CheckpointedPositions, Committed, StateChanges, StateMachine};

/// The triggers of checkpoints, and the callbacks that write them.
pub struct CheckpointSettings {
    /// A checkpoint is due after this many bytes of log.
    pub log_bytes: u64,
    /// A checkpoint is due after this many microseconds, if the state has changed.
    pub interval_us: u64,
    /// Returns the store's generation; see [`crate::state::Store::generation`].
    pub generation: Box<dyn Fn() -> u64 + Send>,
    /// Enqueues a write without blocking. [`crate::handle::ControlMessage::CheckpointDone`] reports the result.
    pub write: Box<dyn Fn(CheckpointJob) + Send>,
    /// Drops written changes on another thread, because freeing a million rows takes a second.
    pub release: Box<dyn Fn(Arc<dyn StateChanges>) + Send>,
}

/// A checkpoint to write.
pub struct CheckpointJob {
    /// Its content.
    pub checkpoint: Checkpoint,
    /// Receives the result.
    pub inbox: Arc<Inbox>,
}

enum State {
    Idle,
    /// The changes are frozen. `at` is set when their last round is committed.
    Frozen {
        changes: Arc<dyn StateChanges>,
        at: Option<(EntryId, Committed)>,
        positions: CheckpointedPositions,
        log_bytes: u64,
    },
    Writing {
        changes: Arc<dyn StateChanges>,
        entry: EntryId,
        position: Committed,
        /// The first log entry that a reader still needs.
        needed: u64,
        log_bytes: u64,
        started_us: u64,
    },
    /// A snapshot was installed during a write. Its result is still awaited, or it would count for the next checkpoint.
    Superseded,
    /// The write failed, and is retried after a pause.
    Failed {
        at_us: u64,
    },
}

/// The checkpoints of one partition.
pub(super) struct Checkpoints {
    state: State,
    /// The last entry of the last stored checkpoint.
    last: Option<EntryId>,
    last_us: u64,
    /// Bytes of log since the last checkpoint was frozen.
    log_bytes: u64,
    /// The size of the last frozen changes.
    frozen_bytes: usize,
    /// The last write failed.
    has_failed: bool,
    /// The arguments of the last compaction between checkpoints: the checkpoint's entry and the first needed index.
    purged: Option<(EntryId, u64)>,
    /// When an idle partition last looked for log to compact.
    idle_purge_us: u64,
    /// An erasure needs the entries before this index compacted, even if an absent replica lacks them.
    erased_before: u64,
}

/// Pause after a checkpoint that failed, in microseconds.
const RETRY_PAUSE_US: u64 = 1_000_000;

/// Pause between two checkpoints while disk space is low, in microseconds: each may free some, but costs flushes.
const LOW_SPACE_PAUSE_US: u64 = 200_000;

impl Checkpoints {
    pub(super) fn new(last: Option<EntryId>, now_us: u64) -> Self {
        Self {
            state: State::Idle,
            last,
            last_us: now_us,
            log_bytes: 0,
            frozen_bytes: 0,
            has_failed: false,
            purged: None,
            idle_purge_us: now_us,
            erased_before: 0,
        }
    }

    /// Records a committed entry. A frozen checkpoint becomes writable when the commit reaches its position.
    pub(super) fn committed(&mut self, committed: EntryId, position: Committed, bytes: usize) {
        self.log_bytes += bytes as u64;
        if let State::Frozen { changes, at: at @ None, .. } = &mut self.state
            && position.is_at(changes.position())
        {
            *at = Some((committed, position));
        }
    }

    /// Bytes of frozen state that the store does not have yet.
    pub(super) fn unwritten_bytes(&self) -> usize {
        match self.state {
            State::Frozen { .. } | State::Writing { .. } | State::Superseded => self.frozen_bytes,
            State::Idle | State::Failed { .. } => 0,
        }
    }

    pub(super) fn last(&self) -> Option<EntryId> {
        self.last
    }

    pub(super) fn is_writing(&self) -> bool {
        matches!(self.state, State::Writing { .. } | State::Superseded)
    }

    /// Whether a committed checkpoint has not been passed to the writer yet.
    pub(super) fn is_waiting(&self) -> bool {
        matches!(self.state, State::Frozen { at: Some(_), .. })
    }

    /// Discards the frozen changes, because the engine is being rebuilt.
    pub(super) fn discard_frozen(&mut self) {
        self.state = State::Idle;
    }

    /// Records that a snapshot as of this entry was installed.
    pub(super) fn snapshot_installed(&mut self, entry: EntryId) {
        self.state = if self.is_writing() { State::Superseded } else { State::Idle };
        self.last = Some(entry);
        self.log_bytes = 0;
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Freezes a checkpoint when one is due, and passes it to the writer when its last round is committed and flushed.
    pub(super) async fn advance_checkpoint(&mut self) -> Step {
        if self.needs_rebuild {
            return Ok(());
        }
        let now_us = self.parts.clock.monotonic_us();
        self.advance_captures(now_us);
        if let State::Failed { at_us } = self.checkpoints.state
            && now_us.saturating_sub(at_us) >= RETRY_PAUSE_US
        {
            self.checkpoints.state = State::Idle;
        }
        if matches!(self.checkpoints.state, State::Idle) && self.is_checkpoint_due(now_us) {
            self.begin_checkpoint(now_us);
        }
        if self.captures.blocks_checkpoints() {
            return Ok(());
        }
        match std::mem::replace(&mut self.checkpoints.state, State::Idle) {
            State::Frozen { changes, at: Some(at), positions, log_bytes }
                if self.parts.replication.is_flushed(at.0) =>
            {
                self.write_checkpoint(changes, at, positions, log_bytes, now_us);
            }
            // The flush may need the space that compaction frees.
            frozen @ State::Frozen { .. } if self.stalled.is_some() => {
                self.checkpoints.state = frozen;
                self.purge_behind_readers(u64::MAX).await?
            }
            State::Idle if self.is_space_low() || self.is_idle_purge_due(now_us) => {
                self.purge_behind_readers(u64::MAX).await?
            }
            other => self.checkpoints.state = other,
        }
        Ok(())
    }

    /// True once in every checkpoint interval without a checkpoint.
    fn is_idle_purge_due(&mut self, now_us: u64) -> bool {
        let since_us = self.checkpoints.last_us.max(self.checkpoints.idle_purge_us);
        let is_due = now_us.saturating_sub(since_us) >= self.parts.checkpoints.interval_us;
        if is_due {
            self.checkpoints.idle_purge_us = now_us;
        }
        is_due
    }

    /// Compacts the log that readers have acknowledged since the last checkpoint. While the partition is idle or rejects
    /// new work no further checkpoint would do that, and its log would pin the journal of all partitions. The entries from
    /// `end` on stay.
    async fn purge_behind_readers(&mut self, end: u64) -> Step {
        let is_stored = self.in_flight.is_empty() && self.is_checkpointed();
        let Some(entry) = self.checkpoints.last.filter(|_| is_stored) else { return Ok(()) };
        let needed = self.parts.feeds.for_checkpoint(|| self.engine.readers()).needed.min(end);
        let needed = self.with_absent_replicas(needed);
        if self.checkpoints.purged.replace((entry, needed)) != Some((entry, needed)) {
            self.parts.replication.checkpointed(entry, needed).await?;
        }
        Ok(())
    }

    /// Lowers the first needed entry for replicas that are absent or slow, so that they need no snapshot.
    fn with_absent_replicas(&self, needed: u64) -> u64 {
        if self.is_space_low() || self.stalled.is_some() {
            return needed;
        }
        let checkpoints = skep_env::knob!(limits::RETAINED_CHECKPOINTS_MAX);
        let bytes_max = self.parts.checkpoints.log_bytes.saturating_mul(checkpoints);
        let first = self.parts.feeds.needed_by_replicas(self.checkpoints.erased_before, bytes_max);
        first.map_or(needed, |first| first.min(needed))
    }

    /// See [`crate::handle::ControlMessage::CheckpointEnd`].
    pub(super) fn checkpoint_end(&self, position: u64) -> Option<u64> {
        if self.needs_rebuild || Committed::stored(&self.engine).get() < position {
            self.parts.status.request_checkpoint();
            return None;
        }
        Some(self.checkpoints.last.map_or(0, |it| it.index + 1))
    }

    /// See [`crate::handle::ControlMessage::Compact`]. Replication keeps the log after the last checkpoint but one, so a
    /// busy partition takes another, and an idle one reports its last again.
    pub(super) async fn compact(&mut self, end: u64) -> Step {
        self.checkpoints.erased_before = self.checkpoints.erased_before.max(end);
        if self.needs_rebuild {
            return Ok(());
        }
        if !self.in_flight.is_empty() || !self.is_checkpointed() {
            self.parts.status.request_checkpoint();
            return Ok(());
        }
        self.checkpoints.purged = None;
        self.purge_behind_readers(end).await
    }

    fn is_checkpoint_due(&self, now_us: u64) -> bool {
        let settings = &self.parts.checkpoints;
        let since_us = now_us.saturating_sub(self.checkpoints.last_us);
        let has_changes = self.applied.position > Committed::stored(&self.engine);
        self.checkpoints.log_bytes >= settings.log_bytes
            || self.engine.dirty_bytes() >= self.parts.memory.dirty_bytes()
            || (has_changes && since_us >= settings.interval_us)
            || (has_changes && self.parts.status.is_checkpoint_requested())
            || (has_changes && self.checkpoints.has_failed)
            || (has_changes && self.is_space_low() && since_us >= LOW_SPACE_PAUSE_US)
            || (has_changes && self.is_stopping() && self.in_flight.is_empty())
    }

    fn begin_checkpoint(&mut self, now_us: u64) {
        self.parts.status.checkpoint_begun();
        self.checkpoints.last_us = now_us;
        self.checkpoints.has_failed = false;
        self.checkpoints.frozen_bytes = self.engine.dirty_bytes();
        let Some(changes) = self.engine.begin_checkpoint() else {
            self.checkpoints.log_bytes = 0;
            return;
        };
        let position = Some(self.applied.position).filter(|it| it.is_at(changes.position()));
        let at = self.applied.entry.zip(position);
        // These positions may be uncommitted now, but the checkpoint is only written after their commit.
        let positions = self.parts.feeds.for_checkpoint(|| self.engine.readers());
        let log_bytes = std::mem::take(&mut self.checkpoints.log_bytes);
        self.checkpoints.state = State::Frozen { changes, at, positions, log_bytes };
    }

    fn write_checkpoint(
        &mut self,
        changes: Arc<dyn StateChanges>,
        (entry, position): (EntryId, Committed),
        positions: CheckpointedPositions,
        log_bytes: u64,
        now_us: u64,
    ) {
        assert!(
            position.is_at(changes.position()),
            "the checkpoint at {position:?} has uncommitted changes"
        );
        let (last, applied) = (self.checkpoints.last, self.applied.entry);
        assert!(
            last <= Some(entry) && Some(entry) <= applied,
            "the checkpoint at {entry:?} is not between the last one at {last:?} and the applied {applied:?}"
        );
        let needed = positions.needed;
        let checkpoint = Checkpoint {
            changes: changes.clone(),
            entry,
            replication_meta: self.parts.replication.checkpoint_meta(entry),
            generation: self.engine_generation,
            positions,
        };
        (self.parts.checkpoints.write)(CheckpointJob {
            checkpoint,
            inbox: self.parts.inbox.clone(),
        });
        self.checkpoints.state =
            State::Writing { changes, entry, position, needed, log_bytes, started_us: now_us };
    }

    /// Handles the result of a checkpoint write. On success, compacts the log.
    pub(super) async fn checkpoint_done(&mut self, result: Result<(), CheckpointError>) -> Step {
        let now_us = self.parts.clock.monotonic_us();
        let state = std::mem::replace(&mut self.checkpoints.state, State::Idle);
        let State::Writing { changes, entry, position, needed, log_bytes, started_us } = state
        else {
            if !matches!(state, State::Superseded) {
                self.checkpoints.state = state;
            }
            return Ok(());
        };
        if let Err(error) = result {
            tracing::warn!(partition = self.parts.id, reason = %error, "a checkpoint failed");
            self.metrics.checkpoint_failures.increment(1);
            self.checkpoints.state = State::Failed { at_us: now_us };
            self.checkpoints.log_bytes += log_bytes;
            self.checkpoints.has_failed = true;
            drop(changes);
            if !self.needs_rebuild {
                self.engine.abandon_checkpoint();
            }
            return Ok(());
        }
        self.activity += 1;
        self.metrics.checkpoints.increment(1);
        self.metrics.checkpoint_time.record(seconds(now_us.saturating_sub(started_us)));
        self.checkpoints.last = Some(entry);
        skep_env::simulation::probe("checkpoint.stored", self.parts.id, entry.index);
        if !self.needs_rebuild {
            self.engine.end_checkpoint()?;
        }
        self.parts.feeds.stored(Some(entry), position);
        (self.parts.checkpoints.release)(changes);
        self.parts.replication.checkpointed(entry, self.with_absent_replicas(needed)).await?;
        Ok(())
    }

    /// Whether the store has all committed state, or a write has failed and there is no point in waiting.
    pub(super) fn is_checkpointed(&self) -> bool {
        match self.checkpoints.state {
            State::Idle => self.applied.position <= Committed::stored(&self.engine),
            State::Frozen { .. } => self.stalled.is_some(),
            State::Writing { .. } | State::Superseded => false,
            State::Failed { .. } => true,
        }
    }
}
