//! The thresholds of the musts, and the timeouts of the benchmark.

use std::time::Duration;

/// The p99 of a search that needs no scan: a page still feels immediate.
pub(super) const SEARCH_P99_MAX: Duration = Duration::from_millis(300);

/// The factor by which such a search may slow down in ten times the history. A scan would take ten times as long.
pub(super) const GROWTH_MAX: f64 = 3.0;

/// The factor by which a scan may slow down other searches: it may take one of two cores.
pub(super) const SCAN_SLOWDOWN_MAX: f64 = 2.0;

/// A shorter median counts as this in a ratio. A search waits for the view's next transaction, which varies by as much.
pub(super) const MEDIAN_FLOOR: Duration = Duration::from_millis(2);

/// A shorter p99 counts as this in a ratio. One flush or a few time slices of the scheduler take as long.
pub(super) const P99_FLOOR: Duration = Duration::from_millis(25);

/// The slowest read during a deletion or an expiry: a user notices it, but does not give up.
pub(super) const READ_MAX: Duration = Duration::from_secs(1);

/// The longest erasure pass that meets the default `--erase-within`, because a pass starts after half of that day.
pub(super) const ERASURE_PASS_MAX: Duration = Duration::from_secs(12 * 60 * 60);

/// The size of a full backup, as a share of the data folder: it has to be compressed.
pub(super) const BACKUP_SHARE_MAX: f64 = 0.5;

/// CPU time of writing, relative to the baseline: what quick searches may cost every instance.
pub(super) const WRITE_CPU_MAX: f64 = 1.05;

/// Disk space, relative to the baseline: room for summaries, but not for an index of every row.
pub(super) const WRITE_DISK_MAX: f64 = 1.15;

/// Timeout of one request: above the server's own limit for a scan, so that the server's error is reported.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// Timeout of background work, such as a backup or a backfill: several times what ten million instances need.
pub(super) const BACKGROUND_TIMEOUT: Duration = Duration::from_secs(60 * 60);

/// Pause between two polls of background work. It is the resolution of the reported times.
pub(super) const POLL_PAUSE: Duration = Duration::from_millis(250);
