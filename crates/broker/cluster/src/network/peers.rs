//! Raft's transport over the links.

use std::sync::Weak;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use skep_broker_api::NodeName;
use skep_protocol::PartitionId;
use skep_raft::{PeerError, Peers};

use crate::network::frame::{Frame, FrameKind};
use crate::network::link::Reply;
use crate::network::node::Cluster;

/// The peers of one replica.
pub struct LinkPeers {
    /// The links.
    pub cluster: Weak<Cluster>,
    /// The partition.
    pub partition: PartitionId,
}

impl Peers for LinkPeers {
    fn request(
        &self,
        node_id: u64,
        request: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Bytes, PeerError>> {
        let away = PeerError::NotConnected(node_id);
        let link = u32::try_from(node_id).ok().and_then(|node| {
            self.cluster.upgrade().and_then(|cluster| cluster.link(NodeName::Broker(node)))
        });
        let Some(link) = link else { return Box::pin(async { Err(away) }) };
        let partition = self.partition;
        let encode = |id| Frame::RaftRequest { request: id, partition, bytes: request }.encode();
        // Queued before the future is polled, so that requests leave in call order.
        let Ok(call) = link.request(FrameKind::RaftRequest, encode) else {
            return Box::pin(async { Err(away) });
        };
        Box::pin(async move {
            match tokio::time::timeout(timeout, call.answer()).await {
                Ok(Some(Reply::Bytes(Ok(reply)))) => Ok(reply),
                Ok(Some(Reply::Bytes(Err(_)))) => Err(PeerError::NoReplica(node_id)),
                Ok(Some(Reply::Answer(_)) | None) => Err(PeerError::Lost(node_id)),
                Err(_) => Err(PeerError::TimedOut(node_id)),
            }
        })
    }

    fn may_be_late(&self, node_id: u64) -> bool {
        let cluster = self.cluster.upgrade().filter(|it| it.overload.is_active());
        cluster
            .zip(u32::try_from(node_id).ok())
            .is_some_and(|(cluster, node)| cluster.is_linked(node))
    }

    fn known(&self) -> Vec<u64> {
        let config = self.cluster.upgrade().and_then(|cluster| cluster.config());
        let members = config.iter().flat_map(|config| config.members(self.partition));
        members.map(|member| u64::from(member.node)).collect()
    }

    fn has_original_disk(&self, node_id: u64) -> bool {
        let (Some(cluster), Ok(node)) = (self.cluster.upgrade(), u32::try_from(node_id)) else {
            return false;
        };
        if cluster.parts.name == NodeName::Broker(node) {
            return cluster.parts.local.stored().claim.is_original(node);
        }
        cluster.link(NodeName::Broker(node)).is_some_and(|link| link.peer.claim().is_original(node))
    }

    fn supersede_earlier_disks(&self) -> BoxFuture<'static, ()> {
        let progress = self.cluster.upgrade().and_then(|it| it.parts.progress.clone());
        Box::pin(async move {
            match progress {
                Some(progress) => progress.until_witnessed().await,
                // The node has stopped.
                None => std::future::pending().await,
            }
        })
    }

    fn possible(&self) -> Vec<u64> {
        let config = self.cluster.upgrade().and_then(|cluster| cluster.config());
        config
            .iter()
            .flat_map(|config| config.brokers.keys())
            .map(|node| u64::from(*node))
            .collect()
    }
}
