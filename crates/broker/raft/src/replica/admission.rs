//! Voting rules for a replica that is new or has lost its disk.
//!
//! A new group starts with the same first entry on every member. But an empty node may also be a
//! member that lost its disk, and with it its votes and the entries that it acknowledged. If it
//! voted again, the group could elect two leaders in one term, or a leader that lacks committed
//! entries. So an empty node first probes its peers (`bootstrap`). If the group exists, it recovers
//! in three steps:
//!
//! 1. It waits until no response from before the disk loss can be in flight. Then it adopts the
//!    highest vote among enough peers to intersect every quorum that it may have been part of
//!    (`vote_recovery`). It thus rejects candidates of terms in which it may have voted, and
//!    leaders of older terms.
//! 2. It follows the leader, and acknowledges the entries and snapshots that it now stores. It
//!    neither votes nor campaigns. The exception is a group of two, which cannot elect a leader
//!    without it: there it may vote for a candidate whose log is at least as up to date as the
//!    other member's (`vote_recovery` has the proof).
//! 3. It becomes a full member once its log reaches a leader's commit index, and that entry is of
//!    the leader's term. In a group of two, reaching the other member's log is enough: it would
//!    then vote for the same candidates anyway, and it must campaign if its own log is longer.
//!
//! A replica whose data folder was rolled back has forgotten votes and entries too, and takes the same steps.
//!
//! If more members lose their data at once than the group tolerates, step 1 never ends and the
//! group has no leader. An operator then forces a reconfiguration (`forced`), or restores a backup.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use skep_env::watch;
use tokio::time::Instant;

use crate::replica::hard_state::{HardState, HardStateStore};
use crate::replica::types::{LogId, TypeConfig};

/// Decides whether this replica may vote.
pub(crate) struct Admission {
    hard: HardStateStore,
    started: AtomicBool,
    recovering: watch::Sender<bool>,
    /// By this time the connections from before the disk loss have timed out, so none of their
    /// responses is in flight. A late vote could otherwise elect a leader that no queried peer
    /// knows of.
    settled_at: Instant,
}

/// Evidence that a recovering replica has caught up.
pub(crate) struct Complete;

impl Admission {
    /// `started` is false for an empty or rolled-back node, until bootstrap calls [`Admission::start`].
    pub(crate) fn new(
        hard: HardStateStore,
        started: bool,
        is_rolled_back: bool,
        link_silence: Duration,
    ) -> Self {
        let recovering = watch::Sender::new(hard.read().recovering || is_rolled_back);
        Self {
            hard,
            started: AtomicBool::new(started),
            recovering,
            settled_at: Instant::now() + link_silence,
        }
    }

    /// Whether bootstrap has finished, or was not needed.
    pub(crate) fn is_started(&self) -> bool {
        self.started.load(Ordering::Acquire)
    }

    pub(crate) fn start(&self) {
        self.started.store(true, Ordering::Release);
    }

    /// Durably records that this node is a founding member of a new group, and starts it.
    pub(crate) async fn mark_founder(&self) -> std::io::Result<()> {
        self.hard.save(|hard| hard.founder = true).await?;
        self.start();
        Ok(())
    }

    /// Whether it has kept its disk since the group was new.
    pub(crate) fn is_founder(&self) -> bool {
        self.hard.read().founder && !*self.recovering.borrow()
    }

    /// Durably records that this node is recovering into an existing group.
    pub(crate) async fn recover(&self) -> std::io::Result<()> {
        self.recovering.send_replace(true);
        self.hard.save(|hard| hard.recovering = true).await
    }

    /// Durably records the last log id that a candidate needs to get this replica's vote during
    /// recovery. With `None`, no candidate gets it.
    pub(crate) async fn allow_votes_for(&self, log: Option<LogId>) -> std::io::Result<()> {
        self.hard.save(|hard| hard.helps = log).await
    }

    pub(crate) fn may_vote(&self) -> bool {
        self.is_started() && !*self.recovering.borrow()
    }

    /// Whether it may vote for a candidate with this log; openraft decides whether it does.
    pub(crate) fn may_vote_for(&self, last: Option<LogId>) -> bool {
        self.may_vote() || self.is_started() && self.covers_the_pair(last)
    }

    /// In a group of two: whether a log that ends at `last` is at least as up to date as the other
    /// member's was.
    fn covers_the_pair(&self, last: Option<LogId>) -> bool {
        self.hard.read().helps.is_some_and(|log| last >= Some(log))
    }

    /// Whether the durable local log, which ends at `last`, completes the recovery.
    pub(crate) fn stored(&self, last: Option<LogId>) -> Option<Complete> {
        self.covers_the_pair(last).then_some(Complete)
    }

    /// Resolves when no response from before the disk loss can be in flight.
    pub(crate) async fn settled(&self) {
        tokio::time::sleep_until(self.settled_at).await;
    }

    /// Resolves when the replica is not recovering.
    pub(crate) async fn caught_up(&self) {
        let mut recovering = self.recovering.subscribe();
        let _ = recovering.wait_for(|recovering| !recovering).await;
    }

    /// Whether this append completes the recovery if it succeeds.
    pub(crate) fn progress(&self, request: &AppendEntriesRequest<TypeConfig>) -> Option<Complete> {
        if !*self.recovering.borrow() {
            return None;
        }
        let last = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id)?;
        if self.covers_the_pair(Some(last)) {
            return Some(Complete);
        }
        let committed = request.leader_commit?;
        let of_this_term = **committed.committed_leader_id() == request.vote.leader_id.term;
        let settled = Instant::now() >= self.settled_at;
        (of_this_term && last >= committed && settled).then_some(Complete)
    }

    /// Ends the recovery: the replica may vote once that is durable.
    pub(crate) async fn finish_recovery(&self, _: Complete) {
        if let Err(error) = self.hard.save(HardState::caught_up).await {
            tracing::warn!(%error, "cannot persist that this replica has caught up");
            return;
        }
        if self.recovering.send_replace(false) {
            tracing::info!("this replica has caught up, and votes from now on");
        }
    }
}
