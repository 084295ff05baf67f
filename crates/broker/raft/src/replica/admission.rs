//! Voting rules for a replica that is new or has lost its disk.
//!
//! A new group begins with the same first entry on every member. But a node without data may also be
//! a member that lost its disk: it may have voted in a term, or made an entry durable that was
//! committed with its help, and know nothing of it. If it voted again, a leader could be elected
//! that lacks committed entries, or two in one term. So a node without data first asks the others
//! (see `bootstrap`), and when their group exists it takes part in this order:
//!
//! 1. It waits until replies from its earlier life are not under way any more. Then it takes over the
//!    newest vote that so many others know that every quorum it may have been part of is among them
//!    (`vote_recovery` says how many and whose): leaders and candidates of terms in which it may have voted
//!    are refused, and so is whoever leads an older term.
//! 2. It follows: entries and snapshots are taken and acknowledged, which is true of what it stores
//!    now. It grants no vote and does not campaign.
//!    Except in a group of two, which has no leader without it: there it may help to elect who has at least
//!    the log of the other one (`vote_recovery` says why).
//! 3. When it has everything that a leader says is committed, in the leader's own term, it is a member
//!    like every other. In a group of two the log of the other one is enough: from then on it would vote for the
//!    same candidates anyway, and it has to campaign when its log is the longer one.
//!
//! When more members lose their data at a time than the group can spare, step 1 never ends and the group has no leader.
//! An operator then forces a reconfiguration (`forced`), or restores a backup.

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
    /// From then on no reply of a life before the loss of the data is in flight, because its links have timed out. Such a
    /// vote could otherwise elect a leader that nobody whom this node asked has heard of.
    settled_at: Instant,
}

/// An append that completes what is committed.
pub(crate) struct Complete;

impl Admission {
    /// Of a node that has data, or will be told by [`Admission::start`] what it is.
    pub(crate) fn new(hard: HardStateStore, started: bool, link_silence: Duration) -> Self {
        let recovering = watch::Sender::new(hard.read().recovering);
        Self {
            hard,
            started: AtomicBool::new(started),
            recovering,
            settled_at: Instant::now() + link_silence,
        }
    }

    /// Whether it is known to which group the node belongs.
    pub(crate) fn is_started(&self) -> bool {
        self.started.load(Ordering::Acquire)
    }

    pub(crate) fn start(&self) {
        self.started.store(true, Ordering::Release);
    }

    /// The group is new, and this node takes part from the beginning; durable when it returns.
    pub(crate) async fn found(&self) -> std::io::Result<()> {
        self.hard.save(|hard| hard.founder = true).await?;
        self.start();
        Ok(())
    }

    /// Whether it has kept its disk since the group was new.
    pub(crate) fn is_founder(&self) -> bool {
        let hard = self.hard.read();
        hard.founder && !hard.recovering
    }

    /// The group exists, and this node knows nothing of it; durable when it returns.
    pub(crate) async fn recover(&self) -> std::io::Result<()> {
        self.recovering.send_replace(true);
        self.hard.save(|hard| hard.recovering = true).await
    }

    /// It may help to elect who has at least this log, or nobody, before it has caught up; durable when it
    /// returns.
    pub(crate) async fn help(&self, log: Option<LogId>) -> std::io::Result<()> {
        self.hard.save(|hard| hard.helps = log).await
    }

    pub(crate) fn may_vote(&self) -> bool {
        self.is_started() && !*self.recovering.borrow()
    }

    /// Whether it may vote for a candidate with this log; openraft decides whether it does.
    pub(crate) fn may_vote_for(&self, last: Option<LogId>) -> bool {
        self.may_vote() || self.is_started() && self.covers_the_pair(last)
    }

    /// In a group of two: whether a log that ends here has all that the other one had.
    fn covers_the_pair(&self, last: Option<LogId>) -> bool {
        self.hard.read().helps.is_some_and(|log| last >= Some(log))
    }

    /// Whether its own durable log, which ends here, leaves nothing to catch up with.
    pub(crate) fn stored(&self, last: Option<LogId>) -> Option<Complete> {
        self.covers_the_pair(last).then_some(Complete)
    }

    /// Resolves when replies from an earlier life are not under way any more.
    pub(crate) async fn settled(&self) {
        tokio::time::sleep_until(self.settled_at).await;
    }

    /// Resolves when the node is a member like every other.
    pub(crate) async fn caught_up(&self) {
        let mut recovering = self.recovering.subscribe();
        let _ = recovering.wait_for(|recovering| !recovering).await;
    }

    /// Whether this append, once it has succeeded, leaves nothing to catch up with.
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

    /// The node has caught up.
    pub(crate) async fn followed(&self, _: Complete) {
        if let Err(error) = self.hard.save(HardState::caught_up).await {
            tracing::warn!(%error, "cannot persist that this replica has caught up");
            return;
        }
        if self.recovering.send_replace(false) {
            tracing::info!("this replica has caught up, and votes from now on");
        }
    }
}
