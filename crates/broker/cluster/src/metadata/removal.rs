//! The rule that a replica does not leave with the only copy of history or of unexported records (ADR 42).
//!
//! A forced change still waits for a copy that is in progress. It abandons only data that cannot be copied, and records
//! that in the configuration before the replica leaves.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use skep_broker_api::{
    AbandonedData, BrokerSelection, ClusterConfig, METADATA_PARTITION, Operation, TopologyChange,
};
use skep_protocol::PartitionId;

use crate::limits::GIVEN_UP_MAX;
use crate::metadata::host::{GroupStatus, HostError, ReplicaHost};
use crate::metadata::{history, transition};

/// Why a replica cannot leave without a loss.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemovalObstacle {
    /// The data is being copied.
    Copying(String),
    /// Another replica has the data, but not all of them have it yet. Force overrides it without a loss.
    Redundancy(String),
    /// The data cannot be copied until an operator acts. Force gives it up.
    Stuck(String),
}

/// The export backlog of a partition, as its leader finds it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BacklogReport {
    /// Why no replica should leave.
    pub obstacle: Option<RemovalObstacle>,
    /// The committed position.
    pub position: u64,
}

/// Whether a replica may leave.
pub(super) enum Verdict {
    Leave,
    Wait(String),
    /// The replica may leave once this configuration, which records the abandoned data, is committed.
    GiveUp(Box<ClusterConfig>),
}

/// Whether a voter may leave now.
pub(super) async fn check(
    config: &ClusterConfig,
    (partition, node): (PartitionId, u32),
    status: &GroupStatus,
    host: &dyn ReplicaHost,
) -> Result<Verdict, HostError> {
    let Some(change) = config.pending.as_ref() else { return Ok(Verdict::Leave) };
    if partition == METADATA_PARTITION || !status.voters.contains(&node) {
        return Ok(Verdict::Leave);
    }
    let decided = config.given_up_with(partition, node).filter(|it| it.change_id == change.id);
    let history = match decided {
        Some(_) => None,
        None => history_obstacle(config, partition, node, status, host).await,
    };
    // A leaving leader hands over first, and the next leader is asked.
    let backlog =
        match status.leader == node || decided.is_some_and(|it| it.unexported_before.is_some()) {
            true => BacklogReport::default(),
            false => host.backlog(partition).await?,
        };
    let unexported_before =
        matches!(backlog.obstacle, Some(RemovalObstacle::Stuck(_))).then_some(backlog.position);
    let mut losses = Vec::new();
    for obstacle in history.into_iter().chain(backlog.obstacle) {
        match obstacle {
            RemovalObstacle::Redundancy(_) if change.force => {}
            RemovalObstacle::Stuck(reason) if change.force => losses.push(reason),
            RemovalObstacle::Copying(reason) | RemovalObstacle::Redundancy(reason) => {
                return Ok(Verdict::Wait(reason));
            }
            RemovalObstacle::Stuck(reason) => {
                let remedy = "To give that data up, repeat the request with force=true";
                return Ok(Verdict::Wait(format!("{reason}. {remedy}")));
            }
        }
    }
    if losses.is_empty() {
        return Ok(Verdict::Leave);
    }
    losses.extend(decided.map(|it| it.reason.clone()));
    let reason = losses.join(". ");
    tracing::warn!(
        partition,
        broker = node,
        reason,
        "a forced removal gives up data that no other replica may have"
    );
    let mut next = config.next();
    next.given_up.retain(|it| (it.partition_id, it.broker_id) != (partition, node));
    next.given_up.drain(..next.given_up.len().saturating_sub(GIVEN_UP_MAX - 1));
    let (change_id, broker_id, partition_id) = (change.id, node, partition);
    next.given_up.push(AbandonedData {
        change_id,
        broker_id,
        partition_id,
        reason,
        unexported_before,
    });
    Ok(Verdict::GiveUp(Box::new(next)))
}

async fn history_obstacle(
    config: &ClusterConfig,
    partition: PartitionId,
    node: u32,
    status: &GroupStatus,
    host: &dyn ReplicaHost,
) -> Option<RemovalObstacle> {
    #[cfg(feature = "mutation")]
    if skep_engine::mutation::is("replica leaves before history is copied") {
        return None;
    }
    let leaving = host.history(config.version, partition, node).await;
    let mut staying = Vec::new();
    for &other in status.voters.iter().filter(|it| **it != node) {
        staying.push((other, host.history(config.version, partition, other).await));
    }
    tracing::debug!(partition, node, ?leaving, ?staying, "history of the replicas");
    // One of two voters has to come back anyway: its removal needs its vote.
    let is_lost = staying.len() > 1 && node != status.leader && !status.lag.contains_key(&node);
    history::obstacle(partition, (node, &leaving), is_lost, &staying)
}

/// Whether a request has the same outcome as the pending change. With `force`, it then forces that change.
pub(super) fn repeats_pending(config: &ClusterConfig, wanted: &TopologyChange) -> bool {
    let Some(change) = &config.pending else { return false };
    if !change.pending.iter().any(|it| matches!(it, Operation::PartitionLeave { .. })) {
        return false;
    }
    let expected = transition::expected(config, &change.pending);
    let brokers: BTreeSet<u32> = expected.brokers.keys().copied().collect();
    let leaves = |node: &u32| config.brokers.contains_key(node) && !brokers.contains(node);
    match wanted {
        TopologyChange::RemoveBroker(node) => leaves(node),
        TopologyChange::Leave { broker, partition } => {
            config.member(*partition, *broker).is_some()
                && expected.member(*partition, *broker).is_none()
        }
        TopologyChange::Shape { brokers: wanted, partition_count, replication_factor } => {
            let are_same = match wanted {
                None => config.brokers.keys().eq(&brokers),
                Some(BrokerSelection::Exactly(wanted)) => *wanted == brokers,
                Some(BrokerSelection::Count(count)) => *count as usize == brokers.len(),
                Some(BrokerSelection::Other { add, remove }) => {
                    let leaving = config.brokers.keys().filter(|node| leaves(node));
                    add.is_subset(&brokers) && leaving.eq(remove)
                }
            };
            are_same
                && partition_count.unwrap_or(config.partition_count) == expected.partition_count
                && replication_factor.unwrap_or(config.replication_factor)
                    == expected.replication_factor
        }
        TopologyChange::AddBroker(_) | TopologyChange::Join { .. } => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::planner::plan;
    use crate::metadata::zones::Zones;

    #[test]
    fn only_the_same_outcome_repeats_a_pending_change() {
        let addresses = (0..4).map(|node| (node, format!("node-{node}:1"))).collect();
        let idle = ClusterConfig::initial("c", &addresses, 4, 3).unwrap();
        let operations =
            plan(&idle, &TopologyChange::RemoveBroker(3), &Zones::default()).unwrap().operations;
        let config = transition::start(&idle, operations, 0);
        let shape = |brokers, replication_factor| TopologyChange::Shape {
            brokers: Some(brokers),
            partition_count: None,
            replication_factor,
        };
        let removing = |node| BrokerSelection::Other { add: [].into(), remove: [node].into() };
        for (wanted, repeats) in [
            (TopologyChange::RemoveBroker(3), true),
            (TopologyChange::RemoveBroker(2), false),
            (TopologyChange::RemoveBroker(9), false),
            (shape(BrokerSelection::Exactly([0, 1, 2].into()), None), true),
            (shape(BrokerSelection::Count(3), Some(3)), true),
            (shape(BrokerSelection::Count(3), Some(2)), false),
            (shape(removing(3), None), true),
            (shape(removing(2), None), false),
            (TopologyChange::SAME_SHAPE, false),
        ] {
            assert_eq!(repeats_pending(&config, &wanted), repeats, "{wanted:?}");
            assert!(!repeats_pending(&idle, &wanted));
        }
    }
}
