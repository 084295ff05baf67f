//! The planner: turns a requested topology change into an ordered list of operations.
//!
//! Pure: it returns the operations and the resulting configuration, or a refusal. Replicas join before others leave, so
//! a partition never has fewer than both its old and its new number. Brokers are added first and removed last.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use skep_broker_api::{
    BrokerSelection, ClusterConfig, METADATA_PARTITION, MemberState, Operation, Placement, Refusal,
    TopologyChange, check_counts, unknown_broker,
};
use skep_protocol::PartitionId;

use crate::metadata::placement::ZoneSpread;
use crate::metadata::transition;
use crate::metadata::zones::Zones;

/// A planned cluster change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangePlan {
    /// The operations, in order.
    pub operations: Vec<Operation>,
    /// The configuration after the last operation.
    pub expected: ClusterConfig,
}

/// Plans a change.
///
/// # Errors
/// Conflict while another change is pending; invalid if the requested topology is impossible; unavailable while the
/// zone of a broker is unknown.
pub fn plan(
    config: &ClusterConfig,
    wanted: &TopologyChange,
    zones: &Zones,
) -> Result<ChangePlan, Refusal> {
    check_idle(config)?;
    let operations = match wanted {
        TopologyChange::Shape { brokers, partition_count, replication_factor } => {
            let shape =
                Shape::new(config, brokers.as_ref(), *partition_count, *replication_factor)?;
            shape.operations(config, zones)?
        }
        TopologyChange::AddBroker(broker) => add_broker(config, *broker, zones)?,
        TopologyChange::RemoveBroker(broker) => remove_broker(config, *broker, zones)?,
        TopologyChange::Join { broker, partition, priority } => {
            join(config, *broker, *partition, *priority)?
        }
        TopologyChange::Leave { broker, partition } => leave(config, *broker, *partition)?,
    };
    let expected = transition::expected(config, &operations);
    expected.validate()?;
    Ok(ChangePlan { operations, expected })
}

/// Plans a purge, which leaves the topology as it is.
pub fn plan_purge(config: &ClusterConfig, purge_id: u64) -> ChangePlan {
    ChangePlan { operations: vec![Operation::Purge { purge_id }], expected: config.clone() }
}

/// Fails while a change is pending, and in recovery mode.
pub(super) fn check_idle(config: &ClusterConfig) -> Result<(), Refusal> {
    if config.recovery.is_recovering() {
        return Err(Refusal::conflict(
            "the cluster is in recovery mode; leave it with PATCH /v2/mode?mode=PROCESSING, then try again",
        ));
    }
    let pending = config.pending.as_ref().map(|change| change.id);
    let Some(id) = pending.or_else(|| config.recovery.pending().map(|change| change.id)) else {
        return Ok(());
    };
    Err(Refusal::conflict(format!(
        "cluster change {id} is in progress; wait for it to finish, or cancel it, then try again"
    )))
}

/// The requested brokers, partition count and replication factor.
struct Shape {
    brokers: BTreeSet<u32>,
    partition_count: u32,
    replication_factor: u32,
}

impl Shape {
    fn new(
        config: &ClusterConfig,
        brokers: Option<&BrokerSelection>,
        partition_count: Option<u32>,
        replication_factor: Option<u32>,
    ) -> Result<Self, Refusal> {
        let brokers = match brokers {
            Some(brokers) => brokers.resolve(config)?,
            None => config.brokers.keys().copied().collect(),
        };
        let partition_count = partition_count.unwrap_or(config.partition_count);
        let replication_factor = replication_factor.unwrap_or(config.replication_factor);
        check_counts(brokers.len(), partition_count, replication_factor)?;
        if partition_count < config.partition_count {
            return Err(Refusal::invalid(format!(
                "the cluster has {} partitions and cannot have {partition_count}: keys encode \
                 their partition, so the partition count cannot decrease",
                config.partition_count
            )));
        }
        Ok(Self { brokers, partition_count, replication_factor })
    }

    fn operations(&self, config: &ClusterConfig, zones: &Zones) -> Result<Vec<Operation>, Refusal> {
        let nodes: Vec<u32> = self.brokers.iter().copied().collect();
        zones.check_known(&nodes)?;
        let spread = ZoneSpread::new(zones, &nodes, self.replication_factor as usize);
        let target = spread.place(&config.placement(), self.partition_count);
        let mut operations = Vec::new();
        let added = self.brokers.iter().filter(|broker| !config.brokers.contains_key(broker));
        operations.extend(added.map(|&broker_id| Operation::BrokerAdd { broker_id }));
        plan_metadata_members(config, &nodes, zones, &mut operations);
        for (partition, members) in target.range(..=config.partition_count) {
            plan_members(config, *partition, members, &mut operations);
        }
        if self.partition_count > config.partition_count {
            self.grow(config, &target, &mut operations);
        }
        if self.replication_factor != config.replication_factor {
            let replication_factor = self.replication_factor;
            operations.push(Operation::UpdateReplicationFactor { replication_factor });
        }
        let removed = config.brokers.keys().filter(|broker| !self.brokers.contains(broker));
        operations.extend(removed.map(|&broker_id| Operation::BrokerRemove { broker_id }));
        Ok(operations)
    }

    /// Plans the new partitions: bootstrap, add replicas, distribute the deployments, then route requests to them.
    fn grow(&self, config: &ClusterConfig, target: &Placement, operations: &mut Vec<Operation>) {
        for (&partition_id, members) in target.range(config.partition_count + 1..) {
            for (&broker_id, priority) in members.iter().zip(priorities(members.len())) {
                operations.push(if priority as usize == members.len() {
                    Operation::PartitionBootstrap { broker_id, partition_id, priority }
                } else {
                    Operation::PartitionJoin { broker_id, partition_id, priority }
                });
            }
        }
        let desired_partition_count = self.partition_count;
        operations.push(Operation::StartPartitionScaleUp { desired_partition_count });
        operations.push(Operation::AwaitRedistributionCompletion { desired_partition_count });
        operations.push(Operation::UpdateRoutingState { desired_partition_count });
    }
}

/// Descending priorities for this many members.
fn priorities(members: usize) -> impl Iterator<Item = u32> {
    (1..=u32::try_from(members).unwrap_or(u32::MAX)).rev()
}

/// Plans the operations that move one partition to these brokers, which are in descending priority.
fn plan_members(
    config: &ClusterConfig,
    partition_id: PartitionId,
    members: &[u32],
    operations: &mut Vec<Operation>,
) {
    for (&broker_id, priority) in members.iter().zip(priorities(members.len())) {
        if config.member(partition_id, broker_id).is_none() {
            operations.push(Operation::PartitionJoin { broker_id, partition_id, priority });
        }
    }
    for member in config.members(partition_id) {
        if !members.contains(&member.node) {
            operations.push(Operation::PartitionLeave { broker_id: member.node, partition_id });
        }
    }
    for (&broker_id, priority) in members.iter().zip(priorities(members.len())) {
        if config.member(partition_id, broker_id).is_some_and(|it| it.priority != priority) {
            operations.push(Operation::PartitionReconfigurePriority {
                broker_id,
                partition_id,
                priority,
            });
        }
    }
}

/// Plans the metadata group's membership: it keeps its current members where possible, and grows to its full size.
fn plan_metadata_members(
    config: &ClusterConfig,
    nodes: &[u32],
    zones: &Zones,
    operations: &mut Vec<Operation>,
) {
    let voters = ZoneSpread::metadata_voters(zones, nodes);
    let current = config.metadata.iter().map(|member| member.node);
    let mut members: Vec<u32> = current.filter(|node| nodes.contains(node)).collect();
    for node in nodes {
        if members.len() < voters && !members.contains(node) {
            members.push(*node);
        }
    }
    let spread = ZoneSpread::new(zones, nodes, voters);
    if spread.is_constraining() {
        let current = config.metadata.iter().map(|member| member.node).collect();
        let placed = spread.place(&Placement::from([(1, current)]), 1);
        members = placed.into_values().flatten().collect();
    }
    plan_members(config, METADATA_PARTITION, &members, operations);
}

fn add_broker(
    config: &ClusterConfig,
    broker_id: u32,
    zones: &Zones,
) -> Result<Vec<Operation>, Refusal> {
    check_counts(
        config.brokers.len() + usize::from(!config.brokers.contains_key(&broker_id)),
        config.partition_count,
        config.replication_factor,
    )?;
    if config.brokers.contains_key(&broker_id) {
        return Ok(Vec::new());
    }
    let mut operations = vec![Operation::BrokerAdd { broker_id }];
    let nodes: Vec<u32> = config.brokers.keys().copied().chain([broker_id]).collect();
    zones.check_known(&nodes)?;
    plan_metadata_members(config, &nodes, zones, &mut operations);
    Ok(operations)
}

fn remove_broker(
    config: &ClusterConfig,
    broker_id: u32,
    zones: &Zones,
) -> Result<Vec<Operation>, Refusal> {
    if !config.brokers.contains_key(&broker_id) {
        return Err(unknown_broker(broker_id));
    }
    let nodes: Vec<u32> = config.brokers.keys().copied().filter(|it| *it != broker_id).collect();
    check_counts(nodes.len(), config.partition_count, config.replication_factor)?;
    zones.check_known(&nodes)?;
    let mut operations = Vec::new();
    plan_metadata_members(config, &nodes, zones, &mut operations);
    let mut loads: BTreeMap<u32, usize> =
        nodes.iter().map(|node| (*node, config.partitions_of(*node).count())).collect();
    let held: Vec<_> = config.partitions_of(broker_id).collect();
    for (partition_id, member) in held {
        let free =
            nodes.iter().copied().filter(|node| config.member(partition_id, *node).is_none());
        let in_zone_of = |node: u32| {
            let staying = config.members(partition_id).iter().filter(|it| it.node != broker_id);
            staying
                .filter(|it| zones.of(it.node).is_some_and(|it| zones.of(node) == Some(it)))
                .count()
        };
        let target = free.min_by_key(|node| (in_zone_of(*node), loads.get(node).copied()));
        if let Some(target) = target {
            *loads.entry(target).or_default() += 1;
            let priority = member.priority;
            operations.push(Operation::PartitionJoin { broker_id: target, partition_id, priority });
        } else if config.members(partition_id).len() == 1 {
            return Err(last_replica(partition_id, broker_id));
        }
        operations.push(Operation::PartitionLeave { broker_id, partition_id });
    }
    operations.push(Operation::BrokerRemove { broker_id });
    Ok(operations)
}

fn join(
    config: &ClusterConfig,
    broker_id: u32,
    partition_id: PartitionId,
    priority: u32,
) -> Result<Vec<Operation>, Refusal> {
    if !config.brokers.contains_key(&broker_id) {
        return Err(unknown_broker(broker_id));
    }
    check_partition(config, partition_id)?;
    if priority == 0 {
        return Err(Refusal::invalid("a priority of 0 is invalid; choose 1 or more"));
    }
    Ok(match config.member(partition_id, broker_id) {
        None => vec![Operation::PartitionJoin { broker_id, partition_id, priority }],
        Some(member) if member.priority == priority => Vec::new(),
        Some(_) => {
            vec![Operation::PartitionReconfigurePriority { broker_id, partition_id, priority }]
        }
    })
}

fn leave(
    config: &ClusterConfig,
    broker_id: u32,
    partition_id: PartitionId,
) -> Result<Vec<Operation>, Refusal> {
    if !config.brokers.contains_key(&broker_id) {
        return Err(unknown_broker(broker_id));
    }
    check_partition(config, partition_id)?;
    if config.member(partition_id, broker_id).is_none() {
        return Ok(Vec::new());
    }
    let voters = config.members(partition_id).iter();
    if voters.filter(|member| member.state == MemberState::Active).count() <= 1 {
        return Err(last_replica(partition_id, broker_id));
    }
    Ok(vec![Operation::PartitionLeave { broker_id, partition_id }])
}

fn check_partition(config: &ClusterConfig, partition: PartitionId) -> Result<(), Refusal> {
    if config.partitions.contains_key(&partition) {
        return Ok(());
    }
    Err(Refusal::not_found(format!(
        "there is no partition {partition}; the cluster has {}",
        config.partitions.len()
    )))
}

fn last_replica(partition: PartitionId, broker: u32) -> Refusal {
    Refusal::invalid(format!(
        "broker {broker} holds the last replica of partition {partition}; add another replica \
         first"
    ))
}
