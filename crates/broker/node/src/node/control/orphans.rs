//! Deletes orphaned replicas: those that were removed while this broker was down, or whose removal a crash interrupted.
//! They never start, so reconciliation does not see them. Only the view may be left, as after a removal by 0.1.1.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use skep_broker_api::{ClusterConfig, METADATA_PARTITION, ManageRequest, ManageResult};
use skep_cluster::HostError;
use skep_env::blocking;
use skep_protocol::PartitionId;
use skep_view::View;

use super::deletion::failed;
use super::{COORDINATOR_TIMEOUT, RETRY_PAUSE};
use crate::node::NodeState;
use crate::rpc::{NodeRequest, call};

/// The stored replicas that have not run yet, and whether each has more than a view.
type Stopped = BTreeMap<PartitionId, bool>;

/// Runs after a start, until every stored replica is running or deleted.
pub(super) async fn run(inner: Weak<NodeState>, node: u32) {
    let mut has_warned = false;
    let mut warn = |error: HostError| {
        if !std::mem::replace(&mut has_warned, true) {
            tracing::warn!(%error, "the deletion of orphaned replicas is retried");
        }
    };
    let mut stopped = loop {
        let Some(state) = inner.upgrade() else { return };
        match state.stored_replicas().await {
            Ok(stored) => break stored,
            Err(error) => warn(error),
        }
        drop(state);
        tokio::time::sleep(RETRY_PAUSE).await;
    };
    loop {
        let has_suspect = |config: Arc<ClusterConfig>| {
            stopped.keys().any(|id| config.member(*id, node).is_none())
        };
        let version =
            match inner.upgrade().and_then(|it| it.own_config(node)).is_some_and(has_suspect) {
                true => coordinator_version(&inner, node).await,
                false => None,
            };
        let Some(state) = inner.upgrade() else { return };
        match state.delete_orphans(&mut stopped, node, version).await {
            Ok(()) if stopped.is_empty() => return,
            Ok(()) => {}
            Err(error) => warn(error),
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
    /// Resumes interrupted removals, and lists the other replicas.
    async fn stored_replicas(&self) -> Result<Stopped, HostError> {
        let _exclusive = self.control.replica_changes.lock().await;
        let parts = self.parts().map_err(failed)?;
        blocking(|| parts.data.resume_removals()).map_err(failed)?;
        let views = blocking(|| self.view.as_ref().map_or(Ok(Vec::new()), View::stored_partitions));
        let mut stored: Stopped =
            views.map_err(failed)?.into_iter().map(|id| (id, false)).collect();
        stored.extend(
            blocking(|| parts.data.stored_replicas())
                .map_err(failed)?
                .into_iter()
                .map(|id| (id, true)),
        );
        Ok(stored)
    }

    /// Takes the replicas out of `stopped` that are running by now, or that it deletes.
    async fn delete_orphans(
        &self,
        stopped: &mut Stopped,
        node: u32,
        coordinator_version: Option<u64>,
    ) -> Result<(), HostError> {
        let _exclusive = self.control.replica_changes.lock().await;
        stopped.retain(|id, _| match *id {
            METADATA_PARTITION => self.control.group().is_none(),
            id => self.registry.get(id).is_none(),
        });
        if let Some(config) = self.own_config(node)
            && coordinator_version.is_some_and(|version| version <= config.version)
        {
            for (partition, has_data) in
                stopped.extract_if(.., |id, _| config.member(*id, node).is_none())
            {
                tracing::info!(partition, version = config.version, "deleting an orphaned replica");
                self.delete_remains(partition, &config, has_data)?;
            }
        }
        self.finish_deletions()
    }

    /// The configuration, if this broker's data is certainly from that cluster. Version 1 may come from flags, and
    /// incarnation 0 is shared by all clusters of early releases.
    fn own_config(&self, node: u32) -> Option<Arc<ClusterConfig>> {
        self.config().filter(|config| {
            config.version > 1
                && self.local.stored().is_active(node)
                && (self.local.id() != Some(0) || config.brokers.contains_key(&node))
        })
    }
}
