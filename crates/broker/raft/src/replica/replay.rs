//! Reads the batches between a checkpoint and a committed entry, on any thread, while the replica
//! runs.

use std::io;

use bytes::Bytes;
use openraft::EntryPayload;
use skep_protocol::EntryId;

use crate::limits;
use crate::replica::applied::Applied;
use crate::replica::log_storage::LogReader;
use crate::replica::{RaftReplication, types};

/// Skips the same batches as the state machine does.
pub struct LogReplay {
    reader: LogReader,
    applied: Applied,
    end: EntryId,
}

impl RaftReplication {
    /// The last committed entry that this replica has.
    pub fn last_applied(&self) -> Option<EntryId> {
        self.core.applied.lock().last.as_ref().map(types::entry_id)
    }

    /// The log after the checkpoint with this meta, up to and including `end`.
    pub fn replay(&self, checkpoint_meta: Option<&[u8]>, end: EntryId) -> io::Result<LogReplay> {
        let applied = Applied::load(checkpoint_meta)?;
        if applied.last.is_some_and(|last| last.index() > end.index) {
            return Err(io::Error::other(format!("the checkpoint is beyond entry {}", end.index)));
        }
        Ok(LogReplay { reader: self.reader.clone(), applied, end })
    }
}

impl LogReplay {
    /// `None` at the end. Fails when the log was purged, or does not lead to the expected entry.
    pub fn next_batches(&mut self) -> io::Result<Option<Vec<Bytes>>> {
        if self.applied.last == Some(types::log_id(self.end)) {
            return Ok(None);
        }
        let from = self.applied.last.map_or(0, |last| last.index() + 1);
        let entries = self.reader.read(from, self.end.index + 1, limits::REPLAY_READ_BYTES)?;
        if entries.is_empty() {
            return Err(io::Error::other(format!("the log lacks entry {}", self.end.index)));
        }
        let mut batches = Vec::new();
        for entry in entries {
            let id = types::entry_id(&entry.log_id);
            match entry.payload {
                EntryPayload::Normal(batch) => {
                    if self.applied.take_batch(id, &batch) && !batch.bytes.is_empty() {
                        batches.push(batch.bytes);
                    }
                }
                EntryPayload::Blank | EntryPayload::Membership(_) => self.applied.take_other(id),
            }
            self.applied.advance(entry.log_id);
        }
        Ok(Some(batches))
    }
}
