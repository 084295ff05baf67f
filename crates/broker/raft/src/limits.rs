//! Limits, each with its unit and its reason.

/// Pause between two attempts to write when the disk is full, in milliseconds.
pub const DISK_FULL_PROBE_MS: u64 = 200;

/// Bytes that one read of the log takes during replay.
pub const REPLAY_READ_BYTES: usize = 4 * 1024 * 1024;

/// Bytes of a snapshot that are read, sent and written at a time: large enough that a round trip for
/// each costs little, small enough that heartbeats behind it are not late.
pub const SNAPSHOT_PIECE_BYTES: usize = 1024 * 1024;

/// Longest wait for the acknowledgement of a piece of a snapshot before it is sent again, in
/// milliseconds: a piece has to be sent and written, on a slow disk too. When
/// the waits for one piece together were as long, the transfer begins again; the last piece has more
/// time.
pub const SNAPSHOT_PIECE_TIMEOUT_MS: u64 = 10_000;

/// Longest wait for the acknowledgement of the last piece, however often it is sent, in milliseconds:
/// the follower installs the whole state before it.
pub const SNAPSHOT_INSTALL_TIMEOUT_MS: u64 = 300_000;

/// Wait for the acknowledgement of a piece of a snapshot before it is sent for the second time, in
/// milliseconds; four times as long after each reply that did not come, up to the longest wait.
pub const SNAPSHOT_REPLY_FIRST_MS: u64 = 1_250;

/// How often a piece of a snapshot can fail at once, without a connection, before the whole transfer
/// begins again. The connection may break and come back in between.
pub const SNAPSHOT_PIECE_ATTEMPTS: u32 = 5;

/// Appends to one follower that have no reply yet, in bytes: fills a link of 1 Gbit/s with a round
/// trip of 60 ms, and is all that a leader holds in memory for a slow follower.
pub const RAFT_WINDOW_BYTES: usize = 8 * 1024 * 1024;

/// Bytes of an append from which the leader counts as saturated: some fifteen usual commands.
pub(crate) const RAFT_APPEND_LARGE_BYTES: usize = 12 * 1024;

/// [`RAFT_COMMIT_NOTICE_DELAY`] between such appends, which may be a linger and a round apart.
pub(crate) const RAFT_COMMIT_NOTICE_DELAY_LARGE: std::time::Duration =
    std::time::Duration::from_millis(60);

/// How long a busy leader waits for the next entry to carry its commit index to a follower. A search on that follower may
/// wait this much longer for a write.
pub(crate) const RAFT_COMMIT_NOTICE_DELAY: std::time::Duration =
    std::time::Duration::from_millis(20);

/// Appends to one follower that have no reply yet: small ones are bounded by their number.
pub const RAFT_WINDOW_REQUESTS: usize = 256;

/// Bytes of entries in one append: some rounds, so that a follower that is behind catches up with
/// few requests, and one request does not hold up heartbeats.
pub const RAFT_APPEND_BYTES: usize = 1024 * 1024;

/// Entries in one append, for the same reasons.
pub const RAFT_APPEND_ENTRIES: u64 = 512;

/// First pause before a node that cannot be reached is tried again, in milliseconds.
pub const RAFT_BACKOFF_MIN_MS: u64 = 10;

/// Longest pause before a node that cannot be reached is tried again, in milliseconds: trying costs
/// nothing while it is not connected, and waiting costs availability when it is.
pub const RAFT_BACKOFF_MAX_MS: u64 = 160;

/// Queued requests of other replicas. Beyond it they are rejected; leaders have windows, so only a broken peer sends
/// more.
pub const RAFT_INBOX_REQUESTS: usize = 4_096;

/// Entries that a reader of the log gets at a time, in bytes, or one.
pub const FEED_READ_BYTES: usize = 1024 * 1024;

/// Log of a backup that is read and written at a time, in bytes: the partition's log is not held up
/// by one large read.
pub const BACKUP_READ_BYTES: usize = 1024 * 1024;
