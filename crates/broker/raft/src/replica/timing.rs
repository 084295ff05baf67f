//! Election and heartbeat timing, and openraft's configuration.
//!
//! After each append from its leader, an openraft follower neither grants nor requests votes for
//! `election_timeout_max` (the leader lease). A restart renews that lease. After the lease it waits
//! a random time between `election_timeout_min` and `election_timeout_max`, and campaigns. So an
//! unresponsive leader is replaced after `max + min .. 2 * max`. The leader rejects proposals when
//! no quorum has acknowledged it for `election_timeout_max`.
//!
//! A crashed leader process is detected at once by its broken connections (`campaign`), so these
//! timeouts apply to machine and network failures. Operators set them ([`RaftTimeouts`]). A slow
//! disk does not count as a failure: see `heartbeats` and `election_hold`. Nor does a lack of CPU time: see
//! [`crate::peers::Peers::may_be_late`].

use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, SnapshotPolicy};
use skep_env::Random;

use crate::limits;

/// The timeouts of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RaftTimeouts {
    /// Interval of a leader's heartbeats, and the longest round trip in which their replies count.
    pub heartbeat: Duration,
    /// The leader's lease.
    pub election: Duration,
    /// Longest wait for a follower to flush an append.
    pub flush: Duration,
    /// Silence after which the transport drops a connection, and with it every reply in flight.
    pub link_silence: Duration,
}

impl RaftTimeouts {
    #[cfg(test)]
    pub(crate) const TEST: Self = Self {
        heartbeat: Duration::from_millis(100),
        election: Duration::from_millis(500),
        flush: Duration::from_secs(5),
        link_silence: Duration::from_secs(1),
    };

    /// Lower bound of the random time that a follower waits after the lease; also the time for an election on fast disks.
    pub(crate) fn election_min(&self) -> Duration {
        self.election * 3 / 5
    }

    /// Draws that random time, as openraft does.
    pub(crate) fn random_election(&self, random: &dyn Random) -> Duration {
        let spread = self.election.saturating_sub(self.election_min());
        let spread_ms = u64::try_from(spread.as_millis()).unwrap_or(u64::MAX);
        self.election_min() + Duration::from_millis(random.below(spread_ms))
    }

    /// A leader without a quorum for this long steps down: the others may have elected another one.
    pub(crate) fn quorum_lost(&self) -> Duration {
        self.election * 2
    }

    /// How long an overloaded node waits for a connected replica, as a leader for its quorum or as a follower for its leader.
    pub(crate) fn overload_patience(&self) -> Duration {
        self.election * 10
    }

    /// Longest wait for a vote: the voter flushes its pending appends, then the vote.
    pub(crate) fn vote(&self) -> Duration {
        self.flush * 2
    }
}

/// Interval between pre-votes after the leader disconnected, in milliseconds. Peers may notice the
/// disconnect slightly later, and reject pre-votes until then.
pub(crate) const CAMPAIGN_PAUSE_MS: u64 = 20;

/// Campaign delay per priority rank, in milliseconds: one election with its flushes, so that split
/// votes are rare.
pub(crate) const CAMPAIGN_STEP_MS: u64 = 60;

/// Duration of a fast campaign, in milliseconds; afterwards the election timeouts apply.
pub(crate) const CAMPAIGN_MS: u64 = 1_000;

/// Time for a transfer target or a new voter to catch up, in milliseconds.
pub(crate) const TRANSFER_CATCH_UP_MS: u64 = 10_000;

/// Lag in entries at which a leadership transfer may start; the target gets the rest meanwhile.
pub(crate) const TRANSFER_LAG_MAX: u64 = 64;

/// Interval between rounds of probes, in milliseconds.
pub(crate) const PROBE_PAUSE_MS: u64 = 50;

/// How long a new group with a quorum waits for unresponsive members, in milliseconds: a few probes
/// on a machine that starts many replicas at once.
pub(crate) const BEGIN_ALL_MS: u64 = 500;

/// How long an empty node waits for all peers to respond before a sufficient subset decides, in
/// milliseconds.
pub(crate) const PROBE_ALL_MS: u64 = 2_000;

/// Timeout for openraft to register a checkpoint as its snapshot, in milliseconds; it only reads
/// the metadata.
pub(crate) const PURGE_WAIT_MS: u64 = 5_000;

/// Minimum interval between reads of openraft's metrics, in milliseconds: they change with every
/// entry.
pub(crate) const STATUS_PAUSE_MS: u64 = 50;

/// openraft's settings.
pub(crate) fn config(
    name: String,
    timeouts: RaftTimeouts,
    ticks: bool,
) -> Result<Arc<Config>, openraft::ConfigError> {
    let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let config = Config {
        cluster_name: name,
        heartbeat_interval: millis(timeouts.heartbeat),
        election_timeout_min: millis(timeouts.election_min()),
        election_timeout_max: millis(timeouts.election),
        max_payload_entries: limits::RAFT_APPEND_ENTRIES,
        // Checkpoints decide what a snapshot is and what is purged (`purge`), not the number of
        // entries.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        purge_batch_size: 1,
        enable_pre_vote: Some(true),
        // A member that lost its disk comes back empty; `admission` makes that safe.
        allow_log_reversion: Some(true),
        // Ticks drive heartbeats and election timeouts, which a single replica does not need.
        // `observe` turns them on and off from here on.
        enable_tick: ticks,
        // A restarted leader needs a new term, because it may have lost entries that it had sent.
        enable_leader_restore: Some(false),
        ..Config::default()
    };
    config.validate().map(Arc::new)
}
