//! How the view of a partition is, for operators.

use std::time::Duration;

use skep_protocol::PartitionId;

/// What can be said of the view of one partition on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The partition.
    pub partition: PartitionId,
    /// Whether it can be searched.
    pub phase: Phase,
    /// How far it is.
    pub progress: Progress,
}

/// Whether a view can be searched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Up to this position.
    Searchable(u64),
    /// It waits for the database of another replica, or is rebuilt from the state of the partition.
    Seeding,
    /// It does not go on, for this reason.
    Stopped(String),
}

/// How far a view is, as of about a second ago.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Records that are committed and not read yet.
    pub behind_records: u64,
    /// How long ago the oldest of them was committed.
    pub behind: Duration,
    /// What ended before this time is not known, or not all of it; epoch milliseconds.
    pub since_ms: Option<i64>,
    /// Bytes of its files.
    pub bytes: u64,
    /// It has a gap, or has deleted instances early to free space.
    pub is_incomplete: bool,
}
