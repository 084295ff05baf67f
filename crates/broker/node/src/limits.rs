//! Limits of the broker, each with its unit and its reason.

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

/// Time between two samples of CPU contention, in microseconds: several rounds, and each sample reads a file in `/proc`.
pub(crate) const CONTENTION_SAMPLE_US: u64 = 250_000;

/// Age of the reading of a thread's CPU time at which a round takes a new one, in microseconds. That is a system call, and
/// an older reading underestimates a heavy command by its age at most.
pub(crate) const THREAD_TIME_AGE_US_MAX: u64 = 4_000;

/// How long one poll's empty result spares the next polls of its worker from asking the partitions. Asking heals a lost
/// announcement, and shows that the worker is there.
pub(crate) const EMPTY_POLL_TRUSTED: std::time::Duration = std::time::Duration::from_secs(1);

/// Time after which a round ends, in microseconds: a full round of usual commands takes half of it, and
/// answers, heartbeats and followers do not wait longer for commands that are not usual.
pub const ROUND_TIME_US: u64 = 10_000;

/// How long due work is paced after a request, in microseconds.
pub(crate) const CLIENTS_ACTIVE_US: u64 = 250_000;

/// Processing time from which a round of due work is paced, in microseconds: a shorter one delays nobody.
pub(crate) const PACED_ROUND_US_MIN: u64 = ROUND_DUE_TIME_US / 4;

/// Longest wait of due work for the commit of its previous round, so that a slow disk does not starve it.
pub(crate) const PACING_DELAY_MAX: std::time::Duration = std::time::Duration::from_millis(2);

/// Its pause while the CPUs are saturated. A millisecond of it takes about ten in three replicas and their views.
pub(crate) const THROTTLE_PAUSE: std::time::Duration = std::time::Duration::from_millis(30);

/// Duration from which a burst no longer pauses, in microseconds: work may come due faster than pacing lets it run.
pub(crate) const PACED_BURST_US_MAX: u64 = 180_000_000;

/// Time that a round gives to due work for each request, in microseconds: worth the fixed cost of a round.
pub(crate) const ROUND_DUE_TIME_US: u64 = 1_000;

/// A command that takes as long as a whole round is heavy, in microseconds: those like it wait in a line of
/// their own.
pub const HEAVY_COMMAND_US: u64 = ROUND_TIME_US;

/// Lines of heavy commands. Beyond it heavy commands wait among all others.
pub const HEAVY_LINES_MAX: usize = 64;

/// Requests that wait in all lines of heavy commands: at 20 ms each more than anybody waits for.
pub const HEAVY_REQUESTS_MAX: usize = 1_024;

/// A heavy command is an outlier if none preceded it for so many times its duration: such commands take a fifth of the
/// time at most.
pub(crate) const HEAVY_OUTLIER_FACTOR: u64 = 4;

/// Time that heavy commands may have had before others make up for it, in microseconds: longer than nearly
/// every command, short enough that heavy ones go on, too.
pub const HEAVY_AHEAD_US_MAX: u64 = 1_000_000;

/// How long it is known that commands about something are heavy, in microseconds: ten minutes. Each time it has
/// to be found out, others wait for it once more.
pub const HEAVY_REMEMBERED_US: u64 = 600_000_000;

/// Rounds that may be in flight; more only means that the disk is behind and memory grows.
pub const ROUNDS_IN_FLIGHT_MAX: usize = 256;

/// Bytes of rounds in flight: what a partition may hold in memory for a slow disk.
pub const ROUNDS_IN_FLIGHT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Commands that a round takes from due work before client commands have their turn again.
pub const ROUND_DUE_COMMANDS_MAX: usize = 64;

/// Time for the due work of one process before that of the others runs, in microseconds: one round, which is enough
/// for a full list of ordinary timers.
pub const DUE_QUANTUM_US: u64 = ROUND_TIME_US;

/// Requests of clients that a partition accepts before earlier ones are committed, at most. 4096
/// waiting commands take about 100 ms; more waiting would only be waiting.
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

/// Rows of state that a partition looks at for a question before commands have their turn again: a
/// quarter of a millisecond, a tenth of what a full round takes.
pub const READ_SLICE_ROWS: usize = 256;

/// Questions that a partition works on at a time; each keeps at most two pages in memory.
pub const READS_MAX: usize = 256;

/// Time in which incidents that are alike are told once and counted, in microseconds: a minute.
pub const INCIDENT_LOG_PERIOD_US: u64 = 60_000_000;

/// Kinds of incidents that the log tells apart in such a time; the others are counted together.
pub const INCIDENT_KINDS_MAX: usize = 100;

/// Characters of an incident's cause that the log shows: all of usual ones, and a line stays readable.
pub const INCIDENT_CAUSE_CHARS_MAX: usize = 1_000;

/// Clocks of two nodes that differ by more are reported, in milliseconds. NTP keeps them within tens of milliseconds,
/// and a timer can fire this much early after a failover.
pub const CLOCK_SKEW_MAX_MS: u64 = 500;

/// Pause between two requests for a broker's time: a jump is reported within seconds, for a twentieth of the frames
/// that heartbeats take.
pub const CLOCK_POLL_INTERVAL: std::time::Duration = std::time::Duration::from_secs(2);

/// Longest wait for a broker's time. A slower response would prove only a gross skew, and it delays the next poll.
pub const CLOCK_POLL_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(10);

/// How long a precise sample of a clock outranks later, slower ones, in microseconds: it outlasts a burst of load, and
/// a clock that NTP slews at 500 ppm moves 15 ms meanwhile.
pub const CLOCK_SAMPLE_AGE_MAX_US: u64 = 30_000_000;

/// Pause between two looks at distributions that are pending, in microseconds: they are counted, and
/// people look at them.
pub const DISTRIBUTION_LOOK_US: u64 = 500_000;

/// A distribution that is pending for longer than this is told as a warning, in milliseconds: a
/// partition has another leader after one or two seconds.
pub const DISTRIBUTION_LATE_MS: u64 = 30_000;

/// Retries of a distribution between two warnings, once the first few have been told: one warning in
/// about ten seconds for a partition that is away.
pub const RETRIES_PER_WARNING: u32 = 40;

/// Commands of other partitions and of the node itself that wait in an inbox. Beyond it they are
/// dropped; the engine of the sender repeats them.
pub const INTERNAL_COMMANDS_MAX: usize = 65_536;

/// Answers that a partition may owe at a time; results that are awaited stay for long.
pub const ANSWERS_PENDING_MAX: usize = 100_000;

/// Jobs that are pushed to one stream and not taken by its transport yet.
pub const STREAM_JOBS_MAX: u32 = 256;

/// Jobs of one push, so that several streams of a type share the work.
pub const PUSH_JOBS_MAX: u32 = 32;

/// Job streams of one node: each costs memory and a turn.
pub const STREAMS_MAX: usize = 10_000;

/// How long a worker counts as connected after it asked for jobs last: three times the ten seconds after which a poll that
/// waits asks again.
pub const WORKER_GONE_AFTER: std::time::Duration = std::time::Duration::from_secs(30);

/// Workers that are remembered by name and job type; only pages for people miss those beyond.
pub const WORKERS_KNOWN_MAX: usize = 10_000;

/// Log bytes since the last checkpoint that make the next one due: it bounds the replay after a crash to
/// some 17 000 small instances.
pub const CHECKPOINT_LOG_BYTES: u64 = 32 * 1024 * 1024;

/// Longest time without a checkpoint while anything is new, in milliseconds.
pub const CHECKPOINT_INTERVAL_MS: u64 = 30_000;

/// Longest sleep of a partition that waits for a due date, in milliseconds: a wall clock that jumps
/// is noticed after this.
pub const DUE_SLEEP_MAX_MS: u64 = 5_000;

/// Space on the disk that new work leaves to checkpoints and to what frees some, in bytes. The ballast of the
/// journal is part of it, so that nobody else takes it: enough for the checkpoint of what thousands of
/// cancelled instances leave behind.
pub const SPACE_RESERVE_BYTES: u64 = skep_storage::limits::BALLAST_BYTES_DEFAULT;

/// What is left free besides, in bytes: new work ends before the ballast has to be touched. The largest request
/// that is under way when space gets low fits.
pub const SPACE_MARGIN_BYTES: u64 = 8 * 1024 * 1024;

/// Room in the log that new work leaves to what frees space, in bytes, or a quarter of a segment if that is
/// less: cancelling an instance takes some hundred bytes.
pub const LOG_RESERVE_BYTES: u64 = 16 * 1024 * 1024;

/// Pause between two looks at the space on the disk, in microseconds: a fast disk takes some megabytes
/// meanwhile.
pub const SPACE_LOOK_US: u64 = 10_000;

/// A disk with less free space gets small segments, in bytes: the log keeps two of them at all times.
pub const SMALL_DISK_BYTES: u64 = 1024 * 1024 * 1024;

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

/// Requests of other replicas that wait for their turn. Beyond it they are refused; leaders have
/// windows, so only a broken peer sends more.
pub const RAFT_INBOX_REQUESTS: usize = 4_096;

/// Newest entries that a replica keeps in memory for readers of its log, in bytes: a tenth of a second of work at
/// full load. Who is further behind reads the journal.
pub const FEED_BYTES: usize = 4 * 1024 * 1024;

/// Entries that a reader of the log gets at a time, in bytes, or one.
pub const FEED_READ_BYTES: usize = 1024 * 1024;

/// Pause after which the partition is told how far a reader on its leader has come, in milliseconds: so much is
/// read again after a change of leaders.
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

/// Milliseconds between two looks of a reader that is cut off from the log on purpose.
pub const FEED_OUTAGE_LOOK_MS: u64 = 50;

/// Log of a backup that is read and written at a time, in bytes: the partition's log is not held up
/// by one large read.
pub const BACKUP_READ_BYTES: usize = 1024 * 1024;

/// Largest entry in a log file of a backup, in bytes: twice what the journal takes, so that a damaged
/// length is no allocation.
pub const BACKUP_ENTRY_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Parts that a partition has to capture at a time; one driver asks for one after another.
pub const BACKUP_CAPTURES_MAX: usize = 4;

/// Longest time that the log is kept from being purged for a part, in microseconds: copying 32 MB
/// takes far less, and a store that hangs must not fill the disk.
pub const BACKUP_HOLD_US_MAX: u64 = 30_000_000;

/// Questions about backups that wait; a person or a script asks one at a time.
pub const BACKUP_ASKS_MAX: usize = 64;

/// Pause between two looks for parts in the store, in milliseconds.
pub const BACKUP_POLL_MS: u64 = 100;

/// The same for object storage, where each poll is a billed request.
pub const BACKUP_REMOTE_POLL_MS: u64 = 500;

/// Interval at which a broker reads other brokers' backups from the store, for its metrics: about a scrape interval.
pub const BACKUP_REFRESH_INTERVAL: std::time::Duration = std::time::Duration::from_secs(30);

/// New backups that a refresh reads one by one; for more, listing the whole store takes fewer requests.
pub const BACKUP_SINGLE_READS_MAX: usize = 4;

/// Failed backups that are kept, in memory or by the retention: enough for a diagnosis, without filling the store.
pub const BACKUP_FAILURES_KEPT: usize = 10;

/// Interval at which the backup scheduler reads the clock: the resolution of cron.
pub const BACKUP_SCHEDULE_POLL: std::time::Duration = std::time::Duration::from_secs(1);

/// Pause of the scheduler while another backup or a cluster change is in progress, in milliseconds.
pub const BACKUP_SCHEDULE_RECHECK_MS: i64 = 2_000;

/// First backoff after a failed scheduled backup, in milliseconds: longer than the lease of a lost coordinator.
pub const BACKUP_RETRY_MS: i64 = 30_000;

/// Longest backoff, in milliseconds: a daily backup resumes within an hour of a repair.
pub const BACKUP_RETRY_MS_MAX: i64 = 3_600_000;

/// Interval of the retention check, in milliseconds; a completed scheduled backup triggers one too.
pub const BACKUP_CLEANUP_MS: i64 = 60_000;

/// Pause after a failed cleanup, in milliseconds: a missing permission must not flood the log.
pub const BACKUP_CLEANUP_RETRY_MS: i64 = 600_000;

/// Backups deleted before the schedule is checked again, so that a long cleanup delays no backup much.
pub const BACKUP_CLEANUP_BATCH: usize = 32;

/// A partition without a part is asked again after this, in microseconds: its leader may be new.
pub const BACKUP_ASK_AGAIN_US: u64 = 2_000_000;

/// How long a partition may go without an answer before its backup fails, in microseconds: elections
/// take less than a second, restarts some seconds.
pub const BACKUP_SILENCE_US_MAX: u64 = 60_000_000;

/// Longest backup, in microseconds: a node that hangs must not hold the next backup up for ever.
pub const BACKUP_US_MAX: u64 = 3_600_000_000;

/// The same for object storage, where every request has a timeout: the largest file takes a day at 2.5 MB/s.
pub const BACKUP_REMOTE_US_MAX: u64 = 24 * BACKUP_US_MAX;

/// How long other nodes believe a driver to be alive that says nothing, in milliseconds.
pub const BACKUP_DRIVER_LEASE_MS: i64 = 20_000;

/// How often a driver says that it is alive, in microseconds.
pub const BACKUP_LEASE_RENEWAL_US: u64 = 5_000_000;

/// Skew up to which a backup's date or id is not "in the future", in milliseconds: far more than NTP leaves.
pub const BACKUP_CLOCK_SKEW_MS: i64 = 60_000;

/// Long gaps between backups that the retention treats as clock jumps: each may keep a backup that has really expired.
pub const BACKUP_CLOCK_JUMPS_MAX: usize = 3;

/// Periods of a schedule in which the retention looks for the longest: a week of hourly backups.
pub const BACKUP_PERIODS_SAMPLED: usize = 168;

/// Ids that a backup tries when other clusters of the store take them first; each cluster takes one at a time.
pub const BACKUP_CLAIMS_MAX: usize = 64;

/// Checkpoint ids that a full backup leaves for markers before its own: two for each second that its request may take.
pub const BACKUP_MARKERS_SKIPPED: u64 = 64;

/// Size at which an archived log segment is closed, in bytes: each led partition buffers one, and it is one request.
pub const ARCHIVE_SEGMENT_BYTES: usize = 4 * 1024 * 1024;

/// Segments of a partition after which a new full backup is taken: five list requests, and 3.5 days at the default interval.
pub const ARCHIVE_CHAIN_SEGMENTS_MAX: u64 = 5_000;

/// Largest restore point or document change set, in bytes: the names of a million removed documents.
pub const ARCHIVE_METADATA_BYTES_MAX: u64 = 128 * 1024 * 1024;

/// Pause after a failed segment upload or marker: about the time of an election.
pub const ARCHIVE_RETRY_PAUSE: std::time::Duration = std::time::Duration::from_secs(1);

/// Wait of an incremental backup for its log, in microseconds, before it becomes a full one: outlasts a leader change.
pub const ARCHIVE_WAIT_US_MAX: u64 = 30_000_000;

/// How long markers pause for a running full backup, in microseconds, so that a new leader can take over a part.
pub const ARCHIVE_TAKEOVER_US: u64 = 15_000_000;

/// Wait of a new leader before restore points request a full backup: longer than the scheduler needs to start one.
pub const ARCHIVE_FIRST_BASE_WAIT: std::time::Duration = std::time::Duration::from_secs(3);

/// Restore points that wait for the store in memory: 17 hours at the default interval. Beyond it they are thinned out.
pub const ARCHIVE_PENDING_POINTS_MAX: usize = 1_024;

/// State in memory after which a restore writes it to the store, in bytes.
pub const RESTORE_DIRTY_BYTES: usize = 64 * 1024 * 1024;

/// Answer of a partition to CHECKPOINT CREATE is waited for this long, in milliseconds.
pub const BACKUP_CREATE_WAIT_MS: u64 = 10_000;

/// Largest segment of a journal that lies in memory or on a small disk, in bytes: two of them are reserved,
/// and the largest entry is half of one, which has to hold the largest outcome of a command.
pub const SMALL_SEGMENT_BYTES: u32 = 32 * 1024 * 1024;

/// Brokers of a cluster: each pair has a connection, and the configuration names every replica.
pub const CLUSTER_BROKERS_MAX: usize = 64;

/// Voters of the metadata group: five survive the loss of two, more would only make it slower.
pub const METADATA_VOTERS_MAX: usize = 5;

/// Voters of the metadata group when more would put half of them into one zone: the fewest that survive a loss.
pub(crate) const METADATA_VOTERS_FEW: usize = 3;

/// Bytes of a zone's name: those of a Kubernetes label value, where most names come from.
pub(crate) const ZONE_NAME_BYTES_MAX: usize = 63;

/// How often a broker of a new cluster with zones looks whether it can spread the replicas: less than an election takes.
pub(crate) const ZONE_BOOTSTRAP_POLL: std::time::Duration = std::time::Duration::from_millis(200);

/// Interval at which the coordinator checks whether the feature level can rise, until it is the latest. It adds to the
/// time in which new features are still rejected after the last upgrade.
pub const FEATURE_LEVEL_POLL_INTERVAL: std::time::Duration = std::time::Duration::from_millis(250);

/// Longest cluster configuration that is read, in bytes. One with 64 brokers and 8191 partitions of
/// three replicas takes less than 2 MB.
pub const CLUSTER_CONFIG_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// Proposals for the cluster configuration that wait for the metadata group: the coordinator has
/// one at a time, operators have a few.
pub const METADATA_PROPOSALS_MAX: usize = 16;

/// Longest time that a decision of the metadata group takes before its proposer hears that it may
/// be lost, in milliseconds: several elections.
pub const METADATA_DECISION_TIMEOUT_MS: u64 = 5_000;

/// Entries that a new replica may lack when it becomes a voter: less than a tenth of a second of
/// work at full load, so that the partition does not wait for it.
pub const LEARNER_LAG_MAX: u64 = 128;

/// Forced removals of replicas that the cluster configuration remembers: it is sent whole with every change, and this
/// many take about 100 kB.
pub const GIVEN_UP_MAX: usize = 256;

/// Pause between two looks at an operation of a cluster change that waits, in milliseconds: a
/// change takes seconds, and looking costs a message to a leader.
pub const CHANGE_STEP_PAUSE_MS: u64 = 50;

/// The part of a node's memory that keeps what was read of stored state lately: one in so many.
pub(crate) const STATE_CACHE_SHARE: usize = 16;

/// Groups of equivalent long polls in which an announcement wakes only one; it wakes all polls of further groups.
pub(crate) const POLL_GROUPS_MAX: usize = 32;

/// Long polls that a woken one wakes if jobs may be left. Two reach all polls in a logarithmic number of round trips.
pub(crate) const POLL_RELAY_FAN_OUT: usize = 2;

/// The part of a replica's memory for parsed models: one in so many.
pub(crate) const MODEL_CACHE_SHARE: usize = 3;

/// The part that its changes take before a checkpoint begins. While that is written, they are also there encoded, beside new
/// ones; and each takes more than its estimate.
pub(crate) const CHANGES_SHARE: usize = 7;

/// Least memory for what was read lately of the state of one partition, in bytes: the way to some hundred thousand rows.
pub(crate) const STATE_CACHE_BYTES_MIN: usize = 1024 * 1024;

/// Longest wait for a view that has not seen yet what a search has to see. Beyond it another replica is asked.
pub(crate) const VIEW_PATIENCE: std::time::Duration = std::time::Duration::from_secs(3);

/// Longest wait of a backup for a view that makes no progress towards the checkpoint. Beyond it the backup fails.
pub const BACKUP_VIEW_PATIENCE: std::time::Duration = std::time::Duration::from_secs(60);

/// How long a search waits for the leader to say what is committed: as long as it takes to notice that a node is gone.
pub(crate) const COMMITTED_PATIENCE: std::time::Duration = std::time::Duration::from_secs(1);

/// Time between two comparisons of a partition's replicas, unless operators set another.
pub const STATE_CHECK_INTERVAL: std::time::Duration = std::time::Duration::from_secs(60);

/// Delay of a comparison after an election or a restart, and its longest wait for a replica: time to catch up.
pub(crate) const STATE_CHECK_DELAY: std::time::Duration = std::time::Duration::from_secs(2);

/// How often a node looks for comparisons that are due.
pub(crate) const STATE_CHECK_POLL: std::time::Duration = std::time::Duration::from_millis(500);

/// How often a comparison or a resynchronisation looks whether its replica has caught up: half a heartbeat.
pub(crate) const STATE_CHECK_CATCH_UP_POLL: std::time::Duration =
    std::time::Duration::from_millis(50);

/// A leader pauses this many times as long as its last digest took, so that comparisons take 2 % of a core at any size.
pub(crate) const STATE_CHECK_IDLE_FACTOR: u32 = 50;

/// The same before the first comparison after an election or a restart, which is the one most likely to find something.
pub(crate) const STATE_CHECK_FIRST_IDLE_FACTOR: u32 = 4;

/// Longest wait for the digest of another replica, which reads its whole state at a low priority.
pub(crate) const STATE_DIGEST_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(1_800);

/// Shortest time between two automatic resynchronisations of a replica: each costs redundancy for a while.
pub(crate) const RESYNC_PAUSE: std::time::Duration = std::time::Duration::from_secs(3_600);

/// Longest wait of a standalone node for its partitions to purge; a paused one never confirms it.
pub const PURGE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(10);

/// Longest wait for a broker to say whether it allows a purge. One that is silent for longer counts as down.
pub const PURGE_CONSENT_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(3);

/// Keys by which a new incarnation's floor rises per millisecond: ten times what a partition can issue. The floor stays
/// within the 51 bits of a key's counter until 2085.
pub const KEYS_PER_MS: u64 = 1_024;

/// The beginning of 2080, in epoch milliseconds. A later clock is wrong, and would exhaust the keys.
pub(crate) const CLOCK_MS_MAX: i64 = 3_471_292_800_000;

/// Keys that a new leader skips at least: twice the records that its predecessor may have in flight, which leaves room
/// for a last round.
pub(crate) const LEADER_KEY_GAP: u64 = 1 << 16;

/// Successive terms whose leaders skip different multiples of that gap. The average takes [`KEYS_PER_MS`] 0.3 seconds,
/// so elections do not outrun the floor of a later incarnation.
pub(crate) const LEADER_KEY_GAP_TERMS: u64 = 8;

/// How often a broker checks whether the backup store has to learn of a new incarnation. It reads only memory.
pub(crate) const INCARNATION_RECORD_POLL: std::time::Duration =
    std::time::Duration::from_millis(200);

/// Pause after the store has refused that, which may be for good if it is read-only.
pub(crate) const INCARNATION_RECORD_RETRY: std::time::Duration = std::time::Duration::from_secs(60);

/// Least jump of an incarnation's start when the clock is behind the previous one, in milliseconds. It leaves that one
/// 2^40 keys per partition.
pub const INCARNATION_FALLBACK_JUMP_MS: u64 = 1 << 30;

/// Configuration versions that a forced reconfiguration skips: more than the old coordinator can commit before the
/// survivors have left it.
pub const FORCED_VERSION_JUMP: u64 = 1_000;

/// Longest wait for a survivor's report of its logs, which reads each from its last checkpoint.
pub const FORCE_REPORT_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(10);

/// How often the coordinator looks for brokers at new addresses, while its flags differ from the configuration.
pub const ADDRESS_UPDATE_POLL: std::time::Duration = std::time::Duration::from_secs(1);

/// A replica that needs longer for one command, or for one commit, is unhealthy; microseconds. Clients have timed out by then.
pub const PARTITION_STALL_US: u64 = 15_000_000;

/// Bytes of one write to a backup file, so that it can be synced in small steps.
pub(crate) const BACKUP_WRITE_BYTES: usize = 256 * 1024;
