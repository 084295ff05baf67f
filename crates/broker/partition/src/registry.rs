//! The registry of a node's replicas, and the admission of commands to their inboxes.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, RwLock};
use skep_broker_api::BrokerError;
use skep_env::Clock;
use skep_protocol::{Command, EntryId, JobBatchIntent, PartitionId, Payload};
use skep_raft::RaftReplication;
use tokio::sync::Notify;

use crate::feed::FeedStatus;
use crate::handle::{ClientRequest, ControlMessage, Inbox, RequestLimiter, SharedStatus};
use crate::jobs::{
    RecentWorkers, ResultReceiver, ResultSender, ResultSink, is_authorized, warn_unauthorized,
};
use crate::metrics::COMMANDS_REFUSED;
use crate::state::Store;

/// One replica.
pub struct ReplicaHandle {
    /// The partition.
    pub id: PartitionId,
    /// The replica's inbox.
    pub inbox: Arc<Inbox>,
    /// Backpressure for the replica's requests.
    pub limiter: Arc<RequestLimiter>,
    /// Its role, health and position.
    pub status: Arc<SharedStatus>,
    /// Its Raft replication and its store, while they are open.
    parts: Mutex<Option<(Arc<RaftReplication>, Store)>>,
    /// The entry of its last digest, until the comparison has a verdict.
    pub digested: Mutex<Option<EntryId>>,
    /// Held during a summary of its state, which takes a thread and memory.
    pub summarizing: Arc<tokio::sync::Mutex<()>>,
    /// Set when its log readers have started; `None` if it has none.
    pub feeds: OnceLock<Option<Arc<FeedStatus>>>,
    /// Whether it has reached its leader, for readiness.
    pub catch_up: Mutex<CatchUp>,
}

impl ReplicaHandle {
    /// Publishes its replication and its store, or withdraws them when it stops.
    pub fn set_raft_and_store(&self, parts: Option<(Arc<RaftReplication>, Store)>) {
        *self.parts.lock() = parts;
    }

    /// Its replication and its store, while they are open.
    pub fn parts(&self) -> Option<(Arc<RaftReplication>, Store)> {
        self.parts.lock().clone()
    }

    /// Its replication, while it is open.
    pub fn raft(&self) -> Option<Arc<RaftReplication>> {
        self.parts.lock().as_ref().map(|(raft, _)| raft.clone())
    }
}

/// The replicas by partition; they may come and go while the node runs.
pub struct ReplicaRegistry {
    clock: Arc<dyn Clock>,
    map: RwLock<BTreeMap<PartitionId, Arc<ReplicaHandle>>>,
    accepting: AtomicBool,
    /// Processing is paused, also on replicas that are added. Changed under the lock of `map`.
    paused: AtomicBool,
    /// The cluster is in recovery mode, which pauses processing too. Changed under the same lock.
    recovering: AtomicBool,
    /// The workers that poll the partitions that this node leads.
    pub workers: RecentWorkers,
    /// The replica of the metadata group has reached its leader since the start.
    pub has_joined_metadata_group: AtomicBool,
    /// Workers that poll without the right to get any job.
    pub unauthorized_workers: RecentWorkers,
    /// Notified when a role or health changes, and when a replica is added or removed.
    changed: Arc<Notify>,
}

/// What a command costs in memory besides its value, in bytes.
const COMMAND_OVERHEAD_BYTES: usize = 256;

/// The error message while an operator has paused a node.
const PAUSED: &str = "processing is paused on this node by an operator (resume it with POST \
                      /actuator/partitions/resumeProcessing); try again later";

/// The error message in recovery mode.
const RECOVERING: &str = "the cluster is in recovery mode and processes nothing; try again after the restore, or \
                          leave the mode with PATCH /v2/mode?mode=PROCESSING";

impl ReplicaRegistry {
    /// An empty registry. A jump of the clock wakes every replica.
    pub fn new(clock: Arc<dyn Clock>) -> Arc<Self> {
        let registry = Arc::new(Self {
            clock: clock.clone(),
            map: RwLock::default(),
            accepting: AtomicBool::new(true),
            paused: AtomicBool::new(false),
            recovering: AtomicBool::new(false),
            workers: RecentWorkers::default(),
            has_joined_metadata_group: AtomicBool::new(false),
            unauthorized_workers: RecentWorkers::default(),
            changed: Arc::default(),
        });
        let woken = Arc::downgrade(&registry);
        clock.on_change(Box::new(move || {
            if let Some(registry) = woken.upgrade() {
                registry.each(|replica| replica.inbox.wake.notify_one());
            }
        }));
        registry
    }

    /// Adds a replica that is about to start.
    pub fn add(&self, id: PartitionId) -> Arc<ReplicaHandle> {
        let replica = Arc::new(ReplicaHandle {
            id,
            inbox: Inbox::new(),
            limiter: Arc::new(RequestLimiter::new()),
            status: Arc::new(SharedStatus::new(id, self.changed.clone())),
            parts: Mutex::default(),
            digested: Mutex::default(),
            summarizing: Arc::default(),
            feeds: OnceLock::new(),
            catch_up: Mutex::default(),
        });
        let mut map = self.map.write();
        replica.status.set_paused(self.is_paused() || self.is_recovering());
        map.insert(id, replica.clone());
        drop(map);
        if !self.is_accepting() {
            // The replica missed the node's stop signal, and the node waits for it to stop.
            replica.inbox.control(ControlMessage::Stop);
        }
        self.changed.notify_one();
        replica
    }

    /// Pauses or resumes processing on the present and future replicas.
    pub fn set_paused(&self, paused: bool) {
        self.set_flag(&self.paused, paused);
    }

    /// Enters or leaves recovery mode on the present and future replicas. An operator's pause outlasts it.
    pub fn set_recovering(&self, recovering: bool) {
        self.set_flag(&self.recovering, recovering);
    }

    fn set_flag(&self, flag: &AtomicBool, value: bool) {
        let map = self.map.write();
        flag.store(value, Ordering::Release);
        for replica in map.values() {
            replica.status.set_paused(self.is_paused() || self.is_recovering());
            replica.inbox.wake.notify_one();
        }
    }

    /// Whether an operator has paused processing on this node.
    pub fn is_paused(&self) -> bool {
        self.paused.load(Ordering::Acquire)
    }

    /// Whether this node's replicas are in recovery mode.
    pub fn is_recovering(&self) -> bool {
        self.recovering.load(Ordering::Acquire)
    }

    /// Removes a replica.
    pub fn remove(&self, id: PartitionId) -> Option<Arc<ReplicaHandle>> {
        let removed = self.map.write().remove(&id);
        self.changed.notify_one();
        removed
    }

    /// The replica of a partition.
    pub fn get(&self, id: PartitionId) -> Option<Arc<ReplicaHandle>> {
        self.map.read().get(&id).cloned()
    }

    /// All replicas, ascending.
    pub fn all(&self) -> Vec<Arc<ReplicaHandle>> {
        self.map.read().values().cloned().collect()
    }

    /// Calls `with` for each replica.
    pub fn each(&self, mut with: impl FnMut(&ReplicaHandle)) {
        for replica in self.map.read().values() {
            with(replica);
        }
    }

    /// Whether this node leads a partition.
    pub fn leads(&self, id: PartitionId) -> bool {
        self.map.read().get(&id).is_some_and(|replica| replica.status.is_leader())
    }

    /// Resolves when a role or health has changed since the last call.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Rejects further requests, and stops every replica.
    pub fn stop(&self) {
        self.accepting.store(false, Ordering::Release);
        self.each(|replica| replica.inbox.control(ControlMessage::Stop));
    }

    /// Wakes the caller of [`Self::changed`].
    pub fn notify_changed(&self) {
        self.changed.notify_one();
    }

    /// Whether requests are accepted.
    pub fn is_accepting(&self) -> bool {
        self.accepting.load(Ordering::Acquire)
    }

    /// Moves a command out of `command` into the inbox of a partition that this node leads.
    ///
    /// # Errors
    /// When the command was definitely not accepted. It then stays in `command`, and is safe to retry.
    pub fn accept(
        &self,
        partition: PartitionId,
        command: &mut Option<Command>,
    ) -> Result<ResultReceiver, BrokerError> {
        let (reply, receiver) = ResultSender::channel();
        self.enqueue(partition, command, &mut Some(reply)).map(|()| receiver)
    }

    /// Like [`Self::accept`], for a caller on another node. The sink gets an error too.
    pub fn accept_remote(
        &self,
        partition: PartitionId,
        command: Command,
        sink: Box<dyn ResultSink>,
    ) {
        let mut reply = Some(ResultSender::Remote(sink));
        if let Err(error) = self.enqueue(partition, &mut Some(command), &mut reply)
            && let Some(reply) = reply
        {
            reply.send(Err(error));
        }
    }

    /// Takes the command and its reply channel, unless it fails.
    fn enqueue(
        &self,
        partition: PartitionId,
        command: &mut Option<Command>,
        reply: &mut Option<ResultSender>,
    ) -> Result<(), BrokerError> {
        let replicas = self.map.read();
        let Some(replica) = replicas.get(&partition) else {
            let reason = format!("this node has no replica of partition {partition}");
            return Err(refused("unavailable", BrokerError::unavailable(reason)));
        };
        if !self.is_accepting() {
            return Err(refused("unavailable", BrokerError::unavailable("the broker is stopping")));
        }
        if let Some(reason) = replica.status.death() {
            return Err(refused("unavailable", BrokerError::internal(reason)));
        }
        if !replica.status.is_leader() {
            let reason = format!("this node is not the leader of partition {partition}");
            return Err(refused("unavailable", BrokerError::unavailable(reason)));
        }
        if replica.status.is_paused() {
            let reason = if self.is_recovering() { RECOVERING } else { PAUSED };
            return Err(refused("paused", BrokerError::exhausted(reason)));
        }
        // Borrowed, because every move copies the command.
        let (Some(Command { payload, caller, .. }), Some(_)) = (&*command, &*reply) else {
            return Err(BrokerError::internal("there is no command to submit"));
        };
        if let Payload::JobBatch(JobBatchIntent::Activate, request) = payload {
            if is_authorized(caller) {
                self.workers.record_poll(&request.job_type, &request.worker);
            } else if self.unauthorized_workers.record_poll(&request.job_type, &request.worker) {
                warn_unauthorized(caller, &request.job_type, &request.worker);
            }
        }
        let bytes = payload.encoded_len() + COMMAND_OVERHEAD_BYTES;
        replica.limiter.accept(payload, bytes).map_err(|error| refused("exhausted", error))?;
        let accepted_us = self.clock.monotonic_us();
        let request = Box::new(ClientRequest {
            reply: reply.take().expect("checked above"),
            command: command.take().expect("checked above"),
            bytes,
            accepted_us,
        });
        if let Err(request) = replica.inbox.request(request) {
            replica.limiter.done(request.bytes, None, accepted_us);
            (*command, *reply) = (Some(request.command), Some(request.reply));
            let error = BrokerError::unavailable("the partition has stopped");
            return Err(refused("unavailable", error));
        }
        Ok(())
    }
}

fn refused(reason: &'static str, error: BrokerError) -> BrokerError {
    metrics::counter!(COMMANDS_REFUSED, "reason" => reason).increment(1);
    error
}

/// Whether a replica has caught up with its leader since its start.
#[derive(Default)]
pub struct CatchUp {
    is_done: bool,
    /// The leader's position at the previous check: under load, a follower never has the current one.
    target: Option<u64>,
}

impl CatchUp {
    /// Records both positions, and returns whether the replica has caught up.
    pub fn check(&mut self, position: u64, leader_position: u64) -> bool {
        let previous = self.target.replace(leader_position).unwrap_or(leader_position);
        self.is_done |= position >= previous.min(leader_position);
        self.is_done
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_that_starts_during_a_pause_is_paused() {
        let registry = ReplicaRegistry::new(Arc::new(skep_env::SystemClock));
        registry.set_paused(true);
        let added = registry.add(1);
        assert!(added.status.is_paused());
        registry.set_paused(false);
        assert!(!added.status.is_paused() && !registry.add(2).status.is_paused());
    }

    #[test]
    fn a_pause_and_recovery_mode_do_not_end_each_other() {
        let registry = ReplicaRegistry::new(Arc::new(skep_env::SystemClock));
        registry.set_recovering(true);
        let replica = registry.add(1);
        registry.set_paused(false);
        assert!(replica.status.is_paused() && !registry.is_paused());
        registry.set_paused(true);
        registry.set_recovering(false);
        assert!(replica.status.is_paused());
        registry.set_paused(false);
        assert!(!replica.status.is_paused());
    }

    #[test]
    fn a_follower_has_to_reach_a_recent_position_of_its_leader_once() {
        let mut catch_up = CatchUp::default();
        assert!(!catch_up.check(10, 500));
        assert!(!catch_up.check(400, 600));
        assert!(!catch_up.check(550, 700));
        assert!(catch_up.check(700, 800));
        assert!(catch_up.check(700, 9_000));
        assert!(CatchUp::default().check(500, 500));
    }
}
