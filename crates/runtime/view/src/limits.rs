//! Every limit of the view, with its unit and its reason.

use std::time::Duration;

/// Maximum delay between reading a record and writing it. A row that is created and ended in between is written once, and a
/// search that waits for no position is at most this stale.
pub(crate) const WRITE_PAUSE: Duration = Duration::from_millis(200);

/// [`WRITE_PAUSE`] while nobody searches. A transaction rewrites the last pages of every table and index, so larger ones are
/// cheaper.
pub(crate) const WRITE_PAUSE_DEFERRED: Duration = Duration::from_secs(3);

/// Rows that must wait after [`WRITE_PAUSE`] for the write to be deferred, shared among the views of a node: below that
/// they use little CPU anyway.
pub(crate) const ROWS_DEFERRED_MIN: usize = 200;

/// Time after a search in which no write is deferred, because the next search would have to wait for it.
pub(crate) const SEARCHED_LATELY: Duration = Duration::from_secs(10);

/// Pause after the view has reached the end of the log, unless a search waits. Without it every commit would wake its thread.
pub(crate) const LINGER: Duration = Duration::from_millis(20);

/// [`LINGER`] while writes are deferred: fewer reads start with a cold CPU cache.
pub(crate) const LINGER_DEFERRED: Duration = Duration::from_millis(100);

/// Bytes of one read from which the view does not linger: the broker keeps only a few times as much in memory.
pub(crate) const LINGER_BYTES_MAX: usize = 512 * 1024;

/// Minimum bytes per record in the estimate of the backlog. A compact log entry may be smaller than its rows.
pub(crate) const RECORD_BYTES_MIN: u64 = 100;

/// Rows in a batch above which it is written at once. They are held in memory, and reach the disk in one burst; see
/// [`WAL_CHECKPOINT_PAGES`].
pub(crate) const ROWS_WAITING_MAX: usize = 10_000;

/// [`ROWS_WAITING_MAX`] while writes are deferred: about 10 MB. Every transaction rewrites an index page for each active
/// definition and message name, and a large history has thousands of those.
pub(crate) const ROWS_DEFERRED_MAX: usize = 50_000;

/// Rows in one multi-row `INSERT`. More make the statement longer, and hardly faster.
pub(crate) const ROWS_PER_STATEMENT: usize = 32;

/// Bytes of a statement journal that stay in memory. That is 127 pages; under load, the largest statement changed 90.
pub(crate) const STATEMENT_JOURNAL_MEMORY_BYTES: usize = 1 << 20;

/// Bytes of a block of elements or jobs: eight fill a page of the database. Reading one row decodes its whole block, about a
/// hundred rows. Tests have few rows.
pub(crate) const BLOCK_BYTES: usize = if cfg!(test) { 100 } else { 1_004 };

/// Bytes of a block of variables, whose rows are longer: four fill a page.
pub(crate) const VARIABLE_BLOCK_BYTES: usize = if cfg!(test) { 100 } else { 2_026 };

/// Bytes of a name and a value up to which a variable is packed. Beyond that, a row of its own costs little more.
pub(crate) const PACKED_VARIABLE_BYTES_MAX: usize = 512;

/// Keys in one row of an instance's index. Longer rows would overflow their page, which slows every seek.
pub(crate) const KEYS_LISTED_MAX: usize = if cfg!(test) { 5 } else { 256 };

/// Decoded blocks of one table that a statement keeps: about 2 MB. Instances that ran at the same time share them.
pub(crate) const BLOCKS_CACHED_MAX: usize = if cfg!(test) { 3 } else { 128 };

/// Bytes of values in a batch. With its other rows they fit into [`WAL_BYTES_KEPT`]: growing a WAL costs more than
/// overwriting it.
pub(crate) const BYTES_WAITING_MAX: usize = 4 * 1024 * 1024;

/// Bytes from which a value's JSON is kept for the copies that other called instances have. Shorter ones are converted again.
pub(crate) const VALUE_REMEMBERED_BYTES_MIN: usize = 256;

/// Interval between acknowledgements to the log. Each makes the database durable, which costs an fsync.
pub(crate) const ACKNOWLEDGE_PAUSE: Duration = Duration::from_secs(5);

/// Interval at which a broker without a view asks the other views how much of the log they still need.
pub(crate) const WITNESS_PAUSE: Duration = Duration::from_secs(1);

/// Rows that a search scans in sort order before it falls back to collecting and sorting all matches: tens of milliseconds.
/// Tests have few rows.
pub(crate) const ROWS_SCANNED_MAX: usize = if cfg!(test) { 10 } else { 10_000 };

/// Values of a list that are bound one by one; a longer list is one JSON parameter, because SQLite takes 32 766 at most.
pub(crate) const VALUES_BOUND_MAX: usize = 4;

/// Instances of one element up to which their process instances are collected first: hundreds of milliseconds. For a more
/// common element, probing each process instance fills a page sooner.
pub(crate) const ELEMENTS_COLLECTED_MAX: usize = if cfg!(test) { 6 } else { 100_000 };

/// Instances of one element up to which that is quicker than probing the instances in their zones: some milliseconds.
pub(crate) const ELEMENTS_FEW: usize = if cfg!(test) { 2 } else { 2_000 };

/// Rows of one element up to which their index is quicker than the zones, which read a leaf for each row of the page.
pub(crate) const ELEMENT_ROWS_FEW: usize = if cfg!(test) { 2 } else { 100 };

/// Checksums that are always looked up one by one in each run of terms: too few to be worth estimating a scan.
pub(crate) const TERMS_SOUGHT_MIN: usize = 8;

/// Matches up to which one variable condition drives the search, and the other variable conditions are probed on its
/// instances: about a millisecond.
pub(crate) const VARIABLES_FEW: usize = if cfg!(test) { 3 } else { 100 };

/// Bytes up to which a database gets missing indexes and rollups before it is served: tens of milliseconds.
pub(crate) const INDEXED_AT_START_BYTES: u64 = 16 * 1024 * 1024;

/// Time limit of a search on one partition before it moves to the queue of scans.
pub(crate) const SEARCH_TIME_MAX: Duration = Duration::from_secs(2);

/// Time limit of a scan whose caller stays connected: enough for the variables of a hundred million instances.
pub const SCAN_TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// Scans that a node has in progress, one for each partition that a request covers. Each keeps a list of the zones.
pub(crate) const SCANS_MAX: usize = 64;

/// Pause after a slice of a scan during which a search began, relative to the slice. Priority alone is not enough: a scan
/// shares caches and locks with the searches, and often a physical core.
pub(crate) const SCAN_PAUSE_FACTOR: u32 = 2;

/// The longest such pause. A slice that is one slow statement can take minutes.
pub(crate) const SCAN_PAUSE_MAX: Duration = Duration::from_millis(200);

/// Processor cores for each scan that runs at a time. The others stay with the engine and with quick searches.
pub(crate) const CORES_PER_SCAN: usize = 2;

/// Work after which a search through zones becomes a scan, in keys that it has read past: about 200 ms.
pub(crate) const SEARCH_COST_KEYS: u64 = if cfg!(test) { 400 } else { 8_000_000 };

/// Work in one slice of a scan, in keys: tens of milliseconds, so that scans take turns and end soon after their callers.
pub(crate) const SLICE_COST_KEYS: u64 = if cfg!(test) { 50 } else { 500_000 };

/// The cost of seeking one range, in keys.
pub(crate) const RANGE_COST_KEYS: u64 = if cfg!(test) { 10 } else { 256 };

/// The cost of judging one node of a zone map, in keys.
pub(crate) const NODE_COST_KEYS: u64 = if cfg!(test) { 1 } else { 32 };

/// How many times more a key costs if each row needs a lookup in another table.
pub(crate) const PROBE_COST_FACTOR: u64 = 8;

/// Keys that a scan of variables reads with one statement: a few milliseconds.
pub(crate) const VARIABLE_RANGE_KEYS: i64 = if cfg!(test) { 7 } else { 32_768 };

/// Variables with one value up to which they are collected from their index. For a more common one, probing the instances
/// counts ten thousand matches sooner.
pub(crate) const VARIABLES_COLLECTED_MAX: usize = if cfg!(test) { 4 } else { 200_000 };

/// Instances that may have a variable's name up to which a search reads their variables instead of all: tens of milliseconds.
pub(crate) const INSTANCES_LISTED_MAX: usize = if cfg!(test) { 8 } else { 5_000 };

/// Bits of a key that vary within a zone: 4 096 keys are some hundred instances, which are read in a fraction of a millisecond.
pub(crate) const ZONE_KEY_BITS: u32 = if cfg!(test) { 2 } else { 12 };

/// Bits of an end date that vary within a leaf, 65 seconds: at full load that is a few thousand zones.
pub(crate) const ZONE_TIME_BITS: u32 = if cfg!(test) { 1 } else { 16 };

/// Bits that each level of a zone map merges. With 128 children, ten million instances have a few roots.
pub(crate) const ZONE_FAN_OUT_BITS: u32 = if cfg!(test) { 1 } else { 7 };

/// Hash buckets for the job types, assignees and the like in a summary. They bound its size, and few collide.
pub(crate) const ZONE_HASH_BUCKETS: u32 = if cfg!(test) { 32 } else { 512 };

/// Rows up to which a table is searched without its zones: reading all takes about as long as judging those.
pub(crate) const ROWS_UNZONED_MAX: u64 = if cfg!(test) { 0 } else { 5_000 };

/// Roots above which a search tries SQLite's indexes first: thousands of definitions take tens of milliseconds to judge.
pub(crate) const ZONE_ROOTS_MAX: usize = 5_000;

/// Conditions and sort fields up to which a search uses zones. Each is a column of one statement, and is judged for each node.
pub(crate) const ZONE_CONDITIONS_MAX: usize = 64;

/// Rows that one step of the backfill of zones summarises: about 100 ms, in which nothing else is written.
pub(crate) const ZONE_ROWS_BACKFILLED: usize = if cfg!(test) { 50 } else { 100_000 };

/// Rows that an instance counts as in that step, because its elements are read too.
pub(crate) const ZONE_ROWS_PER_INSTANCE: usize = 16;

/// Interval between the log lines of that backfill: it takes minutes for ten million instances.
pub(crate) const BACKFILL_LOG_PAUSE: Duration = Duration::from_secs(30);

/// Default retention of a root process instance, counted from its end.
pub const HISTORY_DEFAULT: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// Interval between maintenance passes, which apply retention and check the disk.
pub(crate) const MAINTENANCE_PAUSE: Duration = Duration::from_secs(1);

/// That interval for an idle view, per view of the node, if that is longer: it bounds their passes to 25 per second.
pub(crate) const IDLE_MAINTENANCE_PAUSE_PER_VIEW: Duration = Duration::from_millis(40);

/// That interval while there is more to remove: the log has priority.
pub(crate) const BUSY_MAINTENANCE_PAUSE: Duration = Duration::from_millis(100);

/// Rows that one pass removes in addition to as many as were written since the last one: tens of milliseconds.
pub(crate) const ROWS_REMOVED_MIN: usize = 2_000;

/// Rows of deleted instances that one transaction sweeps, in addition to those: about 100 ms. Searches skip the rest.
pub(crate) const ROWS_SWEPT_MIN: usize = 50_000;

/// Rows that a deleted instance counts as in a batch, so that the sweep of a full batch takes no longer than its write.
pub(crate) const ROWS_PER_DELETION: usize = 25;

/// Process instances that one pass expires in addition to as many as were written since the last one, or evicts: about 10 ms.
pub(crate) const INSTANCES_EXPIRED_MIN: usize = 500;

/// Process instances that a pass expires beyond those, if the sweep has caught up: [`ROWS_SWEPT_MIN`] for small instances.
pub(crate) const INSTANCES_EXPIRED_EXTRA: usize = 1_500;

/// Deleted instances whose rows one statement removes. More are hardly quicker, and hold more row ids in memory.
pub(crate) const INSTANCES_SWEPT_AT_ONCE: usize = 256;

/// Instances from which they are deleted by key range. That makes SQLite prepare its statements again, about a millisecond.
pub(crate) const BULK_INSTANCES_MIN: usize = 64;

/// Keys between two spans of deleted variables up to which one statement deletes both: skipping them is quicker than another.
pub(crate) const SPAN_GAP_MAX: i64 = 32;

/// Free bytes, beyond what the engine is about to need, below which the disk is nearly full: free pages are returned to it,
/// and the policy `delete` evicts. A new journal segment and the reserve still fit.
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

/// Pages that one incremental vacuum returns to a full disk: 2 MiB. They pass through the WAL, which needs room for them.
pub(crate) const VACUUM_PAGES: usize = 256;

/// Pause between a failed read and the verification of the database, in which a network volume may come back.
pub(crate) const REVERIFY_PAUSE: Duration = Duration::from_millis(200);

/// Interval between attempts to restart a view after an error, or to recover its database. Each logs an error, and may read
/// the database up to the damage. Meanwhile other replicas may be waiting for its history.
pub(crate) const RECOVERY_RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Time between two attempts to write to a full disk: each reads a batch from the log again.
pub(crate) const NO_SPACE_PAUSE: Duration = Duration::from_secs(1);

/// Lag from which the view logs a warning.
pub(crate) const LAG_WARNED: Duration = Duration::from_secs(10);

/// Interval between the samples of the commit position by which the lag is measured.
pub(crate) const LAG_MARKS_PAUSE: Duration = Duration::from_millis(500);

/// Samples that are kept: half an hour. A larger lag is underreported.
pub(crate) const LAG_MARKS_MAX: usize = 3_600;

/// How long the snapshot at a checkpoint is held for a backup that has not requested it yet. Meanwhile all writes stay in the
/// WAL.
pub(crate) const SNAPSHOT_KEPT: Duration = Duration::from_secs(120);

/// Interval at which a backup polls for its snapshot: small compared with the time to write it.
pub(crate) const SNAPSHOT_POLL_PAUSE: Duration = Duration::from_millis(20);

/// Size to which a WAL is cut back, and beyond which a follower drops its snapshot for a backup: twice [`WAL_CHECKPOINT_PAGES`].
pub(crate) const WAL_BYTES_KEPT: u64 = 8 * 1024 * 1024;

/// How long the writer waits for a lock. Only another program that has opened the file can hold one.
pub(crate) const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

/// SQLite virtual machine steps between two checks of the time limit: tens of microseconds.
pub(crate) const PROGRESS_HANDLER_STEPS: i32 = 10_000;

/// Searches that run at a time on a node, one for each partition that a request covers. Each takes a thread and a connection;
/// more would only take CPU time from the engine.
pub(crate) const SEARCHES_RUNNING_MAX: usize = 8;

/// Searches that wait for a slot; more are rejected at once. A burst of some hundred requests over several partitions fits.
pub(crate) const SEARCHES_QUEUED_MAX: usize = 2_048;

/// Longest wait for a slot: with the wait for a position and the search itself a request ends within ten seconds.
pub(crate) const SEARCH_QUEUE_TIMEOUT: Duration = Duration::from_secs(5);

/// Bytes of rows in one response, which travels between nodes in one frame. The rest takes another request.
pub(crate) const RESPONSE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Page cache of the writer connection, in KiB: it holds the newest part of every index.
pub(crate) const CACHE_KIB: i64 = 32 * 1024;

/// WAL pages after which SQLite checkpoints: 4 MiB. That flushes both files, and the latency-critical journal writes queue
/// behind it at the disk: for about 100 ms with 32 MiB.
pub(crate) const WAL_CHECKPOINT_PAGES: i64 = 500;

/// Bytes of consecutive pages that are written with one system call. SQLite's default VFS takes less than 128 KiB at once.
pub(crate) const WRITE_BYTES_MAX: usize = 120 * 1024;

/// Bytes of a variable's name and value up to which it is indexed. Longer ones are found by a scan.
pub(crate) const TERM_BYTES_MAX: usize = 1_024;

/// Runs of terms of one level that are merged into one. Fewer runs are faster to search, but rewritten more often.
pub(crate) const RUNS_MERGED: usize = 16;

/// Terms in a full run, which only a compaction merges. Sixteen slightly shorter runs merge in about 40 ms.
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

/// Variables that one pass looks up for that: about 100 ms, because each may decode a block.
pub(crate) const TERM_LOOKUPS_MAX: usize = 10_000;

/// Terms of a page that are sampled to estimate whether cleaning it is worth looking up all, about 800.
pub(crate) const TERM_SAMPLES: usize = 8;

/// Rows of an earlier schema that one backfill step counts or rolls up: tens of milliseconds.
pub(crate) const ROWS_BACKFILLED: usize = 5_000;

/// Variables that one step of a backfill or an erasure reads. Writes wait for the step.
pub(crate) const VARIABLES_SCANNED: usize = if cfg!(test) { 7 } else { 100_000 };

/// Variables, or names, that a maintenance pass reads to find unused names. An erasure does the rest.
pub(crate) const NAMES_CHECKED: usize = if cfg!(test) { 3 } else { 5_000 };

/// Terms that one step of an erasure checks: about 10 ms.
pub(crate) const TERMS_ERASED: usize = if cfg!(test) { 1_000 } else { 500_000 };

/// Maintenance passes in which an erasure tries to empty the WAL: longer than a search takes.
pub(crate) const WAL_ERASURE_ATTEMPTS: u32 = 30;

/// Size of a database up to which its b-tree pages can be told from others by their first bytes: 128 GiB.
pub(crate) const SCRUBBED_BYTES_MAX: u64 = 1 << 37;

/// Blocks that one transaction of a salvage indexes: a few thousand rows.
pub(crate) const BLOCKS_REINDEXED: usize = if cfg!(test) { 3 } else { 128 };

/// Characters of a value in a search result. A request by key returns the whole value.
pub(crate) const VALUE_CHARS_MAX: u32 = skep_protocol::limits::VALUE_PREVIEW_CHARS_MAX;

/// Bytes in one chunk of a snapshot transfer. Both sides hold one chunk in memory, and other traffic on the link does not
/// wait long behind it.
pub(crate) const COPY_PIECE_BYTES: u64 = 1024 * 1024;

/// Uncompressed bytes from which a chunk of a delta transfer ends: one transaction of about 30 000 rows for the receiver.
pub(crate) const DELTA_CHUNK_BYTES: usize = if cfg!(test) { 300 } else { 1024 * 1024 };

/// Index lookups from which such a chunk ends, because most find no row: about 100 ms.
pub(crate) const DELTA_CHUNK_SEEKS: usize = if cfg!(test) { 20 } else { 20_000 };

/// Bytes per second that all views of a node receive from other replicas, before compression: half of a 1 Gbit/s link, so
/// that replication keeps the rest.
pub(crate) const TRANSFER_BYTES_PER_SECOND: u64 = 64 * 1024 * 1024;

/// Bytes from which a row of the change log gets no more entries: each entry rewrites its row.
pub(crate) const CHANGE_LOG_ROW_BYTES: usize = if cfg!(test) { 40 } else { 1_000 };

/// Minutes for which the change log is kept, 30 days. A replica that was away for longer copies the whole database, of
/// which it has nothing left under the default retention.
pub(crate) const CHANGE_LOG_KEPT_MINUTES: u64 = 30 * 24 * 60;

/// How long the sender keeps a snapshot of which no chunk is requested: longer than a broken link takes to return.
pub(crate) const COPY_KEPT: Duration = Duration::from_secs(60);

/// How long it keeps it after the last chunk: a second replica in mid-transfer requests its next chunk sooner.
pub(crate) const COPY_KEPT_AFTER_END: Duration = Duration::from_secs(3);

/// Delay before a request is repeated to a replica that has no chunk yet.
pub(crate) const COPY_PAUSE: Duration = Duration::from_millis(500);

/// How long a view without history waits for unreachable replicas. Then it seeds from the partition's state, and is repaired
/// when they are back.
pub(crate) const COPY_PATIENCE: Duration = Duration::from_secs(30);

/// Timeout of the request for one chunk.
pub(crate) const COPY_RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a replica may take to verify its snapshot before the first chunk: enough for about 100 GB.
pub(crate) const COPY_VERIFY_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Changed keys that are tracked and reported per partition: a console page shows at most half as many rows.
pub(crate) const KEYS_CHANGED_MAX: usize = 10_000;

/// How long changes are tracked after the last poll. Clients poll four times a second.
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

/// Time between two writes of the retention clock during that probation: a restart loses this much of it.
pub(crate) const CLOCK_STORE_PAUSE_DISPUTED: Duration = Duration::from_secs(10);

/// Time between two writes of the retention clock: far below [`CLOCK_JUMP_MIN`], so that a restart is no jump.
pub(crate) const CLOCK_STORE_PAUSE: Duration = Duration::from_secs(5 * 60);

/// Steps of [`VACUUM_PAGES`] between two reads of the log: 16 MiB.
pub(crate) const VACUUM_STEPS: usize = 8;

/// Interval at which per-process retention scans again the instances that it skipped, milliseconds: the scan reads every
/// instance between the shortest and the longest retention.
pub(crate) const RETENTION_RESCAN_MS: i64 = 24 * 60 * 60 * 1000;

/// Advances of the replicated retention time in the shortest period, at most. Each is a record in the log.
pub(crate) const RETENTION_STEPS_PER_PERIOD: i64 = 1_000;

/// The least such advance for a short period: one pass of the maintenance.
pub(crate) const RETENTION_STEP_MIN: Duration = MAINTENANCE_PAUSE;

/// The same for a long period: it bounds how late history expires, and how much expires at once.
pub(crate) const RETENTION_STEP_MAX: Duration = Duration::from_secs(60);

/// Advances of the retention time in the shortest period on an idle partition. A slow clock can cost a row one of them.
pub(crate) const RETENTION_IDLE_STEPS_PER_PERIOD: i64 = 100;

/// The least such advance, which bounds the records of an idle partition with a short period.
pub(crate) const RETENTION_IDLE_STEP_MIN: Duration = Duration::from_secs(5);

/// The expiry audit ignores instances that expire within this time: the brokers' clocks and last passes differ a little.
pub(crate) const EXPIRY_AUDIT_MARGIN: Duration = Duration::from_secs(5 * 60);

/// Instances that one query of the expiry audit compares: some milliseconds of reading.
pub(crate) const INSTANCES_AUDITED_AT_ONCE: usize = 10_000;

/// Retention of audit log entries: longer than that of instances, so that the log still shows who deleted one.
pub const AUDIT_RETENTION_DEFAULT: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// Buckets in the series of an analytics query: more than a chart shows, and each costs up to some hundred lookups.
pub const ANALYTICS_BUCKETS_MAX: u64 = 1_000;

/// Range of an analytics query in milliseconds, ten years: it merges one histogram for each day and element.
pub const ANALYTICS_RANGE_MAX_MS: i64 = 3_660 * 24 * 60 * 60 * 1000;

/// Estimated bytes of committed log that the views of a node may have yet to read, before new work is stalled: about
/// the three seconds that a search waits.
pub(crate) const BACKLOG_BYTES_MAX: u64 = 48 * 1024 * 1024;

/// The least share of that for one view: a few of the largest commands.
pub(crate) const BACKLOG_SHARE_BYTES_MIN: u64 = 8 * 1024 * 1024;

/// Time in which a view that is behind has read nothing, after which it counts as stalled and causes no backpressure:
/// rejecting work would not help it.
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_secs(3);
