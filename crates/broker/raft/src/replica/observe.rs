//! Watches openraft's metrics: publishes the status, and handles lost leadership and lost quorums.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use crate::events::ReplicationEvent;
use crate::replica::core::Core;
use crate::replica::status::ReplicaStatus;
use crate::replica::timing;

/// Runs until openraft stops. It also sends the leader's heartbeats.
pub(crate) async fn observe(core: Arc<Core>) {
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
            && has_lost_quorum(&core, since)
            && core.step_down(term).await.is_err()
        {
            return;
        }
        if watches_quorum && core.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        let quiet_until =
            core.contact.quiet_until(core.timeouts.election_min()).filter(|_| !status.is_leader);
        let needs_ticks =
            !watches_quorum && quiet_until.is_none() && !status.is_alone(core.node_id);
        core.raft.runtime_config().tick(needs_ticks);
        let has_changed = core.status.send_if_modified(|known| {
            let changed = *known != status;
            *known = status;
            changed
        });
        let news = async {
            if watches_quorum {
                tokio::time::sleep(core.timeouts.heartbeat).await;
                return Ok(());
            }
            // An idle follower waits without this timer, so that only heartbeats wake its thread.
            if has_changed || quiet_until.is_none() {
                tokio::time::sleep(Duration::from_millis(timing::STATUS_PAUSE_MS)).await;
            }
            metrics.changed().await
        };
        let silence = async {
            match quiet_until {
                Some(until) => tokio::time::sleep_until(until).await,
                None => std::future::pending().await,
            }
        };
        let ended = tokio::select! {
            biased;
            changed = server.changed() => changed.is_err(),
            changed = news => changed.is_err(),
            () = silence => false,
        };
        if ended {
            return;
        }
    }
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
fn has_lost_quorum(core: &Core, leading_since: Instant) -> bool {
    let limit = core.timeouts.quorum_lost();
    let metrics = core.raft.metrics();
    let acknowledged = metrics.borrow_watched().last_quorum_acked.map(|at| at.elapsed());
    !core.hold.is_active()
        && leading_since.elapsed() >= limit
        && acknowledged.is_none_or(|ago| ago >= limit)
}

/// Steps down after a rejected proposal, because all later processing depends on it.
pub(crate) async fn watch_refusals(core: Arc<Core>) {
    loop {
        core.refusals.changed().await;
        let Some(term) = core.refusals.term() else { continue };
        if !core.transferring.load(Ordering::Acquire) && core.step_down(term).await.is_err() {
            return;
        }
    }
}
