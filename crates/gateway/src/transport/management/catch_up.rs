//! Holds readiness back until the replicas of a started broker have caught up with their leaders.
//!
//! A rolling update stops the next broker once this one is ready. A replica that still lags cannot acknowledge new
//! entries, so its partition would be without a quorum. Later lag does not count: under load, it would take all
//! brokers out of service together.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use skep_broker::Topology;
use skep_protocol::PartitionId;

#[derive(Default)]
pub(super) struct CatchUp(Mutex<State>);

#[derive(Default)]
struct State {
    is_done: bool,
    /// The position of each leader at the previous probe: under load, a follower never has the current one.
    targets: BTreeMap<PartitionId, u64>,
}

impl CatchUp {
    /// The partitions whose replica has not caught up yet. Every local replica has to have a leader.
    pub(super) fn lagging(&self, topology: &Topology) -> Vec<PartitionId> {
        let mut state = self.0.lock();
        if state.is_done {
            return Vec::new();
        }
        let mut lagging = Vec::new();
        for replica in topology.local() {
            let current = topology.leader(replica.id).map_or(0, |leader| leader.last_position);
            let previous = state.targets.insert(replica.id, current).unwrap_or(current);
            if replica.last_position < previous.min(current) {
                lagging.push(replica.id);
            }
        }
        // A broker that joins has no replicas until it has learned the configuration.
        state.is_done = lagging.is_empty() && !topology.local().is_empty();
        lagging
    }
}

#[cfg(test)]
mod tests {
    use skep_broker::{BrokerStatus, PartitionHealth, PartitionRole, PartitionStatus};

    use super::*;

    fn topology(follower: u64, leader: u64) -> Topology {
        let broker = |node_id, role, last_position| BrokerStatus {
            node_id,
            client_address: String::new(),
            version: String::new(),
            partitions: vec![PartitionStatus {
                id: 1,
                role,
                health: PartitionHealth::Healthy,
                last_position,
            }],
        };
        Topology {
            node_id: Some(0),
            cluster_id: String::new(),
            cluster_size: 2,
            partition_count: 1,
            replication_factor: 2,
            last_completed_change: None,
            brokers: vec![
                broker(0, PartitionRole::Follower, follower),
                broker(1, PartitionRole::Leader, leader),
            ],
            assigned: vec![1],
        }
    }

    #[test]
    fn a_follower_has_to_reach_a_recent_position_of_its_leader_once() {
        let catch_up = CatchUp::default();
        assert!(catch_up.lagging(&Topology::unknown(Some(0))).is_empty());
        assert_eq!(catch_up.lagging(&topology(10, 500)), [1]);
        assert_eq!(catch_up.lagging(&topology(400, 600)), [1]);
        assert_eq!(catch_up.lagging(&topology(550, 700)), [1]);
        assert!(catch_up.lagging(&topology(700, 800)).is_empty());
        assert!(catch_up.lagging(&topology(700, 9_000)).is_empty());
        assert!(CatchUp::default().lagging(&topology(500, 500)).is_empty());
    }
}
