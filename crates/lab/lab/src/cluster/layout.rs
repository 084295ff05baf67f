//! Names, ports and addresses of a cluster's nodes, fixed when the cluster is created.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::Path;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use super::plan::Plan;

/// The role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeKind {
    /// Holds partitions.
    #[value(help = "Has no replicas until the cluster is scaled")]
    Broker,
    /// Stateless; routes requests to the brokers.
    #[value(help = "Discovers the brokers automatically")]
    Gateway,
}

impl NodeKind {
    /// The name on the command line.
    pub fn text(self) -> &'static str {
        match self {
            Self::Broker => "broker",
            Self::Gateway => "gateway",
        }
    }
}

/// Where a node listens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// The gRPC API.
    pub grpc: SocketAddrV4,
    /// The REST API.
    pub rest: SocketAddrV4,
    /// The management API.
    pub management: SocketAddrV4,
    /// Traffic between nodes. Unused on gateways, which only make outgoing connections.
    pub cluster: SocketAddrV4,
}

/// The default ports, used by a node that has an address to itself.
const GRPC: u16 = 26_500;
const REST: u16 = 8080;
const MANAGEMENT: u16 = 9600;
const CLUSTER: u16 = 26_502;

/// Ports per node when they are counted from a base: a round number, for readability.
const PORTS_PER_NODE: u16 = 10;

/// A node's slot in a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Seat {
    /// A broker, or a gateway.
    pub kind: NodeKind,
    /// Its number among those of its kind.
    pub id: u16,
}

impl Seat {
    /// `broker-0`, `gateway-1`.
    pub fn name(self) -> String {
        format!("{}-{}", self.kind.text(), self.id)
    }

    /// The abbreviation used in network device names, such as `b0`.
    pub(super) fn short_name(self) -> String {
        format!("{}{}", &self.kind.text()[..1], self.id)
    }
}

/// The nodes of a plan: brokers first, because gateways connect to them.
pub fn seats(plan: Plan) -> Vec<Seat> {
    let brokers = (0..plan.brokers).map(|id| Seat { kind: NodeKind::Broker, id });
    let gateways = (0..plan.gateways).map(|id| Seat { kind: NodeKind::Gateway, id });
    brokers.chain(gateways).collect()
}

/// Four loopback ports for each node. They are reserved while this process runs, or any node beside them listens.
pub fn free_ports(nodes: usize) -> Result<Vec<Addresses>, String> {
    let node = |_| {
        let first = skep_ports::reserve(4).map_err(|error| error.to_string())?;
        let [grpc, rest, management, cluster] =
            [0, 1, 2, 3].map(|offset| SocketAddrV4::new(Ipv4Addr::LOCALHOST, first + offset));
        Ok(Addresses { grpc, rest, management, cluster })
    };
    (0..nodes).map(node).collect()
}

/// Loopback ports counted from `base`: gateways first, so that clients can connect to `base` itself.
pub fn counted_ports(seats: &[Seat], base: u16) -> Result<Vec<Addresses>, String> {
    let gateways = seats.iter().filter(|seat| seat.kind == NodeKind::Gateway).count();
    let place = |seat: &Seat| match seat.kind {
        NodeKind::Gateway => usize::from(seat.id),
        NodeKind::Broker => gateways + usize::from(seat.id),
    };
    let at = |place: usize, offset: u16| {
        let place = u16::try_from(place).ok()?;
        let port = base.checked_add(place.checked_mul(PORTS_PER_NODE)?)?.checked_add(offset)?;
        Some(SocketAddrV4::new(Ipv4Addr::LOCALHOST, port))
    };
    seats
        .iter()
        .map(|seat| {
            let place = place(seat);
            Some(Addresses {
                grpc: at(place, 0)?,
                rest: at(place, 1)?,
                management: at(place, 2)?,
                cluster: at(place, 3)?,
            })
        })
        .collect::<Option<Vec<_>>>()
        .ok_or_else(|| {
            format!(
                "the ports of {} nodes starting at {base} exceed 65535: choose a lower base port",
                seats.len()
            )
        })
}

/// The name prefix and subnet of a cluster with network namespaces.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NetworkPlace {
    /// Distinguishes this cluster's devices and namespaces from those of other local clusters.
    pub prefix: String,
    /// First address of the /24; the host has `.1` in it.
    pub subnet: Ipv4Addr,
}

impl NetworkPlace {
    /// Derives both from the cluster's folder. `attempt` selects another subnet when one is taken.
    pub fn of(folder: &Path, attempt: u8) -> Self {
        let hash = hash_of(folder.as_os_str().as_encoded_bytes());
        let [a, b, c, _, second, third, ..] = hash.to_be_bytes();
        Self {
            prefix: format!("sk{a:02x}{b:02x}{c:02x}"),
            // 10.64.0.0 to 10.191.255.0: away from the edges, where most private networks are.
            subnet: Ipv4Addr::new(10, 64 + second % 128, third.wrapping_add(attempt), 0),
        }
    }

    /// The network namespace of the bridge that all nodes are connected to.
    pub fn switch(&self) -> String {
        format!("{}-switch", self.prefix)
    }

    /// The host's end of its veth pair to the bridge.
    pub fn uplink(&self) -> String {
        format!("{}-br", self.prefix)
    }

    /// The network namespace of a node.
    pub fn namespace(&self, seat: Seat) -> String {
        format!("{}-{}", self.prefix, seat.name())
    }

    /// The bridge's end of a node's veth pair; at most 15 characters.
    pub fn veth(&self, seat: Seat) -> String {
        format!("{}-{}", self.prefix, seat.short_name())
    }

    /// The host's address.
    pub fn host(&self) -> Ipv4Addr {
        self.with_last(1)
    }

    /// A node's address: brokers from `.10` on, gateways from `.100` on.
    pub fn address(&self, seat: Seat) -> Ipv4Addr {
        let first = match seat.kind {
            NodeKind::Broker => 10,
            NodeKind::Gateway => 100,
        };
        self.with_last(first + u8::try_from(seat.id).unwrap_or(u8::MAX - first))
    }

    /// A node's listen addresses: the default ports on its own IP address.
    pub fn addresses(&self, seat: Seat) -> Addresses {
        let at = |port| SocketAddrV4::new(self.address(seat), port);
        Addresses {
            grpc: at(GRPC),
            rest: at(REST),
            management: at(MANAGEMENT),
            cluster: at(CLUSTER),
        }
    }

    fn with_last(&self, last: u8) -> Ipv4Addr {
        let [a, b, c, _] = self.subnet.octets();
        Ipv4Addr::new(a, b, c, last)
    }
}

/// FNV-1a: short, and the same in every build.
fn hash_of(bytes: &[u8]) -> u64 {
    let mixed = skep_protocol::fnv::hash(bytes);
    // Similar names differ in only a few bits, so mix them.
    let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
