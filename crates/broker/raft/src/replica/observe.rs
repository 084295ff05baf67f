//! Watches openraft's metrics: publishes the status, and handles lost leadership and lost quorums.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use tokio::time::Instant;

use crate::events::ReplicationEvent;
use crate::replica::core::Core;
use crate::replica::status::ReplicaStatus;
use crate::replica::timing;
use crate::replica::types::TypeConfig;

/// Runs until openraft stops. It also sends the leader's heartbeats.
pub(crate) async fn observe(core: Arc<Core>) {
    let mut server = core.raft.server_metrics();
    let mut metrics = core.raft.metrics();
    let mut leading_since: Option<(u64, Instant)> = None;
    loop {
        // Marked as seen before they are read, so that no change is missed.
        let role = role_of(&server.borrow_and_update());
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
        let sends_heartbeats = status.is_leader && !status.is_alone(core.node_id);
        if sends_heartbeats && core.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        let has_changed = core.status.send_if_modified(|known| {
            let changed = *known != status;
            *known = status;
            changed
        });
        let progress = async {
            if sends_heartbeats {
                tokio::time::sleep(core.timeouts.heartbeat).await;
                return Ok(());
            }
            // An idle follower waits without this timer, so that only heartbeats wake its thread.
            if has_changed {
                tokio::time::sleep(Duration::from_millis(timing::STATUS_PAUSE_MS)).await;
            }
            metrics.changed().await
        };
        // A follower's server metrics also change with every append.
        let role_change = async {
            while server.changed().await.is_ok() {
                if role_of(&server.borrow_and_update()) != role {
                    return false;
                }
            }
            true
        };
        let ended = tokio::select! {
            biased;
            ended = role_change => ended,
            changed = progress => changed.is_err(),
        };
        if ended {
            return;
        }
    }
}

/// The changes that are published at once.
fn role_of(server: &RaftServerMetrics<TypeConfig>) -> impl PartialEq + use<> {
    (server.vote, server.state, server.current_leader, *server.membership_config.log_id())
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
