//! Deletes the data and the view of removed replicas, and retries the steps that fail.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_broker_api::{ClusterConfig, METADATA_PARTITION};
use skep_cluster::HostError;
use skep_env::blocking;
use skep_protocol::PartitionId;
use skep_view::{View, ViewError};

use crate::node::NodeState;

/// The unfinished deletions.
pub(super) type Deletions = BTreeMap<PartitionId, Deletion>;

/// The steps that remain for one replica.
pub(super) struct Deletion {
    /// The configuration that removed it, until it is certain that its view need not be kept.
    removed_by: Option<Arc<ClusterConfig>>,
    has_data: bool,
    has_view: bool,
}

pub(super) fn failed(error: impl std::fmt::Display) -> HostError {
    HostError(format!("cannot delete a removed replica: {error}"))
}

impl NodeState {
    /// Deletes a replica that has stopped. After an error, [`Self::finish_deletions`] continues.
    pub(super) fn delete_replica(
        &self,
        partition: PartitionId,
        config: &Arc<ClusterConfig>,
    ) -> Result<(), HostError> {
        self.delete_remains(partition, config, true)
    }

    /// Like [`Self::delete_replica`]. Without `has_data`, only its view is left.
    pub(super) fn delete_remains(
        &self,
        partition: PartitionId,
        config: &Arc<ClusterConfig>,
        has_data: bool,
    ) -> Result<(), HostError> {
        let has_view = partition != METADATA_PARTITION;
        let deletion =
            Deletion { removed_by: has_view.then(|| config.clone()), has_data, has_view };
        self.control.deletions.lock().insert(partition, deletion);
        self.finish_deletion(partition)
    }

    /// Finishes a replica's deletion, if there is one. A new replica must not start before, or it would open the old data.
    pub(crate) fn finish_deletion(&self, partition: PartitionId) -> Result<(), HostError> {
        let mut deletions = self.control.deletions.lock();
        let Some(deletion) = deletions.get_mut(&partition) else { return Ok(()) };
        let replicas = self.replicas.lock();
        let Some(replicas) = replicas.as_ref() else { return Ok(()) };
        let (view, node) = (self.view.as_ref(), replicas.parts.config.node_id);
        let keep = |config: &Arc<ClusterConfig>| {
            keep_given_up(view, config, partition, node, deletion.has_data)
        };
        let kept = blocking(|| deletion.removed_by.as_ref().map_or(Ok(()), keep));
        if kept.is_ok() {
            deletion.removed_by = None;
        }
        if deletion.has_data {
            blocking(|| replicas.parts.data.forget(partition)).map_err(failed)?;
            deletion.has_data = false;
        }
        kept.map_err(failed)?;
        if let Some(view) = view.filter(|_| deletion.has_view) {
            blocking(|| view.remove(|it| it == partition)).map_err(failed)?;
        }
        deletions.remove(&partition);
        Ok(())
    }

    /// Retries all deletions that have failed.
    pub(super) fn finish_deletions(&self) -> Result<(), HostError> {
        let partitions: Vec<_> = self.control.deletions.lock().keys().copied().collect();
        let mut result = Ok(());
        for partition in partitions {
            result = result.and(self.finish_deletion(partition));
        }
        let replicas = self.replicas.lock();
        let deleted =
            replicas.as_ref().map_or(Ok(()), |it| blocking(|| it.parts.data.delete_forgotten()));
        result.and(deleted.map_err(failed))
    }
}

/// Keeps the view of a replica that was removed by force, because it may be the only copy of some history.
fn keep_given_up(
    view: Option<&View>,
    config: &ClusterConfig,
    partition: PartitionId,
    node: u32,
    has_data: bool,
) -> Result<(), ViewError> {
    let Some(given_up) = config.given_up_with(partition, node) else { return Ok(()) };
    if has_data {
        tracing::error!(
            partition,
            change = given_up.change_id,
            reason = given_up.reason,
            "this replica was removed by force; deleting its state and its log, with any unexported records"
        );
    }
    if let Some(path) = view.map_or(Ok(None), |it| it.keep_removed(partition))? {
        tracing::error!(
            partition,
            kept_at = %path.display(),
            "the view of a replica that was removed by force may be the only copy of some history, and is kept"
        );
    }
    Ok(())
}
