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

/// How long a shutdown waits for the last spans: a collector that hangs must not use up a pod's grace period.
pub(crate) const TRACE_FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

/// First pause before a failed trace export is retried. It doubles, so the default timeout allows six attempts.
pub(crate) const TRACE_RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Shortest time between two warnings about dropped spans: an outage of the collector can last for days.
pub(crate) const TRACE_WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Silence during a gRPC export after which the collector is pinged, so that a dead connection is replaced.
pub(crate) const TRACE_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(30);

/// Characters of a collector's reason for rejecting spans that are logged: enough for a sentence or two.
pub(crate) const TRACE_REASON_CHARS: usize = 300;

/// File descriptor limit below which a server warns: every client, partition and peer needs some, and most systems
/// allow half a million.
pub(crate) const DESCRIPTORS_FEW: u64 = 1_024;

/// Threads of the embedded connectors. They mostly wait; the second keeps one large response from delaying all calls.
pub(crate) const CONNECTOR_THREADS: usize = 2;

/// Interval at which a node looks for a rise of its cluster's protection. Only the log waits for it: requests check it
/// themselves.
pub(crate) const PROTECTION_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Shortest time between two identical ERROR lines: a retry loop then writes 1 440 lines a day.
pub(crate) const ERROR_REPEAT_INTERVAL: Duration = Duration::from_secs(60);

/// Distinct ERROR lines that are remembered for that time: some tens of KB. Further ones are not rate-limited.
pub(crate) const ERRORS_REMEMBERED_MAX: usize = 1_024;
