//! Routes state queries to partition leaders.
//!
//! A query has no side effects, so it is retried until a leader responds or a timeout expires.

use std::time::Duration;

use bytes::Bytes;
use skep_broker_api::{BrokerError, RpcError};
use skep_cluster::Cluster;
use skep_cluster::limits::{LEADER_WAIT_MAX, RETRY_PAUSE};
use skep_engine::read::{StateQuery, StateResult};
use skep_partition::ControlMessage;
use skep_protocol::PartitionId;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, encode};

impl RunningNode {
    /// Queries the state of a partition. The result reflects every command that was acknowledged before.
    ///
    /// # Errors
    /// See [`BrokerError`]; unavailable when the partition has no leader.
    pub async fn read(
        &self,
        partition: PartitionId,
        question: StateQuery,
        timeout: Duration,
    ) -> Result<StateResult, BrokerError> {
        let started = Instant::now();
        let deadline = started + timeout;
        let answer = async {
            let Some(cluster) = &self.0.cluster else {
                return self.0.read_here(partition, question).await;
            };
            let give_up = deadline.min(started + LEADER_WAIT_MAX);
            let mut leaders = cluster.view.leaders();
            loop {
                leaders.borrow_and_update();
                let error = match self.0.read_once(cluster, partition, &question, deadline).await {
                    Err(error @ BrokerError::Unavailable { .. }) => error,
                    result => return result,
                };
                if Instant::now() >= give_up {
                    return Err(error);
                }
                let pause = (Instant::now() + RETRY_PAUSE).min(give_up);
                let _ = timeout_at(pause, leaders.changed()).await;
            }
        };
        timeout_at(deadline, answer).await.unwrap_or_else(|_| {
            let timeout_ms = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX);
            Err(BrokerError::Timeout { timeout_ms })
        })
    }
}

impl NodeState {
    async fn read_once(
        &self,
        cluster: &Cluster,
        partition: PartitionId,
        question: &StateQuery,
        deadline: Instant,
    ) -> Result<StateResult, BrokerError> {
        if self.registry.leads(partition) {
            return self.read_here(partition, question.clone()).await;
        }
        let Some(leader) = cluster.view.leader(partition) else {
            return Err(BrokerError::unavailable(format!(
                "partition {partition} has no known leader"
            )));
        };
        let left = deadline.saturating_duration_since(Instant::now());
        let request = NodeRequest::Read { partition, question: question.to_bytes() };
        let document =
            encode(&request).map_err(|error| BrokerError::internal(error.to_string()))?;
        let answer = cluster.manage(leader, document, left).await;
        let bytes = answer.map_err(|error| BrokerError::unavailable(error.to_string()))?;
        StateResult::from_bytes(&bytes).ok_or_else(|| {
            BrokerError::internal(format!("cannot decode the response of node {leader}"))
        })
    }

    /// Queries this node's replica.
    async fn read_here(
        &self,
        partition: PartitionId,
        question: StateQuery,
    ) -> Result<StateResult, BrokerError> {
        let Some(replica) = self.registry.get(partition) else {
            let reason = format!("this node has no replica of partition {partition}");
            return Err(BrokerError::unavailable(reason));
        };
        // Identity data is polled by every gateway, and states its own age.
        if !matches!(question, StateQuery::Identity(_))
            && self.confirmed_here(partition).await.is_none()
        {
            let reason = format!("this node is not the confirmed leader of partition {partition}");
            return Err(BrokerError::unavailable(reason));
        }
        // Taken before the read, so that the read reflects everything that was committed at that time.
        let quorum_age = replica.raft().and_then(|raft| raft.quorum_age());
        let (reply, answer) = oneshot::channel();
        replica.inbox.control(ControlMessage::Read(question, reply));
        let stopped = |_| BrokerError::unavailable("the partition has stopped");
        let mut result = answer.await.map_err(stopped)??;
        if let StateResult::Identity(page) = &mut result {
            let age = quorum_age.ok_or_else(|| {
                BrokerError::unavailable(format!(
                    "the leader of partition {partition} has no quorum"
                ))
            })?;
            page.quorum_age_us = u64::try_from(age.as_micros()).unwrap_or(u64::MAX);
        }
        Ok(result)
    }

    /// Serves the query of another node.
    pub(super) async fn read_for_node(
        &self,
        partition: PartitionId,
        question: &[u8],
    ) -> Result<Bytes, RpcError> {
        let question = StateQuery::from_bytes(question).ok_or_else(|| {
            RpcError::refused(format!(
                "this node runs Skep {}, which does not support the query; upgrade it",
                env!("CARGO_PKG_VERSION")
            ))
        })?;
        let result = self.read_here(partition, question).await;
        result
            .map(|result| result.into_bytes().into())
            .map_err(|error| RpcError::refused(error.to_string()))
    }
}
