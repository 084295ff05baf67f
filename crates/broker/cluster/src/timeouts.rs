//! Derives Raft's timeouts from the settings.

use skep_broker_api::Timeouts;
use skep_raft::RaftTimeouts;

/// The timeouts of a replica whose peers are reached over links.
#[must_use]
pub fn raft_timeouts(timeouts: Timeouts) -> RaftTimeouts {
    let Timeouts { heartbeat, election, flush } = timeouts;
    RaftTimeouts { heartbeat, election, flush, link_silence: timeouts.link_silence() }
}
