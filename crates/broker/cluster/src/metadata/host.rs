//! The coordinator's interface to the nodes, and the reconciliation of a node's replicas with the configuration.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use skep_broker_api::{ClusterConfig, Member, MemberState, RpcError};
use skep_protocol::{FeatureLevel, PartitionId};

use crate::metadata::history::ReplicaHistory;
use crate::metadata::removal::BacklogReport;
use crate::metadata::zones::Zones;

/// A partition's Raft membership, as its leader reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GroupStatus {
    /// The broker that leads.
    pub leader: u32,
    /// The voters; during joint consensus, both the old and the new ones.
    pub voters: BTreeSet<u32>,
    /// The group is in joint consensus. After a leader change it stays there until the change is requested again.
    pub is_changing: bool,
    /// The learners.
    pub learners: BTreeSet<u32>,
    /// The number of entries that each other replica lacks. Replicas that have not responded recently are absent.
    pub lag: BTreeMap<u32, u64>,
}

/// An idempotent change of a partition's Raft membership or leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum Reconfiguration {
    /// Add a learner.
    AddLearner(u32),
    /// Remove a learner.
    RemoveLearner(u32),
    /// Make exactly these brokers the voters.
    ChangeVoters(BTreeSet<u32>),
    /// Transfer leadership to this voter.
    TransferLeader(u32),
}

/// A request to a node has failed. It may still have taken effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct HostError(pub String);

impl From<RpcError> for HostError {
    fn from(error: RpcError) -> Self {
        Self(error.to_string())
    }
}

/// The coordinator's interface to the nodes. All calls are idempotent, because a new coordinator does not know what its
/// predecessor has done.
#[async_trait]
pub trait ReplicaHost: Send + Sync {
    /// The address of a broker that is connected, member of the cluster or not.
    fn broker_address(&self, node: u32) -> Option<String>;

    /// The zones of the members, and of other brokers that are connected.
    fn zones(&self) -> Zones;

    /// Asks the leader of a partition for its state.
    async fn status(&self, partition: PartitionId) -> Result<GroupStatus, HostError>;

    /// Asks a partition's leader to change its Raft group. `as_of`, the version of the requesting configuration, is a
    /// fencing token: a leader that has seen a newer one rejects the delayed requests of an earlier coordinator.
    async fn reconfigure(
        &self,
        as_of: u64,
        partition: PartitionId,
        change: &Reconfiguration,
    ) -> Result<(), HostError>;

    /// Queries a broker's view of a partition. It is current when it has what was committed at the first query for the
    /// configuration `as_of`.
    async fn history(&self, as_of: u64, partition: PartitionId, node: u32) -> ReplicaHistory;

    /// Asks the leader of a partition whether it holds the log that exporters have not sent.
    async fn backlog(&self, _partition: PartitionId) -> Result<BacklogReport, HostError> {
        Ok(BacklogReport::default())
    }

    /// What a broker's replica has yet to copy from the others; nothing if it does not respond.
    async fn missing_data(&self, _partition: PartitionId, _node: u32) -> Option<String> {
        None
    }

    /// The cluster's feature level.
    fn feature_level(&self) -> FeatureLevel {
        FeatureLevel::LATEST
    }

    /// Asks partition 1 to scale up to this partition count.
    async fn scale_up(&self, partition_count: u32) -> Result<(), HostError>;

    /// Whether all partitions of that count have all deployments.
    async fn is_redistributed(&self, partition_count: u32) -> Result<bool, HostError>;

    /// The id for a new purge. Only with `is_binding` is it read through the log of partition 1, so that a quorum
    /// confirms it.
    async fn next_purge_id(&self, is_binding: bool) -> Result<u64, HostError>;

    /// Starts this purge unless it has started, and returns the partitions that have not confirmed it.
    async fn purge(&self, purge_id: u64) -> Result<Vec<PartitionId>, HostError>;
}

/// How a replica without data starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaStart {
    /// It bootstraps the group with all other members if none of them has data; otherwise like [`ReplicaStart::Join`].
    Found,
    /// As the first and only member of its partition.
    Bootstrap,
    /// Empty, until the leader sends it the log or a snapshot.
    Join,
}

/// The replicas that run on a node.
#[async_trait]
pub trait LocalReplicas: Send + Sync {
    /// The partitions with a running replica, without the metadata group.
    fn running(&self) -> BTreeSet<PartitionId>;

    /// Starts a replica.
    async fn start(&self, partition: PartitionId, start: ReplicaStart) -> Result<(), HostError>;

    /// Stops a replica and deletes its data.
    async fn remove(&self, partition: PartitionId) -> Result<(), HostError>;
}

/// How a node's replica of a partition, or of the metadata group, starts when it has no data.
#[must_use]
pub fn replica_start(
    config: &ClusterConfig,
    partition: PartitionId,
    member: &Member,
) -> ReplicaStart {
    match member.state {
        MemberState::Bootstrapping => ReplicaStart::Bootstrap,
        MemberState::Joining => ReplicaStart::Join,
        // An initial partition may never have been bootstrapped. One that was added later was, before its replicas
        // became active.
        MemberState::Active | MemberState::Leaving if partition <= config.message_partitions => {
            ReplicaStart::Found
        }
        MemberState::Active | MemberState::Leaving => ReplicaStart::Join,
    }
}

/// The replicas that a configuration assigns to a node, and how each starts.
#[must_use]
pub fn replicas_of(config: &ClusterConfig, node: u32) -> BTreeMap<PartitionId, ReplicaStart> {
    let replicas = config.partitions_of(node);
    replicas.map(|(id, member)| (id, replica_start(config, id, member))).collect()
}

/// Starts and removes local replicas until they match the configuration. Call it with every newer configuration, and
/// again after a failure.
///
/// # Errors
/// The first failure. The remaining replicas are still handled.
pub async fn reconcile_replicas(
    config: &ClusterConfig,
    node: u32,
    replicas: &dyn LocalReplicas,
) -> Result<(), HostError> {
    let wanted = replicas_of(config, node);
    let running = replicas.running();
    let mut result = Ok(());
    for (&partition, &start) in wanted.iter().filter(|(id, _)| !running.contains(id)) {
        tracing::info!(partition, ?start, version = config.version, "starting a replica");
        result = result.and(replicas.start(partition, start).await);
    }
    for &partition in running.iter().filter(|id| !wanted.contains_key(id)) {
        tracing::info!(partition, version = config.version, "removing a replica");
        result = result.and(replicas.remove(partition).await);
    }
    result
}
