//! Routes view queries: to the local replica if there is one, else to the leader.

use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::{BoxFuture, ready};
use prost::Message;
use skep_broker_api::{BrokerError, RpcError, VIEW_OFF_REASON};
use skep_cluster::limits::{LEADER_WAIT_MAX, RETRY_PAUSE};
use skep_cluster::{Cluster, ReplicaHistory};
use skep_protocol::{FeatureLevel, PartitionId};
use skep_view::limits::SCAN_TIME_MAX;
use skep_view::{Problem, ProblemKind, ViewQuery, ViewRequest, ViewResponse};
use tokio::time::{Instant, timeout, timeout_at};

use crate::limits::{COMMIT_POSITION_TIMEOUT, READ_INDEX_WAIT, VIEW_WAIT_TIMEOUT};
use crate::node::{NodeState, RunningNode};
use crate::remote_views::{Poll, remote_replicas, search_at};
use crate::rpc::{NodeRequest, decode, encode};

impl RunningNode {
    /// Queries the view of a partition. The result of a search reflects every command that was acknowledged before.
    /// Without a confirmed leader it reflects only the position that the request names, and is marked as stale. `timeout`
    /// limits the wait for a replica. A scan that is under way goes on until the future is dropped.
    ///
    /// # Errors
    /// See [`BrokerError`]; unavailable when no replica of the partition can be reached.
    pub async fn search(
        &self,
        partition: PartitionId,
        mut view_request: ViewRequest,
        timeout: Duration,
    ) -> Result<ViewResponse, BrokerError> {
        let started = Instant::now();
        let deadline = started + timeout;
        let mut is_stale = false;
        if self.0.cluster.is_some()
            && view_request.question.as_ref().is_some_and(ViewQuery::is_search)
        {
            let position = timeout_at(deadline, self.0.read_index(partition)).await.ok().flatten();
            view_request.position = view_request.position.max(position.unwrap_or(0));
            is_stale = position.is_none();
        }
        let give_up = deadline.min(started + LEADER_WAIT_MAX);
        let may_scan = view_request.question.as_ref().is_some_and(ViewQuery::may_scan);
        let end = if may_scan { deadline + SCAN_TIME_MAX } else { deadline };
        loop {
            let asking = timeout_at(end, self.0.search_once(partition, &view_request, deadline));
            let answer = asking.await.unwrap_or_else(|_| {
                let timeout_ms = u64::try_from((end - started).as_millis()).unwrap_or(u64::MAX);
                Err(BrokerError::Timeout { timeout_ms })
            });
            let is_overloaded = answer.as_ref().is_ok_and(|it| it.is_overloaded);
            if !should_retry(&answer) || is_overloaded || Instant::now() >= give_up {
                return answer.map(|answer| ViewResponse { is_stale, ..answer });
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
}

impl NodeState {
    /// A position that includes every command which was acknowledged before this call; `None` if no leader confirms one.
    pub(super) async fn read_index(&self, partition: PartitionId) -> Option<u64> {
        let give_up = Instant::now() + READ_INDEX_WAIT;
        loop {
            let position =
                timeout(COMMIT_POSITION_TIMEOUT, self.ask_leader(partition)).await.ok().flatten();
            if position.is_some() || Instant::now() >= give_up {
                return position;
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    async fn ask_leader(&self, partition: PartitionId) -> Option<u64> {
        if self.registry.leads(partition) {
            return self.confirmed_here(partition).await;
        }
        let cluster = self.cluster.as_ref()?;
        let leader = cluster.view.leader(partition)?;
        if cluster.supported_level(leader) == Some(FeatureLevel::V1) {
            // That release cannot tell. Until it is upgraded, a search sees the position that its request names, as it did there.
            return Some(0);
        }
        let request = encode(&NodeRequest::Committed { partition }).ok()?;
        decode(&cluster.manage(leader, request, COMMIT_POSITION_TIMEOUT).await.ok()?).ok()
    }

    /// The committed position, if a quorum confirms that this node leads the partition.
    pub(super) async fn confirmed_here(&self, partition: PartitionId) -> Option<u64> {
        let member = self.registry.get(partition)?;
        let (term, position) = (member.status.term(), self.committed_here(partition)?);
        member.raft()?.confirm_leadership(term).await.then_some(position)
    }

    /// The committed position, if this node leads the partition.
    fn committed_here(&self, partition: PartitionId) -> Option<u64> {
        let member = self.registry.get(partition)?;
        member.status.is_leader().then(|| member.status.read().last_position)
    }

    async fn search_once(
        &self,
        partition: PartitionId,
        view_request: &ViewRequest,
        deadline: Instant,
    ) -> Result<ViewResponse, BrokerError> {
        let Some(cluster) = &self.cluster else {
            return Ok(self.search_here(partition, view_request.clone()).await);
        };

        let mut last = Err(BrokerError::unavailable(format!(
            "no replica of partition {partition} can be searched right now"
        )));
        for node in self.replicas(cluster, partition) {
            last = if Some(node) == self.layout.node_id {
                Ok(self.search_here(partition, view_request.clone()).await)
            } else {
                search_at(cluster, node, partition, view_request, deadline).await
            };
            if !should_retry(&last) || Instant::now() >= deadline {
                break;
            }
        }
        last
    }

    /// The nodes whose view of a partition is queried, in order: this one, the leader, whose view lags least, and the
    /// others.
    fn replicas(&self, cluster: &Cluster, partition: PartitionId) -> Vec<u32> {
        let here = self.view.as_ref().is_some_and(|view| view.has(partition));
        let here = self.layout.node_id.filter(|_| here);
        let remote_replicas = remote_replicas(cluster, partition).into_iter().rev();
        here.into_iter().chain(remote_replicas.filter(|node| cluster.is_linked(*node))).collect()
    }

    /// Queries this node's view.
    fn search_here(
        &self,
        partition: PartitionId,
        mut view_request: ViewRequest,
    ) -> BoxFuture<'static, ViewResponse> {
        let fail = |kind: ProblemKind, reason| {
            let problem = Some(Problem { kind: kind.into(), reason });
            ready(ViewResponse { problem, ..ViewResponse::default() }).boxed()
        };
        if view_request.question.as_ref().is_some_and(ViewQuery::is_search) {
            if self.awaits_recovery(partition) {
                // Its empty view would wrongly report no results.
                let reason = format!(
                    "partition {partition} has no leader, and this replica does not have its data; see /health"
                );
                return fail(ProblemKind::Unavailable, reason);
            }
            let committed = self.committed_here(partition).unwrap_or_default();
            view_request.position = view_request.position.max(committed);
        }
        let Some(view) = self.view.clone() else {
            return fail(ProblemKind::Off, VIEW_OFF_REASON.to_owned());
        };
        let status = self.registry.get(partition).map(|member| member.status.read());
        let committed = status.map_or(0, |status| status.last_position);
        async move { view.ask(partition, view_request, committed, VIEW_WAIT_TIMEOUT).await }.boxed()
    }

    /// Whether a broker's view of a partition has reached a position, and what it lacks.
    pub(super) async fn history_at(
        &self,
        node: u32,
        partition: PartitionId,
        position: u64,
    ) -> ReplicaHistory {
        let view_request = ViewRequest { position, question: Some(ViewQuery::Inventory(())) };
        let deadline = Instant::now() + 2 * VIEW_WAIT_TIMEOUT;
        let answer = match self.cluster.as_ref().filter(|_| Some(node) != self.layout.node_id) {
            Some(cluster) => search_at(cluster, node, partition, &view_request, deadline).await,
            None => Ok(self.search_here(partition, view_request).await),
        };
        let Ok(answer) = answer else { return ReplicaHistory::Unreachable };
        let problem = answer.problem.unwrap_or_default();
        match (answer.inventory, problem.kind()) {
            (Some(it), _) if it.is_rebuilding => {
                ReplicaHistory::NotReady("it is being fetched or rebuilt".to_owned())
            }
            (Some(it), _) if answer.position < position => ReplicaHistory::Behind(it),
            (Some(inventory), _) => ReplicaHistory::Current(inventory),
            (None, ProblemKind::Off) => ReplicaHistory::Off,
            // An earlier release waits for the position, and then rejects the query.
            (None, ProblemKind::Broken) => ReplicaHistory::Legacy,
            (None, ProblemKind::Unavailable | ProblemKind::TooWide | ProblemKind::Invalid) => {
                ReplicaHistory::NotReady(problem.reason)
            }
        }
    }

    /// Serves the view query of another node.
    pub(super) async fn search_for_node(
        &self,
        partition: PartitionId,
        question: &[u8],
    ) -> Result<Bytes, RpcError> {
        let view_request =
            ViewRequest::decode(question).map_err(|error| RpcError::refused(error.to_string()))?;
        let poll = Poll::decode(question).map_err(|error| RpcError::refused(error.to_string()))?;
        let start = |view_request| self.search_here(partition, view_request);
        let response = if view_request.question.as_ref().is_some_and(ViewQuery::may_scan) {
            self.scans.poll((partition, view_request), poll.number, start).await
        } else {
            start(view_request).await
        };
        Ok(response.encode_to_vec().into())
    }
}

/// Whether the query should be retried on another replica.
fn should_retry(answer: &Result<ViewResponse, BrokerError>) -> bool {
    match answer {
        Ok(answer) => {
            answer.problem.as_ref().is_some_and(|it| it.kind() == ProblemKind::Unavailable)
        }
        Err(error) => matches!(error, BrokerError::Unavailable { .. }),
    }
}
