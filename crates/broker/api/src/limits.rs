//! Limits, each with its unit and its reason.

use std::time::Duration;

/// Heartbeat interval of an idle link: a tenth of the timeout that closes it.
pub const HEARTBEAT: Duration = Duration::from_millis(100);

/// A link that receives nothing for this long is closed, unless a long election timeout extends it. A stopped process
/// must be detected before clients notice, but a busy machine must not be mistaken for one.
pub const SILENCE_MAX: Duration = Duration::from_secs(1);

/// Clocks of two nodes that differ by more are reported, in milliseconds. NTP keeps them within tens of milliseconds,
/// and a timer can fire this much early after a failover.
pub const CLOCK_SKEW_MAX_MS: u64 = 500;

/// Age from which a pending distribution is reported as a warning, in milliseconds: far longer than a failover.
pub const DISTRIBUTION_LATE_MS: u64 = 30_000;

/// Interval at which the backup scheduler reads the clock: the resolution of cron.
pub const BACKUP_SCHEDULE_POLL: Duration = Duration::from_secs(1);

/// Periods of a schedule in which the retention looks for the longest: a week of hourly backups.
pub const BACKUP_PERIODS_SAMPLED: usize = 168;

/// Brokers of a cluster: each pair has a connection, and the configuration names every replica.
pub const CLUSTER_BROKERS_MAX: usize = 64;

/// Voters of the metadata group: five survive the loss of two, more would only make it slower.
pub const METADATA_VOTERS_MAX: usize = 5;

/// Bytes of a zone's name: those of a Kubernetes label value, where most names come from.
pub(crate) const ZONE_NAME_BYTES_MAX: usize = 63;

/// Time between two comparisons of a partition's replicas, unless operators set another.
pub const STATE_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// Default time in which deleted data leaves a broker's files. An erasure reads all variables, so two a day are cheap.
pub const ERASE_WITHIN: Duration = Duration::from_secs(24 * 60 * 60);

/// The least such time: an erasure has half of it, and waits for a checkpoint and for the positions of exporters.
pub const ERASE_WITHIN_MIN: Duration = Duration::from_secs(10);

/// The longest such time: what has to be erased is kept track of meanwhile.
pub const ERASE_WITHIN_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// Paths of the backup folder that the cluster configuration records: one for each broker, and as many earlier ones.
pub(crate) const BACKUP_FOLDERS_MAX: usize = 2 * CLUSTER_BROKERS_MAX;

/// Fencing tokens of the backup store that the cluster configuration keeps. Earlier leaders may write theirs late.
pub(crate) const WRITER_TOKENS_MAX: usize = 8;
