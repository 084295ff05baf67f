//! The comparison of replicas between nodes: the leader's loop, and each replica's responses. See `divergence`.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::join_all;
use skep_broker_api::{RpcError, StateSummary};
use skep_engine::Settings;
use skep_engine::state::DIGEST_VERSION;
use skep_env::blocking;
use skep_env::task::MakeBody;
use skep_partition::limits::STATE_CHECK_DELAY;
use skep_partition::{
    Comparison, ComparisonSchedule, ComparisonVerdict, PinnedState, ReplicaDigest, ReplicaGroup,
    ReplicaHandle,
};
use skep_protocol::{EntryId, PartitionId};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use crate::limits;
use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, decode, encode};

/// Compares the replicas of the partitions that this node leads, one partition at a time.
pub(super) async fn run(inner: Weak<NodeState>, interval: Duration) {
    let mut schedules: BTreeMap<PartitionId, ComparisonSchedule> = BTreeMap::new();
    let mut pause = limits::STATE_CHECK_POLL;
    let mut routine_from = Instant::now();
    loop {
        sleep(pause).await;
        pause = limits::STATE_CHECK_POLL;
        let Some(inner) = inner.upgrade() else { return };
        let mut before = std::mem::take(&mut schedules);
        for replica in inner.registry.all() {
            let Some(group) = inner.led_group(&replica) else { continue };
            let known = before.remove(&replica.id).filter(|it| it.group == group);
            schedules.insert(replica.id, known.unwrap_or_else(|| ComparisonSchedule::new(group)));
        }
        let next = schedules
            .iter_mut()
            .filter(|(_, it)| !it.is_routine || routine_from <= Instant::now())
            .min_by_key(|(_, schedule)| schedule.due);
        if let Some((partition, schedule)) = next.filter(|(_, it)| it.due <= Instant::now()) {
            let others: Vec<u32> = schedule.group.incarnations.keys().copied().collect();
            let (digests, cost) = inner.compare(*partition, &others).await.unwrap_or_default();
            schedule.ended(digests > others.len(), interval);
            pause = cost * limits::STATE_CHECK_FIRST_IDLE_FACTOR;
            routine_from = Instant::now() + cost * limits::STATE_CHECK_IDLE_FACTOR;
        }
    }
}

impl NodeState {
    /// The group of a replica that leads and is connected to others.
    fn led_group(&self, replica: &ReplicaHandle) -> Option<ReplicaGroup> {
        let (cluster, status) = (self.cluster.as_ref()?, replica.raft()?.look());
        let nodes =
            status.voters.union(&status.learners).filter_map(|node| u32::try_from(*node).ok());
        let incarnations: BTreeMap<_, _> =
            nodes.filter_map(|node| Some((node, cluster.incarnation_of(node)?))).collect();
        (replica.status.is_leader() && !incarnations.is_empty())
            .then_some(ReplicaGroup { term: status.term, incarnations })
    }

    /// One comparison: returns how many replicas took part, and how long this node's digest took.
    async fn compare(
        self: &Arc<Self>,
        partition: PartitionId,
        others: &[u32],
    ) -> Option<(usize, Duration)> {
        let (cluster, node) = (self.cluster.as_ref()?, self.layout.node_id?);
        let raft = self.registry.get(partition)?.raft()?;
        let (status, entry) = (raft.look(), raft.last_applied()?);
        let request =
            encode(&NodeRequest::Digest { partition, entry, version: DIGEST_VERSION }).ok()?;
        let theirs = others.iter().map(|other| async {
            let response =
                cluster.manage(*other, request.clone(), limits::STATE_DIGEST_TIMEOUT).await;
            (*other, response.and_then(|bytes| decode(&bytes)))
        });
        let own = async {
            let started = Instant::now();
            (self.digest(partition, entry, DIGEST_VERSION).await, started.elapsed())
        };
        let (theirs, (own, cost)) = futures::join!(join_all(theirs), own);
        let mut digests = BTreeMap::new();
        for (node, digest) in theirs.into_iter().chain([(node, own)]) {
            match digest {
                Ok(digest) => drop(digests.insert(node, digest)),
                Err(error) => tracing::debug!(partition, node, %error, "no state digest"),
            }
        }
        // If the voters have changed, this majority must not cause a replica to be discarded.
        let now = raft.look();
        if status.is_changing || now.is_changing || now.voters != status.voters {
            return Some((0, cost));
        }
        let voters = status.voters.iter().filter_map(|node| u32::try_from(*node).ok()).collect();
        let comparison = Comparison { entry, voters, digests };
        let result =
            encode(&NodeRequest::Compared { partition, comparison: comparison.clone() }).ok()?;
        let informed = others.iter().filter(|other| comparison.digests.contains_key(other));
        let sent = informed.map(|other| cluster.manage(*other, result.clone(), STATE_CHECK_DELAY));
        let delivered = join_all(sent).await.into_iter().flatten().count();
        self.judge(partition, &comparison);
        Some((delivered + usize::from(comparison.digests.contains_key(&node)), cost))
    }

    /// The digest of this node's replica as of a committed entry.
    pub(super) async fn digest(
        &self,
        partition: PartitionId,
        entry: EntryId,
        version: u32,
    ) -> Result<ReplicaDigest, RpcError> {
        if version != DIGEST_VERSION {
            return Err(RpcError::refused(format!(
                "this node computes digests of version {DIGEST_VERSION}"
            )));
        }
        let replica = self.registry.get(partition).ok_or_else(not_running)?;
        let digest = match replica.status.broken_at(entry) {
            Some(reason) => ReplicaDigest::Broken(reason),
            None => self.compute_digest(&replica, entry).await?,
        };
        *replica.digested.lock() = Some(entry);
        Ok(digest)
    }

    async fn compute_digest(
        &self,
        replica: &ReplicaHandle,
        entry: EntryId,
    ) -> Result<ReplicaDigest, RpcError> {
        // A replica that is still recovering is in no quorum, so its digest must not outvote another.
        let (raft, store) =
            replica.parts().filter(|(raft, _)| raft.may_vote()).ok_or_else(not_running)?;
        let pinned = blocking(|| PinnedState::new(&store, &raft, entry))?;
        let committed = async {
            while raft.last_applied() < Some(entry) {
                sleep(limits::STATE_CHECK_CATCH_UP_POLL).await;
            }
        };
        let waited = timeout(STATE_CHECK_DELAY, committed).await;
        waited.map_err(|_| RpcError::refused("this replica lags"))?;
        self.scan_in_background(replica, move |settings| pinned.digest(settings)).await?
    }

    /// The summary of a replica's committed state; `None` if that cannot be pinned.
    async fn pinned_summary(&self, partition: PartitionId) -> Option<StateSummary> {
        let replica = self.registry.get(partition).filter(|it| it.status.death().is_none())?;
        let turn = replica.summarizing.clone().lock_owned().await;
        let (raft, store) = replica.parts()?;
        let entry = raft.last_applied()?;
        let pinned = blocking(|| PinnedState::new(&store, &raft, entry)).ok()?;
        drop((raft, store));
        let scan = move |settings| (pinned.summary(settings, entry), turn).0;
        self.scan_in_background(&replica, scan).await.ok()?
    }

    /// Runs a scan on a thread of low priority.
    async fn scan_in_background<T: Send + 'static>(
        &self,
        replica: &ReplicaHandle,
        scan: impl FnOnce(Settings) -> T + Send + 'static,
    ) -> Result<T, RpcError> {
        let (tasks, partitions) = {
            let replicas = self.replicas.lock();
            let replicas = replicas.as_ref().ok_or_else(not_running)?;
            (replicas.parts.tasks.clone(), replicas.message_partitions())
        };
        let settings = Settings { partition_id: replica.id, partitions };
        let (reply, digest) = oneshot::channel();
        let body: MakeBody = Box::new(move || {
            Box::pin(async move {
                skep_env::give_way();
                drop(reply.send(scan(settings)));
            })
        });
        tasks
            .dedicated("skep-digest", body)
            .map_err(|error| RpcError::refused(error.to_string()))?;
        digest.await.map_err(|_| not_running())
    }

    /// Acts on a comparison, if the running replica contributed its digest to it.
    pub(super) fn judge(self: &Arc<Self>, partition: PartitionId, comparison: &Comparison) {
        let (Some(node), Some(cluster), Some(replica)) =
            (self.layout.node_id, &self.cluster, self.registry.get(partition))
        else {
            return;
        };
        if replica.digested.lock().take_if(|entry| *entry == comparison.entry).is_none() {
            return;
        }
        let verdict = comparison.verdict(node);
        metrics::counter!("skep_state_checks_total", "partition" => partition.to_string(), "result" => verdict.label()).increment(1);
        if matches!(verdict, ComparisonVerdict::Diverged(_) | ComparisonVerdict::Split(_)) {
            skep_env::simulation::probe("replica.diverged", partition, comparison.entry.index);
        }
        match verdict {
            ComparisonVerdict::Agreed => self.divergences.clear(partition),
            ComparisonVerdict::Inconclusive => {}
            ComparisonVerdict::Split(difference) => {
                if comparison.is_complete() {
                    self.divergences.contest(partition);
                }
                self.divergences.report(partition, format!(
                    "{difference}, and no quorum agrees on a state. The replica keeps serving. \
                     Start the brokers that are down; if none is, copy all data folders and see \
                     \"Diverged replicas\" in docs/operating/cluster.md"
                ));
            }
            ComparisonVerdict::Diverged(difference) if self.divergences.is_contested(partition) => self.divergences.report(partition, format!(
                "{difference}, but they had no quorum before one was resynchronised from another. \
                 The replica keeps its state and keeps serving. Restart this broker to accept \
                 theirs"
            )),
            ComparisonVerdict::Diverged(difference) => cluster.spawn(self.clone().resync(replica, difference)),
        }
    }
}

impl RunningNode {
    /// Row counts and a digest of this node's replica of a partition, computed off its thread where possible.
    pub async fn summarize(&self, partition: PartitionId) -> Option<StateSummary> {
        // A checkpoint may compact the log during the first attempt.
        for _ in 0..2 {
            if let Some(summary) = self.0.pinned_summary(partition).await {
                return Some(summary);
            }
        }
        self.summarize_blocking(partition).await
    }
}

fn not_running() -> RpcError {
    RpcError::refused("this node has no running replica of the partition")
}
