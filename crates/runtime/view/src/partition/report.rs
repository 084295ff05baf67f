//! The status of a partition's view, for operators.

use std::time::Duration;

use skep_protocol::PartitionId;

/// The status of one partition's view on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The partition.
    pub partition: PartitionId,
    /// Whether it can be searched.
    pub phase: Phase,
    /// Its lag and size.
    pub progress: Progress,
}

/// Whether a view can be searched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Up to this position.
    Searchable(u64),
    /// It waits for the database of another replica, or is rebuilt from the state of the partition.
    Seeding,
    /// It has stopped, for this reason.
    Stopped(String),
}

/// The lag and size of a view, at most about a second old.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Records that are committed and not read yet.
    pub behind_records: u64,
    /// How long ago the oldest of them was committed.
    pub behind: Duration,
    /// Instances that ended before this time may be missing; epoch milliseconds.
    pub since_ms: Option<i64>,
    /// Bytes of its files.
    pub bytes: u64,
    /// It has a gap, or has deleted instances early to free space.
    pub is_incomplete: bool,
}
