//! Limits, each with its unit and its reason.

/// Retry interval for writes while the disk is full, in milliseconds.
pub const DISK_FULL_PROBE_MS: u64 = 200;

/// Size of one log read during replay, in bytes.
pub const REPLAY_READ_BYTES: usize = 4 * 1024 * 1024;

/// Size of a snapshot chunk, in bytes: large enough to amortise its round trip, small enough not to
/// delay the heartbeats queued behind it.
pub const SNAPSHOT_PIECE_BYTES: usize = 1024 * 1024;

/// Longest timeout for the acknowledgement of a snapshot chunk, in milliseconds: enough to send it
/// and write it to a slow disk. The transfer restarts when the timeouts of one chunk add up to
/// this, except for the last chunk.
pub const SNAPSHOT_PIECE_TIMEOUT_MS: u64 = 10_000;

/// Time without a chunk after which a follower removes what it has received: the leader has restarted the transfer by then.
pub(crate) const SNAPSHOT_ABANDONED_AFTER: std::time::Duration =
    std::time::Duration::from_millis(3 * SNAPSHOT_PIECE_TIMEOUT_MS);

/// Total timeout for the last snapshot chunk, including retries, in milliseconds: the follower
/// installs the whole snapshot before it acknowledges.
pub const SNAPSHOT_INSTALL_TIMEOUT_MS: u64 = 300_000;

/// Initial timeout for the acknowledgement of a snapshot chunk, in milliseconds. It quadruples
/// after each timeout, up to the longest timeout.
pub const SNAPSHOT_REPLY_FIRST_MS: u64 = 1_250;

/// Connection failures per snapshot chunk before the transfer restarts: several, so that a transfer
/// survives a reconnect.
pub const SNAPSHOT_PIECE_ATTEMPTS: u32 = 5;

/// In-flight appends to one follower, in bytes: fills a 1 Gbit/s link with a 60 ms round trip, and
/// bounds the leader's memory for a slow follower.
pub const RAFT_WINDOW_BYTES: usize = 8 * 1024 * 1024;

/// Append size from which the leader counts as saturated, in bytes: about fifteen typical commands.
pub(crate) const RAFT_APPEND_LARGE_BYTES: usize = 12 * 1024;

/// [`RAFT_COMMIT_NOTICE_DELAY`] between such appends, which may be a linger and a round apart.
pub(crate) const RAFT_COMMIT_NOTICE_DELAY_LARGE: std::time::Duration =
    std::time::Duration::from_millis(60);

/// How long a busy leader waits for the next entry to carry its commit index to a follower. A search on that follower may
/// wait this much longer for a write.
pub(crate) const RAFT_COMMIT_NOTICE_DELAY: std::time::Duration =
    std::time::Duration::from_millis(20);

/// How long a leader's log stays unchanged before its heartbeats are coalesced: a few heartbeats, which take the commit
/// index to the followers first.
pub(crate) const RAFT_IDLE_AFTER: std::time::Duration = std::time::Duration::from_millis(300);

/// Number of in-flight appends to one follower: bounds the window when appends are small.
pub const RAFT_WINDOW_REQUESTS: usize = 256;

/// Size of the entries in one append, in bytes: several batches, so that a lagging follower catches
/// up in few requests, but not enough to delay heartbeats.
pub const RAFT_APPEND_BYTES: usize = 1024 * 1024;

/// Entries in one append, for the same reasons.
pub const RAFT_APPEND_ENTRIES: u64 = 512;

/// Initial backoff for an unreachable node, in milliseconds.
pub const RAFT_BACKOFF_MIN_MS: u64 = 10;

/// Maximum backoff for an unreachable node, in milliseconds: retries are free while it is
/// disconnected, and waiting costs availability once it is back.
pub const RAFT_BACKOFF_MAX_MS: u64 = 160;

/// Queued requests of other replicas. Beyond it they are rejected; leaders have windows, so only a broken peer sends
/// more.
pub const RAFT_INBOX_REQUESTS: usize = 4_096;

/// Size of one read for a log reader, in bytes; a larger entry is returned alone.
pub const FEED_READ_BYTES: usize = 1024 * 1024;

/// Size of one log read or write for a backup, in bytes: a larger read would block the partition's
/// log.
pub const BACKUP_READ_BYTES: usize = 1024 * 1024;
