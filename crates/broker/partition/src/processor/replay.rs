//! Replays committed entries of other leaders and earlier processes, and rebuilds the engine.

use bytes::Bytes;
use skep_protocol::EntryId;
use skep_protocol::codec::Lender;
use skep_raft::Replication;
use skep_raft::limits::REPLAY_READ_BYTES;

use crate::processor::event_loop::{Applied, Partition, Step};
use crate::processor::failure::ReplicaFailure;
use crate::state::{Committed, StateMachine};

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Applies a committed entry that this engine did not produce. On a leader these are Raft's own entries, such as
    /// membership changes, and the engine may be ahead of them.
    pub(super) fn replay(&mut self, entry: EntryId, batch: Bytes) -> Step {
        let bytes = batch.len();
        if bytes > 0 {
            assert!(self.in_flight.is_empty(), "{entry:?} is replayed onto uncommitted rounds");
            self.replay_batch(entry, batch)?;
            self.assert_at_committed();
            self.nothing_due_at_ms = None;
        } else if self.leading == Some(entry.term) {
            skep_env::simulation::probe("membership.committed", self.parts.id, entry.index);
        }
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("uncommitted rounds count as committed") {
            self.applied.position = Committed::by_mistake(self.engine.last_position());
        }
        self.applied.entry = Some(entry);
        self.parts.status.set_position(self.applied.position);
        if self.applied.position.is_at(self.engine.last_position()) {
            self.parts.status.set_backup_checkpoint(self.engine.last_checkpoint());
        }
        self.checkpoints.committed(entry, self.applied.position, bytes);
        Ok(())
    }

    fn replay_batch(&mut self, entry: EntryId, batch: Bytes) -> Step {
        let refused = |error: &dyn std::fmt::Display| ReplicaFailure::Entry {
            index: entry.index,
            reason: error.to_string(),
        };
        // Each record is applied while it is in the CPU's cache. Either error stops the replica.
        let mut records = Lender::of(batch);
        let (mut count, mut last_position, mut decoded) = (0, 0, Ok(()));
        let replayed = self.engine.replay(|apply| {
            while let Ok(Some(record)) = records.next_record().map_err(|error| decoded = Err(error))
            {
                (count, last_position) = (count + 1, record.position);
                apply(record)?;
            }
            Ok(())
        });
        if let Err(error) = replayed {
            self.parts.status.set_broken(entry.index, error.to_string());
            return Err(refused(&error).into());
        }
        decoded.map_err(|error| refused(&error))?;
        self.metrics.replayed.increment(count);
        self.applied.position = self.applied.position.after_records(last_position);
        Ok(())
    }

    /// Rebuilds the engine from the last checkpoint and the committed log, which discards its uncommitted state. Does
    /// nothing while a checkpoint is being written; the event loop retries.
    pub(super) fn rebuild(&mut self) -> Step {
        if self.checkpoints.is_writing() {
            return Ok(());
        }
        self.checkpoints.discard_frozen();
        self.engine_generation = (self.parts.checkpoints.generation)();
        self.engine = (self.parts.factory)()?;
        self.nothing_due_at_ms = None;
        self.incidents_counted = false;
        self.applied.position = Committed::stored(&self.engine);
        let mut after = self.checkpoints.last();
        let up_to = self.applied.entry;
        while let Some(up_to) = up_to.filter(|up_to| after < Some(*up_to)) {
            let entries =
                self.parts.replication.read(after, up_to, skep_env::knob!(REPLAY_READ_BYTES))?;
            if entries.is_empty() {
                return Err(ReplicaFailure::LogEnds(up_to.index).into());
            }
            for (entry, batch) in entries {
                after = Some(entry);
                if !batch.is_empty() {
                    self.replay_batch(entry, batch)?;
                }
            }
        }
        self.assert_at_committed();
        self.parts.feeds.stored(self.checkpoints.last(), Committed::stored(&self.engine));
        // After a snapshot of an idle partition, no entry follows that would publish it.
        self.parts.status.set_position(self.applied.position);
        self.needs_rebuild = false;
        Ok(())
    }

    /// Handles the installation of a snapshot from the leader.
    pub(super) fn state_replaced(&mut self, entry: EntryId) {
        skep_env::simulation::probe("snapshot.installed", self.parts.id, entry.index);
        self.checkpoints.snapshot_installed(entry);
        self.applied = Applied { entry: Some(entry), position: Committed::default() };
        self.needs_rebuild = true;
    }
}
