//! A backup of stopped data folders.
//!
//! Each partition is taken from the replica with the most up-to-date log among at least half, as an election would choose it.
//! That log has every committed entry. Commands leave a partition only after their commit, so the ends of these logs are a
//! consistent cut. The folders are locked and copied, and only the copies are opened: opening may repair or migrate them.

mod folder;
mod replica;

use std::io;
use std::path::PathBuf;

use skep_broker_api::{BackupError, BackupId, BackupStore, Environment, MANIFEST};
use skep_documents::{Documents, Hold};
use skep_engine::checkpoint_order::rank;
use skep_protocol::PartitionId;

use crate::format::{BackupRequest, FORMAT_OF_LEVEL_3, Manifest, format_of, write_documents};
use crate::ids::{next_checkpoint, taken};
use crate::limits;
use crate::stopped::folder::Folders;
use crate::stopped::replica::Replica;

/// What is backed up.
#[derive(Clone, Debug)]
pub struct StoppedSettings {
    /// The backup's id; by default the time in epoch milliseconds.
    pub backup_id: Option<BackupId>,
    /// The folder of a standalone broker, or those of a cluster with at least half of each partition's replicas.
    pub data_dirs: Vec<PathBuf>,
    /// An empty folder for copies of them, which the caller removes.
    pub scratch: PathBuf,
    /// The document store, if it is not in the data folder.
    pub documents: Option<Documents>,
    /// Leaves out the history, for example because it is damaged.
    pub without_history: bool,
}

/// A completed backup of stopped folders.
#[derive(Clone, Debug)]
pub struct StoppedBackup {
    /// The backup.
    pub manifest: Manifest,
    /// The partitions whose history is missing or has gaps.
    pub lacking_history: Vec<PartitionId>,
    /// It is of a cluster, and no document store was given.
    pub lacks_documents: bool,
}

/// Backs up stopped data folders.
///
/// # Errors
/// When a folder is in use or damaged, the folders are too few or of different clusters, the id is taken, or the store fails.
pub fn back_up_stopped(
    store: &dyn BackupStore,
    settings: &StoppedSettings,
    env: &Environment,
) -> Result<StoppedBackup, BackupError> {
    let folders = Folders::open(settings, env)?;
    let replicas =
        (1..=folders.cluster.partition_count).map(|it| Replica::choose(&folders, it, settings));
    let replicas = replicas.collect::<Result<Vec<_>, _>>()?;
    let last = replicas.iter().map(|it| it.last_checkpoint).max_by_key(|it| rank(*it));
    let checkpoint = next_checkpoint(last.unwrap_or(0), true);
    let (clock, owner) = (env.clock.clock(), &folders.cluster.owner);
    let mut request = BackupRequest {
        skep_version: env!("CARGO_PKG_VERSION").to_owned(),
        created_at_ms: clock.now_ms(),
        // It is never renewed: the backup is listed as incomplete until it is complete.
        alive_until_ms: clock.now_ms().saturating_add(limits::BACKUP_DRIVER_LEASE_MS),
        partition_count: folders.cluster.partition_count,
        cluster_id: Some(owner.cluster_id.clone()),
        lineage: Some(owner.lineage),
        checkpoint_id: Some(checkpoint),
        ..BackupRequest::default()
    };
    let id = claim(store, &request, settings.backup_id)?;
    let write = || -> io::Result<Manifest> {
        let parts = replicas
            .iter()
            .map(|it| it.write(store, &folders.cluster, id, checkpoint, request.created_at_ms));
        let partitions: Vec<_> = parts.collect::<io::Result<_>>()?;
        let documents = match settings.documents.as_ref().or(folders.documents.as_ref()) {
            // Nothing is deleted in a stopped cluster, so the hold is not placed.
            Some(it) => write_documents(store, id, &Hold::new(it.clone(), 0), &|| false)
                .map_err(io::Error::other)?,
            None => None,
        };
        let manifest = Manifest {
            format_version: format_of(&partitions, folders.cluster.level).max(FORMAT_OF_LEVEL_3),
            backup_id: id,
            cluster_id: owner.cluster_id.clone(),
            skep_version: request.skep_version.clone(),
            created_at_ms: request.created_at_ms,
            completed_at_ms: clock.now_ms(),
            partition_count: folders.cluster.partition_count,
            message_partitions: folders.cluster.message_partitions,
            replication_factor: folders.cluster.replication_factor,
            partitions,
            documents,
            lineage: Some(owner.lineage),
            base_backup_id: None,
            document_changes: None,
            is_base: false,
            is_offline: true,
            protection: folders.cluster.protection,
            checksum: String::new(),
        };
        manifest.assert_invariants().map_err(io::Error::other)?;
        if BackupRequest::read_intact(store, id)?.as_ref() != Some(&request) {
            return Err(io::Error::other("it was deleted while it was in progress"));
        }
        store.put(id, MANIFEST, &manifest.clone().encode()?)?;
        Ok(manifest)
    };
    match write() {
        Ok(manifest) => Ok(StoppedBackup {
            manifest,
            lacking_history: replicas
                .iter()
                .filter(|it| !it.has_whole_history())
                .map(|it| it.partition)
                .collect(),
            lacks_documents: settings.documents.is_none()
                && (folders.documents.is_none() || folders.has_peers()),
        }),
        Err(error) => {
            if BackupRequest::read_intact(store, id).is_ok_and(|it| it.as_ref() == Some(&request)) {
                request.failure_reason = Some(error.to_string());
                // The caller reports the cause either way.
                drop(request.write(store, id));
            }
            BackupRequest::remove_orphans(store, id);
            Err(BackupError::Unavailable { reason: format!("backup {id} failed: {error}") })
        }
    }
}

fn claim(
    store: &dyn BackupStore,
    request: &BackupRequest,
    wanted: Option<BackupId>,
) -> Result<BackupId, BackupError> {
    let first = wanted.unwrap_or(request.created_at_ms.unsigned_abs());
    let attempts = if wanted.is_some() { 1 } else { limits::BACKUP_CLAIMS_MAX };
    for id in (first..=u64::MAX).take(attempts) {
        if request.claim(store, id).map_err(|error| BackupError::store(&error))? {
            return Ok(id);
        }
    }
    Err(taken(first))
}
