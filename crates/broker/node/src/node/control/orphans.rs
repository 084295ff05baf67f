//! Deletes orphaned replicas: those that were removed while this broker was down, or whose removal a crash interrupted.
//! They never start, so reconciliation does not see them.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use skep_broker_api::{ClusterConfig, METADATA_PARTITION, ManageRequest, ManageResult};
use skep_cluster::HostError;
use skep_protocol::PartitionId;

use super::deletion::failed;
use super::{COORDINATOR_TIMEOUT, RETRY_PAUSE};
use crate::node::NodeState;
use crate::rpc::{NodeRequest, call};

/// Runs after a start, until every stored replica is running or deleted.
pub(super) async fn run(inner: Weak<NodeState>, node: u32) {
    let (mut stopped, mut has_warned) = (None, false);
    loop {
        let suspects = |it: Arc<NodeState>| {
            let config = it.config().filter(|it| it.version > 1);
            let mut stopped = stopped.iter().flat_map(BTreeSet::iter);
            config.is_some_and(|config| stopped.any(|id| config.member(*id, node).is_none()))
        };
        let version = match inner.upgrade().is_some_and(suspects) {
            true => coordinator_version(&inner, node).await,
            false => None,
        };
        let Some(state) = inner.upgrade() else { return };
        match state.delete_orphans(&mut stopped, node, version).await {
            Ok(true) => return,
            Err(error) if !std::mem::replace(&mut has_warned, true) => {
                tracing::warn!(%error, "the deletion of orphaned replicas is retried");
            }
            Ok(false) | Err(_) => {}
        }
        drop(state);
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

/// The version of the coordinator's configuration. This broker's own proves no removal: if a write has failed, it may be
/// older than a replica.
async fn coordinator_version(inner: &Weak<NodeState>, node: u32) -> Option<u64> {
    let cluster = inner.upgrade()?.cluster.clone()?;
    let leader = cluster.view.leader(METADATA_PARTITION)?;
    if leader == node {
        return Some(cluster.config()?.version);
    }
    let request = NodeRequest::Manage(ManageRequest::Cluster);
    let response: ManageResult =
        call(&cluster, leader, &request, COORDINATOR_TIMEOUT).await.ok()?;
    response.ok()?["version"].as_u64()
}

impl NodeState {
    /// `stopped` are the stored replicas that have not run yet, once they are listed. Returns whether none is left.
    async fn delete_orphans(
        &self,
        stopped: &mut Option<BTreeSet<PartitionId>>,
        node: u32,
        coordinator_version: Option<u64>,
    ) -> Result<bool, HostError> {
        let _exclusive = self.control.replica_changes.lock().await;
        let stopped = match stopped {
            Some(stopped) => stopped,
            None => {
                let parts = self.parts().map_err(failed)?;
                parts.data.resume_removals().map_err(failed)?;
                stopped.insert(parts.data.stored_replicas().map_err(failed)?)
            }
        };
        stopped.retain(|id| match *id {
            METADATA_PARTITION => self.control.group().is_none(),
            id => self.registry.get(id).is_none(),
        });
        let is_current =
            |it: &ClusterConfig| coordinator_version.is_some_and(|version| version <= it.version);
        if let Some(config) = self.config().filter(|it| is_current(it) && self.belongs_to(it, node))
        {
            for partition in stopped.extract_if(.., |id| config.member(*id, node).is_none()) {
                tracing::info!(partition, version = config.version, "deleting an orphaned replica");
                self.delete_replica(partition, &config)?;
            }
        }
        self.finish_deletions()?;
        Ok(stopped.is_empty())
    }

    /// Whether this broker's data is certainly from that cluster. Incarnation 0 is shared by all clusters of early releases.
    fn belongs_to(&self, config: &ClusterConfig, node: u32) -> bool {
        self.local.stored().is_active(node)
            && (self.local.id() != Some(0) || config.brokers.contains_key(&node))
    }
}
