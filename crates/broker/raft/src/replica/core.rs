//! The state that the tasks of a replica share.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::metrics::RaftMetrics;
use openraft::raft::VoteRequest;
use openraft::{Raft, ServerState};
use parking_lot::Mutex;
use skep_env::{Random, watch};
use tokio::time::Instant;

use crate::events::EventQueue;
use crate::peers::Peers;
use crate::replica::admission::Admission;
use crate::replica::applied::Applied;
use crate::replica::election_hold::ElectionHold;
use crate::replica::hard_state::HardStateStore;
use crate::replica::heartbeats::Acknowledged;
use crate::replica::proposals::Refusals;
use crate::replica::quiescence::Quiescence;
use crate::replica::read_index::ReadIndex;
use crate::replica::standalone::StandaloneLog;
use crate::replica::state_machine::StateMachine;
use crate::replica::status::ReplicaStatus;
use crate::replica::ticks::LeaderContact;
use crate::replica::timing::RaftTimeouts;
use crate::replica::types::{TypeConfig, Vote, new_log_id, new_vote};

/// A nonexistent candidate. Voting for it denies this node's vote to all others in that term.
pub(crate) const NOBODY: u64 = u64::MAX;

/// openraft's handle, and the state around it.
pub(crate) struct Core {
    pub(crate) node_id: u64,
    pub(crate) raft: Raft<TypeConfig, StateMachine>,
    /// Appends and purges instead of openraft, on a standalone broker.
    pub(crate) standalone: Option<StandaloneLog>,
    pub(crate) events: Arc<EventQueue>,
    pub(crate) applied: Arc<Mutex<Applied>>,
    pub(crate) hard: HardStateStore,
    pub(crate) timeouts: RaftTimeouts,
    pub(crate) hold: ElectionHold,
    pub(crate) contact: Arc<LeaderContact>,
    pub(crate) acknowledged: Acknowledged,
    pub(crate) quiescence: Arc<Quiescence>,
    /// When the timer of `observe` expires; `None` if it has none, or has ended.
    pub(crate) observer_due: Mutex<Option<Instant>>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) read_index: ReadIndex,
    pub(crate) refusals: Arc<Refusals>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) peers: Arc<dyn Peers>,
    /// Election priorities: the higher priority wins, then the lower node id.
    pub(crate) priorities: Mutex<BTreeMap<u64, u32>>,
    pub(crate) status: watch::Sender<ReplicaStatus>,
    /// A leadership transfer is in progress.
    pub(crate) transferring: AtomicBool,
    /// Term and sequence number of the last proposal.
    pub(crate) proposed: Mutex<(u64, u64)>,
    /// The last entry of the last checkpoint.
    pub(crate) checkpoint: Mutex<Option<u64>>,
    /// Counts campaigns, so that a new one cancels the previous one.
    pub(crate) campaigns: AtomicU64,
}

impl Core {
    /// The current status, from openraft's metrics.
    pub(crate) fn look(&self) -> ReplicaStatus {
        let (metrics, absent_after) = (self.raft.metrics(), self.timeouts.quorum_lost());
        let accepted_at = |node| self.quiescence.accepted_at(node);
        let mut status = ReplicaStatus::of(&metrics.borrow_watched(), accepted_at, absent_after);
        if let Some(standalone) = &self.standalone {
            standalone.update_indexes(&mut status);
        }
        status
    }

    /// The time since a quorum last acknowledged this leader, by an append or a coalesced heartbeat.
    pub(crate) fn quorum_age(&self, metrics: &RaftMetrics<TypeConfig>) -> Option<Duration> {
        let reported = metrics.last_quorum_acked.map(|at| at.into_inner());
        self.quiescence.quorum_age(metrics.current_term, reported)
    }

    /// Whether the replica's thread runs its timers.
    pub(crate) fn is_responsive(&self) -> bool {
        self.observer_due.lock().is_some_and(|due| due.elapsed() < self.timeouts.election / 2)
    }

    /// The durable vote.
    pub(crate) fn vote(&self) -> Option<Vote> {
        self.hard.read().vote
    }

    /// Steps down if this node leads `term`. openraft has no such call, so the node votes for
    /// [`NOBODY`] in the next term. That vote is durable, so no candidate gets this node's vote in
    /// that term.
    pub(crate) async fn step_down(&self, term: u64, reason: &str) -> Result<(), Fatal<TypeConfig>> {
        {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            if metrics.state != ServerState::Leader || metrics.current_term != term {
                return Ok(());
            }
        }
        let group = self.raft.config().cluster_name.as_str();
        tracing::warn!(group, term, reason, "stepping down");
        self.adopt(new_vote(term + 1, NOBODY, false)).await?;
        // A forced reconfiguration needs this. It is written in the background, because a slow disk
        // may be why the caller steps down.
        let (hard, applied) = (self.hard.clone(), self.applied.lock().last);
        let stepped_down = applied.map(|last| (term, last.index()));
        drop(skep_env::task::spawn(async move {
            if let Err(error) = hard.save(|hard| hard.stepped_down = stepped_down).await {
                tracing::debug!(%error, "cannot store the end of the leadership");
            }
        }));
        Ok(())
    }

    /// Adopts a vote as uncommitted, if it is higher than the local one.
    pub(crate) async fn adopt(&self, vote: Vote) -> Result<(), Fatal<TypeConfig>> {
        let vote = new_vote(vote.leader_id.term, vote.leader_id.voted_for, false);
        let request = VoteRequest {
            vote,
            // These pass the log comparison and the lease check.
            last_log_id: Some(new_log_id(u64::MAX, u64::MAX)),
            leadership_transfer: true,
        };
        match self.raft.vote(request).await {
            Ok(_) => Ok(()),
            Err(error) => Err(error.into_fatal().unwrap_or(Fatal::Stopped)),
        }
    }

    /// The number of voters, except `lost`, that outrank this node; `None` if it is not a voter.
    pub(crate) fn rank(&self, lost: Option<u64>) -> Option<u64> {
        let voters = self.look().voters;
        if !voters.contains(&self.node_id) {
            return None;
        }
        let priorities = self.priorities.lock();
        let place = |node: u64| {
            (std::cmp::Reverse(priorities.get(&node).copied().unwrap_or_default()), node)
        };
        let own = place(self.node_id);
        let before = voters.iter().filter(|node| Some(**node) != lost && place(**node) < own);
        Some(before.count() as u64)
    }
}
