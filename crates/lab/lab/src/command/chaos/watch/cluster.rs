//! The cluster in the live view: leaders, partition progress and active faults.

use std::collections::BTreeMap;
use std::path::Path;

use skep_rest_model::management::Replica;

use crate::cluster::faults::{ClusterFault, Faults};
use crate::cluster::health;
use crate::cluster::layout::NodeKind;
use crate::cluster::state::{ClusterState, NodeState};
use crate::cluster::{admin, state};

/// A snapshot of the cluster.
#[derive(Debug, Default)]
pub(super) struct ClusterView {
    /// Name, state and roles of each node.
    pub(super) nodes: Vec<[String; 3]>,
    /// Records of each partition: the position of its leader, or of the most advanced replica.
    pub(super) records: BTreeMap<u64, u64>,
    pub(super) faults: Vec<ClusterFault>,
}

impl ClusterView {
    /// Queries the nodes of a local cluster; `None` if the folder has none.
    pub(super) fn poll(folder: &Path) -> Option<Self> {
        let cluster: ClusterState = admin::existing(&admin::full_path(folder).ok()?).ok()?;
        let topology = health::any_topology(&cluster).unwrap_or_default();
        let faults = Faults::Local(folder.to_owned()).list().unwrap_or_default();
        let mut view = Self { faults, ..Self::default() };
        for node in &cluster.nodes {
            let state = node.state();
            let roles = match node.kind {
                NodeKind::Broker => topology.roles_of(u64::from(node.id)),
                _ => String::new(),
            };
            view.nodes.push([node.name.clone(), state.text().to_owned(), roles]);
            if node.kind == NodeKind::Broker && state == NodeState::Running {
                view.add_records(node);
            }
        }
        Some(view)
    }

    fn add_records(&mut self, node: &state::Node) {
        let replicas: BTreeMap<String, Replica> =
            health::get(node.addresses.management, "/actuator/partitions").unwrap_or_default();
        for (partition, replica) in replicas {
            let position = u64::try_from(replica.processed_position).ok();
            if let (Ok(partition), Some(position)) = (partition.parse(), position) {
                let furthest = self.records.entry(partition).or_default();
                *furthest = position.max(*furthest);
            }
        }
    }
}
