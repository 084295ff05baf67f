//! Commands that make a consistent cut across partitions.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use skep_broker_api::{BackupError, BackupId, Lineage, Protection};
use skep_documents::{Documents, Snapshot};
use skep_engine::Response;
use skep_engine::checkpoint_order::is_after;
use skep_protocol::{
    CheckpointIntent, CheckpointRecord, Command, FeatureLevel, NO_KEY, PartitionId, Payload,
    ScaleIntent, ScaleRecord,
};

use crate::coordinator::driver::DriverSettings;
use crate::ids::next_checkpoint;
use crate::limits;
use crate::owner::ClusterFacts;

/// A consistent cut: a marker checkpoint that every partition has committed.
#[derive(Clone, Debug)]
pub(crate) struct Cut {
    pub(crate) checkpoint: u64,
    /// Its position in each partition, from partition 1.
    pub(crate) positions: Vec<u64>,
    /// The documents, as they were listed after the last partition had confirmed it.
    pub(crate) documents: Arc<Snapshot>,
    /// Set once they are archived: the base, and the last change set since then.
    pub(crate) document_changes: Option<(BackupId, Option<String>)>,
    /// When they were listed, in epoch milliseconds. The cut contains nothing later.
    pub(crate) at_ms: i64,
    pub(crate) lineage: Lineage,
    pub(crate) protection: Protection,
    pub(crate) level: FeatureLevel,
}

/// The CHECKPOINT CREATE command.
pub(crate) fn create_command(checkpoint_id: u64) -> Command {
    let value = CheckpointRecord { checkpoint_id, ..CheckpointRecord::default() };
    Command::new(NO_KEY, Payload::Checkpoint(CheckpointIntent::Create, value))
}

fn unavailable<T>(reason: String) -> Result<T, BackupError> {
    Err(BackupError::Unavailable { reason })
}

impl DriverSettings {
    /// Requests a checkpoint. Returns whether it is new, and the partition's last checkpoint.
    pub(crate) async fn create_checkpoint(
        &self,
        partition: PartitionId,
        id: u64,
    ) -> Result<(bool, CheckpointRecord), BackupError> {
        match (self.submit)(partition, create_command(id)).await {
            Ok(Response::Accepted { payload, .. }) => match *payload {
                Payload::Checkpoint(intent, it) => Ok((intent == CheckpointIntent::Created, it)),
                other => unavailable(format!(
                    "unexpected response from partition {partition}: {other:?}"
                )),
            },
            Ok(other) => {
                unavailable(format!("unexpected response from partition {partition}: {other:?}"))
            }
            Err(error) => {
                unavailable(format!("partition {partition} did not create the checkpoint: {error}"))
            }
        }
    }

    /// The cluster's last checkpoint id. Partition 1 creates each one first, and ignores id 0.
    pub(crate) async fn last_checkpoint(&self) -> Result<u64, BackupError> {
        Ok(self.create_checkpoint(1, 0).await?.1.checkpoint_id)
    }

    /// Creates the marker that follows checkpoint `last` on all partitions. Fails with a conflict if another checkpoint
    /// interferes.
    pub(crate) async fn cut(&self, cluster: &ClusterFacts, last: u64) -> Result<Cut, BackupError> {
        // A cut outlasts an outage of the store.
        if let Err(error @ BackupError::Unavailable { .. }) = self.check_stores() {
            return Err(error);
        }
        let checkpoint = next_checkpoint(last, true);
        let position = async |partition: PartitionId| {
            let (is_new, found) = self.create_checkpoint(partition, checkpoint).await?;
            // Another partition may have it already, from a command that carried it.
            if found.checkpoint_id == checkpoint && (is_new || partition != 1) {
                return Ok(found.checkpoint_position);
            }
            if partition != 1 && is_after(found.checkpoint_id, self.last_checkpoint().await?) {
                // Partition 1 lost that checkpoint in a forced reconfiguration, so move it past the other partition.
                self.create_checkpoint(1, next_checkpoint(found.checkpoint_id, true)).await?;
            }
            let reason = format!("checkpoint {} has superseded the cut", found.checkpoint_id);
            Err(BackupError::Conflict { reason })
        };
        let mut positions = vec![position(1).await?];
        positions.extend(try_join_all((2..=cluster.partition_count).map(&position)).await?);
        let documents = self.documents.as_ref().map(Documents::snapshot).transpose();
        let documents = documents
            .or_else(|error| unavailable(format!("cannot list the documents: {error}")))?;
        let (documents, at_ms) = (Arc::new(documents.unwrap_or_default()), self.clock.now_ms());
        self.check_partitions(cluster).await?;
        // Both may have risen since `cluster` was read.
        let ClusterFacts { protection, level, .. } =
            self.cluster.facts().unwrap_or_else(|| cluster.clone());
        Ok(Cut {
            checkpoint,
            positions,
            documents,
            document_changes: None,
            at_ms,
            lineage: cluster.owner.lineage,
            protection,
            level,
        })
    }

    /// Retries [`Self::cut`] until a timeout, to outlast leader changes.
    pub(crate) async fn cut_with_retries(
        &self,
        cluster: &ClusterFacts,
    ) -> Result<Cut, BackupError> {
        let started_us = self.clock.monotonic_us();
        loop {
            let cut = async { self.cut(cluster, self.last_checkpoint().await?).await }.await;
            let waited_us = self.clock.monotonic_us().saturating_sub(started_us);
            if cut.is_ok() || waited_us > limits::BACKUP_SILENCE_US_MAX {
                return cut;
            }
            tokio::time::sleep(Duration::from_millis(limits::BACKUP_REMOTE_POLL_MS)).await;
        }
    }

    /// Fails while partitions are being added. Partition 1 learns of new partitions first, and distributes to them
    /// before they are in use. A cut at that time would contain the sending side of those commands, but not the
    /// receivers.
    pub(crate) async fn check_partitions(&self, cluster: &ClusterFacts) -> Result<(), BackupError> {
        let status = Payload::Scale(ScaleIntent::Status, ScaleRecord::default());
        let payload = match (self.submit)(1, Command::new(NO_KEY, status)).await {
            Ok(Response::Accepted { payload, .. }) => *payload,
            Ok(other) => {
                return unavailable(format!("unexpected response from partition 1: {other:?}"));
            }
            Err(error) => {
                let reason = format!("cannot get the partition count from partition 1: {error}");
                return unavailable(reason);
            }
        };
        match payload {
            Payload::Scale(_, record)
                if record.desired_partition_count == cluster.partition_count =>
            {
                Ok(())
            }
            Payload::Scale(_, record) => Err(BackupError::Conflict {
                reason: format!(
                    "the cluster is scaling from {} to {} partitions; take the backup when \
                     scaling has completed (`skep cluster changes`)",
                    cluster.partition_count, record.desired_partition_count
                ),
            }),
            other => unavailable(format!("unexpected response from partition 1: {other:?}")),
        }
    }
}
