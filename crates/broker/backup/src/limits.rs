//! Limits, each with its unit and its reason.

/// Largest entry in a log file of a backup, in bytes: twice the journal's limit, so that a corrupt length cannot cause
/// a huge allocation.
pub const BACKUP_ENTRY_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Queued requests to the backup driver; an operator or a script sends one at a time.
pub const BACKUP_ASKS_MAX: usize = 64;

/// Interval at which the store is polled for the parts of a backup, in milliseconds.
pub const BACKUP_POLL_MS: u64 = 100;

/// The same for object storage, where each poll is a billed request.
pub const BACKUP_REMOTE_POLL_MS: u64 = 500;

/// Interval at which a broker reads other brokers' backups from the store, for its metrics: about a scrape interval.
pub const BACKUP_REFRESH_INTERVAL: std::time::Duration = std::time::Duration::from_secs(30);

/// New backups that a refresh reads one by one; for more, listing the whole store takes fewer requests.
pub const BACKUP_SINGLE_READS_MAX: usize = 4;

/// Failed backups that are kept, in memory or by the retention: enough for a diagnosis, without filling the store.
pub const BACKUP_FAILURES_KEPT: usize = 10;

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

/// Interval at which the checkpoint is requested again from a partition without a part, in microseconds: its leader may
/// be new.
pub const BACKUP_ASK_AGAIN_US: u64 = 2_000_000;

/// How long a partition may not respond before its backup fails, in microseconds: elections take less than a second,
/// restarts some seconds.
pub const BACKUP_SILENCE_US_MAX: u64 = 60_000_000;

/// Timeout of a backup, in microseconds: a node that hangs must not block the next backup forever.
pub const BACKUP_US_MAX: u64 = 3_600_000_000;

/// The same for object storage, where every request has a timeout: the largest file takes a day at 2.5 MB/s.
pub const BACKUP_REMOTE_US_MAX: u64 = 24 * BACKUP_US_MAX;

/// Lease of a backup's coordinator, in milliseconds; after it, other nodes report the backup as incomplete.
pub const BACKUP_DRIVER_LEASE_MS: i64 = 20_000;

/// Interval at which the coordinator renews that lease, in microseconds.
pub const BACKUP_LEASE_RENEWAL_US: u64 = 5_000_000;

/// Skew up to which a backup's date or id is not "in the future", in milliseconds: far more than NTP leaves.
pub const BACKUP_CLOCK_SKEW_MS: i64 = 60_000;

/// Long gaps between backups that the retention treats as clock jumps: each may keep a backup that has really expired.
pub const BACKUP_CLOCK_JUMPS_MAX: usize = 3;

/// Ids that a backup tries when other clusters of the store take them first; each cluster takes one at a time.
pub const BACKUP_CLAIMS_MAX: usize = 64;

/// Checkpoint ids that a full backup leaves for markers before its own: two for each second that its request may take.
pub const BACKUP_MARKERS_SKIPPED: u64 = 64;

/// Size at which an archived log segment is closed, in bytes: each led partition buffers one, and it is one request.
pub const ARCHIVE_SEGMENT_BYTES: usize = 4 * 1024 * 1024;

/// Segments of a partition after which a new full backup is taken: five list requests, and 3.5 days at the default interval.
pub const ARCHIVE_CHAIN_SEGMENTS_MAX: u64 = 5_000;

/// Age of a full backup after which the next backup is a full one too, in milliseconds: increments keep the data of
/// their base in the store, erased data included.
pub const BACKUP_BASE_AGE_MS_MAX: u64 = 7 * 24 * 3_600_000;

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

/// Longest wait of a backup for a view that makes no progress towards the checkpoint. Beyond it the backup fails.
pub const BACKUP_VIEW_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// How often a broker checks whether the backup store has to learn of a new incarnation. It reads only memory.
pub(crate) const INCARNATION_RECORD_POLL: std::time::Duration =
    std::time::Duration::from_millis(200);

/// Pause after that write has failed, which is permanent on a read-only store.
pub(crate) const INCARNATION_RECORD_RETRY: std::time::Duration = std::time::Duration::from_secs(60);

/// Bytes of one write to a backup file, so that it can be synced in small steps.
pub(crate) const BACKUP_WRITE_BYTES: usize = 256 * 1024;

/// Smallest chunk of a history, in uncompressed bytes. Smaller ones share more, but each costs a file and two syncs.
pub(crate) const BACKUP_CHUNK_BYTES_MIN: usize = 256 * 1024;

/// Chunks of a history beyond which their size doubles: at 40 ms for a file on a network share, they take 11 minutes.
pub(crate) const BACKUP_CHUNKS_MAX: u64 = 16_384;

/// Largest chunk, in uncompressed bytes: a part has four in memory. A history above 64 GiB has more chunks instead.
pub(crate) const BACKUP_CHUNK_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Level of gzip: the fastest, because the view's WAL grows for as long as its snapshot is being compressed.
pub(crate) const BACKUP_GZIP_LEVEL: u32 = 1;

/// Latest backups in which a part looks for chunks to share: each costs a read of its manifest.
pub(crate) const BACKUP_SHARING_CANDIDATES_MAX: usize = 64;

/// How long after its completion the request for a backup's other half may join it, in milliseconds: a script needs
/// seconds between the two, and a later request must not mistake old data for a new backup.
pub(crate) const BACKUP_JOIN_WINDOW_MS: u64 = 15 * 60_000;

/// Documents in the listings of the restore points that wait for the store: 32 MB. Beyond it they are thinned out.
pub const ARCHIVE_PENDING_DOCUMENTS_MAX: usize = 2_000_000;

/// Wait of a restore point for a partition's log before a warning: longer than a leader change and an upload.
pub const ARCHIVE_LAG_WARNING: std::time::Duration = std::time::Duration::from_secs(15);

/// Pause between two verifications of the newest restore point or backup: half the default interval of restore points.
pub const VERIFY_INTERVAL: std::time::Duration = std::time::Duration::from_secs(30);

/// How often a broker checks whether it has to verify. It reads only memory.
pub const VERIFY_POLL: std::time::Duration = std::time::Duration::from_secs(1);

/// Rate at which a verification reads, in bytes per second: a tenth of a gigabit link.
pub const VERIFY_BYTES_PER_SECOND: u64 = 10_000_000;

/// Time after which a verified file is read again: it bounds both the traffic and the time that damage goes unnoticed.
pub const VERIFY_AGAIN: std::time::Duration = std::time::Duration::from_secs(24 * 3_600);

/// Backups that one verification tries, newest first: enough to get past a damaged one and its increments' newest.
pub const VERIFY_BACKUPS_MAX: usize = 4;

/// How long a backup waits for the cluster to adopt this broker's store: several polls of the brokers.
pub(crate) const STORE_ADOPTION_WAIT: std::time::Duration = std::time::Duration::from_secs(2);

/// How long the fencing token of a bucket is not read again: 2 880 requests a day for each broker. For so long, a cluster may
/// go on writing after a copy has taken its place.
pub const WRITER_TOKEN_CACHED: std::time::Duration = std::time::Duration::from_secs(30);

/// The newest backups among which a new leader looks for one of its own: enough for some clusters that share a store.
pub(crate) const WRITER_BACKUPS_COMPARED: usize = 32;
