//! The network between nodes: links, status broadcasts and request routing.
//!
//! A node has one link to every other (`link`): frames (`frame`) of all purposes share it. Each
//! node tells its roles to all (`announce`), so that every one of them knows the leaders (`view`) and
//! sends requests there (`route`). Jobs that were activated for another node are kept until a worker
//! has them, and go back when the link breaks (`serve`).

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

pub use frame::{Hello, Purpose, ReplicaState};
pub use link::{BETWEEN_PARTITIONS, BetweenPartitions, Link, name_of};
pub use node::{Cluster, ClusterParts};
pub use peers::LinkPeers;
pub use route::LeaderWaitTimeout;
pub use start::{bind, start_network};
pub use transport::ClusterTransport;
pub use view::{ClusterView, Leader};

/// A replica that takes the messages of its partition's other replicas.
pub trait ReplicaReceiver: Send + Sync {
    /// Hands over a message, in the call itself; the future gives the reply, or why there is none.
    fn receive(&self, from: u64, message: Bytes) -> BoxFuture<'static, Result<Bytes, RpcError>>;

    /// A node is not connected any more.
    fn peer_lost(&self, node: u64);

    /// A node is connected again.
    fn peer_found(&self, node: u64);
}
