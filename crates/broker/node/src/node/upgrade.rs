//! Raises the feature level when every node supports the next one (`docs/adr/0032-feature-levels.md`).

use std::collections::BTreeMap;
use std::sync::Weak;

use skep_broker_api::{NodeName, PartitionHealth, PartitionRole, UpgradeStatus};
use skep_cluster::{Cluster, ConnectedNode, ConnectionPurpose, Hello};
use skep_env::blocking;
use skep_protocol::FeatureLevel;

use crate::limits::FEATURE_LEVEL_POLL_INTERVAL;
use crate::node::NodeState;

impl NodeState {
    /// The feature level, the releases of the nodes, and what a rolling upgrade waits for.
    pub(super) fn upgrade_status(&self) -> UpgradeStatus {
        let alone = || {
            let node = ConnectedNode {
                address: self.layout.client_address.clone(),
                version: skep_env::build::full_version(),
                levels: self.features.levels(),
                is_healthy: true,
            };
            vec![(NodeName::Broker(self.layout.node_id.unwrap_or_default()), Some(node))]
        };
        let nodes = self.cluster.as_deref().map_or_else(alone, observe);
        skep_cluster::upgrade_status(self.features.effective(), &nodes)
    }

    /// On the coordinator or a standalone broker: raises the level as far as all nodes allow.
    pub(super) fn raise_level(&self) {
        while let Some(level) = self.next_level() {
            if let Err(error) = blocking(|| self.features.decide(level)) {
                tracing::warn!(%error, %level, "cannot store the feature level");
                return;
            }
            self.cluster.iter().for_each(|cluster| cluster.level_changed());
        }
    }

    fn next_level(&self) -> Option<FeatureLevel> {
        match self.features.current() {
            // The group's voters have no level either, or this node would have learned it: the cluster is new.
            None => Some(FeatureLevel::LATEST),
            Some(level) => level.next().filter(|_| self.upgrade_status().waiting_for.is_empty()),
        }
    }
}

/// The brokers of the configuration, and every other node that is connected.
fn observe(cluster: &Cluster) -> Vec<(NodeName, Option<ConnectedNode>)> {
    let (config, brokers) = (cluster.config(), cluster.view.brokers());
    let is_healthy = |node: u32| {
        let replicas = brokers.iter().filter(|it| it.node_id == node).flat_map(|it| &it.partitions);
        config.iter().flat_map(|config| config.partitions_of(node)).all(|(partition, _)| {
            cluster.view.leader(partition).is_some()
                && replicas.clone().any(|it| {
                    it.id == partition
                        && it.role != PartitionRole::Inactive
                        && it.health == PartitionHealth::Healthy
                })
        })
    };
    let observed = |hello: &Hello| {
        let node = ConnectedNode {
            address: hello.client_address.clone(),
            version: hello.version.clone(),
            levels: hello.levels,
            is_healthy: hello.name.broker().is_none_or(is_healthy),
        };
        (hello.name, Some(node))
    };
    let members = config.iter().flat_map(|config| config.brokers.keys());
    let mut nodes: BTreeMap<_, _> = members.map(|id| (NodeName::Broker(*id), None)).collect();
    nodes.extend(cluster.links().iter().map(|link| observed(&link.peer)));
    nodes.extend([observed(&cluster.hello(ConnectionPurpose::Link))]);
    nodes.into_iter().collect()
}

/// Runs on every broker of a cluster, until it has stored the latest level.
pub(super) async fn run(inner: Weak<NodeState>) {
    loop {
        let Some(node) = inner.upgrade() else { return };
        if node.control.group().is_some_and(|group| group.is_leading()) {
            node.raise_level();
        }
        let is_latest = node.features.current() == Some(FeatureLevel::LATEST);
        if blocking(|| node.features.store()).is_ok() && is_latest {
            return;
        }
        drop(node);
        tokio::time::sleep(FEATURE_LEVEL_POLL_INTERVAL).await;
    }
}
