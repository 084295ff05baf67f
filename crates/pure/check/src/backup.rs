//! Evidence about backups: requests, the statuses that nodes reported, and the result of restoring the completed ones.

use skep_protocol::PartitionId;

use crate::replay::Row;

/// A backup's status, as a node reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BackupSaid {
    /// It is being taken.
    InProgress,
    /// It can be restored.
    Completed,
    /// It cannot be restored, or was abandoned.
    Failed,
}

/// One status report for a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Said {
    /// When, simulated milliseconds.
    pub at_ms: u64,
    /// The reporting node.
    pub node: u32,
    /// The reported status.
    pub state: BackupSaid,
    /// Why it failed.
    pub reason: Option<String>,
}

/// A restored partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoredPart {
    /// The partition.
    pub partition: PartitionId,
    /// The position that it was restored up to.
    pub position: u64,
    /// The index of the last entry before the restore.
    pub entry_index: u64,
    /// The rows of its tables, sorted: table, key, value.
    pub rows: Vec<Row>,
}

/// A backup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Backup {
    /// Its id.
    pub id: u64,
    /// When it was requested, simulated milliseconds, if known.
    pub requested_ms: Option<u64>,
    /// The request was acknowledged.
    pub is_accepted: bool,
    /// Its status reports, in time order.
    pub said: Vec<Said>,
    /// The result of restoring it; only for backups reported as complete.
    pub restored: Option<Result<Vec<RestoredPart>, String>>,
}

impl Backup {
    /// Whether any node reported it as complete.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.said.iter().any(|said| said.state == BackupSaid::Completed)
    }
}

/// Backup counts by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct BackupCounts {
    /// Requested, counting each id once.
    pub asked: u64,
    /// Reported as complete.
    pub complete: u64,
    /// Accepted, and reported as failed.
    pub failed: u64,
}

impl BackupCounts {
    /// Counts these backups.
    #[must_use]
    pub fn of(backups: &[Backup]) -> Self {
        let mut counts = Self { asked: backups.len() as u64, ..Self::default() };
        for backup in backups {
            if backup.is_complete() {
                counts.complete += 1;
            } else if !backup.said.is_empty() {
                counts.failed += 1;
            }
        }
        counts
    }

    /// Adds those of another run.
    pub fn add(&mut self, other: Self) {
        self.asked += other.asked;
        self.complete += other.complete;
        self.failed += other.failed;
    }
}
