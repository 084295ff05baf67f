//! The comparison of replicas between nodes: the leader's loop, and each replica's responses. See `divergence`.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::join_all;
use skep_broker_api::{RpcError, StateSummary};
use skep_engine::Settings;
use skep_engine::state::DIGEST_VERSION;
use skep_env::task::MakeBody;
use skep_partition::limits::STATE_CHECK_DELAY;
use skep_partition::{
    Comparison, Group, PinnedState, ReplicaDigest, ReplicaHandle, Schedule, Verdict,
};
use skep_protocol::{EntryId, PartitionId};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use crate::limits;
use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, decode, encode};

/// Compares the replicas of the partitions that this node leads, one partition at a time.
pub(super) async fn run(inner: Weak<NodeState>, interval: Duration) {
    let mut schedules: BTreeMap<PartitionId, Schedule> = BTreeMap::new();
    let mut pause = limits::STATE_CHECK_POLL;
    let mut routine_from = Instant::now();
    loop {
        sleep(pause).await;
        pause = limits::STATE_CHECK_POLL;
        let Some(inner) = inner.upgrade() else { return };
        let mut before = std::mem::take(&mut schedules);
        for member in inner.members.all() {
            let Some(group) = inner.led_group(&member) else { continue };
            let known = before.remove(&member.id).filter(|it| it.group == group);
            schedules.insert(member.id, known.unwrap_or_else(|| Schedule::new(group)));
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
    fn led_group(&self, member: &ReplicaHandle) -> Option<Group> {
        let (cluster, status) = (self.cluster.as_ref()?, member.raft()?.look());
        let nodes =
            status.voters.union(&status.learners).filter_map(|node| u32::try_from(*node).ok());
        let incarnations: BTreeMap<_, _> =
            nodes.filter_map(|node| Some((node, cluster.incarnation_of(node)?))).collect();
        (member.status.is_leader() && !incarnations.is_empty())
            .then_some(Group { term: status.term, incarnations })
    }

    /// One comparison: returns how many replicas took part, and how long this node's digest took.
    async fn compare(
        self: &Arc<Self>,
        partition: PartitionId,
        others: &[u32],
    ) -> Option<(usize, Duration)> {
        let (cluster, node) = (self.cluster.as_ref()?, self.shape.node_id?);
        let raft = self.members.get(partition)?.raft()?;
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
        let member = self.members.get(partition).ok_or_else(not_running)?;
        let digest = match member.status.broken_at(entry) {
            Some(reason) => ReplicaDigest::Broken(reason),
            None => self.compute_digest(&member, entry).await?,
        };
        *member.digested.lock() = Some(entry);
        Ok(digest)
    }

    async fn compute_digest(
        &self,
        member: &ReplicaHandle,
        entry: EntryId,
    ) -> Result<ReplicaDigest, RpcError> {
        // A replica that is still recovering is in no quorum, so its digest must not outvote another.
        let (raft, store) =
            member.parts().filter(|(raft, _)| raft.may_vote()).ok_or_else(not_running)?;
        let pinned = PinnedState::new(&store, &raft, entry)?;
        let committed = async {
            while raft.last_applied() < Some(entry) {
                sleep(limits::STATE_CHECK_CATCH_UP_POLL).await;
            }
        };
        let waited = timeout(STATE_CHECK_DELAY, committed).await;
        waited.map_err(|_| RpcError::refused("this replica lags"))?;
        self.scan_in_background(member, move |settings| pinned.digest(settings)).await?
    }

    /// The summary of a replica's committed state; `None` if that cannot be pinned.
    async fn pinned_summary(&self, partition: PartitionId) -> Option<StateSummary> {
        let member = self.members.get(partition).filter(|it| it.status.death().is_none())?;
        let turn = member.summarizing.clone().lock_owned().await;
        let (raft, store) = member.parts()?;
        let entry = raft.last_applied()?;
        let pinned = PinnedState::new(&store, &raft, entry).ok()?;
        drop((raft, store));
        let scan = move |settings| (pinned.summary(settings, entry), turn).0;
        self.scan_in_background(&member, scan).await.ok()?
    }

    /// Runs a scan on a thread of low priority.
    async fn scan_in_background<T: Send + 'static>(
        &self,
        member: &ReplicaHandle,
        scan: impl FnOnce(Settings) -> T + Send + 'static,
    ) -> Result<T, RpcError> {
        let (tasks, partitions) = {
            let replicas = self.replicas.lock();
            let replicas = replicas.as_ref().ok_or_else(not_running)?;
            (replicas.parts.tasks.clone(), replicas.message_partitions())
        };
        let settings = Settings { partition_id: member.id, partitions };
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
        let (Some(node), Some(cluster), Some(member)) =
            (self.shape.node_id, &self.cluster, self.members.get(partition))
        else {
            return;
        };
        if member.digested.lock().take_if(|entry| *entry == comparison.entry).is_none() {
            return;
        }
        let verdict = comparison.verdict(node);
        metrics::counter!("skep_state_checks_total", "partition" => partition.to_string(), "result" => verdict.label()).increment(1);
        if matches!(verdict, Verdict::Diverged(_) | Verdict::Split(_)) {
            skep_env::simulation::probe("replica.diverged", partition, comparison.entry.index);
        }
        match verdict {
            Verdict::Agreed => self.findings.clear(partition),
            Verdict::Inconclusive => {}
            Verdict::Split(difference) => {
                if comparison.is_complete() {
                    self.findings.contest(partition);
                }
                self.findings.report(partition, format!(
                    "{difference}, and no quorum agrees on a state. The replica keeps serving. \
                     Start the brokers that are down; if none is, copy all data folders and see \
                     \"Diverged replicas\" in docs/operating/cluster.md"
                ));
            }
            Verdict::Diverged(difference) if self.findings.is_contested(partition) => self.findings.report(partition, format!(
                "{difference}, but they had no quorum before one was resynchronised from another. \
                 The replica keeps its state and keeps serving. Restart this broker to accept \
                 theirs"
            )),
            Verdict::Diverged(difference) => cluster.spawn(self.clone().resync(member, difference)),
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
