//! Watches openraft's metrics: publishes the status, and handles lost leadership and lost quorums.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use crate::events::ReplicationEvent;
use crate::replica::bootstrap::quorum;
use crate::replica::core::Core;
use crate::replica::status::ReplicaStatus;
use crate::replica::timing;

/// Marks the replica as unresponsive when its observer ends or is aborted.
struct Observing<'a>(&'a Core);

impl Drop for Observing<'_> {
    fn drop(&mut self) {
        *self.0.observer_due.lock() = None;
    }
}

/// Runs until openraft stops. It also sends the leader's heartbeats, unless they are coalesced.
pub(crate) async fn observe(core: Arc<Core>) {
    let _observing = Observing(&core);
    // The term, and how long this follower waits after a lease that coalesced heartbeats have upheld.
    let mut election_timeout = (0, core.timeouts.election);
    let mut server = core.raft.server_metrics();
    let mut metrics = core.raft.metrics();
    let mut leading_since: Option<(u64, Instant)> = None;
    loop {
        // Marked as seen before they are read, so that no change is missed.
        server.borrow_and_update();
        metrics.borrow_and_update();
        let status = core.look();
        report_lost_leadership(&core, &status);
        let term = status.is_leader.then_some(status.term);
        if leading_since.map(|(term, _)| term) != term {
            leading_since = term.map(|term| (term, Instant::now()));
        }
        let watches_quorum = status.is_leader && status.voters.len() > 1;
        if let Some((term, since)) = leading_since.filter(|_| watches_quorum)
            && has_lost_quorum(&core, &status, since)
            && core.step_down(term, "no quorum has responded in time").await.is_err()
        {
            return;
        }
        let idle_until =
            core.quiescence.update(&status, watches_quorum && is_settled(&core, &status));
        let sends_heartbeats = watches_quorum && idle_until.is_none();
        if sends_heartbeats && core.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        if election_timeout.0 != status.term {
            election_timeout = (status.term, core.timeouts.random_election(&*core.random));
        }
        let due = if watches_quorum {
            idle_until.or_else(|| Some(Instant::now() + core.timeouts.heartbeat))
        } else {
            let quiet_until = core.contact.quiet_until(core.hard.newest_vote(), election_timeout.1);
            quiet_until.or_else(|| patient_until(&core)).filter(|_| !status.is_leader)
        };
        *core.observer_due.lock() = due;
        core.raft.runtime_config().tick(due.is_none() && !status.is_alone(core.node_id));
        let has_changed = core.status.send_if_modified(|known| {
            let changed = *known != status;
            *known = status;
            changed
        });
        let news = async {
            if sends_heartbeats {
                return std::future::pending().await;
            }
            // An idle replica waits without this timer, which would wake its thread.
            if has_changed || due.is_none() {
                tokio::time::sleep(Duration::from_millis(timing::STATUS_PAUSE_MS)).await;
            }
            metrics.changed().await
        };
        let timer = async {
            match due {
                Some(until) => tokio::time::sleep_until(until).await,
                None => std::future::pending().await,
            }
        };
        let ended = tokio::select! {
            biased;
            changed = server.changed() => changed.is_err(),
            changed = news => changed.is_err(),
            () = core.quiescence.woken.notified() => false,
            () = core.contact.revoked.notified() => false,
            () = timer => false,
        };
        if ended {
            return;
        }
    }
}

/// Whether a leader is a voter, has committed its whole log in its own term, and has no change in progress.
fn is_settled(core: &Core, status: &ReplicaStatus) -> bool {
    status.last_index == status.applied_index
        && status.voters.contains(&core.node_id)
        && !status.is_changing
        && !core.transferring.load(Ordering::Acquire)
        && core.applied.lock().leading_term == Some(status.term)
}

/// Reports the end of a leadership within its term. A leader that was removed from the membership
/// becomes a learner without a new vote, so `save_vote` does not report it.
fn report_lost_leadership(core: &Core, status: &ReplicaStatus) {
    let mut applied = core.applied.lock();
    let ended = applied.leading_term.filter(|term| !status.is_leader && *term == status.term);
    if let Some(term) = ended {
        applied.leading_term = None;
        drop(applied);
        core.events.push(ReplicationEvent::Following { term });
    }
}

/// CheckQuorum: whether the last quorum acknowledgement is too old.
fn has_lost_quorum(core: &Core, status: &ReplicaStatus, leading_since: Instant) -> bool {
    let acknowledged = core.quorum_age(&core.raft.metrics().borrow_watched());
    let age = acknowledged.unwrap_or(Duration::MAX).min(leading_since.elapsed());
    let may_be_late = || {
        let voters =
            status.voters.iter().filter(|it| **it == core.node_id || core.peers.may_be_late(**it));
        age < core.timeouts.overload_patience() && voters.count() >= quorum(status.voters.len())
    };
    !core.hold.is_active() && age >= core.timeouts.quorum_lost() && !may_be_late()
}

/// When a follower looks again at a leader that may only be late; `None` if an election is due.
fn patient_until(core: &Core) -> Option<Instant> {
    let leader = core.hard.newest_vote().filter(|it| it.committed)?;
    let is_patient = core.contact.is_recent(leader, core.timeouts.overload_patience())
        && core.peers.may_be_late(leader.leader_id.voted_for);
    is_patient.then(|| Instant::now() + core.timeouts.heartbeat)
}

/// Steps down after a rejected proposal, because all later processing depends on it.
pub(crate) async fn watch_refusals(core: Arc<Core>) {
    loop {
        core.refusals.changed().await;
        let Some(term) = core.refusals.term() else { continue };
        if !core.transferring.load(Ordering::Acquire)
            && core.step_down(term, "a proposal was rejected").await.is_err()
        {
            return;
        }
    }
}
