//! The network between nodes: links, status broadcasts and request routing.
//!
//! A node has one link to every other (`link`), which multiplexes all frames (`frame`). Each node broadcasts its roles
//! (`announce`), so that every node knows the leaders (`view`) and routes requests to them (`route`). Jobs that were
//! activated for another node are held until it acknowledges them, and are yielded if the link closes (`serve`).
//! Idle Raft groups share one heartbeat per link (`heartbeats`).

mod announce;
mod dial;
mod features;
mod formation;
mod frame;
mod handshake;
mod heartbeats;
mod lifecycle;
mod link;
mod listen;
mod metrics;
mod node;
mod overload;
mod peers;
mod received_config;
mod relocation;
mod route;
mod serve;
mod stale_address;
mod start;
mod tasks;
mod transport;
mod view;
mod zones;

pub use frame::{ConnectionPurpose, Hello, ReplicaState};
pub use link::{INTER_PARTITION_COMMANDS, InterPartitionCommand, Link, fault_name};
pub use node::{Cluster, ClusterParts};
pub use peers::LinkPeers;
pub use route::LeaderWaitTimeout;
pub use start::{bind, start_network};
pub use transport::ClusterTransport;
pub use view::{ClusterView, Leader};
