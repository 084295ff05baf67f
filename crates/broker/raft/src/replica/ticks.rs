//! A follower's contact with its leader, which turns openraft's ticks off while they cannot have an effect.
//!
//! openraft wakes each replica five times per heartbeat interval, which would be most of an idle broker's CPU time. A tick only
//! sends a leader's heartbeat or starts a follower's election. So `observe` sends the heartbeats, and a follower ticks only
//! once an election may be due.
//!
//! openraft does not see coalesced heartbeats (ADR 52). The lease and the election timer that they renew are kept here.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::replica::timing::RaftTimeouts;
use crate::replica::types::Vote;

/// When the leader was last heard from. Used from any thread.
pub(crate) struct LeaderContact {
    timeouts: RaftTimeouts,
    state: Mutex<State>,
    /// Signalled when an election may be due earlier than [`LeaderContact::quiet_until`] has said.
    pub(crate) revoked: Notify,
}

#[derive(Default)]
struct State {
    /// When the last append arrived that openraft accepted as its leader's. Its election timer restarted no earlier.
    appended: Option<Instant>,
    /// The leader of the last accepted coalesced heartbeat, and when that arrived.
    coalesced: Option<(Vote, Instant)>,
    /// When the lease was last ended early.
    revoked: Option<Instant>,
}

impl State {
    /// Whether a lease that began at this time is still valid.
    fn holds(&self, since: Instant, length: Duration) -> bool {
        Some(since) > self.revoked && since.elapsed() < length
    }

    fn coalesced_at(&self, leader: Option<Vote>) -> Option<Instant> {
        self.coalesced.filter(|(vote, _)| Some(*vote) == leader).map(|(_, at)| at)
    }
}

impl LeaderContact {
    pub(crate) fn new(timeouts: RaftTimeouts) -> Self {
        Self { timeouts, state: Mutex::default(), revoked: Notify::new() }
    }

    /// Records an append that openraft has accepted.
    pub(crate) fn record(&self, arrived: Instant) {
        let mut state = self.state.lock();
        state.appended = state.appended.max(Some(arrived));
    }

    pub(crate) fn has_occurred(&self) -> bool {
        self.state.lock().appended.is_some()
    }

    /// Renews the lease for a coalesced heartbeat. Fails once the lease has had a gap: openraft may have begun or joined
    /// an election then, and only an append through it shows that it has not.
    pub(crate) fn renew(&self, leader: Vote) -> bool {
        let mut state = self.state.lock();
        let renews = state.appended.is_some_and(|at| state.holds(at, self.timeouts.election_min()))
            || self.holds_coalesced(&state, leader);
        if renews {
            state.coalesced = Some((leader, Instant::now()));
        }
        renews
    }

    /// Whether coalesced heartbeats uphold this leader's lease.
    pub(crate) fn has_lease(&self, leader: Vote) -> bool {
        self.holds_coalesced(&self.state.lock(), leader)
    }

    fn holds_coalesced(&self, state: &State, leader: Vote) -> bool {
        state.coalesced_at(Some(leader)).is_some_and(|at| state.holds(at, self.timeouts.election))
    }

    /// Whether the leader was heard from within this time, and has not ended its lease since.
    pub(crate) fn is_recent(&self, leader: Vote, time: Duration) -> bool {
        let state = self.state.lock();
        state.appended.max(state.coalesced_at(Some(leader))).is_some_and(|at| state.holds(at, time))
    }

    /// Ends the lease, before openraft is told to end its own.
    pub(crate) fn revoke(&self) {
        self.state.lock().revoked = Some(Instant::now());
        self.revoked.notify_one();
    }

    /// Until when no election is due; `None` if one may be. `timeout` is the random wait that follows a lease.
    pub(crate) fn quiet_until(&self, leader: Option<Vote>, timeout: Duration) -> Option<Instant> {
        let state = self.state.lock();
        let coalesced = state.coalesced_at(leader).map(|at| {
            let is_revoked = Some(at) <= state.revoked;
            at + timeout + if is_revoked { Duration::ZERO } else { self.timeouts.election }
        });
        let appended = state.appended.map(|at| at + self.timeouts.election_min());
        appended.max(coalesced).filter(|until| Instant::now() < *until)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;
    use crate::replica::types::new_vote;

    const TIMEOUTS: RaftTimeouts = RaftTimeouts::TEST;
    const WAIT: Duration = Duration::from_millis(400);

    #[tokio::test(start_paused = true)]
    async fn a_follower_is_quiet_only_within_the_timeout_of_the_newest_append() {
        let (contact, timeout) = (LeaderContact::new(TIMEOUTS), TIMEOUTS.election_min());
        assert_eq!(contact.quiet_until(None, WAIT), None);
        let first = Instant::now();
        advance(timeout / 3).await;
        contact.record(Instant::now());
        contact.record(first);
        assert_eq!(contact.quiet_until(None, WAIT), Some(Instant::now() + timeout));
        advance(timeout).await;
        assert_eq!(contact.quiet_until(None, WAIT), None);
    }

    #[tokio::test(start_paused = true)]
    async fn coalesced_heartbeats_renew_only_a_lease_without_a_gap() {
        let (contact, leader, next) =
            (LeaderContact::new(TIMEOUTS), new_vote(1, 1, true), new_vote(2, 2, true));
        assert!(!contact.renew(leader));
        contact.record(Instant::now());
        for _ in 0..10 {
            advance(TIMEOUTS.heartbeat).await;
            assert!(contact.renew(leader));
        }
        let due = Instant::now() + TIMEOUTS.election + WAIT;
        assert!(contact.has_lease(leader) && !contact.has_lease(next) && !contact.renew(next));
        assert_eq!(contact.quiet_until(Some(next), WAIT), None);
        advance(TIMEOUTS.election).await;
        assert!(!contact.has_lease(leader) && !contact.renew(leader));
        assert_eq!(contact.quiet_until(Some(leader), WAIT), Some(due));
    }

    #[tokio::test(start_paused = true)]
    async fn a_revoked_lease_needs_a_later_append() {
        let (contact, leader) = (LeaderContact::new(TIMEOUTS), new_vote(1, 1, true));
        contact.record(Instant::now());
        assert!(contact.renew(leader));
        contact.revoke();
        assert!(!contact.has_lease(leader) && !contact.renew(leader));
        assert_eq!(contact.quiet_until(Some(leader), WAIT), Some(Instant::now() + WAIT));
        advance(TIMEOUTS.heartbeat).await;
        contact.record(Instant::now());
        assert!(contact.renew(leader) && contact.has_lease(leader));
    }
}
