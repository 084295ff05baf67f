//! Replication by openraft over the shared journal.
//!
//! All tasks of a replica run in its partition's `current_thread` runtime, so a proposal costs two
//! thread switches: to the journal's writer and back. An idle partition without other replicas
//! writes inline and needs none. Applying an entry means sending an event to the partition; the
//! leader has already applied its own entries.
//!
//! - Messages: `wire` (format), `network`, `append_stream` and `snapshot_send` (client), `inbox`
//!   (server).
//! - Elections and leadership: `timing`, `campaign`, `observe`, `transfer`, `read_index`.
//! - Idle groups: `coalescing`, `quiescence` (leader), `ticks` (follower).
//! - Standalone brokers, which need openraft only for their start: `standalone`.
//! - Empty replicas: `admission`, `bootstrap`, `vote_recovery`.

mod admission;
mod append_stream;
mod appender;
mod applied;
mod bootstrap;
mod campaign;
mod coalescing;
mod commit_notices;
mod committer;
mod consistency_check;
mod core;
mod deadline;
mod election_hold;
mod forced;
mod hard_state;
mod heartbeats;
mod inbox;
mod log_copy;
mod log_storage;
mod membership;
mod network;
mod observe;
mod open;
mod proposals;
mod purge;
mod quiescence;
mod read_index;
mod remote_log;
mod replay;
mod restored;
mod runtime;
mod snapshot_receive;
mod snapshot_send;
mod standalone;
mod state_machine;
mod status;
mod stopped;
#[cfg(test)]
mod tests;
mod ticks;
mod timing;
mod transfer;
mod types;
mod vote_recovery;
mod watch_channel;
mod wire;
mod write_fence;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{EntryPayload, Instant as _, ServerState};
use skep_env::{task, watch};
use skep_protocol::EntryId;
use tokio::sync::{mpsc, oneshot};
use tokio::task::AbortHandle;

use crate::events::{EventQueue, ReplicationEvent};
use crate::replica::campaign::LinkEvent;
use crate::replica::core::Core;
use crate::replica::inbox::Incoming;
use crate::replica::log_storage::LogReader;
use crate::replica::proposals::Proposal;
use crate::replica::types::Batch;
use crate::replication::{Replication, ReplicationError};

pub use bootstrap::quorum;
pub use forced::{Authorship, ForcedMembership, LogTail, flush, read_tail};
pub use log_copy::{LOG_COPY_FOLDER, LogCopy};
pub use open::{OpenError, RaftSettings};
pub use quiescence::{HeartbeatOutcome, IdleHeartbeat};
pub use remote_log::RemoteLog;
pub use replay::LogReplay;
pub use restored::{RestoredReplica, restored_entry, restored_replica};
pub use state_machine::{CheckpointView, OpenSnapshot, SnapshotSink, SnapshotStore};
pub use status::ReplicaStatus;
pub use stopped::StoppedLog;
pub use timing::RaftTimeouts;
pub use wire::message_kind;

/// A replica that openraft runs.
pub struct RaftReplication {
    core: Arc<Core>,
    reader: LogReader,
    incoming: mpsc::Sender<Incoming>,
    links: mpsc::Sender<LinkEvent>,
    tasks: Vec<AbortHandle>,
}

impl RaftReplication {
    /// Serves a request that a peer sent through its `Peers`. Requests are handled in call order,
    /// and may come from any thread.
    pub fn receive(
        &self,
        from: u64,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, ReplicationError>> {
        let (reply, answer) = oneshot::channel();
        let taken = self.incoming.try_send(Incoming { from, request, reply });
        async move {
            taken
                .map_err(|_| ReplicationError("the replica's request queue is full".to_owned()))?;
            answer.await.map_err(|_| ReplicationError("the replica was shut down".to_owned()))
        }
        .boxed()
    }

    /// Reports a broken connection. If the node is the leader, it has probably crashed, so an
    /// election starts without waiting for the election timeout.
    pub fn peer_lost(&self, node_id: u64) {
        self.send_link_event(LinkEvent::Lost(node_id));
    }

    /// Reports a restored connection.
    pub fn peer_found(&self, node_id: u64) {
        self.send_link_event(LinkEvent::Found(node_id));
    }

    fn send_link_event(&self, link: LinkEvent) {
        if self.links.try_send(link).is_err() {
            tracing::debug!(?link, "dropped a connection event; Raft timeouts apply instead");
        }
    }

    /// Subscribes to the replica's status. On a standalone broker, appends do not update it.
    pub fn status(&self) -> watch::Receiver<ReplicaStatus> {
        self.core.status.subscribe()
    }

    /// The current status, which [`RaftReplication::status`] publishes with a delay.
    pub fn look(&self) -> ReplicaStatus {
        self.core.look()
    }

    /// Whether this node may vote: it is neither bootstrapping nor recovering from a disk loss.
    pub fn may_vote(&self) -> bool {
        self.core.admission.may_vote()
    }

    /// Whether it leads, or has accepted an append since its start: its log matched the leader's then.
    pub fn has_followed_or_leads(&self) -> bool {
        self.core.contact.has_occurred() || self.look().is_leader
    }

    /// Whether this node was still the leader of `term` at some time after the call. A read that follows is linearizable.
    pub async fn confirm_leadership(&self, term: u64) -> bool {
        self.core.standalone.is_some() || self.core.confirm_leadership(term).await
    }

    /// The peers among these that respond that they may vote.
    pub async fn voting(&self, nodes: &[u64]) -> Vec<u64> {
        self.core.voting(nodes).await
    }

    /// Steps down without naming a successor. Does nothing when this node is not the leader.
    ///
    /// # Errors
    /// When the replica has stopped, or the broker is standalone.
    pub async fn step_down(&self) -> Result<(), ReplicationError> {
        self.ensure_not_standalone()?;
        let term = self.core.look().term;
        self.core.step_down(term, "it was requested").await.map_err(stopped)
    }

    /// Rejects what would make openraft append: it does not know where a standalone broker's log ends.
    fn ensure_not_standalone(&self) -> Result<(), ReplicationError> {
        match self.core.standalone {
            Some(_) => Err(stopped("a standalone broker cannot change its leader or its members")),
            None => Ok(()),
        }
    }

    /// Why openraft has stopped, if it has.
    pub fn failure(&self) -> Option<String> {
        self.core
            .raft
            .metrics()
            .borrow_watched()
            .running_state
            .as_ref()
            .err()
            .map(ToString::to_string)
    }

    /// Waits until openraft stops, and reports its error as an event.
    pub async fn watch_for_failure(&self) {
        let mut metrics = self.core.raft.metrics();
        loop {
            let failed = metrics.borrow_and_update().running_state.clone().err();
            if let Some(fatal) = failed {
                self.core.events.push(ReplicationEvent::Failed { reason: fatal.to_string() });
                return;
            }
            // Throttled, because the metrics change with every entry.
            tokio::time::sleep(Duration::from_millis(timing::STATUS_PAUSE_MS)).await;
            if metrics.changed().await.is_err() {
                return;
            }
        }
    }

    /// The time since a quorum last acknowledged this replica as its leader; `None` if it has not.
    pub fn quorum_age(&self) -> Option<Duration> {
        let metrics = self.core.raft.metrics();
        let metrics = metrics.borrow_watched();
        if metrics.state != ServerState::Leader {
            return None;
        }
        let is_alone = metrics.membership_config.voter_ids().eq([self.core.node_id]);
        if is_alone { Some(Duration::ZERO) } else { self.core.quorum_age(&metrics) }
    }

    /// Waits until the leader lease is valid, or the term is over. openraft rejects proposals
    /// without a lease, and a rejected proposal forces a step-down. Returns whether the lease may
    /// expire before a proposal arrives, because this thread has to wait for a CPU.
    async fn wait_for_lease(&self, term: u64) -> bool {
        if self.core.status.borrow().is_alone(self.core.node_id) {
            return false;
        }
        let RaftTimeouts { election, heartbeat, .. } = self.core.timeouts;
        let mut metrics = self.core.raft.metrics();
        loop {
            // What is left of a lease from before the idle time may expire before the proposal arrives.
            let was_idle = self.core.quiescence.wake();
            {
                let metrics = metrics.borrow_and_update();
                let mut voters = metrics.membership_config.voter_ids();
                let leads = metrics.state == ServerState::Leader && metrics.current_term == term;
                // The other voters may have been removed meanwhile; a sole voter needs no lease.
                if !leads || metrics.membership_config.voter_ids().eq([self.core.node_id]) {
                    return false;
                }
                let age = metrics.last_quorum_acked.filter(|_| !was_idle).map(|at| at.elapsed());
                if let Some(age) = age.filter(|it| *it < election.saturating_sub(heartbeat)) {
                    return age > election / 2 || voters.any(|it| self.core.peers.may_be_late(it));
                }
            }
            // With a timeout, because the group may become idle again meanwhile.
            if matches!(tokio::time::timeout(heartbeat, metrics.changed()).await, Ok(Err(_))) {
                return false;
            }
        }
    }

    fn next_proposal(&self, term: u64, bytes: Bytes) -> Batch {
        let mut proposed = self.core.proposed.lock();
        assert!(proposed.0 <= term, "a proposal of term {term} follows one of term {}", proposed.0);
        if proposed.0 != term {
            *proposed = (term, 0);
        }
        proposed.1 += 1;
        Batch::new(term, proposed.1, bytes)
    }
}

/// The payload of an entry; empty if it is no batch, or was proposed in another term.
fn batch_of(entry: types::Entry) -> (EntryId, Bytes) {
    let id = types::entry_id(&entry.log_id);
    let bytes = match entry.payload {
        EntryPayload::Normal(batch) if batch.term == id.term => batch.bytes,
        _ => Bytes::new(),
    };
    (id, bytes)
}

fn stopped(error: impl std::fmt::Display) -> ReplicationError {
    ReplicationError(error.to_string())
}

impl Replication for RaftReplication {
    async fn propose(&self, term: u64, batch: Bytes) -> Result<(), ReplicationError> {
        if let Some(standalone) = &self.core.standalone {
            return standalone.append(self.next_proposal(term, batch)).map_err(stopped);
        }
        let batch = self.next_proposal(term, batch);
        loop {
            let may_expire = self.wait_for_lease(term).await;
            let lacked_lease = may_expire.then(Arc::<AtomicBool>::default);
            let proposal = Proposal {
                term,
                refusals: self.core.refusals.clone(),
                lacked_lease: lacked_lease.as_ref().map(Arc::downgrade).unwrap_or_default(),
            };
            self.core.raft.client_write_ff(batch.clone(), Some(proposal)).await.map_err(stopped)?;
            let Some(lacked_lease) = lacked_lease else { return Ok(()) };
            // openraft handles requests in order.
            self.core.raft.with_raft_state(|_| ()).await.map_err(stopped)?;
            if !lacked_lease.load(Ordering::Relaxed) {
                return Ok(());
            }
        }
    }

    fn set_idle(&self, is_idle: bool) {
        // With other replicas, this thread sends entries and heartbeats during the flush.
        self.reader.set_inline(is_idle && self.core.status.borrow().is_alone(self.core.node_id));
    }

    fn takeover_time(&self) -> Option<Duration> {
        let (count, won_at) = self.core.hard.elections_won()?;
        (count > 1 || self.core.contact.has_occurred()).then(|| won_at.elapsed())
    }

    fn events(&self) -> &EventQueue {
        &self.core.events
    }

    fn read(
        &self,
        after: Option<EntryId>,
        up_to: EntryId,
        max_bytes: usize,
    ) -> Result<Vec<(EntryId, Bytes)>, ReplicationError> {
        let from = after.map_or(0, |after| after.index + 1);
        let entries = self.reader.read(from, up_to.index + 1, max_bytes).map_err(stopped)?;
        let applied = self.core.applied.lock();
        let batch_of = |entry: types::Entry| {
            let id = types::entry_id(&entry.log_id);
            let bytes = match entry.payload {
                EntryPayload::Normal(batch) if applied.was_taken(id, &batch) => batch.bytes,
                _ => Bytes::new(),
            };
            (id, bytes)
        };
        Ok(entries.into_iter().map(batch_of).collect())
    }

    fn log(
        &self,
        from: u64,
        to_exclusive: u64,
        max_bytes: usize,
    ) -> Result<Option<Vec<(EntryId, Bytes)>>, ReplicationError> {
        let read = self.reader.read(from, to_exclusive, max_bytes);
        if from < self.reader.first_index() {
            // Checked after the read, because a purge may run concurrently.
            return Ok(None);
        }
        let entries: Vec<_> = read.map_err(stopped)?.into_iter().map(batch_of).collect();
        // Empty when an installed snapshot covers the range, and openraft has not purged it yet.
        Ok(Some(entries).filter(|entries| !entries.is_empty()))
    }

    async fn log_elsewhere(
        &self,
        from: u64,
        to_exclusive: u64,
        max_bytes: usize,
    ) -> Option<Vec<(EntryId, Bytes)>> {
        self.copied_or_remote_log(from, to_exclusive, max_bytes).await
    }

    fn is_flushed(&self, entry: EntryId) -> bool {
        self.reader.is_flushed(entry.index)
    }

    async fn checkpointed(&self, entry: EntryId, needed: u64) -> Result<(), ReplicationError> {
        let applied = self.core.applied.lock().last.as_ref().map(types::entry_id);
        assert!(
            Some(entry) <= applied,
            "the checkpoint at {entry:?} is ahead of the applied {applied:?}"
        );
        self.core.applied.lock().forget_before(entry);
        let before = self.core.checkpoint.lock().replace(entry.index);
        assert!(
            before <= Some(entry.index),
            "the checkpoint at {entry:?} is older than that at {before:?}"
        );
        if self.core.standalone.is_none() {
            self.core.raft.trigger().snapshot().await.map_err(stopped)?;
        }
        let keeps_some =
            !self.core.look().is_alone(self.core.node_id) && !self.reader.needs_space();
        let upto = if keeps_some { before } else { Some(entry.index) };
        // The last index to purge.
        let upto = upto.zip(needed.checked_sub(1)).map(|(upto, read)| upto.min(read));
        if let Some(upto) = upto {
            let core = self.core.clone();
            drop(task::spawn(async move { core.purge(entry.index, upto).await }));
        }
        Ok(())
    }

    fn checkpoint_meta(&self, entry: EntryId) -> Vec<u8> {
        self.core.applied.lock().meta(entry)
    }

    async fn transfer_leader(&self, node_id: u64) -> Result<(), ReplicationError> {
        // In its own task, so that a cancelled caller cannot leave the partition paused.
        let core = self.core.clone();
        let transfer = task::spawn(async move { core.transfer(node_id).await });
        transfer.await.map_err(stopped)?
    }

    async fn shutdown(&self) {
        if let Err(error) = self.core.raft.shutdown().await {
            tracing::warn!(%error, "the replica did not shut down cleanly");
        }
        self.end_tasks();
        self.core.hard.fence().drain().await;
    }
}

impl RaftReplication {
    fn end_tasks(&self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}

impl Drop for RaftReplication {
    fn drop(&mut self) {
        self.end_tasks();
        self.core.hard.fence().close();
    }
}
