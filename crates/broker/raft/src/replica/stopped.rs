//! Reads the log of a stopped replica.

use std::io;

use bytes::Bytes;
use skep_protocol::EntryId;
use skep_storage::StreamHandle;

use crate::limits;
use crate::replica::hard_state::{HardState, HardStateStore};
use crate::replica::{batch_of, types};

/// A replica's entries, committed or not.
pub struct StoppedLog {
    stream: StreamHandle,
    hard: HardState,
}

impl StoppedLog {
    /// Opens the log in a journal stream; fails if its hard state is damaged.
    pub fn open(stream: StreamHandle) -> io::Result<Self> {
        Ok(Self { hard: HardStateStore::open(stream.clone())?.read(), stream })
    }

    /// Whether it is still recovering from a disk loss, and may lack entries that it acknowledged.
    pub fn is_recovering(&self) -> bool {
        self.hard.recovering
    }

    /// The index of the first entry that is not purged.
    pub fn first_index(&self) -> u64 {
        self.stream.first_index().max(self.hard.purged.map_or(0, |it| it.index() + 1))
    }

    /// The last entry; fails if it cannot be read.
    pub fn last(&self) -> io::Result<Option<EntryId>> {
        let Some(index) = self.stream.last_index() else { return Ok(None) };
        Ok(self.read(index)?.first().map(|(id, _)| *id))
    }

    /// Some entries from this index on; none at the end.
    pub fn read(&self, from: u64) -> io::Result<Vec<(EntryId, Bytes)>> {
        let end = self.stream.next_index();
        if from >= end {
            return Ok(Vec::new());
        }
        let read =
            self.stream.read(from, end, limits::BACKUP_READ_BYTES).map_err(io::Error::other)?;
        read.into_iter().map(|(index, bytes)| types::decode(index, bytes).map(batch_of)).collect()
    }
}
