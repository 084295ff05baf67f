//! Limits of the broker, each with its unit and its reason.

use std::time::Duration;

/// Pause between two requests for a broker's time: a jump is reported within seconds, for a twentieth of the frames
/// that heartbeats take.
pub const CLOCK_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Longest wait for a broker's time. A slower response would prove only a gross skew, and it delays the next poll.
pub const CLOCK_POLL_TIMEOUT: Duration = Duration::from_secs(10);

/// Log bytes since the last checkpoint that make the next one due: it bounds the replay after a crash to
/// some 17 000 small instances.
pub const CHECKPOINT_LOG_BYTES: u64 = 32 * 1024 * 1024;

/// Longest time without a checkpoint while anything is new, in milliseconds.
pub const CHECKPOINT_INTERVAL_MS: u64 = 30_000;

/// Log space that is reserved for commands that free space, in bytes, or a quarter of a segment if that is less:
/// cancelling an instance takes some hundred bytes.
pub const LOG_RESERVE_BYTES: u64 = 16 * 1024 * 1024;

/// Interval at which free disk space is read, in microseconds: a fast disk writes some megabytes meanwhile.
pub const SPACE_LOOK_US: u64 = 10_000;

/// Timeout of a partition's response to CHECKPOINT CREATE, in milliseconds.
pub const BACKUP_CREATE_WAIT_MS: u64 = 10_000;

/// How often a broker of a new cluster with zones looks whether it can spread the replicas: less than an election takes.
pub(crate) const ZONE_BOOTSTRAP_POLL: Duration = Duration::from_millis(200);

/// Interval at which the coordinator checks whether the feature level can rise, until it is the latest. It adds to the
/// time in which new features are still rejected after the last upgrade.
pub const FEATURE_LEVEL_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Time after which a broker tells another node that its search still runs: well within that node's timeout.
pub(crate) const SCAN_POLL_WAIT: Duration = Duration::from_secs(2);

/// Time in which that node has to ask again, or the scan ends: longer than a slow round trip.
pub(crate) const SCAN_LEASE: Duration = Duration::from_secs(3);

/// Time limit of a search for a node of release 0.1.4, which asks only once: below its request timeout of 15 s.
pub(crate) const SCAN_UNPOLLED_TIMEOUT: Duration = Duration::from_secs(12);

/// Longest wait for a view to reach the position that a search needs. Beyond it another replica is queried.
pub(crate) const VIEW_WAIT_TIMEOUT: Duration = Duration::from_secs(3);

/// Timeout of a search's request for the leader's commit position: as long as it takes to detect a lost node.
pub(crate) const COMMIT_POSITION_TIMEOUT: Duration = Duration::from_secs(1);

/// How often a node looks for comparisons that are due.
pub(crate) const STATE_CHECK_POLL: Duration = Duration::from_millis(500);

/// How often a comparison or a resynchronisation looks whether its replica has caught up: half a heartbeat.
pub(crate) const STATE_CHECK_CATCH_UP_POLL: Duration = Duration::from_millis(50);

/// A leader pauses this many times as long as its last digest took, so that comparisons take 2 % of a core at any size.
pub(crate) const STATE_CHECK_IDLE_FACTOR: u32 = 50;

/// The same before the first comparison after an election or a restart, which is the one most likely to find something.
pub(crate) const STATE_CHECK_FIRST_IDLE_FACTOR: u32 = 4;

/// Longest wait for the digest of another replica, which reads its whole state at a low priority.
pub(crate) const STATE_DIGEST_TIMEOUT: Duration = Duration::from_secs(1_800);

/// Longest wait of a standalone node for its partitions to purge; a paused one never confirms it.
pub const PURGE_TIMEOUT: Duration = Duration::from_secs(10);

/// Longest wait for a broker to say whether it allows a purge. One that is silent for longer counts as down.
pub const PURGE_CONSENT_TIMEOUT: Duration = Duration::from_secs(3);

/// Longest wait for a survivor's report of its logs, which reads each from its last checkpoint.
pub const FORCE_REPORT_TIMEOUT: Duration = Duration::from_secs(10);

/// How often the coordinator looks for brokers at new addresses, while its flags differ from the configuration.
pub const ADDRESS_UPDATE_POLL: Duration = Duration::from_secs(1);

/// Default wait of a rebalance for a partition's leader, and for its desired leader to catch up: many elections.
pub const REBALANCE_WAIT: Duration = Duration::from_secs(10);

/// Default attempts of a rebalance to transfer one leadership. Each may pause the partition for an election.
pub const REBALANCE_ATTEMPTS: u32 = 3;

/// How often a rebalance asks a partition's leader for its status: a fraction of an election.
pub const REBALANCE_POLL: Duration = Duration::from_millis(50);

/// How often a broker and the coordinator look at the progress of a mode change or a restore. Each phase waits once.
pub const RECOVERY_POLL: Duration = Duration::from_millis(100);

/// Longest wait for a broker's report of its mode and its staging. It is read from memory, so a slower broker is silent.
pub const RECOVERY_REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// How long the response to a mode change waits for the brokers to confirm it: many polls, and a fraction of the timeout
/// of a forwarded request.
pub const MODE_CHANGE_WAIT: Duration = Duration::from_secs(2);

/// Pause before a restore that the backup store has failed starts over. Each attempt downloads everything again.
pub const RESTORE_RETRY_PAUSE: Duration = Duration::from_secs(5);

/// How often a broker whose journal grows records and announces its progress. A rollback by less than twice this may go
/// unnoticed.
pub(crate) const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// How often a broker that lacks a link asks the others for theirs.
pub(crate) const BROKEN_LINK_POLL: Duration = Duration::from_secs(1);

/// How long only others reach a broker before its link counts as broken: several times a reconnect after a restart.
pub(crate) const BROKEN_LINK_DELAY: Duration = Duration::from_secs(5);

/// How long a search retries to get a confirmed commit position before its result is marked as stale: an election.
pub(crate) const READ_INDEX_WAIT: Duration = Duration::from_secs(1);

/// An erasure waits for an absent broker for the time that it is allowed in all, divided by this.
pub(crate) const ERASURE_ABSENCE_DIVISOR: u32 = 8;

/// The longest such wait: a reboot. After a restart it adds to the age of the data that the first pass erases.
pub(crate) const ERASURE_ABSENCE_WAIT_MAX: Duration = Duration::from_secs(15 * 60);

/// How often a broker looks whether its views want a retention rule: half a pass of their maintenance.
pub(crate) const RETENTION_POLL: Duration = Duration::from_millis(500);

/// Longest wait for a broker's retention settings, and for the commit of a rule. A slower broker counts as down.
pub(crate) const RETENTION_POLL_TIMEOUT: Duration = Duration::from_secs(3);

/// Pause before a retention rule is proposed again, or by a follower: longer than a leader's takes to reach a view.
pub(crate) const RETENTION_RETRY_PAUSE: Duration = Duration::from_secs(5);

/// Polls of an erasure in the time that it is allowed in all.
pub(crate) const ERASURE_POLLS: u32 = 40;

/// Longest pause between two of them. Each may cause a checkpoint, so it is their usual interval.
pub(crate) const ERASURE_POLL_MAX: Duration = Duration::from_millis(CHECKPOINT_INTERVAL_MS);

/// Polls for which an erasure waits for a replica, before it goes on without it, and fails.
pub(crate) const ERASURE_WAIT_POLLS: u32 = 10;

/// Documents in one query for their references: at most some hundred KB.
pub(crate) const DOCUMENTS_ERASED_AT_ONCE: usize = 500;

/// Scans for the references to those documents, until two agree. Three suffice unless instances come and go, or other
/// replicas erase at the same time.
pub(crate) const DOCUMENT_SCANS_MAX: usize = 8;

/// Timeout of an erasure's query, which is that of a client's search.
pub(crate) const ERASURE_QUERY_TIMEOUT: Duration = Duration::from_secs(15);

/// Views that are erased at a time. Each mostly waits between its steps, and holds a bit for each key of its history.
pub(crate) const VIEWS_ERASED_AT_ONCE: usize = 8;

/// How often a broker checks whether its disk is full.
pub(crate) const FULL_DISK_POLL: Duration = Duration::from_secs(2);

/// Consecutive polls with a full disk at which a broker hands over. Meanwhile a checkpoint can free space, and an idle
/// peer whose disk is full too wakes up and reports that.
pub(crate) const FULL_DISK_POLLS: u32 = 5;

const _: () = assert!(
    FULL_DISK_POLL.as_millis() * (FULL_DISK_POLLS as u128 - 1)
        > skep_partition::limits::DUE_SLEEP_MAX_MS as u128
            + skep_cluster::limits::STATUS_INTERVAL.as_millis(),
    "a leader would hand over to a peer whose health is out of date"
);

/// How often a node compares its exporters and stores with the cluster's. It bounds the time in which a first document is
/// not protected, and costs one `open` for each folder.
pub(crate) const SETTINGS_POLL: Duration = Duration::from_secs(1);

/// Longest wait for the ids of a broker's backup store, and for the commit of a setting. A slower broker counts as down.
pub(crate) const SETTINGS_TIMEOUT: Duration = Duration::from_secs(3);

/// Pause before a store that has failed is called again, and between two listings: a bucket bills every request.
pub(crate) const STORE_RETRY_PAUSE: Duration = Duration::from_secs(5);

/// How often the reader for an absent exporter reports its lag, and looks whether it was disabled.
pub(crate) const ABSENT_EXPORTER_POLL: Duration = Duration::from_secs(1);

/// How long a broker has to find an unknown token in the backup store before it reports that: longer than a configuration
/// takes to reach it, and than the pause after a failure.
pub(crate) const RIVAL_WRITER_DELAY: Duration = Duration::from_secs(10);

/// Shortest time between two releases of an empty document store: short-lived documents change the configuration twice in it.
pub(crate) const DOCUMENT_STORE_RELEASE_PAUSE: Duration = Duration::from_secs(60);

/// How long a process has to have written a backup folder before it takes that back from a copy: several polls.
pub(crate) const WRITER_ESTABLISHED: Duration = Duration::from_secs(5);

/// Due dates at which one advance of the virtual clock stops: an hourly cycle for a year. It jumps over the rest.
pub const SKIP_STOPS_MAX: u32 = 10_000;

/// How long the virtual clock waits for a job. It is short, because a test may hold the job on purpose.
pub const SKIP_JOB_WAIT: Duration = Duration::from_secs(5);

/// The same for an activated job while a worker polls or streams its type, so that a handler is probably running.
pub const SKIP_CONNECTED_WORKER_WAIT: Duration = Duration::from_secs(20);

/// How long the virtual clock waits at one due date in all: jobs may follow each other without end.
pub const SKIP_STOP_WAIT: Duration = Duration::from_secs(30);

/// The longest pause between two polls of one worker. The official clients pause for at most 300 ms.
pub const SKIP_POLL_GAP: Duration = Duration::from_secs(1);

/// How often the virtual clock looks at the jobs that it waits for: about the time of a trivial handler.
pub const SKIP_POLL_INTERVAL: Duration = Duration::from_millis(2);
