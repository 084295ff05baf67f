//! The replicas of this node: what callers and links need of each.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, RwLock};
use skep_env::Clock;
use skep_protocol::{Command, JobBatchIntent, PartitionId, Payload};
use tokio::sync::{Notify, oneshot};

use crate::error::BrokerError;
use crate::feed::FeedStatus;
use crate::jobs::{Workers, access};
use crate::metrics::COMMANDS_REFUSED;
use crate::node::readiness::CatchUp;
use crate::partition::{Accepted, Control, Inbox, Limiter, Request, Status, Store};
use crate::replication::{EntryId, RaftReplication};

/// One replica.
pub(crate) struct Member {
    pub(crate) id: PartitionId,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) limiter: Arc<Limiter>,
    pub(crate) status: Arc<Status>,
    /// Its replication and its store, while they are open.
    parts: Mutex<Option<(Arc<RaftReplication>, Store)>>,
    /// The entry of its last digest, until the comparison is judged.
    pub(crate) digested: Mutex<Option<EntryId>>,
    /// Held during a summary of its state, which takes a thread and memory.
    pub(super) summarizing: Arc<tokio::sync::Mutex<()>>,
    /// Set when its log readers have started; `None` if it has none.
    pub(super) feeds: OnceLock<Option<Arc<FeedStatus>>>,
    pub(super) catch_up: Mutex<CatchUp>,
}

impl Member {
    pub(crate) fn set_parts(&self, parts: Option<(Arc<RaftReplication>, Store)>) {
        *self.parts.lock() = parts;
    }

    /// Its replication and its store, while they are open.
    pub(crate) fn parts(&self) -> Option<(Arc<RaftReplication>, Store)> {
        self.parts.lock().clone()
    }

    /// Its replication, while it is open.
    pub(crate) fn raft(&self) -> Option<Arc<RaftReplication>> {
        self.parts.lock().as_ref().map(|(raft, _)| raft.clone())
    }
}

/// The replicas by partition; they may come and go while the node runs.
pub(crate) struct Members {
    clock: Arc<dyn Clock>,
    map: RwLock<BTreeMap<PartitionId, Arc<Member>>>,
    accepting: AtomicBool,
    /// Processing is paused, also on replicas that are added. Changed under the lock of `map`.
    paused: AtomicBool,
    /// Who asks the partitions that this node leads for jobs.
    pub(crate) workers: Workers,
    /// The replica of the metadata group has reached its leader since the start.
    pub(super) has_joined_metadata_group: AtomicBool,
    /// Workers that poll without the right to get any job.
    pub(crate) unauthorized_workers: Workers,
    /// Told when a role or a health changes, and when a replica comes or goes.
    changed: Arc<Notify>,
}

/// What a command costs in memory besides its value, in bytes.
const COMMAND_OVERHEAD_BYTES: usize = 256;

/// What callers hear while an operator has paused a node.
const PAUSED: &str = "processing is paused on this node by an operator (resume it with POST \
                      /actuator/partitions/resumeProcessing); try again later";

impl Members {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Arc<Self> {
        let members = Arc::new(Self {
            clock: clock.clone(),
            map: RwLock::default(),
            accepting: AtomicBool::new(true),
            paused: AtomicBool::new(false),
            workers: Workers::default(),
            has_joined_metadata_group: AtomicBool::new(false),
            unauthorized_workers: Workers::default(),
            changed: Arc::default(),
        });
        let woken = Arc::downgrade(&members);
        clock.on_change(Box::new(move || {
            if let Some(members) = woken.upgrade() {
                members.each(|member| member.inbox.wake.notify_one());
            }
        }));
        members
    }

    /// Adds a replica that is about to start.
    pub(crate) fn add(&self, id: PartitionId) -> Arc<Member> {
        let member = Arc::new(Member {
            id,
            inbox: Inbox::new(),
            limiter: Arc::new(Limiter::new()),
            status: Arc::new(Status::new(id, self.changed.clone())),
            parts: Mutex::default(),
            digested: Mutex::default(),
            summarizing: Arc::default(),
            feeds: OnceLock::new(),
            catch_up: Mutex::default(),
        });
        let mut map = self.map.write();
        member.status.set_paused(self.is_paused());
        map.insert(id, member.clone());
        drop(map);
        if !self.is_accepting() {
            // It missed the stop of the node, which waits for its end.
            member.inbox.control(Control::Stop);
        }
        self.changed.notify_one();
        member
    }

    /// Pauses or resumes processing on the present and future replicas.
    pub(super) fn set_paused(&self, paused: bool) {
        let map = self.map.write();
        self.paused.store(paused, Ordering::Release);
        for member in map.values() {
            member.status.set_paused(paused);
            member.inbox.wake.notify_one();
        }
    }

    pub(super) fn is_paused(&self) -> bool {
        self.paused.load(Ordering::Acquire)
    }

    /// Forgets a replica.
    pub(crate) fn remove(&self, id: PartitionId) -> Option<Arc<Member>> {
        let removed = self.map.write().remove(&id);
        self.changed.notify_one();
        removed
    }

    /// The replica of a partition.
    pub(crate) fn get(&self, id: PartitionId) -> Option<Arc<Member>> {
        self.map.read().get(&id).cloned()
    }

    /// All replicas, ascending.
    pub(crate) fn all(&self) -> Vec<Arc<Member>> {
        self.map.read().values().cloned().collect()
    }

    /// Does something with each replica.
    pub(crate) fn each(&self, mut with: impl FnMut(&Member)) {
        for member in self.map.read().values() {
            with(member);
        }
    }

    /// Whether this node leads a partition.
    pub(crate) fn leads(&self, id: PartitionId) -> bool {
        self.map.read().get(&id).is_some_and(|member| member.status.is_leader())
    }

    /// Resolves when a role or a health has changed since the last time.
    pub(crate) async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Takes nothing any more and lets every partition end.
    pub(crate) fn stop(&self) {
        self.accepting.store(false, Ordering::Release);
        self.each(|member| member.inbox.control(Control::Stop));
    }

    /// Something about the replicas has changed that others should hear of.
    pub(crate) fn tell_changed(&self) {
        self.changed.notify_one();
    }

    /// Whether requests are taken.
    pub(crate) fn is_accepting(&self) -> bool {
        self.accepting.load(Ordering::Acquire)
    }

    /// Puts a command into the inbox of a partition that this node leads; on success `command` is
    /// empty afterwards.
    ///
    /// # Errors
    /// When it is certainly not taken; `command` still has it.
    pub(crate) fn accept(
        &self,
        partition: PartitionId,
        command: &mut Option<Command>,
    ) -> Result<Accepted, BrokerError> {
        let members = self.map.read();
        let Some(member) = members.get(&partition) else {
            let reason = format!("this node has no replica of partition {partition}");
            return Err(refused("unavailable", BrokerError::unavailable(reason)));
        };
        if !self.is_accepting() {
            return Err(refused("unavailable", BrokerError::unavailable("the broker is stopping")));
        }
        if let Some(reason) = member.status.death() {
            return Err(refused("unavailable", BrokerError::internal(reason)));
        }
        if !member.status.is_leader() {
            let reason = format!("this node is not the leader of partition {partition}");
            return Err(refused("unavailable", BrokerError::unavailable(reason)));
        }
        if member.status.is_paused() {
            return Err(refused("paused", BrokerError::exhausted(PAUSED)));
        }
        let Some(taken) = command.take() else {
            return Err(BrokerError::internal("there is no command to submit"));
        };
        if let Payload::JobBatch(JobBatchIntent::Activate, asked) = &taken.payload {
            if access::is_authorized(&taken.caller) {
                self.workers.ask(&asked.job_type, &asked.worker);
            } else if self.unauthorized_workers.ask(&asked.job_type, &asked.worker) {
                access::warn_unauthorized(&taken.caller, &asked.job_type, &asked.worker);
            }
        }
        let bytes = taken.payload.encoded_len() + COMMAND_OVERHEAD_BYTES;
        if let Err(error) = member.limiter.accept(&taken.payload, bytes) {
            *command = Some(taken);
            return Err(refused("exhausted", error));
        }
        let (reply, receiver) = oneshot::channel();
        let accepted_us = self.clock.monotonic_us();
        let request = Box::new(Request { command: taken, reply, bytes, accepted_us });
        if let Err(request) = member.inbox.request(request) {
            member.limiter.done(request.bytes, None, accepted_us);
            *command = Some(request.command);
            let error = BrokerError::unavailable("the partition has stopped");
            return Err(refused("unavailable", error));
        }
        Ok(receiver)
    }
}

fn refused(reason: &'static str, error: BrokerError) -> BrokerError {
    metrics::counter!(COMMANDS_REFUSED, "reason" => reason).increment(1);
    error
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_that_starts_during_a_pause_is_paused() {
        let members = Members::new(Arc::new(skep_env::SystemClock));
        members.set_paused(true);
        let added = members.add(1);
        assert!(added.status.is_paused());
        members.set_paused(false);
        assert!(!added.status.is_paused() && !members.add(2).status.is_paused());
    }
}
