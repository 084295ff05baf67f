//! Limits of settings, with unit and reason.

/// Processes whose history is kept longer or shorter than that of others: each is one more look at what has ended.
pub(crate) const HISTORY_PROCESSES_MAX: usize = 50;

/// Least memory for the state of a server, bytes: below it every checkpoint would be forced.
pub(crate) const MEMORY_BYTES_MIN: usize = 64 * 1024 * 1024;

/// Most partitions of one server: each is a thread with a log stream of its own, and a machine
/// with more cores than this takes several servers.
pub(crate) const PARTITIONS_MAX: u32 = 256;
