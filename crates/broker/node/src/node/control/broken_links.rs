//! Partial network partitions: a broker that this one cannot reach, although a third one can.
//!
//! Raft does not notice them, because each leader keeps its quorum. But leaders send each other messages and deployments,
//! and any broker routes requests. So a leader with a broken link hands over to a replica that reaches more brokers.
//! A gateway that lacks the link to a leader is not ready, so that clients move to another.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;

use bytes::Bytes;
use futures::future::join_all;
use parking_lot::Mutex;
use skep_broker_api::{METADATA_PARTITION, RpcError};
use skep_cluster::Cluster;
use skep_raft::Replication;
use tokio::time::{Instant, sleep};

use crate::limits::{BROKEN_LINK_DELAY, BROKEN_LINK_POLL};
use crate::node::NodeState;
use crate::rpc::{NodeRequest, decode, encode};

/// The brokers that each connected broker reaches.
type PeerLinks = BTreeMap<u32, BTreeSet<u32>>;

/// The state of a broker's links.
#[derive(Default)]
pub(super) struct Links {
    /// Brokers whose connection is open, but that have not responded to the last request.
    silent: Mutex<BTreeSet<u32>>,
    broken: Mutex<Vec<u32>>,
}

impl Links {
    /// Sends a request, and notes whether the broker responds. A refusal is a response.
    pub(super) async fn request(
        &self,
        cluster: &Cluster,
        node: u32,
        request: &NodeRequest,
    ) -> Option<Bytes> {
        let response = cluster.manage(node, encode(request).ok()?, BROKEN_LINK_POLL).await;
        if matches!(response, Ok(_) | Err(RpcError::Refused(_))) || !cluster.is_linked(node) {
            self.silent.lock().remove(&node);
        } else {
            self.silent.lock().insert(node);
        }
        response.ok()
    }

    /// The members that this broker reaches.
    pub(super) fn reachable(&self, cluster: &Cluster) -> BTreeSet<u32> {
        let (config, silent) = (cluster.config(), self.silent.lock());
        let members = config.iter().flat_map(|it| it.brokers.keys().copied());
        members.filter(|node| cluster.is_linked(*node) && !silent.contains(node)).collect()
    }

    /// Asks every connected broker, also the silent ones.
    async fn of_peers(&self, cluster: &Cluster) -> PeerLinks {
        let request = async |node: u32| {
            let response = self.request(cluster, node, &NodeRequest::Links).await;
            Some((node, decode(&response?).ok()?))
        };
        let brokers = cluster.links().into_iter().filter_map(|link| link.name().broker());
        join_all(brokers.map(request)).await.into_iter().flatten().collect()
    }
}

/// Runs for as long as the node does; `own` is `None` on a gateway. It sends nothing while all brokers are reachable:
/// the announcements of progress reveal a silent one.
pub(super) async fn run(node: Weak<NodeState>, own: Option<u32>) {
    let mut since: BTreeMap<u32, Instant> = BTreeMap::new();
    loop {
        sleep(BROKEN_LINK_POLL).await;
        let Some((cluster, links)) =
            node.upgrade().and_then(|it| Some((it.cluster.clone()?, it.control.links.clone())))
        else {
            return;
        };
        let unreachable = || -> Vec<u32> {
            let (reachable, config) = (links.reachable(&cluster), cluster.config());
            let members = config.iter().flat_map(|it| it.brokers.keys().copied());
            members.filter(|it| Some(*it) != own && !reachable.contains(it)).collect()
        };
        let peers = if unreachable().is_empty() {
            PeerLinks::new()
        } else {
            links.of_peers(&cluster).await
        };
        let mut broken = unreachable();
        broken.retain(|it| peers.values().any(|links| links.contains(it)));
        since.retain(|it, _| broken.contains(it));
        broken.retain(|it| {
            since.entry(*it).or_insert_with(Instant::now).elapsed() >= BROKEN_LINK_DELAY
        });
        let Some(node) = node.upgrade() else { return };
        let before = std::mem::replace(&mut *links.broken.lock(), broken.clone());
        if broken.is_empty() {
            continue;
        }
        if before != broken {
            tracing::warn!(brokers = ?broken, "these brokers run, but this node cannot reach them; check the network");
        }
        node.hand_over_to_better_connected(links.reachable(&cluster).len(), &peers).await;
    }
}

impl NodeState {
    pub(in crate::node) fn broken_links(&self) -> Vec<u32> {
        let mut broken = self.control.links.broken.lock().clone();
        broken.retain(|node| {
            self.cluster.as_ref().is_some_and(|it| !self.control.links.reachable(it).contains(node))
        });
        broken
    }

    /// A target has strictly more links than this broker, so a leadership never moves back for this reason.
    async fn hand_over_to_better_connected(&self, links: usize, peers: &PeerLinks) {
        let groups = self.registry.all().into_iter().map(|it| it.id).chain([METADATA_PARTITION]);
        let transfers = groups.filter_map(|partition| {
            let raft = self.leading_raft(partition).ok()?;
            let status = raft.look();
            let better = peers.iter().filter(|(_, theirs)| theirs.len() > links);
            let healthy = self.healthy_brokers();
            let voters = better.filter(|(node, _)| {
                status.voters.contains(&u64::from(**node)) && healthy.contains(&u64::from(**node))
            });
            let (&target, _) = voters.max_by_key(|(_, theirs)| theirs.len())?;
            Some(async move {
                let moved = raft.transfer_leader(target.into()).await;
                tracing::info!(partition, target, error = ?moved.err(), "handed over to a broker with more links");
            })
        });
        join_all(transfers).await;
    }
}
