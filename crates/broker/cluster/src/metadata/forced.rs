//! The configuration after a forced reconfiguration. Pure.

use std::collections::BTreeSet;

use skep_broker_api::limits::METADATA_VOTERS_MAX;
use skep_broker_api::{ClusterConfig, MemberState, Operation, RestorePhase, active_members};

use crate::limits::FORCED_VERSION_JUMP;
use crate::metadata::transition;

/// Keeps the replicas of these brokers, all as voters. A pending change keeps only what cannot be cancelled.
#[must_use]
pub fn forced_config(
    config: &ClusterConfig,
    survivors: &BTreeSet<u32>,
    replication_factor: u32,
    now_ms: i64,
) -> ClusterConfig {
    let remaining = config.pending.as_ref().map_or(&[][..], |change| &change.pending);
    let is_start = |it: &Operation| matches!(it, Operation::StartPartitionScaleUp { .. });
    let distributes = config.pending.as_ref().is_some_and(|change| {
        let begun = remaining.first().filter(|_| change.begun);
        change.completed.iter().map(|it| &it.operation).chain(begun).any(is_start)
    });
    let is_kept = |operation: &&Operation| match operation {
        Operation::Purge { .. } => true,
        Operation::StartPartitionScaleUp { .. }
        | Operation::AwaitRedistributionCompletion { .. }
        | Operation::UpdateRoutingState { .. } => distributes,
        _ => false,
    };
    let mut next =
        transition::start(config, remaining.iter().filter(is_kept).cloned().collect(), now_ms);
    next.version = config.version + FORCED_VERSION_JUMP;
    // Both would wait for the removed brokers. The mode stays.
    next.recovery.transition = None;
    next.recovery.restore.take_if(|restore| restore.phase == RestorePhase::Starting);
    if let Some(restore) = &mut next.recovery.restore
        && restore.phase == RestorePhase::Staging
    {
        restore.phase = RestorePhase::Cancelled;
    }
    next.brokers.retain(|id, _| survivors.contains(id));
    next.replication_factor =
        replication_factor.min(u32::try_from(survivors.len()).unwrap_or(u32::MAX));
    next.partitions.retain(|id, _| distributes || *id <= config.partition_count);
    for members in next.partitions.values_mut() {
        members.retain(|member| survivors.contains(&member.node));
        members.iter_mut().for_each(|member| member.state = MemberState::Active);
    }
    let voters: Vec<u32> = survivors.iter().copied().take(METADATA_VOTERS_MAX).collect();
    next.metadata = active_members(&voters);
    next
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_broker_api::TopologyChange;

    use crate::metadata::planner::plan;
    use crate::metadata::zones::Zones;

    #[test]
    fn the_survivors_keep_their_replicas_and_an_unused_partition_is_dropped() {
        let brokers = (0..4).map(|id| (id, format!("b{id}:1"))).collect();
        let config = ClusterConfig::initial("c", &brokers, 2, 4).unwrap();
        let grow = TopologyChange::Shape {
            brokers: None,
            partition_count: Some(3),
            replication_factor: None,
        };
        let operations = plan(&config, &grow, &Zones::default()).unwrap().operations;
        let bootstrap =
            operations.iter().position(|it| matches!(it, Operation::PartitionBootstrap { .. }));
        let operations = operations[bootstrap.unwrap()..].to_vec();
        let growing = transition::begin(&transition::start(&config, operations, 1));
        assert_eq!(growing.partitions.len(), 3);

        let forced = forced_config(&growing, &BTreeSet::from([0, 2]), 4, 2);
        forced.validate().unwrap();
        assert_eq!(forced.placement(), [(1, vec![0, 2]), (2, vec![2, 0])].into());
        assert_eq!((forced.replication_factor, &forced.pending), (2, &None));
        assert_eq!(forced.last.unwrap().id, growing.next_change_id());
    }
}
