//! This node's view of the cluster: connected brokers and partition leaders.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_broker_api::{
    BrokerStatus, DistributionStatus, METADATA_PARTITION, PartitionHealth, PartitionRole,
};
use skep_env::watch;
use skep_protocol::PartitionId;

use crate::network::frame::{Hello, NodeStatus};

/// The leader of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leader {
    /// The broker.
    pub node: u32,
    pub(crate) term: u64,
}

/// Leaders by partition.
pub(crate) type Leaders = BTreeMap<PartitionId, Leader>;

/// The connected brokers, including this node, and the last status of each.
pub struct ClusterView {
    nodes: Mutex<BTreeMap<u32, KnownBroker>>,
    leaders: watch::Sender<Arc<Leaders>>,
}

struct KnownBroker {
    incarnation: u64,
    client_address: String,
    version: String,
    status: NodeStatus,
}

impl ClusterView {
    pub(crate) fn new() -> Self {
        Self { nodes: Mutex::default(), leaders: watch::Sender::new(Arc::default()) }
    }

    /// Adds a broker that has connected.
    pub(crate) fn up(&self, hello: &Hello) {
        let Some(id) = hello.name.broker() else { return };
        let known = KnownBroker {
            incarnation: hello.incarnation,
            client_address: hello.client_address.clone(),
            version: hello.version.clone(),
            status: NodeStatus::default(),
        };
        let mut nodes = self.nodes.lock();
        nodes.insert(id, known);
        self.publish(&nodes);
    }

    /// Removes a broker that has disconnected, unless a newer process has replaced it.
    pub(crate) fn lost(&self, hello: &Hello) {
        let Some(id) = hello.name.broker() else { return };
        let mut nodes = self.nodes.lock();
        if nodes.get(&id).is_some_and(|known| known.incarnation == hello.incarnation) {
            nodes.remove(&id);
            self.publish(&nodes);
        }
    }

    /// Records a broker's status, unless it is stale.
    pub(crate) fn update_status(&self, id: u32, status: NodeStatus) {
        let mut nodes = self.nodes.lock();
        let Some(known) = nodes.get_mut(&id) else { return };
        if known.incarnation == status.incarnation && known.status.sequence < status.sequence {
            // Most statuses are repeats, and recomputing the leaders reads the replicas of all brokers.
            let has_changed = !claims(&known.status).eq(claims(&status));
            known.status = status;
            if has_changed {
                self.publish(&nodes);
            }
        }
    }

    /// Recomputes the leaders, and notifies the watchers of a change.
    fn publish(&self, nodes: &BTreeMap<u32, KnownBroker>) {
        let leaders = leaders(nodes);
        self.leaders.send_if_modified(|known| {
            let changed = **known != leaders;
            if changed {
                *known = Arc::new(leaders);
            }
            changed
        });
    }

    /// The leader of a partition, as far as this node knows.
    pub fn leader(&self, partition: PartitionId) -> Option<u32> {
        self.leaders.borrow().get(&partition).map(|leader| leader.node)
    }

    /// Watches the leaders.
    pub fn leaders(&self) -> watch::Receiver<Arc<Leaders>> {
        self.leaders.subscribe()
    }

    /// The unacknowledged distributions of all partitions, as their leaders report them.
    pub fn distributions(&self) -> Vec<DistributionStatus> {
        let nodes = self.nodes.lock();
        let leaders = self.leaders.borrow();
        let leads = |node: u32, partition| {
            leaders.get(&partition).is_some_and(|leader: &Leader| leader.node == node)
        };
        let of_leaders = nodes.iter().flat_map(|(node, known)| {
            let replicas = known.status.replicas.iter();
            replicas.filter(|replica| leads(*node, replica.status.id))
        });
        let mut all: Vec<_> =
            of_leaders.flat_map(|replica| replica.distributions.iter().cloned()).collect();
        all.sort_by_key(|one| (one.partition, one.receiver));
        all
    }

    /// The brokers that are connected.
    pub fn brokers(&self) -> Vec<BrokerStatus> {
        let nodes = self.nodes.lock();
        let leaders = self.leaders.borrow();
        let broker = |(id, known): (&u32, &KnownBroker)| BrokerStatus {
            node_id: *id,
            client_address: known.client_address.clone(),
            version: known.version.clone(),
            partitions: known
                .status
                .replicas
                .iter()
                // Clients cannot use the metadata group.
                .filter(|replica| replica.status.id != METADATA_PARTITION)
                .map(|replica| {
                    let mut status = replica.status.clone();
                    let leads = leaders.get(&status.id).is_some_and(|leader| leader.node == *id);
                    if status.role == PartitionRole::Leader && !leads {
                        // A deposed leader that does not know it yet.
                        status.role = PartitionRole::Follower;
                    }
                    status
                })
                .collect(),
        };
        nodes.iter().map(broker).collect()
    }
}

/// The partitions that a node claims to lead, with their terms.
fn claims(status: &NodeStatus) -> impl Iterator<Item = (PartitionId, u64)> {
    let leading = status.replicas.iter().filter(|replica| {
        replica.status.role == PartitionRole::Leader
            && !matches!(replica.status.health, PartitionHealth::Dead { .. })
    });
    leading.map(|replica| (replica.status.id, replica.term))
}

/// The leader of each partition: the connected broker that claims the highest term.
fn leaders(nodes: &BTreeMap<u32, KnownBroker>) -> Leaders {
    let mut leaders = Leaders::new();
    for (&node, known) in nodes {
        for (partition, term) in claims(&known.status) {
            let leader = leaders.entry(partition).or_insert(Leader { node, term: 0 });
            if term >= leader.term {
                *leader = Leader { node, term };
            }
        }
    }
    leaders
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_broker_api::NodeName;

    use crate::network::frame::{ConnectionPurpose, ReplicaState};
    use skep_broker_api::PartitionStatus;

    fn hello(id: u32, incarnation: u64) -> Hello {
        Hello {
            protocol: 1,
            protocol_min: 1,
            version: "1".to_owned(),
            cluster_id: "c".to_owned(),
            name: NodeName::Broker(id),
            incarnation,
            purpose: ConnectionPurpose::Link,
            address: String::new(),
            client_address: String::new(),
            zone: None,
            config_version: 1,
            partition_count: 1,
            replication_factor: 1,
            members: 7,
            levels: crate::features::FeatureLevels::LEGACY,
            destination: None,
            claim: None,
            progress: Default::default(),
            link_silence: None,
            protection: skep_broker_api::Protection::Open,
        }
    }

    fn status(incarnation: u64, sequence: u64, role: PartitionRole, term: u64) -> NodeStatus {
        let health = PartitionHealth::Healthy;
        let status = PartitionStatus { id: 1, role, health, last_position: 0 };
        NodeStatus {
            incarnation,
            sequence,
            level: None,
            protection: skep_broker_api::Protection::Open,
            replicas: vec![ReplicaState { term, status, distributions: Vec::new() }],
        }
    }

    #[test]
    fn the_highest_term_leads() {
        let view = ClusterView::new();
        view.up(&hello(0, 1));
        view.up(&hello(1, 1));
        view.update_status(0, status(1, 1, PartitionRole::Leader, 4));
        assert_eq!(view.leader(1), Some(0));
        view.update_status(1, status(1, 1, PartitionRole::Leader, 5));
        assert_eq!(view.leader(1), Some(1));
        let roles: Vec<_> = view.brokers().iter().map(|it| it.partitions[0].role).collect();
        assert_eq!(roles, [PartitionRole::Follower, PartitionRole::Leader]);
        view.lost(&hello(1, 1));
        assert_eq!(view.leader(1), Some(0), "until it hears that it was replaced");
    }

    #[test]
    fn old_news_is_ignored() {
        let view = ClusterView::new();
        view.up(&hello(0, 2));
        view.update_status(0, status(2, 2, PartitionRole::Follower, 4));
        view.update_status(0, status(2, 1, PartitionRole::Leader, 4));
        view.update_status(0, status(1, 9, PartitionRole::Leader, 4));
        assert_eq!(view.leader(1), None);
        view.lost(&hello(0, 1));
        assert_eq!(view.brokers().len(), 1, "an earlier life was lost");
    }
}
