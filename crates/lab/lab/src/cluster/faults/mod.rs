//! The fault driver: one interface to both fault back-ends.
//!
//! Network namespaces (`network`) block or delay real packets between two nodes, and need a cluster started with
//! `--netns`. Fault points (`node`) are armed through the management port of a node started with `--chaos`, and can
//! select messages by kind. With either, a fault has an id and a TTL, and is in effect when the call that injects it
//! returns.

mod network;
pub mod node;
pub mod remote;
pub mod token;

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_env::fault::{FaultKind, FaultSpec, NODE_ANY, TTL_MS_MAX};
use skep_terminal::failure::Failure;

use super::admin;
use super::layout::NodeKind;
use super::state::{ClusterState, Node, NodeState};
use node::NodePort;
use remote::Remote;

/// Default TTL, in command-line syntax: long enough for an experiment, short enough that a forgotten fault does no
/// harm.
pub const TTL_DEFAULT: &str = "5m";

/// The name of every gateway in a fault: gateways do not know their own.
const GATEWAY: &str = "gateway";

/// The mechanism behind a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Backend {
    /// Routes and relays in network namespaces.
    Network,
    /// Fault points of a node.
    Node,
}

/// An active fault, or one that has just been cleared.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterFault {
    /// The id to clear it by.
    pub id: String,
    /// Its mechanism.
    pub backend: Backend,
    /// The node where it was injected.
    pub node: String,
    /// `block`, `drop`, `crash` and so on.
    pub fault: String,
    /// A human-readable description.
    pub text: String,
    /// Milliseconds until it expires; `None` for a fault injected by a Skep version without TTLs.
    pub remaining_ms: Option<u64>,
    /// How often it has triggered; packets are not counted.
    pub hits: Option<u64>,
    /// Back-end-specific fields.
    pub details: Value,
}

impl ClusterFault {
    /// The sender and the receiver of a message or network fault.
    pub fn ends(&self) -> [&str; 2] {
        ["from", "to"].map(|side| self.details[side].as_str().unwrap_or("?"))
    }
}

/// Selects faults.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Which {
    /// All of them.
    All,
    /// By id, which several nodes may share.
    Id(String),
    /// Network faults between two groups of nodes, in either direction.
    Between(Vec<String>, Vec<String>),
}

impl Which {
    fn matches(&self, fault: &ClusterFault) -> bool {
        let (ones, others) = match self {
            Self::All => return true,
            Self::Id(id) => return fault.id == *id,
            Self::Between(ones, others) => (ones, others),
        };
        let has = |names: &[String], end: &str| {
            names.iter().any(|name| name == end || (end == GATEWAY && name.starts_with("gateway-")))
        };
        let [from, to] = fault.ends();
        (fault.backend == Backend::Network || fault.fault == "drop")
            && ((has(ones, from) && has(others, to)) || (has(others, from) && has(ones, to)))
    }
}

/// The fault driver of a cluster. A fault is active when the call that injects it returns, and inactive when the call that
/// clears it returns.
#[derive(Debug)]
pub enum Faults {
    /// The cluster in this folder, with either backend.
    Local(PathBuf),
    /// The fault points behind management ports.
    Remote(Remote),
}

impl Faults {
    /// The backend of [`Faults::block`]: network namespaces if there are any, else fault points.
    pub fn backend(&self) -> Result<Backend, Failure> {
        let Self::Local(folder) = self else { return Ok(Backend::Node) };
        match load(folder)? {
            ClusterState { network: Some(_), .. } => Ok(Backend::Network),
            ClusterState { chaos_token: Some(_), .. } => Ok(Backend::Node),
            _ => Err(Failure::guided(
                5,
                "cannot inject faults into this cluster: its nodes share the host network and have \
                 no fault points"
                    .to_owned(),
                "Start it with --netns (network namespaces; needs root) or with --chaos (fault points of the nodes).",
            )),
        }
    }

    /// The names of all known brokers.
    pub fn brokers(&self) -> Result<Vec<String>, Failure> {
        Ok(match self {
            Self::Local(folder) => load(folder)?.names(NodeKind::Broker),
            Self::Remote(remote) => {
                let names = remote.nodes.iter().map(|node| node.name.clone());
                names.filter(|name| name != GATEWAY).collect()
            }
        })
    }

    /// The name of the first running standalone gateway.
    pub fn gateway(&self) -> Result<String, Failure> {
        let cluster = match self {
            Self::Local(folder) => load(folder)?,
            Self::Remote(remote) => return Ok(remote.port(GATEWAY)?.name),
        };
        let found = cluster.of_kind(NodeKind::Gateway).find(|it| it.state() == NodeState::Running);
        found.map(|node| node.name.clone()).ok_or_else(|| {
            Failure::guided(
                4,
                "no standalone gateway of this cluster is running".to_owned(),
                "Use a plan that has gateways, or `skep cluster add gateway`.",
            )
        })
    }

    /// Drops everything that `from` sends to `to`, and with `both` also the reverse. An error undoes all of it.
    pub fn block(
        &self,
        from: &[String],
        to: &[String],
        both: bool,
        ttl: Duration,
    ) -> Result<Vec<ClusterFault>, Failure> {
        if let Self::Remote(_) = self
            && (from.len(), to.len()) != (1, 1)
        {
            let message = "on Kubernetes, block takes one node in --from and one in --to";
            return Err(Failure::Usage(message.to_owned()));
        }
        check_ttl(ttl)?;
        let pairs = match self {
            Self::Remote(_) => directions(&from[0], &to[0], both).collect(),
            Self::Local(folder) => {
                let pairs = pairs(&load(folder)?, from, to, both)?;
                if self.backend()? == Backend::Network {
                    return network::block(folder, &pairs, ttl);
                }
                pairs
            }
        };
        let mut armed: Vec<(ClusterFault, NodePort)> = Vec::new();
        for (from, to) in pairs {
            let spec = FaultSpec {
                from: Some(from),
                to: Some(to),
                ..FaultSpec::new(FaultKind::Drop, millis(ttl))
            };
            let added = self.arm(None, &spec).inspect_err(|_| {
                // Only the first error is reported.
                armed.iter().for_each(|(fault, port)| drop(node::clear(port, &fault.id)));
            })?;
            armed.push(added);
        }
        Ok(armed.into_iter().map(|(fault, _)| fault).collect())
    }

    /// Arms a fault point on `node`. A message fault needs none: it goes to its sender, or to a receiving gateway.
    pub fn add(&self, node: Option<&str>, spec: &FaultSpec) -> Result<ClusterFault, Failure> {
        Ok(self.arm(node, spec)?.0)
    }

    fn arm(
        &self,
        node: Option<&str>,
        spec: &FaultSpec,
    ) -> Result<(ClusterFault, NodePort), Failure> {
        let (port, spec) = match self {
            Self::Remote(remote) => (remote.locate(node, spec)?, spec.clone()),
            Self::Local(folder) => {
                let cluster = load(folder)?;
                let (node, spec) = locate(&cluster, node, spec)?;
                let Some(path) = &cluster.chaos_token else {
                    return Err(Failure::guided(
                        5,
                        "the nodes of this cluster have no fault points".to_owned(),
                        "Enable them with `skep cluster stop` and then `skep cluster start --chaos`; \
                         the data stays.",
                    ));
                };
                let token = token::read(path)?;
                (port(cluster.node(&node)?, &token), spec)
            }
        };
        Ok((node::add(&port, &spec)?, port))
    }

    /// The active faults of both backends.
    pub fn list(&self) -> Result<Vec<ClusterFault>, Failure> {
        let Self::Local(folder) = self else { return at_each(&self.ports()?, node::list) };
        let mut faults = network::list(&load(folder)?);
        for port in self.ports()? {
            match node::list(&port) {
                // The node is starting or stopping, so nothing is armed there.
                Err(Failure::Unreachable(_)) => {}
                found => faults.extend(found?),
            }
        }
        Ok(faults)
    }

    /// Clears faults of both backends, and returns them.
    pub fn clear(&self, which: &Which) -> Result<Vec<ClusterFault>, Failure> {
        let mut cleared = match self {
            Self::Local(folder) => network::clear(folder, &load(folder)?, which)?,
            Self::Remote(_) => Vec::new(),
        };
        cleared.extend(self.disarm(|fault| which.matches(fault))?);
        Ok(cleared)
    }

    /// Heals the network partitions between brokers, or else those between a gateway and a broker.
    pub fn heal(&self, between_brokers: bool) -> Result<Vec<ClusterFault>, Failure> {
        let Self::Local(folder) = self else {
            // One end may be a broker whose port is unknown.
            return self.disarm(|it| {
                it.fault == "drop" && it.ends().contains(&GATEWAY) != between_brokers
            });
        };
        let kind = if between_brokers { NodeKind::Broker } else { NodeKind::Gateway };
        self.clear(&Which::Between(load(folder)?.names(kind), self.brokers()?))
    }

    fn disarm(
        &self,
        is_selected: impl Fn(&ClusterFault) -> bool,
    ) -> Result<Vec<ClusterFault>, Failure> {
        at_each(&self.ports()?, |port| {
            node::clear_all(port, node::list_when_up(port)?.into_iter().filter(&is_selected))
        })
    }

    /// The management ports of the running nodes that have fault points.
    pub fn ports(&self) -> Result<Vec<NodePort>, Failure> {
        let cluster = match self {
            Self::Local(folder) => load(folder)?,
            Self::Remote(remote) => return Ok(remote.nodes.clone()),
        };
        let Some(path) = &cluster.chaos_token else { return Ok(Vec::new()) };
        let token = token::read(path)?;
        let running = cluster.nodes.iter().filter(|node| node.state() == NodeState::Running);
        Ok(running.map(|node| port(node, &token)).collect())
    }
}

fn load(folder: &Path) -> Result<ClusterState, Failure> {
    admin::existing(&admin::full_path(folder)?)
}

/// Calls every node even if one fails, so that no fault stays behind. Returns the first error.
fn at_each(
    ports: &[NodePort],
    call: impl Fn(&NodePort) -> Result<Vec<ClusterFault>, Failure>,
) -> Result<Vec<ClusterFault>, Failure> {
    let results: Vec<_> = ports.iter().map(call).collect();
    Ok(results.into_iter().collect::<Result<Vec<_>, _>>()?.concat())
}

fn port(node: &Node, token: &str) -> NodePort {
    NodePort {
        name: node.name.clone(),
        address: node.addresses.management.into(),
        token: token.to_owned(),
        process: node.process,
    }
}

/// The node to arm a fault at, and the fault in that node's terms: gateways do not know their own names.
fn locate(
    cluster: &ClusterState,
    node: Option<&str>,
    spec: &FaultSpec,
) -> Result<(String, FaultSpec), Failure> {
    let mut spec = spec.clone();
    if !spec.fault.is_of_messages() {
        let node = node.ok_or_else(|| {
            Failure::Usage(format!(
                "{} is a node fault: name the node with --node",
                spec.fault.name()
            ))
        })?;
        cluster.node(node)?;
        return Ok((node.to_owned(), spec));
    }
    let (Some(from), Some(to)) = (spec.from.clone(), spec.to.clone()) else {
        return Err(Failure::Usage("a message fault needs --from and --to".to_owned()));
    };
    if from == to {
        return Err(same_node(&from));
    }
    for end in [&from, &to].into_iter().filter(|end| *end != NODE_ANY) {
        cluster.node(end)?;
    }
    let kind = |name: &str| cluster.node(name).ok().map(|node| node.kind);
    let gateways = [kind(&from), kind(&to)].map(|kind| kind == Some(NodeKind::Gateway));
    let at = match (node, gateways) {
        (_, [true, true]) => {
            return Err(Failure::guided(
                2,
                format!("{from} and {to} are gateways, which exchange no messages"),
                "Name a broker on one side.",
            ));
        }
        (Some(node), _) => node.to_owned(),
        (None, [false, true]) => to.clone(),
        (None, _) if from == NODE_ANY => to.clone(),
        (None, _) => from.clone(),
    };
    let as_known = |name: String| {
        if kind(&name) == Some(NodeKind::Gateway) { GATEWAY.to_owned() } else { name }
    };
    (spec.from, spec.to) = (Some(as_known(from)), Some(as_known(to)));
    Ok((at, spec))
}

fn pairs(
    cluster: &ClusterState,
    from: &[String],
    to: &[String],
    both: bool,
) -> Result<Vec<(String, String)>, Failure> {
    let mut pairs = Vec::new();
    for from in from {
        for to in to {
            cluster.node(from)?;
            cluster.node(to)?;
            if from == to {
                return Err(same_node(from));
            }
            for pair in directions(from, to, both) {
                if !pairs.contains(&pair) {
                    pairs.push(pair);
                }
            }
        }
    }
    if pairs.is_empty() {
        return Err(Failure::Usage(
            "no node is named, so nothing would be disconnected".to_owned(),
        ));
    }
    Ok(pairs)
}

/// The directed pairs of nodes, including the reverse ones for a bidirectional fault.
fn directions(from: &str, to: &str, both: bool) -> impl Iterator<Item = (String, String)> {
    let (from, to) = (from.to_owned(), to.to_owned());
    let pairs = [(from.clone(), to.clone()), (to, from)];
    pairs.into_iter().take(if both { 2 } else { 1 })
}

fn same_node(name: &str) -> Failure {
    Failure::guided(
        2,
        format!("{name} is both ends of the fault: a node cannot be disconnected from itself"),
        "Name two nodes. If two leaders are on one node, move one of them first (skep cluster \
         rebalance).",
    )
}

/// Rejects a TTL that is out of range.
pub fn check_ttl(ttl: Duration) -> Result<(), Failure> {
    if ttl.is_zero() || millis(ttl) > TTL_MS_MAX {
        return Err(Failure::Usage(
            "the TTL of a fault must be at least a millisecond and at most an hour".to_owned(),
        ));
    }
    Ok(())
}

/// Splits a comma-separated list of nodes.
pub fn names(text: &str) -> Vec<String> {
    let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
    names.map(str::to_owned).collect()
}

/// As whole milliseconds.
pub fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Parses a value by its serialized name.
pub(crate) fn named<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(Value::String(text.to_owned())).map_err(|error| error.to_string())
}
