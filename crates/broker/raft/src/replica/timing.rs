//! Election and heartbeat timing, and openraft's configuration.
//!
//! What openraft really does: a follower that hears from its leader grants no vote and asks for none
//! for `election_timeout_max` (the lease); it asks for votes when, after the lease, a random time
//! between `election_timeout_min` and `election_timeout_max` has passed. So without further hints
//! a silent leader is replaced after `max + min .. 2 * max` milliseconds. The leader itself takes no
//! proposals when no quorum has acknowledged anything for `election_timeout_max`.
//!
//! A leader whose process ends is noticed at once by its broken connections, which lifts the lease
//! (`campaign`), so these times are for machines and networks that fall silent. Operators set them
//! ([`RaftTimeouts`]). A slow disk does not count as silence: see `heartbeats` and `election_hold`.

use std::sync::Arc;
use std::time::Duration;

use openraft::{Config, SnapshotPolicy};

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

    /// A leader without a quorum for this long steps down: the others may have elected another one.
    pub(crate) fn quorum_lost(&self) -> Duration {
        self.election * 2
    }

    /// Longest wait for a vote: the voter flushes its pending appends, then the vote.
    pub(crate) fn vote(&self) -> Duration {
        self.flush * 2
    }
}

/// Pause between two attempts to be elected while a leader is known to be lost, in milliseconds.
/// Others may learn of it a little later, and refuse until then.
pub(crate) const CAMPAIGN_PAUSE_MS: u64 = 20;

/// Head start of each member over the one with the next lower priority, in milliseconds: an
/// election with its flushes, so that members seldom compete.
pub(crate) const CAMPAIGN_STEP_MS: u64 = 60;

/// How long a member tries to be elected after the loss of the leader, in milliseconds; after that
/// the election timeouts are at work.
pub(crate) const CAMPAIGN_MS: u64 = 1_000;

/// Longest time in which a node that is to lead has to catch up, in milliseconds.
pub(crate) const TRANSFER_CATCH_UP_MS: u64 = 10_000;

/// Entries that a node may lack when the leader begins to hand over: it gets them meanwhile.
pub(crate) const TRANSFER_LAG_MAX: u64 = 64;

/// Pause between two rounds of questions of a node without data, in milliseconds.
pub(crate) const PROBE_PAUSE_MS: u64 = 50;

/// How long a new group with a quorum waits for members that do not respond, in milliseconds: a few probes of a machine
/// that starts many at once.
pub(crate) const BEGIN_ALL_MS: u64 = 500;

/// How long a node without data waits for the answers of all others before the answers of enough of
/// them decide, in milliseconds.
pub(crate) const PROBE_ALL_MS: u64 = 2_000;

/// Longest wait for openraft to learn of a checkpoint, in milliseconds: it reads its meta data.
pub(crate) const PURGE_WAIT_MS: u64 = 5_000;

/// Shortest time between two looks at what openraft tells about itself, in milliseconds: it changes
/// with every entry.
pub(crate) const STATUS_PAUSE_MS: u64 = 50;

/// openraft's settings.
pub(crate) fn config(
    name: String,
    timeouts: RaftTimeouts,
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
        // `observe` wakes at the heartbeat interval anyway, and sends the heartbeats.
        enable_tick: false,
        // A replica campaigns only once `admission` lets it vote.
        enable_elect: false,
        // It would campaign before that, too.
        enable_leader_restore: Some(false),
        ..Config::default()
    };
    config.validate().map(Arc::new)
}
