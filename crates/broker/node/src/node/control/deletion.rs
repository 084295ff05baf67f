//! Deletes the data and the view of removed replicas, and retries the steps that fail.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_broker_api::{ClusterConfig, METADATA_PARTITION};
use skep_cluster::HostError;
use skep_protocol::PartitionId;

use crate::node::{NodeState, history};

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
        let has_view = partition != METADATA_PARTITION;
        let deletion =
            Deletion { removed_by: has_view.then(|| config.clone()), has_data: true, has_view };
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
        let keep =
            |config: &Arc<ClusterConfig>| history::keep_given_up(view, config, partition, node);
        let kept = deletion.removed_by.as_ref().map_or(Ok(()), keep);
        if kept.is_ok() {
            deletion.removed_by = None;
        }
        if deletion.has_data {
            replicas.parts.data.forget(partition).map_err(failed)?;
            deletion.has_data = false;
        }
        kept.map_err(failed)?;
        if let Some(view) = view.filter(|_| deletion.has_view) {
            view.remove(|it| it == partition).map_err(failed)?;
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
        let deleted = replicas.as_ref().map_or(Ok(()), |it| it.parts.data.delete_forgotten());
        result.and(deleted.map_err(failed))
    }
}
