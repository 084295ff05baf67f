//! The cluster topology as one node sees it: brokers, roles, health and readiness.

use std::fmt;

use skep_protocol::PartitionId;

/// A replica's role in its partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionRole {
    /// Processes commands.
    Leader,
    /// Applies the leader's log.
    Follower,
    /// The replica has stopped.
    Inactive,
}

/// The health of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionHealth {
    /// It works.
    Healthy,
    /// It recovers automatically when the cause is gone.
    Unhealthy {
        /// The cause.
        reason: String,
    },
    /// It has stopped, and needs a restart, perhaps after a repair.
    Dead {
        /// The cause.
        reason: String,
    },
}

/// One replica of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionStatus {
    /// The partition id, from 1.
    pub id: PartitionId,
    /// Its role.
    pub role: PartitionRole,
    /// Its health.
    pub health: PartitionHealth,
    /// Position of the last committed record.
    pub last_position: u64,
}

/// The commands that one partition distributes to another, and that are not acknowledged yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DistributionStatus {
    /// The partition that distributes.
    pub partition: PartitionId,
    /// The partition that has not acknowledged.
    pub receiver: PartitionId,
    /// Their number, capped at ten thousand.
    pub count: u64,
    /// The key of the oldest.
    pub oldest_key: u64,
    /// Since when the oldest is pending, in epoch milliseconds.
    pub oldest_since_ms: i64,
    /// How often the current leader has sent the oldest.
    pub attempts: u32,
    /// Value type of its command.
    pub value_type: String,
    /// Intent of its command.
    pub intent: String,
    /// The receiver timed out or is unreachable, so responses no longer wait for it.
    pub away: bool,
}

/// A broker that can be reached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerStatus {
    /// Its node id.
    pub node_id: u32,
    /// The `host:port` for clients; empty if it serves none.
    pub client_address: String,
    /// Version of Skep that it runs.
    pub version: String,
    /// Its replicas, ascending.
    pub partitions: Vec<PartitionStatus>,
}

/// The cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    /// This node; none when it is a standalone gateway.
    pub node_id: Option<u32>,
    /// Name of the cluster.
    pub cluster_id: String,
    /// How many brokers it has, reachable or not.
    pub cluster_size: u32,
    /// Number of partitions.
    pub partition_count: u32,
    /// The replication factor.
    pub replication_factor: u32,
    /// The id of the last finished cluster change, if any.
    pub last_completed_change: Option<u64>,
    /// The brokers that can be reached, ascending.
    pub brokers: Vec<BrokerStatus>,
    /// The partitions that are assigned to this node, including those that are being added.
    pub assigned: Vec<PartitionId>,
}

impl Topology {
    /// A cluster of which nothing is known yet.
    #[must_use]
    pub fn unknown(node_id: Option<u32>) -> Self {
        Self {
            node_id,
            cluster_id: String::new(),
            cluster_size: 0,
            partition_count: 0,
            replication_factor: 0,
            last_completed_change: None,
            brokers: Vec::new(),
            assigned: Vec::new(),
        }
    }

    /// Whether every partition has a healthy leader, as far as this node knows.
    #[must_use]
    pub fn is_led(&self) -> bool {
        let works = |partition| {
            self.leader(partition).is_some_and(|it| it.health == PartitionHealth::Healthy)
        };
        self.partition_count > 0 && (1..=self.partition_count).all(works)
    }

    /// The assigned partitions whose replica has not started on this node.
    pub fn missing(&self) -> impl Iterator<Item = PartitionId> {
        let is_there = |id: &PartitionId| self.local().iter().any(|replica| replica.id == *id);
        self.assigned.iter().copied().filter(move |id| !is_there(id))
    }

    /// The replicas of this node.
    #[must_use]
    pub fn local(&self) -> &[PartitionStatus] {
        let mine = self.brokers.iter().find(|broker| Some(broker.node_id) == self.node_id);
        mine.map_or(&[], |broker| broker.partitions.as_slice())
    }

    /// The replica that leads a partition, when it is known.
    #[must_use]
    pub fn leader(&self, partition: PartitionId) -> Option<&PartitionStatus> {
        let replicas = self.brokers.iter().flat_map(|broker| &broker.partitions);
        let mut of_partition = replicas.filter(|replica| replica.id == partition);
        of_partition.find(|replica| replica.role == PartitionRole::Leader)
    }
}

/// The name of a node in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NodeName {
    /// A broker, by its node id.
    Broker(u32),
    /// A standalone gateway, by the random id of its process.
    Gateway(u64),
}

impl NodeName {
    /// The node id, if it is a broker.
    #[must_use]
    pub fn broker(self) -> Option<u32> {
        match self {
            Self::Broker(id) => Some(id),
            Self::Gateway(_) => None,
        }
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Broker(id) => write!(f, "node {id}"),
            Self::Gateway(process_id) => write!(f, "gateway {process_id:016x}"),
        }
    }
}

/// One reason why a node is not ready.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotReady {
    /// The partition whose replica it concerns.
    pub partition: Option<PartitionId>,
    /// The cause, and the remedy if there is one.
    pub reason: String,
}

impl fmt::Display for NotReady {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.partition {
            Some(partition) => write!(f, "partition {partition}: {}", self.reason),
            None => f.write_str(&self.reason),
        }
    }
}

impl NotReady {
    /// A reason that concerns the whole node.
    pub fn node(reason: impl Into<String>) -> Self {
        Self { partition: None, reason: reason.into() }
    }

    /// A reason that concerns one replica.
    pub fn replica(partition: PartitionId, reason: impl Into<String>) -> Self {
        Self { partition: Some(partition), reason: reason.into() }
    }
}

impl Topology {
    /// Why this node cannot serve requests; at most one reason for each partition.
    #[must_use]
    pub fn not_ready(&self) -> Vec<NotReady> {
        if self.node_id.is_none() {
            let is_led = (1..=self.partition_count).any(|id| self.leader(id).is_some());
            let reason = (!is_led).then(|| NotReady::node("no partition has a known leader"));
            return reason.into_iter().collect();
        }
        let local = self.local().iter().filter_map(|replica| match &replica.health {
            PartitionHealth::Unhealthy { reason } | PartitionHealth::Dead { reason } => {
                Some(NotReady::replica(replica.id, reason))
            }
            PartitionHealth::Healthy if self.leader(replica.id).is_none() => {
                Some(NotReady::replica(replica.id, "the partition has no known leader"))
            }
            PartitionHealth::Healthy => None,
        });
        let missing = "the replica has not started yet";
        local.chain(self.missing().map(|id| NotReady::replica(id, missing))).collect()
    }
}
