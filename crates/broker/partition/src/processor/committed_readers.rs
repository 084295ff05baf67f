//! The committed positions of exporters. A leader's state is ahead of them by the rounds in flight.

use skep_protocol::ReaderRecord;
use skep_raft::Replication;
use tokio::sync::oneshot;

use crate::processor::event_loop::Partition;
use crate::state::{Processed, StateMachine};

/// Positions that were read from the state, and wait for its commit.
pub(super) struct PendingReaders {
    as_of: Processed,
    rows: Vec<ReaderRecord>,
    reply: oneshot::Sender<Vec<ReaderRecord>>,
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    pub(super) fn request_readers(&mut self, reply: oneshot::Sender<Vec<ReaderRecord>>) {
        let (as_of, rows) = (self.engine.last_position(), self.engine.readers());
        self.pending_readers = Some(PendingReaders { as_of, rows, reply });
    }

    /// Replies once the positions are committed. If their state is about to be discarded, drops the request; the caller
    /// retries.
    pub(super) fn answer_readers(&mut self) {
        let (is_stale, committed) = (self.needs_rebuild, self.applied.position);
        let due = self.pending_readers.take_if(|it| is_stale || committed.covers(it.as_of));
        if let Some(pending) = due.filter(|_| !is_stale) {
            let _ = pending.reply.send(pending.rows);
        }
    }
}
