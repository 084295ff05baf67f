//! The cluster configuration: one document with the brokers, the partitions, their replicas and the pending change.
//!
//! Every broker computes the same first version from its flags. The coordinator proposes later versions, the metadata
//! group replicates them, and they are broadcast to all other nodes.

mod operation;
mod shared_settings;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;
use skep_protocol::limits::PARTITIONS_MAX;

use crate::exporting::{DesiredExporterState, Exporting, ExportingState};
use crate::limits::{CLUSTER_BROKERS_MAX, METADATA_VOTERS_MAX};
use crate::recovery::Recovery;
use crate::refusal::Refusal;

pub use operation::{Change, ChangeStatus, CompletedOperation, FinishedChange, Operation};
pub use shared_settings::{SettingsChange, SharedSettings};

/// The format version of the configuration that this release reads and writes.
pub(crate) const CONFIG_FORMAT: u32 = 1;

/// The version with which a restored cluster starts. It outranks version 1, which an empty broker derives from its flags.
pub const RESTORED_CONFIG_VERSION: u64 = 2;

/// The partition id of the metadata group.
pub const METADATA_PARTITION: PartitionId = 0;

/// The lifecycle state of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum MemberState {
    /// The first replica of a new partition, which starts with itself as the only member.
    Bootstrapping,
    /// It starts empty, and catches up with the others.
    Joining,
    /// It votes.
    Active,
    /// It is being removed.
    Leaving,
}

/// A replica of a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// The broker that holds it.
    pub node: u32,
    /// The replica with the highest priority is the preferred leader.
    pub priority: u32,
    /// Its lifecycle state.
    pub state: MemberState,
}

/// A broker of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BrokerEntry {
    /// Where others reach it (`host:port`).
    pub address: String,
}

/// The cluster configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterConfig {
    /// The format version.
    pub format: u32,
    /// Name of the cluster; data folders and links of other clusters are refused.
    pub cluster_id: String,
    /// Increases with every change. The first version, from the flags, is 1.
    pub version: u64,
    /// The brokers.
    pub brokers: BTreeMap<u32, BrokerEntry>,
    /// The number of partitions that requests are routed to. During a scale-up `partitions` may have more.
    pub partition_count: u32,
    /// The modulus of the hash of correlation keys. It is fixed at the first start, so that a key always maps to the
    /// same partition.
    pub message_partitions: u32,
    /// The number of replicas of each partition that cluster changes maintain.
    pub replication_factor: u32,
    /// The replicas of each partition, highest priority first.
    pub partitions: BTreeMap<PartitionId, Vec<Member>>,
    /// The replicas of the metadata group.
    pub metadata: Vec<Member>,
    /// The cluster-wide exporting state.
    #[serde(default)]
    pub exporting: ExportingState,
    /// The desired state of single exporters, by name. Omitted while empty, because released versions reject unknown
    /// fields.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub exporters: BTreeMap<String, DesiredExporterState>,
    /// The replicas that were removed by force, until their broker gets that partition again. Needs feature level 3.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub given_up: Vec<AbandonedData>,
    /// Recovery mode and the online restore. Needs feature level 3.
    #[serde(default, skip_serializing_if = "Recovery::is_unused")]
    pub recovery: Recovery,
    /// The exporters and stores. Needs feature level 5.
    #[serde(default, skip_serializing_if = "SharedSettings::is_empty")]
    pub settings: SharedSettings,
    /// The pending change.
    pub pending: Option<Change>,
    /// The last finished change.
    pub last: Option<FinishedChange>,
}

/// Members with descending priorities, all of them active.
pub fn active_members(nodes: &[u32]) -> Vec<Member> {
    let priorities = (1..=u32::try_from(nodes.len()).unwrap_or(u32::MAX)).rev();
    let member = |(&node, priority)| Member { node, priority, state: MemberState::Active };
    nodes.iter().zip(priorities).map(member).collect()
}

impl ClusterConfig {
    /// The first version, which every broker computes alike from its flags.
    ///
    /// # Errors
    /// When the counts or the cluster id are invalid.
    pub fn initial(
        cluster_id: &str,
        brokers: &BTreeMap<u32, String>,
        partition_count: u32,
        replication_factor: u32,
    ) -> Result<Self, Refusal> {
        let nodes: Vec<u32> = brokers.keys().copied().collect();
        check_counts(nodes.len(), partition_count, replication_factor)?;
        let placed = round_robin(&nodes, partition_count, replication_factor);
        let entry =
            |(&node, address): (&u32, &String)| (node, BrokerEntry { address: address.clone() });
        let metadata_nodes: Vec<u32> = nodes.iter().copied().take(METADATA_VOTERS_MAX).collect();
        let config = Self {
            format: CONFIG_FORMAT,
            cluster_id: cluster_id.to_owned(),
            version: 1,
            brokers: brokers.iter().map(entry).collect(),
            partition_count,
            message_partitions: partition_count,
            replication_factor,
            partitions: placed.iter().map(|(id, nodes)| (*id, active_members(nodes))).collect(),
            metadata: active_members(&metadata_nodes),
            exporting: ExportingState::Exporting,
            exporters: BTreeMap::new(),
            given_up: Vec::new(),
            recovery: Recovery::default(),
            settings: SharedSettings::default(),
            pending: None,
            last: None,
        };
        config.validate()?;
        Ok(config)
    }

    /// Encodes it as JSON.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        // Serialising to memory cannot fail: all map keys are numbers or strings.
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// Decodes a configuration, and rejects unknown fields.
    ///
    /// # Errors
    /// When it is malformed, of another format, or inconsistent.
    pub fn decode(bytes: &[u8]) -> Result<Self, Refusal> {
        #[derive(Deserialize)]
        struct Head {
            format: u32,
        }
        let damaged = |error: serde_json::Error| {
            Refusal::invalid(format!("invalid cluster configuration: {error}"))
        };
        let head: Head = serde_json::from_slice(bytes).map_err(damaged)?;
        if head.format != CONFIG_FORMAT {
            return Err(Refusal::invalid(format!(
                "the cluster configuration has format {}, this release reads format \
                 {CONFIG_FORMAT}; start the release that wrote it, or a newer one",
                head.format
            )));
        }
        let config: Self = serde_json::from_slice(bytes).map_err(damaged)?;
        config.validate()?;
        Ok(config)
    }

    /// The desired state of all exporters.
    #[must_use]
    pub fn exporting(&self) -> Exporting {
        Exporting { state: self.exporting, exporters: self.exporters.clone() }
    }

    /// The replicas of a partition, or of the metadata group.
    #[must_use]
    pub fn members(&self, partition: PartitionId) -> &[Member] {
        match partition {
            METADATA_PARTITION => &self.metadata,
            _ => self.partitions.get(&partition).map_or(&[], Vec::as_slice),
        }
    }

    /// The replicas of a partition, or of the metadata group. Adds a partition that is missing.
    pub fn members_mut(&mut self, partition: PartitionId) -> &mut Vec<Member> {
        match partition {
            METADATA_PARTITION => &mut self.metadata,
            _ => self.partitions.entry(partition).or_default(),
        }
    }

    /// A broker's replica of a partition.
    #[must_use]
    pub fn member(&self, partition: PartitionId, node: u32) -> Option<&Member> {
        self.members(partition).iter().find(|member| member.node == node)
    }

    /// The partitions that a broker holds a replica of, ascending; not the metadata group.
    pub fn partitions_of(&self, node: u32) -> impl Iterator<Item = (PartitionId, &Member)> {
        self.partitions.iter().filter_map(move |(id, members)| {
            members.iter().find(|member| member.node == node).map(|member| (*id, member))
        })
    }

    /// The brokers of each partition, highest priority first.
    #[must_use]
    pub fn placement(&self) -> BTreeMap<PartitionId, Vec<u32>> {
        let nodes = |members: &Vec<Member>| members.iter().map(|member| member.node).collect();
        self.partitions.iter().map(|(id, members)| (*id, nodes(members))).collect()
    }

    /// The id of the next change.
    #[must_use]
    pub fn next_change_id(&self) -> u64 {
        let pending = self.pending.as_ref().map_or(0, |change| change.id);
        let last = self.last.as_ref().map_or(0, |change| change.id);
        let recovery = self.recovery.pending().map_or(0, |change| change.id);
        pending.max(last).max(recovery) + 1
    }

    /// A copy with the next version.
    #[must_use]
    pub fn next(&self) -> Self {
        Self { version: self.version + 1, ..self.clone() }
    }

    /// Checks that the configuration is consistent.
    ///
    /// # Errors
    /// With the inconsistency.
    pub fn validate(&self) -> Result<(), Refusal> {
        let wrong = |what: String| {
            Err(Refusal::invalid(format!("the cluster configuration is inconsistent: {what}")))
        };
        if self.cluster_id.is_empty() {
            return Err(Refusal::invalid("a cluster needs an id (--cluster-id)"));
        }
        check_counts(self.brokers.len(), self.partition_count, self.replication_factor)?;
        if self.message_partitions == 0 || self.message_partitions > self.partition_count {
            return wrong(format!("messages are routed to {} partitions", self.message_partitions));
        }
        let numbers = 1..=u32::try_from(self.partitions.len()).unwrap_or(u32::MAX);
        if !self.partitions.keys().copied().eq(numbers)
            || (self.partitions.len() as u64) < u64::from(self.partition_count)
        {
            return wrong(format!("some of its {} partitions are missing", self.partition_count));
        }
        let groups = self.partitions.iter().map(|(id, members)| (*id, members));
        for (id, members) in groups.chain([(METADATA_PARTITION, &self.metadata)]) {
            let nodes: BTreeSet<u32> = members.iter().map(|member| member.node).collect();
            if nodes.is_empty() || nodes.len() != members.len() {
                return wrong(format!("partition {id} needs distinct brokers, it has {members:?}"));
            }
            if let Some(node) = nodes.iter().find(|node| !self.brokers.contains_key(node)) {
                return wrong(format!("partition {id} is assigned to the unknown broker {node}"));
            }
        }
        Ok(())
    }
}

/// Checks the numbers of brokers and partitions, and the replication factor.
pub fn check_counts(
    brokers: usize,
    partition_count: u32,
    replication_factor: u32,
) -> Result<(), Refusal> {
    if brokers == 0 || brokers > CLUSTER_BROKERS_MAX {
        return Err(Refusal::invalid(format!(
            "a cluster cannot have {brokers} brokers; choose 1 to {CLUSTER_BROKERS_MAX}"
        )));
    }
    if partition_count == 0 || partition_count > PARTITIONS_MAX {
        return Err(Refusal::invalid(format!(
            "a cluster cannot have {partition_count} partitions; choose 1 to {PARTITIONS_MAX}"
        )));
    }
    if replication_factor == 0 || replication_factor as usize > brokers {
        return Err(Refusal::invalid(format!(
            "a replication factor of {replication_factor} is not possible with {brokers} brokers: \
             each replica needs its own broker; choose 1 to {brokers}, or add brokers"
        )));
    }
    Ok(())
}

/// The brokers of each partition, highest priority first.
pub type Placement = BTreeMap<PartitionId, Vec<u32>>;

/// Places partition p on consecutive brokers, starting at index (p - 1) mod their number.
#[must_use]
pub fn round_robin(nodes: &[u32], partitions: u32, replication_factor: u32) -> Placement {
    let replicas = (replication_factor as usize).min(nodes.len());
    let of = |partition: PartitionId| {
        let from = (partition.saturating_sub(1) as usize).checked_rem(nodes.len()).unwrap_or(0);
        nodes.iter().cycle().skip(from).take(replicas).copied().collect()
    };
    (1..=partitions).map(|partition| (partition, of(partition))).collect()
}

/// Data that a forced change has given up with a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct AbandonedData {
    /// The change.
    pub change_id: u64,
    /// The broker that had the replica.
    pub broker_id: u32,
    /// Its partition.
    pub partition_id: PartitionId,
    /// The obstacles that were overridden.
    pub reason: String,
    /// Unexported records before this log position may be lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unexported_before: Option<u64>,
}

impl ClusterConfig {
    /// What was given up when this broker's replica of a partition was removed by force.
    #[must_use]
    pub fn given_up_with(&self, partition: PartitionId, node: u32) -> Option<&AbandonedData> {
        self.given_up.iter().find(|it| (it.partition_id, it.broker_id) == (partition, node))
    }
}
