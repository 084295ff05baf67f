//! The coordinator's requests to the nodes, over the links.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use skep_broker_api::NodeName;
use skep_cluster::{
    BacklogReport, GroupStatus, HostError, Reconfiguration, ReplicaHistory, ReplicaHost, Zones,
};
use skep_protocol::{FeatureLevel, PartitionId, Payload, PurgeIntent, ScaleIntent, ScaleRecord};

use crate::node::first_partition::unexpected_response;
use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, call, decode, encode};

/// Timeout of a request to a leader. A leadership transfer first waits for its target to catch up.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// Timeout of a command to partition 1.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(5);

/// Implements [`ReplicaHost`] with requests over the links.
pub(super) struct ClusterHost {
    inner: Weak<NodeState>,
    /// A configuration version, and the position that views have to reach for it. It is fixed, because under load they
    /// would never reach a moving one.
    history_target: Mutex<Option<(u64, u64)>>,
}

impl ClusterHost {
    pub(super) fn new(inner: Weak<NodeState>) -> Self {
        Self { inner, history_target: Mutex::default() }
    }

    async fn history_target(&self, as_of: u64, partition: PartitionId) -> Result<u64, HostError> {
        let known = *self.history_target.lock();
        if let Some((_, position)) = known.filter(|(version, _)| *version == as_of) {
            return Ok(position);
        }
        let position =
            decode(&self.request_leader(partition, NodeRequest::Committed { partition }).await?)?;
        *self.history_target.lock() = Some((as_of, position));
        Ok(position)
    }

    fn inner(&self) -> Result<Arc<NodeState>, HostError> {
        self.inner.upgrade().ok_or_else(|| HostError("this node is stopping".to_owned()))
    }

    /// Sends a request to the leader of a partition.
    async fn request_leader(
        &self,
        partition: PartitionId,
        request: NodeRequest,
    ) -> Result<Bytes, HostError> {
        let inner = self.inner()?;
        let Some(cluster) = &inner.cluster else {
            return Err(HostError("this node is a standalone broker".to_owned()));
        };
        let leader = cluster.view.leader(partition);
        let leader = leader
            .ok_or_else(|| HostError(format!("partition {partition} has no known leader")))?;
        if Some(leader) == inner.layout.node_id {
            return Ok(inner.serve(request).await?);
        }
        Ok(cluster.manage(leader, encode(&request)?, RESPONSE_TIMEOUT).await?)
    }

    /// Submits a scaling command to partition 1, which owns the partition count.
    async fn command(
        &self,
        intent: ScaleIntent,
        record: ScaleRecord,
    ) -> Result<ScaleRecord, HostError> {
        let broker = RunningNode(self.inner()?);
        match broker.submit_to_first(Payload::Scale(intent, record), COMMAND_TIMEOUT).await? {
            Payload::Scale(_, record) => Ok(record),
            _ => Err(unexpected_response()),
        }
    }
}

#[async_trait]
impl ReplicaHost for ClusterHost {
    fn broker_address(&self, node: u32) -> Option<String> {
        let inner = self.inner.upgrade()?;
        let cluster = inner.cluster.as_ref()?;
        if inner.layout.node_id == Some(node) {
            return Some(cluster.parts.address.clone());
        }
        // A broker that this one has dialled has not introduced itself, so fall back to its hello.
        let link = cluster.link(NodeName::Broker(node))?;
        cluster.address_of(node).or_else(|| Some(link.peer.address.clone()))
    }

    fn zones(&self) -> Zones {
        self.inner.upgrade().map(|inner| inner.zones()).unwrap_or_default()
    }

    async fn status(&self, partition: PartitionId) -> Result<GroupStatus, HostError> {
        let answer = self.request_leader(partition, NodeRequest::Status { partition }).await?;
        Ok(decode(&answer)?)
    }

    async fn reconfigure(
        &self,
        as_of: u64,
        partition: PartitionId,
        change: &Reconfiguration,
    ) -> Result<(), HostError> {
        let change = change.clone();
        self.request_leader(partition, NodeRequest::Reconfigure { as_of, partition, change })
            .await?;
        Ok(())
    }

    async fn history(&self, as_of: u64, partition: PartitionId, node: u32) -> ReplicaHistory {
        match (self.history_target(as_of, partition).await, self.inner()) {
            (Ok(position), Ok(inner)) => inner.history_at(node, partition, position).await,
            (Err(error), _) | (_, Err(error)) => ReplicaHistory::NotReady(error.to_string()),
        }
    }

    async fn backlog(&self, partition: PartitionId) -> Result<BacklogReport, HostError> {
        match self.request_leader(partition, NodeRequest::Backlog { partition }).await {
            Ok(answer) => Ok(decode(&answer)?),
            // The leader may run an earlier release, which checks only when it changes the voters.
            Err(_) if self.feature_level() < FeatureLevel::V3 => Ok(BacklogReport::default()),
            Err(error) => Err(error),
        }
    }

    async fn missing_data(&self, partition: PartitionId, node: u32) -> Option<String> {
        let inner = self.inner.upgrade()?;
        if inner.layout.node_id == Some(node) {
            return inner.data_obstacle(partition);
        }
        let request = NodeRequest::MissingData { partition };
        call(inner.cluster.as_ref()?, node, &request, COMMAND_TIMEOUT).await.ok()?
    }

    fn feature_level(&self) -> FeatureLevel {
        self.inner.upgrade().map_or(FeatureLevel::V1, |inner| inner.features.effective())
    }

    async fn scale_up(&self, partition_count: u32) -> Result<(), HostError> {
        let record =
            ScaleRecord { desired_partition_count: partition_count, ..ScaleRecord::default() };
        self.command(ScaleIntent::ScaleUp, record).await?;
        Ok(())
    }

    async fn is_redistributed(&self, partition_count: u32) -> Result<bool, HostError> {
        let status = self.command(ScaleIntent::Status, ScaleRecord::default()).await?;
        let ready: BTreeSet<PartitionId> = status.redistributed_partitions.into_iter().collect();
        let known = self.inner()?.config();
        let used = known.map_or(1, |config| config.partition_count);
        Ok(status.desired_partition_count >= partition_count
            && (used + 1..=partition_count).all(|partition| ready.contains(&partition)))
    }

    async fn next_purge_id(&self, is_binding: bool) -> Result<u64, HostError> {
        // No purge has the id 0, so the command only reads the last id through the log.
        let intent = if is_binding { PurgeIntent::Purge } else { PurgeIntent::Status };
        let broker = RunningNode(self.inner()?);
        Ok(broker.submit_purge(intent, 0, COMMAND_TIMEOUT).await?.purge_id + 1)
    }

    async fn purge(&self, purge_id: u64) -> Result<Vec<PartitionId>, HostError> {
        let broker = RunningNode(self.inner()?);
        Ok(broker.advance_purge(purge_id, COMMAND_TIMEOUT).await?.pending_partitions)
    }
}
