//! Readiness: whether the next broker may be stopped, and lose its disk (ADR 42).
//!
//! A broker is ready when each of its replicas has caught up, votes, and holds the history and the unexported log that any
//! connected replica has. Lag under load and a blocked exporter do not count: they affect all brokers at once. Neither
//! does data that no connected replica has: waiting would not bring it back, and `losses` reports it.

use std::sync::atomic::Ordering;

use skep_broker_api::{ClusterConfig, METADATA_PARTITION, MemberState, NotReady, Topology};
use skep_cluster::Cluster;
use skep_partition::{BacklogState, ReplicaHandle};
use skep_protocol::PartitionId;
use skep_raft::RaftReplication;
use skep_view::Completeness;

use crate::node::{NodeState, RunningNode};

impl RunningNode {
    /// Why this node is not ready, with at most one reason for each partition. When no broker has any, one of them may
    /// be stopped and lose its disk. It sends no request.
    #[must_use]
    pub fn not_ready(&self) -> Vec<NotReady> {
        let topology = self.topology();
        let mut reasons = topology.not_ready();
        reasons.extend(self.fatal_error().map(NotReady::node));
        if !self.0.registry.is_accepting() {
            reasons.push(NotReady::node("the node is stopping"));
        }
        let (Some(cluster), Some(node)) = (&self.0.cluster, self.0.layout.node_id) else {
            reasons.extend(self.0.cut_off_partition().map(NotReady::node));
            return reasons;
        };
        reasons.extend(self.0.inactive_because().map(NotReady::node));
        let Some(config) = cluster.config() else {
            reasons
                .push(NotReady::node("the cluster configuration is not known yet; check --peers"));
            return reasons;
        };
        reasons.extend(self.0.membership_obstacle(cluster, &config, node).map(NotReady::node));
        for member in self.0.registry.all() {
            if reasons.iter().all(|it| it.partition != Some(member.id)) {
                let reason = self.0.replica_obstacle(&member, &topology, &config, node);
                reasons.extend(reason.map(|reason| NotReady::replica(member.id, reason)));
            }
        }
        reasons
    }

    /// [`RunningNode::not_ready`] as text.
    #[must_use]
    pub fn not_ready_reasons(&self) -> Vec<String> {
        self.not_ready().iter().map(ToString::to_string).collect()
    }
}

impl NodeState {
    /// Why this broker's configuration may be outdated, or why it does not take part in the metadata group yet.
    fn membership_obstacle(
        &self,
        cluster: &Cluster,
        config: &ClusterConfig,
        node: u32,
    ) -> Option<String> {
        if cluster.links().iter().any(|link| link.peer.config_version > config.version) {
            return Some("a newer cluster configuration is on its way".to_owned());
        }
        let Some(member) = config.member(METADATA_PARTITION, node) else {
            // A broker without replicas has no other sign that the configuration from its flags is outdated.
            let is_isolated = config.partitions_of(node).next().is_none()
                && !config.brokers.keys().any(|other| cluster.is_linked(*other));
            return is_isolated.then(|| "no other broker is connected".to_owned());
        };
        if member.state == MemberState::Leaving {
            return None;
        }
        let raft = self.control.group().and_then(|group| group.replica().borrow().clone());
        let Some(raft) = raft.filter(|raft| votes(raft, node)) else {
            return Some("the replica of the metadata group does not vote yet".to_owned());
        };
        // Reaching the leader once is enough, because partitions serve without a coordinator.
        let has_joined = &self.registry.has_joined_metadata_group;
        if cluster.view.leader(METADATA_PARTITION).is_some() && raft.has_followed_or_leads() {
            has_joined.store(true, Ordering::Relaxed);
        }
        let reason = "the replica of the metadata group has not reached a leader yet";
        (!has_joined.load(Ordering::Relaxed)).then(|| reason.to_owned())
    }

    fn replica_obstacle(
        &self,
        member: &ReplicaHandle,
        topology: &Topology,
        config: &ClusterConfig,
        node: u32,
    ) -> Option<String> {
        if config.member(member.id, node)?.state == MemberState::Leaving {
            return None;
        }
        let Some(raft) = member.raft() else { return Some("the replica is starting".to_owned()) };
        let position = member.status.read().last_position;
        let leader = topology.leader(member.id);
        if !leader.is_some_and(|it| member.catch_up.lock().check(position, it.last_position)) {
            return Some("the replica is catching up with its leader".to_owned());
        }
        if !votes(&raft, node) {
            return Some("the replica is catching up, and does not vote yet".to_owned());
        }
        self.data_obstacle(member.id)
    }

    /// The data that this broker's replica has yet to copy from a connected one, as a message.
    pub(super) fn data_obstacle(&self, partition: PartitionId) -> Option<String> {
        let cluster = self.cluster.as_ref()?;
        if partition == METADATA_PARTITION || cluster.config()?.members(partition).len() < 2 {
            return None;
        }
        let member = self.registry.get(partition);
        let Some(feeds) = member.and_then(|member| member.feeds.get().cloned()) else {
            return Some("the replica is starting".to_owned());
        };
        let feeds = feeds?;
        let connected = |mut nodes: Vec<u32>| {
            nodes.retain(|node| cluster.is_linked(*node));
            (!nodes.is_empty()).then_some(nodes)
        };
        let history = self.view.as_ref().map(|it| it.completeness(partition, feeds.log_start()));
        let history = match history {
            None | Some(Completeness::Complete) => None,
            Some(Completeness::Closed(reason)) => Some(format!("its view is not open: {reason}")),
            Some(Completeness::Incomplete(missing)) => connected(missing.sources).map(|nodes| {
                let remedy = if missing.needs_space { ", and needs more disk space" } else { "" };
                format!("the replica is fetching history from the brokers {nodes:?}{remedy}")
            }),
        };
        history.or_else(|| match feeds.backlog() {
            BacklogState::Complete => None,
            BacklogState::Fetching => {
                Some("the replica is fetching the log that exporters have not sent".to_owned())
            }
            BacklogState::Unreachable(nodes) => connected(nodes).map(|nodes| {
                format!("the replica waits for unexported log from the brokers {nodes:?}")
            }),
            BacklogState::Failed(reason) => {
                Some(format!("the replica cannot store the unexported log: {reason}"))
            }
        })
    }
}

fn votes(raft: &RaftReplication, node: u32) -> bool {
    raft.may_vote() && raft.look().voters.contains(&u64::from(node))
}
