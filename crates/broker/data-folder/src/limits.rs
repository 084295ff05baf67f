//! Limits, each with its unit and its reason.

/// A disk with less free space gets small segments, in bytes: the log keeps two of them at all times.
pub const SMALL_DISK_BYTES: u64 = 1024 * 1024 * 1024;

/// Largest segment of a journal in memory or on a small disk, in bytes. Two are preallocated, and the largest entry is
/// half of one, which has to hold the largest output of a command.
pub const SMALL_SEGMENT_BYTES: u32 = 32 * 1024 * 1024;

/// The state caches get the node's memory divided by this.
pub(crate) const STATE_CACHE_SHARE: usize = 16;

/// Smallest state cache of a partition, in bytes: the inner nodes for some hundred thousand rows.
pub(crate) const STATE_CACHE_BYTES_MIN: usize = 1024 * 1024;
