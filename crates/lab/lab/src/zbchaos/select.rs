//! Selects a node by id, or by its role for a partition.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::{Args, ValueEnum};
use skep_client::proto::TopologyResponse;
use skep_terminal::failure::Failure;

use super::context::{Context, POLL_INTERVAL};
use crate::retry::{Attempt, retry};
use crate::target::Target;

/// Timeout for a node to take the requested role: longer than an election.
const ROLE_MAX: Duration = Duration::from_secs(30);

/// The role of a broker in a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "UPPER")]
pub(super) enum Role {
    Leader,
    Follower,
    Inactive,
}

impl Role {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Leader => "LEADER",
            Self::Follower => "FOLLOWER",
            Self::Inactive => "INACTIVE",
        }
    }
}

/// A replica, as the topology reports it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Replica {
    pub(super) role: Role,
    pub(super) health: &'static str,
}

/// Replicas and their roles, by broker.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Topology {
    pub(super) partitions: u32,
    pub(super) replication_factor: u32,
    /// The replicas of each broker.
    pub(super) brokers: BTreeMap<u32, BTreeMap<u32, Replica>>,
}

impl Topology {
    pub(super) fn of(answer: &TopologyResponse) -> Self {
        let whole = |number: i32| u32::try_from(number).unwrap_or_default();
        let mut brokers = BTreeMap::new();
        for broker in &answer.brokers {
            let held: &mut BTreeMap<u32, Replica> =
                brokers.entry(whole(broker.node_id)).or_default();
            for partition in &broker.partitions {
                let role = match partition.role {
                    0 => Role::Leader,
                    1 => Role::Follower,
                    _ => Role::Inactive,
                };
                let health = match partition.health {
                    0 => "HEALTHY",
                    1 => "UNHEALTHY",
                    _ => "DEAD",
                };
                held.insert(whole(partition.partition_id), Replica { role, health });
            }
        }
        Self {
            partitions: whole(answer.partitions_count),
            replication_factor: whole(answer.replication_factor),
            brokers,
        }
    }

    /// Fails unless the partition exists.
    pub(super) fn known(&self, partition: u32) -> Result<u32, Failure> {
        if partition > self.partitions {
            return Err(Failure::Usage(format!(
                "Expected that given partition id ({partition}) is smaller then the partitions \
                 count {}, but was greater.",
                self.partitions
            )));
        }
        if partition == 0 {
            return Err(Failure::Usage("partitions are counted from 1".to_owned()));
        }
        Ok(partition)
    }

    /// The broker that has this role for a partition: the last one, when there are several.
    pub(super) fn broker(&self, role: Role, partition: u32) -> Option<u32> {
        let has = |held: &BTreeMap<u32, Replica>| {
            held.get(&partition).is_some_and(|replica| replica.role == role)
        };
        self.brokers.iter().rfind(|(_, held)| has(held)).map(|(id, _)| *id)
    }

    /// The leader of each partition.
    pub(super) fn leaders(&self) -> BTreeMap<u32, u32> {
        let led = (1..=self.partitions)
            .filter_map(|partition| Some((partition, self.broker(Role::Leader, partition)?)));
        led.collect()
    }

    /// The problems: partitions without a healthy leader, or with missing or unhealthy replicas.
    pub(super) fn wrong(&self) -> Vec<String> {
        let mut wrong = Vec::new();
        for partition in 1..=self.partitions {
            let held: Vec<(u32, Replica)> = self
                .brokers
                .iter()
                .filter_map(|(id, held)| held.get(&partition).map(|replica| (*id, *replica)))
                .collect();
            let leaders = held.iter().filter(|(_, replica)| replica.role == Role::Leader).count();
            if leaders != 1 {
                wrong.push(format!("partition {partition} has {leaders} leaders"));
            }
            if held.len() < self.replication_factor as usize {
                wrong.push(format!(
                    "partition {partition} has {} of {} replicas",
                    held.len(),
                    self.replication_factor
                ));
            }
            for (id, replica) in held {
                if replica.role == Role::Inactive || replica.health != "HEALTHY" {
                    wrong.push(format!(
                        "broker {id} is {} ({}) of partition {partition}",
                        replica.role.name(),
                        replica.health
                    ));
                }
            }
        }
        if self.partitions == 0 {
            wrong.push("no partition is known".to_owned());
        }
        wrong
    }
}

/// The choice of one broker on a command line.
#[derive(Debug, Args)]
pub(super) struct BrokerChoice {
    /// Node id of the broker
    #[arg(long = "nodeId", value_name = "N", default_value_t = -1, allow_negative_numbers = true)]
    node: i64,

    /// Role of the broker in the partition
    #[arg(long, value_enum, ignore_case = true, default_value_t = Role::Leader)]
    role: Role,

    /// Partition id
    #[arg(long = "partitionId", value_name = "N", default_value_t = 1, conflicts_with = "node")]
    partition: u32,
}

impl BrokerChoice {
    /// Its node id.
    pub(super) async fn id(&self, context: &Context) -> Result<u32, Failure> {
        BrokerSelector::new(self.node, self.role, self.partition).find(context).await
    }

    /// Its node name in a local cluster.
    pub(super) async fn node(&self, context: &Context) -> Result<String, Failure> {
        BrokerSelector::new(self.node, self.role, self.partition).node(context).await
    }
}

/// A broker, as selected on the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BrokerSelector {
    Node(u32),
    Role(Role, u32),
}

impl BrokerSelector {
    /// A negative id means none, as in zbchaos.
    pub(super) fn new(node: i64, role: Role, partition: u32) -> Self {
        u32::try_from(node).map_or(Self::Role(role, partition), Self::Node)
    }

    /// Resolves the broker's id, waiting for an election in progress.
    pub(super) async fn find(self, context: &Context) -> Result<u32, Failure> {
        let (role, partition) = match self {
            Self::Node(id) => return Ok(id),
            Self::Role(role, partition) => (role, partition),
        };
        retry(ROLE_MAX, POLL_INTERVAL, async || {
            let topology = match context.topology().await {
                Ok(topology) => topology,
                Err(failure) => return Attempt::unless_denied(Err(failure)),
            };
            let found = topology.broker(role, topology.known(partition)?);
            let message = format!("no broker is {} of partition {partition}", role.name());
            let missing = Failure::guided(4, message, "See `skep zbchaos topology`.");
            Ok(found.map_or(Attempt::Retry(missing), Attempt::Done))
        })
        .await
    }

    /// Its node name in a local cluster.
    pub(super) async fn node(self, context: &Context) -> Result<String, Failure> {
        let id = self.find(context).await?;
        let name = broker_name(id);
        match &context.target {
            Target::Local(_) => _ = context.target.cluster()?.node(&name)?,
            Target::Kubernetes(release) => _ = release.broker(id)?,
            // Only the node itself can tell whether it exists.
            Target::Remote(..) => {}
        }
        Ok(name)
    }
}

/// A broker's node name.
pub(super) fn broker_name(id: u32) -> String {
    format!("broker-{id}")
}
