//! Queries to the views of other brokers.

use std::sync::Weak;
use std::time::Duration;

use async_trait::async_trait;
use prost::Message;
use skep_broker_api::{BrokerError, NodeName};
use skep_cluster::Cluster;
use skep_protocol::PartitionId;
use skep_view::{PeerViews, ViewRequest, ViewResponse};
use tokio::time::Instant;

use crate::rpc::{NodeRequest, encode};

/// The other brokers that are assigned a replica of a partition. The leader is last, because it is the busiest.
pub(crate) fn remote_replicas(cluster: &Cluster, partition: PartitionId) -> Vec<u32> {
    let config = cluster.config();
    let members = config.iter().flat_map(|config| config.members(partition));
    let mut nodes: Vec<u32> = members.map(|member| member.node).collect();
    nodes.retain(|node| cluster.parts.name != NodeName::Broker(*node));
    let leader = cluster.view.leader(partition);
    nodes.sort_by_key(|node| Some(*node) == leader);
    nodes
}

/// The local view's access to the views of other brokers.
#[derive(Debug)]
pub(crate) struct RemoteViews(pub(crate) Weak<Cluster>);

#[async_trait]
impl PeerViews for RemoteViews {
    fn nodes(&self, partition: PartitionId) -> Vec<u32> {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("view does not fetch missing history") {
            return Vec::new();
        }
        self.0.upgrade().map_or_else(Vec::new, |cluster| remote_replicas(&cluster, partition))
    }

    fn is_leader(&self, partition: PartitionId) -> bool {
        self.0.upgrade().is_some_and(|cluster| cluster.parts.registry.leads(partition))
    }

    async fn ask(
        &self,
        node: u32,
        partition: PartitionId,
        view_request: ViewRequest,
        timeout: Duration,
    ) -> Option<ViewResponse> {
        let cluster = self.0.upgrade()?;
        search_at(&cluster, node, partition, &view_request, Instant::now() + timeout).await.ok()
    }
}

/// Appended to an encoded `ViewRequest`. Earlier releases ignore it, and have no scans.
#[derive(Message)]
pub(crate) struct Poll {
    /// The number under which the query runs; 0 at first.
    #[prost(uint64, optional, tag = "100")]
    pub(crate) number: Option<u64>,
}

/// Queries the view of another broker. For a scan, the timeout begins again each time that the broker confirms it.
pub(crate) async fn search_at(
    cluster: &Cluster,
    node: u32,
    partition: PartitionId,
    view_request: &ViewRequest,
    deadline: Instant,
) -> Result<ViewResponse, BrokerError> {
    let (mut number, left) = (Some(0), deadline.saturating_duration_since(Instant::now()));
    loop {
        let question = [view_request.encode_to_vec(), Poll { number }.encode_to_vec()].concat();
        let response =
            send(cluster, node, NodeRequest::Search { partition, question }, left).await?;
        number = response.running;
        if number.is_none() {
            return Ok(response);
        }
    }
}

async fn send(
    cluster: &Cluster,
    node: u32,
    request: NodeRequest,
    left: Duration,
) -> Result<ViewResponse, BrokerError> {
    let document = encode(&request).map_err(|error| BrokerError::internal(error.to_string()))?;
    let answer = cluster.manage(node, document, left).await;
    let bytes = answer.map_err(|error| BrokerError::unavailable(error.to_string()))?;
    ViewResponse::decode(bytes)
        .map_err(|_| BrokerError::internal(format!("cannot decode the response of node {node}")))
}
