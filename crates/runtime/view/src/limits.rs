//! Every limit of the view, with its unit and its reason.

use std::time::Duration;

/// What was read of the log is written after this time at the latest: what begins and ends in between is written
/// once, and a search that nobody hurries sees nothing older.
pub(crate) const WRITE_PAUSE: Duration = Duration::from_millis(200);

/// The same while nobody searches. A transaction rewrites the last pages of every table and index, so larger ones are cheaper.
pub(crate) const WRITE_PAUSE_DEFERRED: Duration = Duration::from_secs(3);

/// Rows that must wait after [`WRITE_PAUSE`] for the write to be deferred: below that the view uses little CPU anyway.
pub(crate) const ROWS_DEFERRED_MIN: usize = 200;

/// Time after a search in which no write is deferred, because the next search would have to wait for it.
pub(crate) const SEARCHED_LATELY: Duration = Duration::from_secs(10);

/// Pause after the view has reached the end of the log, unless a search waits. Without it every commit would wake its thread.
pub(crate) const LINGER: Duration = Duration::from_millis(20);

/// The same while writes are deferred: fewer reads start with a cold CPU cache.
pub(crate) const LINGER_DEFERRED: Duration = Duration::from_millis(100);

/// Bytes of one read from which the view does not linger: the broker keeps only a few times as much in memory.
pub(crate) const LINGER_BYTES_MAX: usize = 512 * 1024;

/// Bytes that a record counts for at least in the estimate of the backlog. Compact log entries take less than its rows may.
pub(crate) const RECORD_BYTES_MIN: u64 = 100;

/// Rows that wait to be written; more are written at once: they are held in memory, and what is written at once reaches
/// the disk at once, see [`LOG_PAGES`].
pub(crate) const ROWS_WAITING_MAX: usize = 10_000;

/// The same while writes are deferred: about 10 MB. Every transaction rewrites an index page for each active definition and
/// message name, and a large history has thousands of those.
pub(crate) const ROWS_DEFERRED_MAX: usize = 50_000;

/// Rows that one statement writes, where there are as many. More make it longer, and hardly quicker.
pub(crate) const ROWS_AT_ONCE: usize = 32;

/// Bytes of values that wait to be written. With the other rows of a batch they fit into [`WAL_BYTES_KEPT`]: a WAL that has to
/// grow costs more than one that is overwritten.
pub(crate) const BYTES_WAITING_MAX: usize = 4 * 1024 * 1024;

/// Bytes from which a value's JSON is kept for the copies that other called instances have. Shorter ones are converted again.
pub(crate) const VALUE_REMEMBERED_BYTES_MIN: usize = 256;

/// Time between two acknowledgements to the log: each makes the database durable, which costs a flush of the disk.
pub(crate) const ACKNOWLEDGE_PAUSE: Duration = Duration::from_secs(5);

/// Rows that are looked at in their order before all that fulfil a condition are found and sorted: some ten milliseconds.
/// Tests have few rows.
pub(crate) const ROWS_NEAR: usize = if cfg!(test) { 10 } else { 10_000 };

/// Values of a list that are bound one by one; a longer list is one JSON parameter, because SQLite takes 32 766 at most.
pub(crate) const VALUES_BOUND_MAX: usize = 4;

/// Element instances with an id up to which their process instances are collected first, some hundred milliseconds. Of a more
/// common element a page of instances is found sooner by testing one after the other.
pub(crate) const ELEMENTS_COLLECTED_MAX: usize = if cfg!(test) { 6 } else { 100_000 };

/// Checksums that are always sought one by one in each run of terms: too few to be worth an estimate of a scan.
pub(crate) const TERMS_SOUGHT_MIN: usize = 8;

/// Variables with a value up to which they lead the search alone, and other conditions on variables are tested on their
/// instances: about a millisecond.
pub(crate) const VARIABLES_FEW: usize = if cfg!(test) { 3 } else { 100 };

/// Bytes up to which a database gets missing indexes and rollups before it is served: some ten milliseconds.
pub(crate) const INDEXED_AT_START_BYTES: u64 = 16 * 1024 * 1024;

/// Longest time that one search may take on a partition.
pub(crate) const SEARCH_TIME_MAX: Duration = Duration::from_secs(2);

/// The same for selecting the items of a batch operation, which reads every match at low priority. It stays below the
/// gateway's request timeout of 15 s.
pub(crate) const SELECTION_TIME_MAX: Duration = Duration::from_secs(12);

/// How long it is remembered what a root instance did, from its end on, unless somebody says otherwise.
pub const HISTORY_DEFAULT: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// Time between two looks at what is to be removed, and at the disk.
pub(crate) const CHORES_PAUSE: Duration = Duration::from_secs(1);

/// The same for an idle view, per view of the node, if that is longer: it bounds their passes to 25 per second.
pub(crate) const IDLE_CHORES_PAUSE_PER_VIEW: Duration = Duration::from_millis(40);

/// The same while there is more to be removed: the log comes first.
pub(crate) const MORE_CHORES_PAUSE: Duration = Duration::from_millis(100);

/// Rows that are removed at a time, some ten milliseconds; and as many as were written since.
pub(crate) const ROWS_REMOVED_MIN: usize = 2_000;

/// Process instances that one pass expires in addition to as many as were written since the last one, or evicts: about 10 ms.
pub(crate) const INSTANCES_EXPIRED_MIN: usize = 500;

/// Deleted instances whose rows one statement removes. More are hardly quicker, and hold more row ids in memory.
pub(crate) const INSTANCES_SWEPT_AT_ONCE: usize = 256;

/// Instances from which they are deleted by key range. That makes SQLite prepare its statements again, about a millisecond.
pub(crate) const BULK_INSTANCES_MIN: usize = 64;

/// Keys between two spans of deleted variables up to which one statement deletes both: skipping them is quicker than another.
pub(crate) const SPAN_GAP_MAX: u64 = 32;

/// Bytes on the disk, beside what the engine is about to need, below which it is nearly full: free pages go back to it, and
/// the policy `delete` evicts. A new journal segment and the reserve still fit.
pub const SPACE_LOW_BYTES: u64 = 96 * 1024 * 1024;

/// Bytes that new work leaves to the view, its ballast included: room to index what finishes, cancels and deletes instances.
pub const SPACE_RESERVE_BYTES: u64 = 32 * 1024 * 1024;

/// The last bytes of that reserve, which are only for cancelling and deleting: two full WALs.
pub const SPACE_OUT_BYTES: u64 = 8 * 1024 * 1024;

/// The part of the reserve that is held in a file, so that neither the journal nor another program takes it.
pub(crate) const BALLAST_BYTES: u64 = 16 * 1024 * 1024;

/// Free bytes below which the log is acknowledged after every write: under load it grows by about as much in
/// [`ACKNOWLEDGE_PAUSE`].
pub(crate) const SPACE_TIGHT_BYTES: u64 = 256 * 1024 * 1024;

/// Pages that are given back to a full disk at a time: 2 MiB. They pass through the WAL, which needs room for them.
pub(crate) const PAGES_GIVEN_BACK: usize = 256;

/// Time before a view goes on that stopped for a reason which nobody knows: each attempt is an error in the log.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(60);

/// Pause between a failed read and the verification of the database, in which a network volume may come back.
pub(crate) const REVERIFY_PAUSE: Duration = Duration::from_millis(200);

/// Time between two attempts to recover a damaged database. Each reads it up to the damage, and is an error in the log.
pub(crate) const RECOVERY_RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Time between two attempts to write to a full disk: each reads a batch from the log again.
pub(crate) const NO_SPACE_PAUSE: Duration = Duration::from_secs(1);

/// From here on a view that is behind the log warns.
pub(crate) const LAG_WARNED: Duration = Duration::from_secs(10);

/// Time between two notes of what is committed, by which the lag is measured.
pub(crate) const LAG_MARKS_PAUSE: Duration = Duration::from_millis(500);

/// Notes that are kept: half an hour. A view that is further behind is told to be a little less so.
pub(crate) const LAG_MARKS_MAX: usize = 3_600;

/// How long the state of a database at a checkpoint is kept for a backup that nobody has asked for yet. Meanwhile what is
/// written stays in the write-ahead log.
pub(crate) const SNAPSHOT_KEPT: Duration = Duration::from_secs(120);

/// Time between two looks of a backup for its snapshot: little beside the time that writing it takes.
pub(crate) const SNAPSHOT_POLL_PAUSE: Duration = Duration::from_millis(20);

/// Size to which a WAL is cut back, and beyond which a follower drops its snapshot for a backup: twice [`LOG_PAGES`].
pub(crate) const WAL_BYTES_KEPT: u64 = 8 * 1024 * 1024;

/// How long the writer waits for a lock. Only another program that has opened the file can hold one.
pub(crate) const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

/// Steps of SQLite's machine between two looks at the time: some tens of microseconds.
pub(crate) const STEPS_BETWEEN_LOOKS: i32 = 10_000;

/// Searches that run at a time on a node, one for each partition that a request covers. Each takes a thread and a connection;
/// more would only take CPU time from the engine.
pub(crate) const SEARCHES_RUNNING_MAX: usize = 8;

/// Searches that wait for a slot; more are rejected at once. A burst of some hundred requests over several partitions fits.
pub(crate) const SEARCHES_QUEUED_MAX: usize = 2_048;

/// Longest wait for a slot: with the wait for a position and the search itself a request ends within ten seconds.
pub(crate) const SEARCH_QUEUE_TIMEOUT: Duration = Duration::from_secs(5);

/// Bytes of rows in one answer: it travels between nodes in one frame. The rest is asked for.
pub(crate) const ANSWER_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Memory for pages of the writing connection, in KiB: the newest part of every index.
pub(crate) const CACHE_KIB: i64 = 32 * 1024;

/// Pages of the write-ahead log after which they are moved into the database: 4 MiB. Both files are flushed then, and the
/// journals of the partitions, which everybody waits for, are behind that at the disk: with 32 MiB for some 100 ms.
pub(crate) const LOG_PAGES: i64 = 500;

/// Bytes of consecutive pages that are written with one system call. SQLite's default VFS takes less than 128 KiB at once.
pub(crate) const WRITE_BYTES_MAX: usize = 120 * 1024;

/// Bytes of a variable's name and value that are indexed: longer ones are compared one by one.
pub(crate) const TERM_BYTES_MAX: usize = 1_024;

/// Runs of terms of about one size that become one: fewer runs are quicker to search, and written more often.
pub(crate) const RUNS_MERGED: usize = 16;

/// Terms in a full run, which only a compaction merges. Sixteen that are a little shorter are merged in some forty milliseconds.
pub(crate) const RUN_TERMS_MIN: usize = RUNS_MERGED.pow(4);

/// Bytes of a page of terms: two of them fit on a page of the database.
pub(crate) const TERM_PAGE_BYTES: usize = 4_000;

/// Size up to which a compaction grows the page of a frequent value, which is read and cleaned as a whole: about 250 000
/// terms.
pub(crate) const TERM_PAGE_BYTES_MERGED_MAX: usize = if cfg!(test) { 80_000 } else { 1 << 20 };

/// Terms that a step of a compaction moves in addition to those that were written since the last one: about 10 ms.
pub(crate) const TERMS_COMPACTED_MIN: usize = 200_000;

/// Terms that are checked for each deleted row, so that a pass over all terms takes as long as deleting half of the history.
pub(crate) const TERMS_CHECKED_PER_REMOVED: usize = 2;

/// Terms of a page that are looked up to estimate whether cleaning it is worth a lookup of all, some eight hundred.
pub(crate) const TERM_SAMPLES: usize = 8;

/// Rows of an earlier schema that are counted or rolled up at a time, some ten milliseconds.
pub(crate) const ROWS_COUNTED: usize = 5_000;

/// Characters of a value in a list; the whole is there by its key.
pub(crate) const VALUE_CHARS_MAX: u32 = skep_protocol::limits::VALUE_PREVIEW_CHARS_MAX;

/// Bytes of a database that one answer has for a replica which copies it: both sides hold one piece in memory, and what
/// else travels between them does not wait long behind it.
pub(crate) const COPY_PIECE_BYTES: u64 = 1024 * 1024;

/// How long a copy that nobody takes pieces of is kept: longer than a link is away that breaks.
pub(crate) const COPY_KEPT: Duration = Duration::from_secs(60);

/// The same after its last piece was sent: a second replica that is in the middle of it requests its next piece sooner.
pub(crate) const COPY_KEPT_AFTER_END: Duration = Duration::from_secs(3);

/// Pause before a replica is asked again that has no piece yet.
pub(crate) const COPY_PAUSE: Duration = Duration::from_millis(500);

/// How long a view without history waits for replicas that cannot be reached. Then it starts from the state of the
/// partition, and is repaired when they are back.
pub(crate) const COPY_PATIENCE: Duration = Duration::from_secs(30);

/// How long a replica may take to answer with a piece.
pub(crate) const COPY_ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a replica may take to verify its snapshot before it gives the first piece: some 100 GB.
pub(crate) const COPY_MADE_MAX: Duration = Duration::from_secs(30 * 60);

/// Keys of what has changed that are remembered and told, for each partition: a page shows at most half as many rows.
pub(crate) const KEYS_CHANGED_MAX: usize = 10_000;

/// How long changes are noted after somebody asked for them last: those who look ask four times a second.
pub(crate) const CHANGES_KEPT_FOR: Duration = Duration::from_secs(10);

/// Time between two queries of an incomplete view for a replica that has more: so long it may serve incomplete results after
/// that replica is back.
pub(crate) const REPAIR_PAUSE: Duration = Duration::from_secs(1);

/// Timeout of such a query: searches wait for the first one.
pub(crate) const REPAIR_QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// Time before a failed repair is repeated: each attempt may transfer a whole database.
pub(crate) const REPAIR_RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Bytes up to which a database gets its checksums before it is served. A larger one would delay the first search noticeably.
pub(crate) const UPGRADED_AT_START_BYTES: u64 = 16 * 1024 * 1024;

/// Characters of an incident's message that determine its cause. The cause is computed for every open incident in a query,
/// and what follows is usually a stack trace.
pub(crate) const CAUSE_CHARS_MAX: usize = 1_000;

/// A step of the wall clock that retention does not follow at once. Corrections by NTP and restarts are shorter.
pub(crate) const CLOCK_JUMP_MIN: Duration = Duration::from_secs(60 * 60);

/// Uptime after which retention follows such a step: an operator has had a day to correct the clock.
pub(crate) const CLOCK_JUMP_PROBATION: Duration = Duration::from_secs(24 * 60 * 60);

/// Time between two writes of the retention clock: far below [`CLOCK_JUMP_MIN`], so that a restart is no jump.
pub(crate) const CLOCK_STORE_PAUSE: Duration = Duration::from_secs(5 * 60);

/// Steps of [`PAGES_GIVEN_BACK`] between two reads of the log: 16 MiB.
pub(crate) const GIVE_BACK_STEPS: usize = 8;

/// Interval at which per-process retention scans again the instances that it skipped, milliseconds: the scan reads every
/// instance between the shortest and the longest retention.
pub(crate) const RETENTION_RESCAN_MS: i64 = 24 * 60 * 60 * 1000;

/// Retention of audit log entries: longer than that of instances, so that it still tells who deleted one.
pub const AUDIT_RETENTION_DEFAULT: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// Buckets in the series of an analytics query: more than a chart shows, and each costs up to some hundred lookups.
pub const ANALYTICS_BUCKETS_MAX: u64 = 1_000;

/// Range of an analytics query in milliseconds, ten years: it merges one histogram for each day and element.
pub const ANALYTICS_RANGE_MAX_MS: i64 = 3_660 * 24 * 60 * 60 * 1000;

/// Estimated bytes of committed log that the views of a node may have yet to read, before new work is rejected: about
/// the three seconds that a search waits.
pub(crate) const BACKLOG_BYTES_MAX: u64 = 48 * 1024 * 1024;

/// The least share of that for one view: a few of the largest commands.
pub(crate) const BACKLOG_SHARE_BYTES_MIN: u64 = 8 * 1024 * 1024;

/// Time in which a view that is behind has read nothing, after which it counts as stalled and causes no backpressure:
/// rejecting work would not help it.
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_secs(3);
