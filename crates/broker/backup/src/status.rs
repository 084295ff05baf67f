//! Derives the status of a backup from the files in the store.

use std::io;

use skep_broker_api::{
    BackupError, BackupId, BackupState, BackupStatus, BackupStore, Listing, MANIFEST, Part,
    PartStatus, REQUEST,
};
use skep_partition::PartFailure;
use skep_protocol::PartitionId;

use crate::format::{
    BackupRequest, FAILED_SUFFIX, FORMAT_OF_LEVEL_3, Manifest, PART_SUFFIX, part_folder,
};
use crate::ids::is_future;
use crate::limits;
use crate::owner::Owner;

/// A partition's completed part, from any node, or else the reason why it failed; `None` if the store has neither.
pub(crate) fn part_of(
    store: &dyn Listing,
    id: BackupId,
    partition: PartitionId,
) -> io::Result<Option<Result<Part, PartFailure>>> {
    let folder = part_folder(partition);
    let names = store.files(id, &folder)?;
    for name in names.iter().filter(|name| name.ends_with(PART_SUFFIX)) {
        let Some(bytes) = store.get(id, &format!("{folder}/{name}"))? else { continue };
        return Ok(Some(serde_json::from_slice(&bytes).map_err(PartFailure::new)));
    }
    for name in names.iter().filter(|name| name.ends_with(FAILED_SUFFIX)) {
        let Some(bytes) = store.get(id, &format!("{folder}/{name}"))? else { continue };
        let failure = serde_json::from_slice(&bytes);
        return Ok(Some(Err(failure.unwrap_or_else(PartFailure::new))));
    }
    Ok(None)
}

/// The reader of a status. Ownership and leases are evaluated from its point of view.
#[derive(Clone, Debug)]
pub(crate) struct Requester {
    /// Its cluster; `None` without a node, and until the cluster has formed.
    pub(crate) owner: Option<Owner>,
    /// None for a command that reads the store without a node.
    pub(crate) node_id: Option<u32>,
    pub(crate) incarnation: u64,
    /// The backup that it is coordinating.
    pub(crate) running: Option<BackupId>,
    pub(crate) now_ms: i64,
}

impl Requester {
    /// A command that reads the store without a node.
    pub(crate) fn offline(now_ms: i64) -> Self {
        Self { owner: None, node_id: None, incarnation: 0, running: None, now_ms }
    }
}

/// Adds the location of the store.
pub(crate) fn located(status: BackupStatus, store: &dyn BackupStore) -> BackupStatus {
    BackupStatus { backup_dir: store.location(), backup_url: store.url(), ..status }
}

/// The status of all backups, or of one.
pub(crate) fn read(
    store: &dyn BackupStore,
    only: Option<BackupId>,
    requester: &Requester,
) -> io::Result<Vec<BackupStatus>> {
    let listing = store.listing(only)?;
    let ids = listing.ids()?.into_iter().filter(|id| only.is_none_or(|only| only == *id));
    let status = |id| {
        let status = status_of(&*listing, id, requester)?;
        let is_own = requester
            .owner
            .as_ref()
            .map(|it| it.owns(status.cluster_id.as_deref(), status.lineage));
        Ok(located(BackupStatus { is_own, ..status }, store))
    };
    ids.map(status).collect()
}

pub(crate) fn list(
    store: &dyn BackupStore,
    requester: &Requester,
) -> Result<Vec<BackupStatus>, BackupError> {
    read(store, None, requester).map_err(|error| BackupError::store(&error))
}

pub(crate) fn get(
    store: &dyn BackupStore,
    id: BackupId,
    requester: &Requester,
) -> Result<BackupStatus, BackupError> {
    let mut found = read(store, Some(id), requester).map_err(|error| BackupError::store(&error))?;
    found.pop().ok_or(BackupError::NotFound { id })
}

fn status_of(store: &dyn Listing, id: BackupId, requester: &Requester) -> io::Result<BackupStatus> {
    if let Some(bytes) = store.get(id, MANIFEST)? {
        let request = || -> io::Result<BackupRequest> {
            let bytes = store.get(id, REQUEST)?;
            Ok(bytes.and_then(|it| serde_json::from_slice(&it).ok()).unwrap_or_default())
        };
        return Ok(match Manifest::decode(id, &bytes) {
            Ok(manifest) if manifest.format_version >= FORMAT_OF_LEVEL_3 => completed(manifest),
            Ok(manifest) => completed(Manifest { lineage: request()?.lineage, ..manifest }),
            Err(error) => {
                let BackupRequest { cluster_id, lineage, is_base, .. } = request()?;
                let status = bare(id, BackupState::Failed, &error.to_string());
                BackupStatus { cluster_id, lineage, is_base, ..status }
            }
        });
    }
    let Some(request) = store.get(id, REQUEST)? else {
        let reason =
            "the backup never started: its coordinating node stopped before it stored the request";
        return Ok(bare(id, BackupState::Incomplete, reason));
    };
    let request: BackupRequest = match serde_json::from_slice(&request) {
        Ok(request) => request,
        Err(error) => {
            return Ok(bare(
                id,
                BackupState::Failed,
                &format!("its {REQUEST} is damaged: {error}"),
            ));
        }
    };
    let is_own = requester
        .owner
        .as_ref()
        .is_some_and(|it| it.owns(request.cluster_id.as_deref(), request.lineage));
    let alive = if is_own && Some(request.node_id) == requester.node_id {
        request.incarnation == requester.incarnation && requester.running == Some(id)
    } else {
        // Distrust a lease that was renewed in the future, or it would outlast its coordinator by the clock's error.
        let renewed_ms = request.alive_until_ms.saturating_sub(limits::BACKUP_DRIVER_LEASE_MS);
        requester.now_ms <= request.alive_until_ms && !is_future(renewed_ms, requester.now_ms)
    };
    let (state, reason) = match (&request.failure_reason, alive) {
        (Some(reason), _) => (BackupState::Failed, Some(reason.clone())),
        (None, true) => (BackupState::InProgress, None),
        (None, false) => {
            let reason = format!(
                "the coordinating node {} has stopped or aborted the backup",
                request.node_id
            );
            (BackupState::Incomplete, Some(reason))
        }
    };
    let parts = (1..=request.partition_count).map(|partition| part_of(store, id, partition));
    let parts = parts.collect::<io::Result<Vec<_>>>()?;
    Ok(BackupStatus { failure_reason: reason, ..unfinished(id, &request, state, parts) })
}

/// The status of a backup without a manifest; `parts` starts at partition 1.
pub(crate) fn unfinished(
    id: BackupId,
    request: &BackupRequest,
    state: BackupState,
    parts: impl IntoIterator<Item = Option<Result<Part, PartFailure>>>,
) -> BackupStatus {
    BackupStatus {
        backup_id: id,
        state,
        failure_reason: request.failure_reason.clone(),
        created_at_ms: Some(request.created_at_ms),
        skep_version: Some(request.skep_version.clone()),
        cluster_id: request.cluster_id.clone(),
        lineage: request.lineage,
        checkpoint_id: request.checkpoint_id,
        base_backup_id: request.base_backup_id,
        is_base: request.is_base,
        partitions: (1..).zip(parts).map(|(id, part)| part_status(id, part, state)).collect(),
        ..BackupStatus::default()
    }
}

pub(crate) fn completed(manifest: Manifest) -> BackupStatus {
    let checkpoint_id = manifest.partitions.first().map(|part| part.checkpoint_id);
    let partitions = manifest.partitions.into_iter().map(|part| PartStatus {
        partition_id: part.partition_id,
        state: BackupState::Completed,
        failure_reason: None,
        part: Some(part),
    });
    let documents = manifest.documents.filter(|_| manifest.base_backup_id.is_none());
    BackupStatus {
        document_bytes: documents.map(|it| it.bytes),
        backup_id: manifest.backup_id,
        state: BackupState::Completed,
        created_at_ms: Some(manifest.created_at_ms),
        completed_at_ms: Some(manifest.completed_at_ms),
        skep_version: Some(manifest.skep_version),
        cluster_id: Some(manifest.cluster_id),
        lineage: manifest.lineage,
        checkpoint_id,
        base_backup_id: manifest.base_backup_id,
        is_base: manifest.is_base,
        partitions: partitions.collect(),
        ..BackupStatus::default()
    }
}

fn bare(id: BackupId, state: BackupState, reason: &str) -> BackupStatus {
    let failure_reason = Some(reason.to_owned());
    BackupStatus { backup_id: id, state, failure_reason, ..BackupStatus::default() }
}

fn part_status(
    partition_id: PartitionId,
    found: Option<Result<Part, PartFailure>>,
    whole: BackupState,
) -> PartStatus {
    let (state, failure_reason, part) = match found {
        Some(Ok(part)) => (BackupState::Completed, None, Some(part)),
        Some(Err(failure)) => (BackupState::Failed, Some(failure.to_string()), None),
        None if whole == BackupState::InProgress => (BackupState::InProgress, None, None),
        None => (BackupState::Incomplete, None, None),
    };
    PartStatus { partition_id, state, failure_reason, part }
}
