//! Health, topology and readiness, as the nodes report them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddrV4;

use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_rest_model::cluster;
use skep_rest_model::management::cluster::Cluster;
use skep_terminal::http;

use super::layout::NodeKind;
use super::state::{ClusterState, Node};
use crate::response::parse;

/// The result of a node's readiness probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    /// Ready for requests.
    Ready,
    /// It responds, but is not ready.
    NotReady,
    /// It does not respond.
    Silent,
}

impl Health {
    /// The display text.
    pub fn text(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::NotReady => "not ready",
            Self::Silent => "silent",
        }
    }
}

/// Probes a node.
pub fn health(node: &Node) -> Health {
    match http::get(node.addresses.management, "/ready") {
        Some((200, _)) => Health::Ready,
        Some(_) => Health::NotReady,
        None => Health::Silent,
    }
}

/// Why a node fails its readiness probe, if it does.
pub fn unready(node: &Node) -> Option<String> {
    let health = health(node);
    (health != Health::Ready).then(|| format!("{} is {}", node.name, health.text()))
}

/// Partition roles by broker, as one node sees them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Topology {
    /// The number of active partitions and their replication factor.
    partitions: u64,
    pub(crate) replication_factor: u64,
    /// Broker id and partition, with role and health.
    roles: BTreeMap<(u64, u64), (String, String)>,
}

impl Topology {
    /// Queries a node; `None` if it does not respond.
    pub fn of(node: &Node) -> Option<Self> {
        match http::get(node.addresses.rest, "/v2/topology") {
            Some((200, body)) => Self::parse(&serde_json::from_str(&body).ok()?),
            _ => None,
        }
    }

    fn parse(json: &Value) -> Option<Self> {
        json.get("brokers")?;
        let topology: cluster::Topology = skep_rest_model::read(json).ok()?;
        let mut roles = BTreeMap::new();
        for broker in topology.brokers {
            for partition in broker.partitions {
                roles.insert(
                    (broker.node_id.cast_unsigned(), partition.partition_id.cast_unsigned()),
                    (partition.role.to_lowercase(), partition.health.to_lowercase()),
                );
            }
        }
        Some(Self {
            partitions: topology.partitions_count.cast_unsigned(),
            replication_factor: topology.replication_factor.cast_unsigned(),
            roles,
        })
    }

    /// The current number of partitions, including those being added.
    pub fn partitions(&self) -> u64 {
        let held = self.roles.keys().map(|(_, partition)| *partition);
        held.max().unwrap_or(0).max(self.partitions)
    }

    /// The partitions that have a healthy leader.
    pub fn led(&self) -> BTreeSet<u64> {
        let leaders =
            self.roles.iter().filter(|(_, (role, health))| role == "leader" && health == "healthy");
        leaders.map(|((_, partition), _)| *partition).collect()
    }

    /// A broker's roles: `1 leader, 2 follower`.
    pub fn roles_of(&self, broker: u64) -> String {
        let own = self.roles.iter().filter(|((id, _), _)| *id == broker);
        let texts = own.map(|((_, partition), (role, health))| match health.as_str() {
            "healthy" | "" => format!("{partition} {role}"),
            other => format!("{partition} {role} ({other})"),
        });
        texts.collect::<Vec<_>>().join(", ")
    }

    /// A broker's roles as JSON.
    pub fn roles_json(&self, broker: u64) -> Value {
        let own = self.roles.iter().filter(|((id, _), _)| *id == broker);
        own.map(|((_, partition), (role, health))| {
            serde_json::json!({"partitionId": partition, "role": role, "health": health})
        })
        .collect()
    }
}

/// A cluster's progress towards readiness.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Readiness {
    /// How many nodes there are.
    pub nodes: usize,
    /// How many of them are ready.
    pub nodes_ready: usize,
    /// How many partitions there are.
    pub partitions: usize,
    /// Partitions whose leader is known to every client-facing node.
    pub partitions_led: usize,
    /// Brokers, partitions or replicas are being added or removed.
    pub changing: bool,
}

impl Readiness {
    /// Queries all nodes.
    pub fn of(cluster: &ClusterState) -> Self {
        let ready = cluster.nodes.iter().filter(|node| health(node) == Health::Ready).count();
        let seen: Vec<_> = cluster
            .entrances()
            .into_iter()
            // A protected node hides its topology, so its readiness probe has to suffice.
            .filter_map(|node| match http::get(node.addresses.rest, "/v2/topology") {
                Some((401, _)) => None,
                Some((200, body)) => {
                    let json: Value = serde_json::from_str(&body).unwrap_or_default();
                    Some(Topology::parse(&json).unwrap_or_default())
                }
                _ => Some(Topology::default()),
            })
            .collect();
        let known = seen.iter().map(Topology::partitions).max();
        let partitions = known.unwrap_or(0).max(u64::from(cluster.partitions));
        let leaders: Vec<_> = seen.iter().map(Topology::led).collect();
        let is_led = |partition: &u64| leaders.iter().all(|led| led.contains(partition));
        Self {
            nodes: cluster.nodes.len(),
            nodes_ready: ready,
            partitions: usize::try_from(partitions).unwrap_or(usize::MAX),
            partitions_led: (1..=partitions).filter(is_led).count(),
            changing: is_changing(cluster),
        }
    }

    /// Whether the cluster is ready.
    pub fn is_complete(self) -> bool {
        !self.changing && (self.nodes, self.partitions) == (self.nodes_ready, self.partitions_led)
    }

    /// The display text.
    pub fn text(self) -> String {
        let change = if self.changing { ", a cluster change is in progress" } else { "" };
        format!(
            "{} of {} nodes ready, {} of {} partitions led{change}",
            self.nodes_ready, self.nodes, self.partitions_led, self.partitions
        )
    }
}

/// Whether a broker reports a cluster change in progress.
fn is_changing(cluster: &ClusterState) -> bool {
    let mut brokers = cluster.of_kind(NodeKind::Broker);
    let answer =
        brokers.find_map(|it| get::<Cluster>(it.addresses.management, "/actuator/cluster"));
    answer.is_some_and(|view| view.pending_change.is_some())
}

/// The topology from the first node that responds, trying client-facing nodes first.
pub fn any_topology(cluster: &ClusterState) -> Option<Topology> {
    let brokers = cluster.of_kind(NodeKind::Broker);
    cluster.entrances().into_iter().chain(brokers).find_map(Topology::of)
}

/// The parsed body of a local node's 200 response to a GET.
pub(crate) fn get<T: DeserializeOwned>(address: SocketAddrV4, path: &str) -> Option<T> {
    let Some((200, body)) = http::get(address, path) else { return None };
    parse(&body).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_topology_says_who_leads_and_who_follows() {
        let partition = |id, role: &str, health: &str| json!({"partitionId": id, "role": role, "health": health});
        let topology = Topology::parse(&json!({"partitionsCount": 1, "replicationFactor": 2, "brokers": [
            {"nodeId": 0, "partitions": [partition(1, "leader", "healthy"), partition(2, "follower", "healthy")]},
            {"nodeId": 1, "partitions": [partition(2, "leader", "unhealthy")]},
        ]}))
        .unwrap();
        assert_eq!(topology.led(), BTreeSet::from([1]));
        assert_eq!(topology.partitions(), 2, "one is being added");
        assert_eq!(topology.roles_of(0), "1 leader, 2 follower");
        assert_eq!(topology.roles_of(1), "2 leader (unhealthy)");
        assert_eq!(topology.roles_json(1)[0]["role"], "leader");
        assert_eq!(Topology::parse(&json!({})), None);
    }
}
