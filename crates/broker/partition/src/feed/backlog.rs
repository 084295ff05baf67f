//! The export backlog: the log before a checkpoint that leader-only readers still need. Backups include it.

use std::sync::Arc;

use skep_feed::{Entry, Place};
use skep_storage::StreamHandle;

use crate::feed::cursor::{OlderLog, ReadError, accepted_entries, log_start};

/// Reads the backlog from the slowest reader's position.
pub struct Backlog {
    pub(super) journal: Arc<dyn OlderLog>,
    /// The first entry that may be read from this replica's journal.
    pub(super) begins: u64,
    pub(super) stream: StreamHandle,
    pub(super) place: Place,
    /// The position of the checkpoint.
    pub(super) stored: Place,
}

impl Backlog {
    /// The next entries below `to_exclusive`; `None` at the end, or if no replica has them.
    pub async fn next(&mut self, to_exclusive: u64) -> Result<Option<Vec<Entry>>, ReadError> {
        // Entry 0 holds the first membership and no records.
        let from = self.place.next.max(1);
        if from >= to_exclusive {
            return Ok(None);
        }
        let mut read = self.journal.read(from, to_exclusive, self.begins, true).await?;
        // The checkpointed reader position lags the real one, so the log there may have gone with a removed replica.
        // Resume at the start of the local log, which may still be unexported.
        if read.is_none()
            && let Some(start) =
                log_start(&*self.journal, &self.stream, self.begins, self.place, self.stored)
                    .await?
        {
            self.place = start;
            read = self.journal.read(start.next, to_exclusive, self.begins, false).await?;
        }
        let Some(read) = read else { return Ok(None) };
        let entries = accepted_entries(self.place, read)?;
        self.place = entries.last().map_or(self.place, Entry::end);
        Ok(Some(entries))
    }
}
