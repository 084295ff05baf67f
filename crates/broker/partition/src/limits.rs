//! Limits, each with its unit and its reason.

/// Brokers of one cluster. Far above real clusters; bounds the state that a peer can make a node hold.
pub const BROKERS_MAX: usize = 256;

/// Job types that one node can long-poll on another; beyond it, polls find jobs by polling again.
pub const INTERESTS_MAX: usize = 10_000;

/// Commands that one round of a partition processes before it proposes: bounds how long the first
/// of them waits for its append. A command takes some 20 us, so a full round stays below 5 ms.
pub const ROUND_COMMANDS_MAX: usize = 128;

/// Bytes of records after which a round ends early, so that one append stays small.
pub const ROUND_BYTES_MAX: usize = 1024 * 1024;

/// Bytes of variable values after which a round ends early. An entry stores a value once for all scopes that get it, but
/// exporters and the view expand a whole entry in memory.
pub(crate) const ROUND_VALUE_BYTES_MAX: usize = ROUND_BYTES_MAX;

/// Bytes that are reserved for the records of a round: a few commands.
pub(crate) const ROUND_BYTES_USUAL: usize = 4 * 1024;

/// Bytes that are reserved for each record of an entry, besides the values of variables.
pub(crate) const RECORD_BYTES_USUAL: usize = 48;

/// Bytes that are reserved for one entry before it is encoded. A larger one grows its buffer.
pub(crate) const ENTRY_RESERVED_BYTES_MAX: usize = 512 * 1024;

/// Processing time below which a round is too short for its fixed cost, in microseconds: about a hundred usual commands.
pub(crate) const ROUND_SHORT_US: u64 = 2_000;

/// Waiting requests that are worth a round of their own while another one is in flight.
pub(crate) const BATCHING_REQUESTS: usize = 32;

/// How long fewer requests wait for the commit of the previous round: what batching adds to the latency of a slow disk or
/// network.
pub(crate) const BATCHING_DELAY_MAX: std::time::Duration = std::time::Duration::from_millis(4);

/// Requests in flight from which a partition lingers while the CPUs are saturated: with fewer, no more are coming.
pub(crate) const LINGER_IN_FLIGHT_MIN: usize = 12;

/// Waiting requests that end a linger: the fixed cost of a replicated round is small beside theirs.
pub(crate) const LINGER_REQUESTS: usize = 64;

/// Commit latency from which a partition lingers: faster commits are cheap, and timers tick by the millisecond.
pub(crate) const LINGER_COMMIT_MIN: std::time::Duration = std::time::Duration::from_millis(2);

/// A linger after a commit, as a multiple of its latency: the responses and the next requests wait for the same CPUs.
pub(crate) const LINGER_FACTOR: u32 = 3;

/// Longest time from a proposal to the end of its linger: what it can add to the latency of a request.
pub(crate) const LINGER_MAX: std::time::Duration = std::time::Duration::from_millis(30);

/// Interval at which a partition that never waits publishes its gauges, in microseconds: far below a scrape interval.
pub(crate) const BUSY_METRICS_INTERVAL_US: u64 = 100_000;

/// Time between two samples of CPU contention, in microseconds: several rounds, and each sample reads a file in `/proc`.
pub(crate) const CONTENTION_SAMPLE_US: u64 = 250_000;

/// Age of the reading of a thread's CPU time at which a round takes a new one, in microseconds. That is a system call, and
/// an older reading underestimates a heavy command by its age at most.
pub(crate) const THREAD_TIME_AGE_US_MAX: u64 = 4_000;

/// How long an empty poll result is reused for the next polls of the same worker. Querying the partitions again
/// recovers from a lost announcement, and shows that the worker is alive.
pub(crate) const EMPTY_POLL_TRUSTED: std::time::Duration = std::time::Duration::from_secs(1);

/// Processing time after which a round ends, in microseconds. A full round of typical commands takes half of it;
/// responses and heartbeats wait no longer behind expensive ones.
pub const ROUND_TIME_US: u64 = 10_000;

/// How long due work is paced after a request, in microseconds.
pub(crate) const CLIENTS_ACTIVE_US: u64 = 250_000;

/// Processing time from which a round of due work is paced, in microseconds: a shorter one delays nobody.
pub(crate) const PACED_ROUND_US_MIN: u64 = ROUND_DUE_TIME_US / 4;

/// Longest wait of due work for the commit of its previous round, so that a slow disk does not starve it.
pub(crate) const PACING_DELAY_MAX: std::time::Duration = std::time::Duration::from_millis(2);

/// Pause of due work while the CPUs are saturated. A millisecond of it costs about ten in three replicas and their
/// views.
pub(crate) const THROTTLE_PAUSE: std::time::Duration = std::time::Duration::from_millis(30);

/// Duration from which a burst no longer pauses, in microseconds: work may come due faster than pacing lets it run.
pub(crate) const PACED_BURST_US_MAX: u64 = 180_000_000;

/// Time that a round gives to due work for each request, in microseconds: worth the fixed cost of a round.
pub(crate) const ROUND_DUE_TIME_US: u64 = 1_000;

/// Processing time from which a command is heavy, in microseconds: a whole round. Further commands of its process get
/// their own queue.
pub const HEAVY_COMMAND_US: u64 = ROUND_TIME_US;

/// Queues of heavy commands. Beyond it, heavy commands share the ordinary queue.
pub const HEAVY_QUEUES_MAX: usize = 64;

/// Requests in all queues of heavy commands: at 20 ms each, longer than any client waits.
pub const HEAVY_REQUESTS_MAX: usize = 1_024;

/// A heavy command is an outlier if none preceded it for so many times its duration: such commands take a fifth of the
/// time at most.
pub(crate) const HEAVY_OUTLIER_FACTOR: u64 = 4;

/// Largest lead of heavy commands over ordinary ones, in microseconds: longer than nearly every command, and short
/// enough that heavy ones are not starved.
pub const HEAVY_AHEAD_US_MAX: u64 = 1_000_000;

/// How long an idle queue of heavy commands is kept, in microseconds. Detecting one again delays the other requests
/// once more.
pub const HEAVY_REMEMBERED_US: u64 = 600_000_000;

/// Rounds that may be in flight; more only means that the disk is behind and memory grows.
pub const ROUNDS_IN_FLIGHT_MAX: usize = 256;

/// Bytes of rounds in flight: what a partition may hold in memory for a slow disk.
pub const ROUNDS_IN_FLIGHT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Due commands in one round, after which client requests are processed again.
pub const ROUND_DUE_COMMANDS_MAX: usize = 64;

/// Time for the due work of one process before that of the others runs, in microseconds: one round, which is enough
/// for a full list of ordinary timers.
pub const DUE_QUANTUM_US: u64 = ROUND_TIME_US;

/// Highest limit on a partition's accepted, uncommitted requests. So many take about 100 ms; a longer queue would only
/// add latency.
pub const REQUESTS_MAX: usize = 4096;

/// The limit on accepted requests never falls below this: slow disks still serve.
pub const REQUESTS_MIN: usize = 32;

/// The limit on accepted requests that a partition starts with.
pub const REQUESTS_INITIAL: usize = 1024;

/// Bytes of accepted requests that are not committed yet, per partition.
pub const REQUESTS_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A request that takes longer than this from acceptance to commit makes the limit shrink, in
/// microseconds. Clients give up after seconds; half a second leaves room for a slow disk.
pub const LATENCY_TARGET_US: u64 = 500_000;

/// Exempt commands (completing work frees resources) may go beyond the limit by this factor; the
/// inbox is bounded all the same.
pub const EXEMPT_FACTOR: usize = 4;

/// Rows that a state query reads before commands are processed again: a quarter of a millisecond, a tenth of a full
/// round.
pub const READ_SLICE_ROWS: usize = 256;

/// Concurrent state queries of a partition; each keeps at most two pages in memory.
pub const READS_MAX: usize = 256;

/// Period in which similar incidents are logged once and then only counted, in microseconds.
pub const INCIDENT_LOG_PERIOD_US: u64 = 60_000_000;

/// Kinds of incidents that are logged separately in such a period; the others are counted together.
pub const INCIDENT_KINDS_MAX: usize = 100;

/// Characters of an incident's cause that the log shows: all of usual ones, and a line stays readable.
pub const INCIDENT_CAUSE_CHARS_MAX: usize = 1_000;

/// Interval at which pending distributions are counted for metrics and the console, in microseconds.
pub const DISTRIBUTION_LOOK_US: u64 = 500_000;

/// Retries of a distribution between two warnings, after the first few: about one in ten seconds for an unreachable
/// partition.
pub const RETRIES_PER_WARNING: u32 = 40;

/// Internal commands, from other partitions or this node, that wait in an inbox. Further ones are dropped, and the
/// sender's engine retries them.
pub const INTERNAL_COMMANDS_MAX: usize = 65_536;

/// Pending responses of a partition; those that await an instance's result stay for long.
pub const ANSWERS_PENDING_MAX: usize = 100_000;

/// Jobs that are pushed to one stream and not taken by its transport yet.
pub const STREAM_JOBS_MAX: u32 = 256;

/// Jobs of one push, so that several streams of a type share the work.
pub const PUSH_JOBS_MAX: u32 = 32;

/// Job streams of one node: each costs memory and a scheduling slot.
pub const STREAMS_MAX: usize = 10_000;

/// How long a worker counts as connected after its last poll: three times the default timeout of a long poll.
pub const WORKER_GONE_AFTER: std::time::Duration = std::time::Duration::from_secs(30);

/// Workers that are tracked by name and job type; further ones are only missing from the console.
pub const WORKERS_KNOWN_MAX: usize = 10_000;

/// Longest sleep of a partition that waits for a due date, in milliseconds: a wall clock that jumps
/// is noticed after this.
pub const DUE_SLEEP_MAX_MS: u64 = 5_000;

/// Interval at which workers are reminded of limited jobs that have a permit, in microseconds.
pub const JOB_REMINDER_US: u64 = 1_000_000;

/// Disk space that is reserved for checkpoints and for commands that free space, in bytes. It includes the journal's
/// ballast file, so that no other process can take it. Enough for the checkpoint after thousands of cancellations.
pub const SPACE_RESERVE_BYTES: u64 = skep_storage::limits::BALLAST_BYTES_DEFAULT;

/// Free space beyond the reserve, in bytes, so that new work is rejected before the ballast is needed. The largest
/// request in flight fits into it.
pub const SPACE_MARGIN_BYTES: u64 = 8 * 1024 * 1024;

/// Newest entries that a replica caches for its log readers, in bytes: a tenth of a second of work at full load. A
/// reader that lags further reads the journal.
pub const FEED_BYTES: usize = 4 * 1024 * 1024;

/// Interval at which a leader-only reader commits its position, in milliseconds: so much is read again after a
/// failover.
pub const FEED_TELL_MS: u64 = 1_000;

/// Longest wait for the commit of a reader's values, in milliseconds: several slow flushes.
pub const FEED_STORE_TIMEOUT_MS: u64 = 10_000;

/// Values that a reader proposes at a time: a small part of the partition's queue of internal commands.
pub const FEED_VALUES_IN_FLIGHT: usize = 256;

/// Pause before a replica is asked again for log that only it may have, in milliseconds: each attempt logs a warning.
pub const FEED_RETRY_MS: u64 = 2_000;

/// Pause between two checks of a replica that has or lacks copied log, in milliseconds: exporters commit their
/// positions no more often.
pub const BACKFILL_POLL_MS: u64 = 1_000;

/// Pause before a check of the export backlog that had no result is repeated, in milliseconds: readiness waits for it.
pub const BACKFILL_RETRY_MS: u64 = 100;

/// Longest wait for readers of the log when a replica ends, in milliseconds.
pub const FEED_END_MS: u64 = 5_000;

/// Poll interval of a reader that an injected fault has disconnected from the log, in milliseconds.
pub const FEED_OUTAGE_LOOK_MS: u64 = 50;

/// Backup parts that wait for capture on a partition; the driver requests one at a time.
pub const BACKUP_CAPTURES_MAX: usize = 4;

/// Longest time that a backup part blocks log compaction, in microseconds: copying 32 MB takes far less, and a backup
/// store that hangs must not fill the disk.
pub const BACKUP_HOLD_US_MAX: u64 = 30_000_000;

/// Groups of equivalent long polls in which an announcement wakes only one; it wakes all polls of further groups.
pub(crate) const POLL_GROUPS_MAX: usize = 32;

/// Long polls that a woken one wakes if jobs may be left. Two reach all polls in a logarithmic number of round trips.
pub(crate) const POLL_RELAY_FAN_OUT: usize = 2;

/// Divisor of a replica's memory budget that gives the size of its cache of parsed models.
pub(crate) const MODEL_CACHE_SHARE: usize = 3;

/// Divisor of that budget that gives the size of dirty state at which a checkpoint begins. During the write the changes
/// also exist encoded, beside new ones, and their size is underestimated.
pub(crate) const CHANGES_SHARE: usize = 7;

/// Delay of a comparison after an election or a restart, and its longest wait for a replica: time to catch up.
pub const STATE_CHECK_DELAY: std::time::Duration = std::time::Duration::from_secs(2);

/// Shortest time between two automatic resynchronisations of a replica: each costs redundancy for a while.
pub(crate) const RESYNC_PAUSE: std::time::Duration = std::time::Duration::from_secs(3_600);

/// Keys that a new incarnation skips at least if the counter is ahead of the clock: four months of 100 000 keys a second.
pub(crate) const KEY_FALLBACK_JUMP: u64 = 1 << 40;

/// Keys that a new leader skips at least: twice the records that its predecessor may have in flight, which leaves room
/// for a last round.
pub(crate) const LEADER_KEY_GAP: u64 = 1 << 16;

/// Successive terms whose leaders skip different multiples of that gap. The average takes `KEYS_PER_MS` 0.3 seconds,
/// so elections do not outrun the floor of a later incarnation.
pub(crate) const LEADER_KEY_GAP_TERMS: u64 = 8;

/// A replica that needs longer for one command, or for one commit, is unhealthy; microseconds. Clients have timed out by then.
pub const PARTITION_STALL_US: u64 = 15_000_000;

/// How often a partition in a write stall polls its view's backlog, in milliseconds: the node samples it at that interval.
pub(crate) const VIEW_BACKLOG_POLL_MS: u64 = 10;

/// How often a committed checkpoint polls for the local flush of its log, in milliseconds: about one slow flush.
pub(crate) const CHECKPOINT_FLUSH_POLL_MS: u64 = 10;

/// How long a write stall delays new work before it rejects it, in microseconds: longer than a large transaction of the
/// view, and far below the timeouts of clients.
pub(crate) const WRITE_STALL_US_MAX: u64 = 2_000_000;

/// Journal that a broker retains for replicas that are absent or slow, in multiples of the log between two checkpoints:
/// 1 GiB. A longer log takes more time to replay than a snapshot and the missed history take to transfer.
pub(crate) const RETAINED_CHECKPOINTS_MAX: u64 = 32;

/// Time in which the view should write a window of batch operation steps, in microseconds. A search waits about as long
/// behind it.
pub(crate) const BATCH_WINDOW_TARGET_US: u64 = 150_000;

/// Steps in the first and smallest window: a view that is slow for other reasons still lets operations advance.
pub(crate) const BATCH_WINDOW_STEPS_MIN: u64 = 5;

/// Steps in the largest window. It bounds the lag when steps suddenly become expensive, and is worth a transaction.
pub(crate) const BATCH_WINDOW_STEPS_MAX: u64 = 200;

/// Age from which a window has the smallest size again, in microseconds: its steps were too sparse to measure their cost,
/// or belong to another operation.
pub(crate) const BATCH_WINDOW_AGE_US_MAX: u64 = 1_000_000;

/// How long a window waits for the view, in microseconds. A view that hangs must not stop deletions, which free its disk.
pub(crate) const BATCH_WINDOW_WAIT_US_MAX: u64 = 2_000_000;

/// How often the view is polled meanwhile, in milliseconds: a small part of the time that it needs for a window.
pub(crate) const BATCH_WINDOW_POLL_MS: u64 = 2;
