//! Limits of a server process, with unit and reason.

use std::time::Duration;

/// Maximum worker threads of the server's runtime. They only serve connections: partitions have their own threads.
pub(crate) const SERVER_THREADS_MAX: usize = 8;

/// The view's caches together take at most the cgroup's memory limit divided by this: unbounded, they grow by 32 MB
/// with every partition.
pub(crate) const VIEW_CACHE_SHARE: u64 = 8;

/// Pause before a failed initialization of identity data is repeated: its cause needs an operator.
pub(crate) const IDENTITY_RETRY_PAUSE: Duration = Duration::from_secs(5);

/// How long the start of a single broker waits for its identity data, so that the first login works.
pub(crate) const IDENTITY_START_WAIT: Duration = Duration::from_secs(30);

/// File descriptor limit below which a server warns: every client, partition and peer needs some, and most systems
/// allow half a million.
pub(crate) const DESCRIPTORS_FEW: u64 = 1_024;
