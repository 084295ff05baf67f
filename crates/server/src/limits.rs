//! Limits of a server process, with unit and reason.

/// Maximum worker threads of the server's runtime. They only serve connections: partitions have their own threads.
pub(crate) const SERVER_THREADS_MAX: usize = 8;

/// File descriptor limit below which a server warns: every client, partition and peer needs some, and most systems
/// allow half a million.
pub(crate) const DESCRIPTORS_FEW: u64 = 1_024;
