//! Restores a data folder from a backup, before the node's first start.
//!
//! All checksums are verified before anything is written. The folder is marked as a data folder only at the end, so an
//! interrupted restore cannot be started. The log is replayed onto the snapshot exactly up to CHECKPOINT CREATED, and
//! the result is stored as one checkpoint, from which a new Raft group starts. Every replica of a partition is restored
//! from the same part, so all of them are equal.

mod documents;
mod online;
mod retained_log;
mod shape;
mod stores;
mod target;
mod verify;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use skep_broker_api::{BackupError, BackupId, BackupStore, Environment, SharedSettings};
use skep_cluster::BackupRef;
use skep_data_folder::OpenState;
use skep_protocol::{FeatureLevel, PartitionId, fnv};
use skep_storage::{FolderLevel, UnfinishedDataDir};
use skep_view::RestoredHistory;

use crate::archive::{Archive, is_broken};
use crate::format::{Manifest, latest_start_ms, read_manifest, verify_file};
use crate::restore::shape::{Shape, shape_of};
use crate::restore::target::Target;

pub use documents::DocumentTarget;
pub(crate) use documents::in_data_folder;
pub use online::{OnlineRestore, RestoreTarget, restore_documents, select_source, stage};
pub use verify::verify;

/// The source and the target of a restore.
#[derive(Clone, Debug)]
pub struct RestoreSettings {
    /// The backup.
    pub backup_id: BackupId,
    /// The data folder: missing or empty.
    pub data_dir: PathBuf,
    /// The id of the broker that will use the folder.
    pub node_id: u32,
    /// All brokers of the new cluster with their addresses (`host:port`), as in its `--peers`; empty for a standalone
    /// broker.
    pub brokers: BTreeMap<u32, String>,
    /// The replication factor of the new cluster; by default that of the backup.
    pub replication_factor: Option<u32>,
    /// If set, a backup with another partition count is refused.
    pub partitions: Option<u32>,
    /// The id of the new cluster; by default that of the backup.
    pub cluster_id: Option<String>,
    /// Allows a cluster id that differs from the backup's.
    pub rename_cluster: bool,
    /// Size of a segment of the journal, in bytes.
    pub journal_segment_bytes: u64,
    /// Replaces the state stores, in tests and in the simulation.
    pub state: Option<OpenState>,
    /// Leaves out the history: the view is rebuilt from the state, without the ended instances.
    pub without_history: bool,
    /// Where the documents go.
    pub documents: DocumentTarget,
}

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// The backup.
    pub manifest: Manifest,
    /// The replication factor of the new cluster.
    pub replication_factor: u32,
    /// The partitions that the node has, and the position of each.
    pub partitions: BTreeMap<PartitionId, u64>,
    /// Those of them that have a history.
    pub histories: BTreeMap<PartitionId, RestoredHistory>,
    /// The number of documents.
    pub documents: u64,
}

/// Creates a data folder from a backup.
///
/// # Errors
/// When the backup is missing, incomplete, damaged or incompatible with the requested cluster, or the folder is not
/// empty or cannot be written. The folder is then left as it was.
pub async fn restore(
    store: &dyn BackupStore,
    settings: &RestoreSettings,
    env: &Environment,
) -> Result<Restored, BackupError> {
    restore_manifest(store, read_manifest(store, settings.backup_id)?, settings, env).await
}

/// Like [`restore`], for a manifest that was read before, such as a restore point's. `settings.backup_id` is not used.
///
/// # Errors
/// Those of [`restore`].
pub async fn restore_manifest(
    store: &dyn BackupStore,
    manifest: Manifest,
    settings: &RestoreSettings,
    env: &Environment,
) -> Result<Restored, BackupError> {
    let shape = shape_of(&manifest, settings)?;
    fill_folder(store, manifest, shape, settings, None, env).await
}

async fn fill_folder(
    store: &dyn BackupStore,
    manifest: Manifest,
    shape: Shape,
    settings: &RestoreSettings,
    online: Option<&OnlineRestore<'_>>,
    env: &Environment,
) -> Result<Restored, BackupError> {
    let archive = documents::plan(store, &manifest, settings)?;
    verify_files(store, &manifest, settings.without_history)?;
    let latest_start_ms = latest_start_ms(store).map_err(|error| BackupError::store(&error))?;
    let mut backup = backup_ref(&manifest, latest_start_ms);
    if let Some(online) = online {
        backup.fingerprint = online.restore.token;
        backup.started_ms = backup.started_ms.max(online.replaced_ms);
    }
    let on_partition = online.map(|it| it.on_partition);
    let holder = format!("a restore, process {}", std::process::id());
    let folder = UnfinishedDataDir::begin(&*env.disk, &settings.data_dir, &holder)
        .map_err(BackupError::target)?;
    let replication_factor = shape.replication_factor();
    let target = Target { store, settings, env, manifest, backup, shape, on_partition };
    let filled = target.fill(&folder).await.and_then(|(partitions, histories)| {
        let import = |it: &documents::Plan| it.import(store, &target.manifest, false);
        let documents = archive.as_ref().map_or(Ok(0), import)?;
        // An online restore keeps the cluster's record, and release 0.1.4 cannot read one.
        let stores = if online.is_none() && target.manifest.restored_level() >= FeatureLevel::V5 {
            stores::identify(store, archive.as_ref().map(|it| &it.target), env)?
        } else {
            SharedSettings::default()
        };
        target.write_identity(folder.path(), stores).map_err(BackupError::target)?;
        Ok((histories, partitions, documents))
    });
    match filled {
        Ok((histories, partitions, documents)) => {
            let level = FolderLevel::Level(target.manifest.restored_level().number());
            folder.finish(&*env.disk, level).map_err(BackupError::target)?;
            Ok(Restored {
                manifest: target.manifest,
                replication_factor,
                partitions,
                histories,
                documents,
            })
        }
        Err(error) => {
            folder.abandon(&*env.disk);
            Err(error)
        }
    }
}

/// Compares the state, the log and the history of a backup with their checksums.
///
/// # Errors
/// When a file is missing or damaged, or the store fails.
pub fn verify_files(
    store: &dyn BackupStore,
    manifest: &Manifest,
    without_history: bool,
) -> Result<(), BackupError> {
    for part in &manifest.partitions {
        let history = part.history.iter().filter(|_| !without_history);
        for file in part.snapshot.iter().chain([&part.log]).chain(history) {
            verify_file(store, manifest.full_backup_id(), file)?;
        }
        if part.increment.is_some() {
            let verified =
                Archive::of(store, &manifest.owner()).and_then(|it| it.verify_segments(part));
            verified.map_err(|error| archive_error(manifest.backup_id, &error))?;
        }
    }
    Ok(())
}

/// The error of a read from the log archive.
pub(crate) fn archive_error(id: BackupId, error: &io::Error) -> BackupError {
    if is_broken(error) {
        BackupError::Unusable { id, reason: error.to_string() }
    } else {
        BackupError::store(error)
    }
}

/// A hash of a backup's cut.
fn fingerprint(manifest: &Manifest) -> u64 {
    let cuts = manifest.partitions.iter().map(|part| part.checkpoint_position);
    cuts.chain([manifest.created_at_ms.cast_unsigned()])
        .fold(fnv::EMPTY, |hash, number| fnv::add(hash, &number.to_le_bytes()))
}

/// The reference to the backup, which must be equal on all brokers of the restored cluster.
fn backup_ref(manifest: &Manifest, latest_start_ms: i64) -> BackupRef {
    let fingerprint = fingerprint(manifest);
    let started_ms = manifest.lineage.unwrap_or_default().started_ms.max(latest_start_ms);
    BackupRef { id: manifest.backup_id, fingerprint, at_ms: manifest.completed_at_ms, started_ms }
}
