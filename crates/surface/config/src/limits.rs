//! Limits of settings, with unit and reason.

/// Maximum number of different retention periods in overrides: each adds a scan of the finished instances.
pub(crate) const HISTORY_PERIODS_MAX: usize = 50;

/// Shortest `identity-max-age`: several polls, so that a gateway outlasts an election.
pub(crate) const IDENTITY_MAX_AGE_MIN: std::time::Duration = std::time::Duration::from_secs(2);

/// Minimum memory budget of a broker, bytes: below it every checkpoint would be forced.
pub(crate) const MEMORY_BYTES_MIN: usize = 64 * 1024 * 1024;

/// The default memory budget is at most the cgroup's limit divided by this: a checkpoint in progress holds the budget
/// a second time, and the view, requests in flight and the page cache need the rest.
pub(crate) const MEMORY_LIMIT_SHARE: u64 = 4;

/// Maximum number of partitions at startup: each is a thread with its own log stream.
pub(crate) const PARTITIONS_MAX: u32 = 256;

/// Largest span queue, spans: at about a kilobyte each, a larger one could exhaust the memory while a collector is down.
pub(crate) const TRACE_QUEUE_SPANS_MAX: u64 = 1 << 20;

/// Longest timeout or batch delay of the trace export, milliseconds: a day. More is a mistake in the unit.
pub(crate) const TRACE_MILLISECONDS_MAX: u64 = 86_400_000;

/// Minimum length of the chaos token, bytes: a shorter one could be guessed.
pub(crate) const CHAOS_TOKEN_BYTES_MIN: usize = 16;

/// Maximum edit distance of a suggested name, characters: beyond it, unrelated names match.
pub(crate) const SUGGESTION_DISTANCE_MAX: usize = 2;

/// Timeout of a small request to the document store, for which a client waits. Transfers get 20 times as long.
pub(crate) const DOCUMENT_STORE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(6);
