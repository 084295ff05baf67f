//! The topology of the restored cluster, and its compatibility with the backup.

use std::collections::BTreeSet;

use skep_broker_api::{BackupError, CLUSTER_ID_DEFAULT, ClusterConfig, RESTORED_CONFIG_VERSION};
use skep_protocol::PartitionId;

use crate::format::Manifest;
use crate::restore::RestoreSettings;

/// The topology of the restored cluster.
pub(super) enum Shape {
    /// A standalone broker.
    Standalone,
    /// A cluster, with the configuration that it starts with.
    Cluster(Box<ClusterConfig>),
}

impl Shape {
    /// The members of a partition.
    pub(super) fn members(&self, node_id: u32, partition: PartitionId) -> BTreeSet<u64> {
        match self {
            Self::Standalone => BTreeSet::from([u64::from(node_id)]),
            Self::Cluster(config) => {
                config.members(partition).iter().map(|member| u64::from(member.node)).collect()
            }
        }
    }

    pub(super) fn replication_factor(&self) -> u32 {
        match self {
            Self::Standalone => 1,
            Self::Cluster(config) => config.replication_factor,
        }
    }
}

/// The requested topology, if the backup is compatible with it.
pub(super) fn shape_of(
    manifest: &Manifest,
    settings: &RestoreSettings,
) -> Result<Shape, BackupError> {
    let refuse = |reason: String| Err(BackupError::Target { reason });
    let partitions = settings.partitions.unwrap_or(manifest.partition_count);
    if partitions != manifest.partition_count {
        return refuse(format!(
            "backup {} has {} partitions, but {partitions} were requested; keys encode their \
             partition, so a restore cannot change the partition count: use {}",
            manifest.backup_id, manifest.partition_count, manifest.partition_count
        ));
    }
    let other = settings.cluster_id.as_ref().filter(|it| **it != manifest.cluster_id);
    if let Some(cluster_id) = other.filter(|_| !settings.rename_cluster) {
        return refuse(format!(
            "backup {} belongs to cluster '{}', but '{cluster_id}' was requested; pass \
             --rename-cluster to restore it under another cluster id",
            manifest.backup_id, manifest.cluster_id
        ));
    }
    let replication_factor = settings.replication_factor;
    if settings.brokers.is_empty() {
        return standalone(manifest, settings);
    }
    if !settings.brokers.contains_key(&settings.node_id) {
        return refuse(format!(
            "node {} is not one of the brokers; add it to --peers, or correct --node-id",
            settings.node_id
        ));
    }
    let config = ClusterConfig::initial(
        settings.cluster_id.as_ref().unwrap_or(&manifest.cluster_id),
        &settings.brokers,
        partitions,
        replication_factor.unwrap_or(manifest.replication_factor),
    );
    let config = config.map_err(|refusal| BackupError::Target { reason: refusal.reason })?;
    let (version, message_partitions) = (RESTORED_CONFIG_VERSION, manifest.message_partitions);
    Ok(Shape::Cluster(Box::new(ClusterConfig { version, message_partitions, ..config })))
}

fn standalone(manifest: &Manifest, settings: &RestoreSettings) -> Result<Shape, BackupError> {
    let refuse = |reason: String| Err(BackupError::Target { reason });
    let name = settings.cluster_id.as_ref().unwrap_or(&manifest.cluster_id);
    if name != CLUSTER_ID_DEFAULT && !settings.rename_cluster {
        return refuse(format!(
            "a standalone broker has the cluster id '{CLUSTER_ID_DEFAULT}', not '{name}'; pass \
             --rename-cluster, or keep the id in a one-broker cluster (--peers 0=host:port)"
        ));
    }
    if let Some(factor) = settings.replication_factor.filter(|factor| *factor != 1) {
        return refuse(format!(
            "a standalone broker cannot have a replication factor of {factor}; list the brokers \
             with --peers"
        ));
    }
    if manifest.message_partitions != manifest.partition_count {
        return refuse(format!(
            "the cluster of backup {} was scaled to more partitions, which a standalone broker \
             does not support; restore it as a one-broker cluster (--peers 0=host:port)",
            manifest.backup_id
        ));
    }
    Ok(Shape::Standalone)
}
