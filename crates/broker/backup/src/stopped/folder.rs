//! Locks, checks and copies the data folders of a stopped cluster.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use skep_broker_api::{
    BackupError, CLUSTER_FOLDER, ClusterConfig, Environment, Identity, StoredNodeIdentity,
    owning_folder, stored_config,
};
use skep_cluster::FENCE_NAME;
use skep_data_folder::{DataFolder, DataLocation, FolderConfig};
use skep_documents::{DOCUMENTS_FOLDER, Documents};
use skep_env::{Disk, OpenMode};
use skep_protocol::{FeatureLevel, PartitionId};
use skep_raft::limits::SNAPSHOT_PIECE_BYTES;
use skep_storage::{DataDir, DataDirError};

use crate::owner::{ClusterFacts, Owner};
use crate::restore::in_data_folder;
use crate::stopped::StoppedSettings;

/// The opened copy of a broker's folder.
pub(super) struct Folder {
    pub(super) node_id: u32,
    pub(super) data: DataFolder,
}

/// The folders of one cluster.
pub(super) struct Folders {
    pub(super) by_node: BTreeMap<u32, Folder>,
    pub(super) cluster: ClusterFacts,
    /// The document store in one of the folders.
    pub(super) documents: Option<Documents>,
    /// The newest configuration; none for a standalone broker.
    config: Option<ClusterConfig>,
    _locks: Vec<DataDir>,
}

fn failed(path: &Path, error: impl std::fmt::Display) -> BackupError {
    BackupError::target(format!("cannot back up {}: {error}", path.display()))
}

impl Folders {
    pub(super) fn open(settings: &StoppedSettings, env: &Environment) -> Result<Self, BackupError> {
        let (mut locks, mut nodes) = (Vec::new(), BTreeMap::new());
        for path in &settings.data_dirs {
            let node =
                StoredNodeIdentity::read(&*env.disk, path).map_err(|error| failed(path, error))?;
            let node = node.ok_or_else(|| {
                failed(path, "it is no data folder of a broker; check --data-dir")
            })?;
            if nodes.insert(node.node_id, (path, node.clone())).is_some() {
                return Err(failed(path, format!("broker {} is given twice", node.node_id)));
            }
            locks.push(lock(&*env.disk, path)?);
        }
        let (mut by_node, mut configs, mut first) = (BTreeMap::new(), Vec::new(), None);
        for (id, (path, node)) in &nodes {
            let copy = settings.scratch.join(format!("node-{id}"));
            copy_tree(&*env.disk, path, &copy).map_err(|error| {
                failed(path, format!("{error}; --scratch-dir needs room for a copy of it"))
            })?;
            configs.extend(
                stored_config(&*env.disk, &copy.join(CLUSTER_FOLDER))
                    .map_err(|it| failed(path, it))?,
            );
            let config = FolderConfig {
                partitions: node.partitions,
                ..FolderConfig::new(DataLocation::Folder(copy))
            };
            let identity = Identity { cluster_id: node.cluster_id.clone(), node_id: *id };
            let data =
                DataFolder::open(config, env, &identity).map_err(|error| failed(path, error))?;
            let incarnation = data.incarnation.current().ok_or_else(|| {
                failed(path, "its broker has not joined a cluster since it was created or restored")
            })?;
            let (other, known, current) =
                first.get_or_insert_with(|| (path, node, incarnation.clone()));
            if known.cluster_id != node.cluster_id || current.id != incarnation.id {
                let reason = format!(
                    "it belongs to another cluster or incarnation than {}",
                    other.display()
                );
                return Err(failed(path, reason));
            }
            by_node.insert(*id, Folder { node_id: *id, data });
        }
        let (path, node, incarnation) =
            first.ok_or_else(|| BackupError::target("no data folder is given"))?;
        let config = configs.into_iter().max_by_key(|it| it.version);
        if config.is_none() && nodes.len() > 1 {
            return Err(failed(path, "it belongs to a standalone broker; give only one folder"));
        }
        if config.as_ref().is_some_and(|it| it.pending.is_some()) {
            let reason =
                "the cluster was stopped during a change; start it, and let the change complete";
            return Err(failed(path, reason));
        }
        let cluster = ClusterFacts {
            mismatches: crate::owner::StoreMismatches::default(),
            writer_tokens: Vec::new(),
            owner: Owner { cluster_id: node.cluster_id.clone(), lineage: incarnation.lineage },
            follows_loss: incarnation.follows_loss(),
            // A broker that was down may have missed a rise.
            level: by_node
                .values()
                .map(|it| it.data.features.effective())
                .fold(FeatureLevel::V1, Ord::max),
            protection: by_node
                .values()
                .map(|it| it.data.protection.current())
                .max()
                .unwrap_or_default(),
            partition_count: config.as_ref().map_or(node.partitions, |it| it.partition_count),
            message_partitions: config.as_ref().map_or(node.partitions, |it| it.message_partitions),
            replication_factor: config.as_ref().map_or(1, |it| it.replication_factor),
        };
        // A cluster that has grown from a standalone broker may still use that one's store.
        let mut owners = nodes.values().map(|(path, _)| owning_folder(path));
        let documents =
            owners.find(|it| config.is_none() || env.disk.list(&it.join(DOCUMENTS_FOLDER)).is_ok());
        let documents = documents.as_deref().map(in_data_folder);
        Ok(Self { by_node, cluster, documents, config, _locks: locks })
    }

    /// Whether the cluster has several brokers, which cannot share the store in a data folder.
    pub(super) fn has_peers(&self) -> bool {
        self.config.as_ref().is_some_and(|it| it.brokers.len() > 1)
    }

    /// The brokers that have a replica of a partition.
    pub(super) fn members(&self, partition: PartitionId) -> Vec<u32> {
        match &self.config {
            Some(config) => config.members(partition).iter().map(|it| it.node).collect(),
            None => self.by_node.keys().copied().collect(),
        }
    }

    /// The number of replicas of a partition that is sure to intersect every quorum. All of them vote, because
    /// [`Folders::open`] refuses a cluster with a pending change.
    pub(super) fn replicas_needed(&self, partition: PartitionId) -> usize {
        self.members(partition).len().div_ceil(2)
    }
}

fn lock(disk: &dyn Disk, path: &Path) -> Result<DataDir, BackupError> {
    DataDir::open(disk, path, &format!("a backup, process {}", std::process::id())).map_err(|error| match error {
        DataDirError::InUse { holder, .. } => BackupError::Conflict {
            reason: format!(
                "the data folder {} is in use by {holder}; stop it, or back up the running broker with --management",
                path.display()
            ),
        },
        other => failed(path, other),
    })
}

/// Copies a data folder without its documents, and without its fence marker so that the copy can be opened.
fn copy_tree(disk: &dyn Disk, from: &Path, to: &Path) -> io::Result<()> {
    let names = disk.list(from)?;
    disk.create_dir(to)?;
    let mut piece = vec![0; SNAPSHOT_PIECE_BYTES];
    for name in names
        .iter()
        .filter(|it| ![DOCUMENTS_FOLDER, FENCE_NAME, "lost+found"].contains(&it.as_str()))
    {
        let (from, target) = (from.join(name), to.join(name));
        // The scratch folder may be inside the data folder.
        if to.starts_with(&from) {
            continue;
        }
        if disk.list(&from).is_ok() {
            copy_tree(disk, &from, &target)?;
            continue;
        }
        let (source, target) =
            (disk.open(&from, OpenMode::Read)?, disk.open(&target, OpenMode::CreateNew)?);
        let mut offset = 0;
        while let length @ 1.. = source.read_at(offset, &mut piece)? {
            target.write_at(offset, &piece[..length])?;
            offset += length as u64;
        }
    }
    Ok(())
}
