//! The transport between the replicas of one group.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;

/// Why a request to a peer got no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// There is no connection: the request was not sent.
    #[error("node {0} is not connected")]
    NotConnected(u64),
    /// The node is reachable but runs no replica: it never had one, removed it, or has not started
    /// it yet.
    #[error("node {0} has no replica of the partition")]
    NoReplica(u64),
    /// The connection broke: the request may have arrived.
    #[error("the connection to node {0} was lost")]
    Lost(u64),
    /// No reply in time: the request may have arrived.
    #[error("the request to node {0} timed out")]
    TimedOut(u64),
}

/// Carries a replica's requests to the other replicas of its partition.
pub trait Peers: Send + Sync + 'static {
    /// Sends a request. It is queued by this call, not by the first poll of the future, and
    /// requests to one node are delivered in call order. Responses may arrive in any order.
    ///
    /// The future fails with a [`PeerError`] when the node is not connected, the connection is lost,
    /// or the reply does not come within `timeout`.
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Bytes, PeerError>>;

    /// Whether this node is overloaded, and its connection to that one is alive. A silent replica there is then probably
    /// only late (ADR 76).
    fn may_be_late(&self, _node_id: u64) -> bool {
        false
    }

    /// The nodes that the cluster configuration assigns a replica to. These are only contact
    /// points: they may differ from the Raft membership in both directions.
    fn known(&self) -> Vec<u64> {
        Vec::new()
    }

    /// Whether a node, this one included, has had its disk since the cluster formed. Only then does its lack of data show
    /// that it never had any.
    fn has_original_disk(&self, _node_id: u64) -> bool {
        true
    }

    /// Resolves when a replica that had no data, or was rolled back, may begin to vote and acknowledge. From then on
    /// this node's earlier disks are outdated, which its peers have to know first (ADR 69).
    fn supersede_earlier_disks(&self) -> BoxFuture<'static, ()> {
        Box::pin(async {})
    }

    /// All nodes of the cluster, with or without an assigned replica; empty for a single node.
    fn possible(&self) -> Vec<u64> {
        Vec::new()
    }
}

/// The transport of a single-replica group.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoPeers;

impl Peers for NoPeers {
    fn request(
        &self,
        node_id: u64,
        _: Bytes,
        _: Duration,
    ) -> BoxFuture<'static, Result<Bytes, PeerError>> {
        Box::pin(async move { Err(PeerError::NotConnected(node_id)) })
    }
}
