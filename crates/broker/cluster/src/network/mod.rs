//! The network between nodes: links, status broadcasts and request routing.
//!
//! A node has one link to every other (`link`), which multiplexes all frames (`frame`). Each node broadcasts its roles
//! (`announce`), so that every node knows the leaders (`view`) and routes requests to them (`route`). Jobs that were
//! activated for another node are held until it acknowledges them, and are yielded if the link closes (`serve`).

mod announce;
mod dial;
mod features;
mod formation;
mod frame;
mod handshake;
mod lifecycle;
mod link;
mod listen;
mod metrics;
mod node;
mod peers;
mod route;
mod serve;
mod stale_address;
mod start;
mod tasks;
mod transport;
mod view;
mod zones;

use bytes::Bytes;
use futures::future::BoxFuture;
use skep_broker_api::RpcError;

pub use frame::{ConnectionPurpose, Hello, ReplicaState};
pub use link::{INTER_PARTITION_COMMANDS, InterPartitionCommand, Link, fault_name};
pub use node::{Cluster, ClusterParts};
pub use peers::LinkPeers;
pub use route::LeaderWaitTimeout;
pub use start::{bind, start_network};
pub use transport::ClusterTransport;
pub use view::{ClusterView, Leader};

/// The receiving side of a replica's Raft transport.
pub trait ReplicaReceiver: Send + Sync {
    /// Passes a Raft message to the replica before it returns, which keeps their order. The future gives the response.
    fn receive(&self, from: u64, message: Bytes) -> BoxFuture<'static, Result<Bytes, RpcError>>;

    /// A broker has disconnected.
    fn peer_lost(&self, node: u64);

    /// A broker has connected.
    fn peer_found(&self, node: u64);
}
