//! History and export backlog status of a replica, for readiness, health and cluster changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_storage::StreamHandle;

use crate::feed::log::CommittedLog;

/// Whether a replica holds the log after the committed positions of its exporters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BacklogState {
    /// It has all of that log that any replica has.
    Complete,
    /// It is being checked or copied.
    Fetching,
    /// Only these brokers may have the rest, and they do not respond.
    Unreachable(Vec<u32>),
    /// It cannot be stored, for this reason.
    Failed(String),
}

/// Records that no replica has, and that an exporter had not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LostRecords {
    /// The position before the first lost record.
    pub after: u64,
    /// The backup that this partition was restored from lacked them.
    pub is_before_restore: bool,
}

/// Shared by the readers of one replica and its node.
pub struct FeedStatus {
    log: Arc<CommittedLog>,
    stream: StreamHandle,
    /// The last result of the backfill, and [`CommittedLog::begins`] at that time. `None` without exporters.
    backlog: Mutex<Option<(BacklogState, u64)>>,
    /// The last loss of each reader since the start.
    lost: Mutex<BTreeMap<String, LostRecords>>,
}

impl FeedStatus {
    pub(super) fn new(log: Arc<CommittedLog>, stream: StreamHandle) -> Self {
        Self { log, stream, backlog: Mutex::default(), lost: Mutex::default() }
    }

    /// The first entry that the local log has.
    pub fn log_start(&self) -> u64 {
        self.log.begins().max(self.stream.first_index())
    }

    /// Whether a snapshot has replaced the log since the start.
    pub fn has_installed_snapshot(&self) -> bool {
        self.log.begins() > 0
    }

    /// Whether the replica has the log that exporters still need.
    pub fn backlog(&self) -> BacklogState {
        match self.backlog.lock().clone() {
            None => BacklogState::Complete,
            Some((state, begins)) if begins == self.log.begins() => state,
            // A snapshot has replaced the log since.
            Some(_) => BacklogState::Fetching,
        }
    }

    pub(super) fn set_backlog(&self, state: BacklogState, begins: u64) {
        *self.backlog.lock() = Some((state, begins));
    }

    /// The last loss of each reader since the start.
    pub fn lost(&self) -> BTreeMap<String, LostRecords> {
        self.lost.lock().clone()
    }

    pub(super) fn report_lost(&self, reader: &str, lost: LostRecords) {
        self.lost.lock().insert(reader.to_owned(), lost);
    }
}
