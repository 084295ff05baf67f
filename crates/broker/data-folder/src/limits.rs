//! Limits, each with its unit and its reason.

/// A disk with less free space gets small segments, in bytes: the log keeps two of them at all times.
pub const SMALL_DISK_BYTES: u64 = 1024 * 1024 * 1024;

/// Largest segment of a journal that lies in memory or on a small disk, in bytes: two of them are reserved,
/// and the largest entry is half of one, which has to hold the largest outcome of a command.
pub const SMALL_SEGMENT_BYTES: u32 = 32 * 1024 * 1024;

/// The part of a node's memory that keeps what was read of stored state lately: one in so many.
pub(crate) const STATE_CACHE_SHARE: usize = 16;

/// Least memory for what was read lately of the state of one partition, in bytes: the way to some hundred thousand rows.
pub(crate) const STATE_CACHE_BYTES_MIN: usize = 1024 * 1024;
