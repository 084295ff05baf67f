//! What bounds an exporter. Each limit has its unit and its reason.

/// Default batch size, in records: the usual size of a bulk request.
pub const BATCH_RECORDS: usize = 1_000;

/// Encoded bytes of a batch unless the settings say otherwise: what an index takes well in one request.
pub const BATCH_BYTES: usize = 10 * 1024 * 1024;

/// Most encoded bytes of a batch that settings may ask for: it is held in memory, for each exporter and partition.
pub const BATCH_BYTES_MAX: usize = 100 * 1024 * 1024;

/// Most records of a batch that settings may ask for: beyond that a request takes longer than it saves.
pub const BATCH_RECORDS_MAX: usize = 100_000;

/// First pause after a failure, in milliseconds: a connection that broke is there again at once.
pub const PAUSE_MIN_MS: u64 = 250;

/// Longest pause between two attempts, in milliseconds: so long is the wait when a system is back after a day.
pub const PAUSE_MAX_MS: u64 = 10_000;

/// Failures of one request after which half of it is tried: large requests time out for ever at a busy system.
pub const FAILURES_BEFORE_HALF: u32 = 3;

/// Interval at which a blocked exporter refreshes its status, in milliseconds.
pub const REPORT_MS: u64 = 1_000;

/// What a request that is under way gets when its replica ends, in milliseconds: replicas wait a little longer.
pub const LAST_REQUEST_MS: u64 = 3_000;

/// Largest response of a sink that is read, in bytes: one with an error for each record of a batch.
pub const ANSWER_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Silence after which a search engine's templates are checked again, in milliseconds: no restart is that quick.
pub const TEMPLATE_CHECK_MS: u64 = 1_000;

/// Characters of another system's error that are shown: the rest repeats the record.
pub const REASON_CHARS: usize = 500;

/// How long another system may take for one request unless the settings say otherwise, in milliseconds.
pub const REQUEST_MS: u64 = 30_000;

/// Bytes of a file before the next one is begun, unless the settings say otherwise: what tools open without trouble.
pub const FILE_BYTES: u64 = 100 * 1024 * 1024;

/// Full files that are kept beside the one that is written, unless the settings say otherwise: a gigabyte in all.
pub const FILES_KEPT: usize = 10;

/// Log that an exporter may hold before `when-full: drop` gives it up, unless the settings say otherwise, in bytes.
pub const LOG_BYTES: u64 = 10 * 1024 * 1024 * 1024;

/// Default of `rejections-in-a-row`, in records: a longer run without an accepted record is treated as an outage.
pub const REJECTIONS_IN_A_ROW: usize = 32;

/// Largest `rejections-in-a-row`, in records: each one costs a request whenever the exporter looks ahead.
pub const REJECTIONS_IN_A_ROW_MAX: usize = 10_000;

/// Attempts between two long look-aheads during an outage: they cost many requests, and an outage that ends in the
/// middle of one leaves dead letters.
pub const LOOK_AHEAD_ATTEMPTS: u32 = 16;

/// Default of `dead-letter-limit` for each partition, in bytes: several of the largest records.
pub const DEAD_LETTER_BYTES: u64 = 32 * 1024 * 1024;

/// Largest `dead-letter-limit`, in bytes: the leader holds the dead letters in memory.
pub const DEAD_LETTER_BYTES_MAX: u64 = 1024 * 1024 * 1024;

/// Bytes of a dead letter in one replicated value: a log entry holds many of them beside other work.
pub const DEAD_LETTER_CHUNK_BYTES: usize = 64 * 1024;

/// Dead letters that are retried before their removal is committed: so many may be sent twice after a leader change.
pub const DEAD_LETTER_RETRIES_PER_COMMIT: usize = 64;

/// Shortest time between two rewrites of the dead-letter file, in milliseconds: each one writes all dead letters.
pub const DEAD_LETTER_FILE_MS: u64 = 2_000;

/// Longest wait for a PostgreSQL table lock when a column is added, in milliseconds: new queries queue behind the wait.
pub const MIGRATION_LOCK_MS: u64 = 250;

/// Nesting of JSON that masks look through, in levels: the deepest value that FEEL can build, inside its record.
pub const MASKED_DEPTH_MAX: usize = skep_feel::limits::VALUE_DEPTH_MAX as usize + 20;

/// Nesting of a record in a management response, in levels: parsers commonly stop at 128. A deeper one is a string.
pub const SHOWN_DEPTH_MAX: usize = 100;

/// Bytes of records that a pull consumer may read ahead of its acknowledgement, for each partition. The leader keeps them in
/// memory. Exporters flush their buffers at about 10 MB.
pub(crate) const PULL_UNACKNOWLEDGED_BYTES_MAX: usize = 32 * 1024 * 1024;
