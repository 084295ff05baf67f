//! How a backup is, from what lies in the store.

use std::io;

use skep_protocol::PartitionId;

use crate::backup::manifest::{MANIFEST, Manifest};
use crate::backup::part::{FAILED_SUFFIX, PART_SUFFIX, PartFailure};
use crate::backup::request::{BackupRequest, REQUEST};
use crate::backup::{
    BackupError, BackupId, BackupState, BackupStatus, BackupStore, Listing, Part, PartStatus,
    part_folder,
};

/// A part that is complete, whoever wrote it; or why there will be none.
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

/// Who asks, and when.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Asker {
    /// None for a command that reads the store without a node.
    pub(crate) node_id: Option<u32>,
    pub(crate) incarnation: u64,
    /// The backup that it takes itself.
    pub(crate) running: Option<BackupId>,
    pub(crate) now_ms: i64,
}

/// A store that is read without a running node.
#[derive(Clone, Copy, Debug)]
pub struct Offline<'a> {
    /// The store.
    pub store: &'a dyn BackupStore,
    /// The current time, in epoch milliseconds: it decides whether a coordinator is still alive.
    pub now_ms: i64,
}

impl Offline<'_> {
    fn asker(&self) -> Asker {
        Asker { node_id: None, incarnation: 0, running: None, now_ms: self.now_ms }
    }

    /// All backups, ascending.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn list(&self) -> Result<Vec<BackupStatus>, BackupError> {
        list(self.store, self.asker())
    }

    /// One backup.
    ///
    /// # Errors
    /// Not found; or the store cannot be read.
    pub fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
        get(self.store, id, self.asker())
    }

    /// Deletes a backup.
    ///
    /// # Errors
    /// Not found; conflict while it is in progress; or the store cannot be written.
    pub fn delete(&self, id: BackupId) -> Result<(), BackupError> {
        delete(self.store, id, self.asker())
    }
}

/// Adds the location of the store.
pub(crate) fn located(status: BackupStatus, store: &dyn BackupStore) -> BackupStatus {
    BackupStatus { backup_dir: store.location(), backup_url: store.url(), ..status }
}

/// The status of all backups, or of one.
fn read(
    store: &dyn BackupStore,
    only: Option<BackupId>,
    asker: Asker,
) -> io::Result<Vec<BackupStatus>> {
    let listing = store.listing(only)?;
    let ids = listing.ids()?.into_iter().filter(|id| only.is_none_or(|only| only == *id));
    ids.map(|id| Ok(located(status_of(&*listing, id, asker)?, store))).collect()
}

pub(crate) fn list(
    store: &dyn BackupStore,
    asker: Asker,
) -> Result<Vec<BackupStatus>, BackupError> {
    read(store, None, asker).map_err(|error| BackupError::store(&error))
}

pub(crate) fn get(
    store: &dyn BackupStore,
    id: BackupId,
    asker: Asker,
) -> Result<BackupStatus, BackupError> {
    let mut found = read(store, Some(id), asker).map_err(|error| BackupError::store(&error))?;
    found.pop().ok_or(BackupError::NotFound { id })
}

pub(crate) fn delete(
    store: &dyn BackupStore,
    id: BackupId,
    asker: Asker,
) -> Result<(), BackupError> {
    if get(store, id, asker)?.state == BackupState::InProgress {
        let reason = format!("backup {id} is in progress; wait until it has finished");
        return Err(BackupError::Conflict { reason });
    }
    store.delete(id, MANIFEST).map_err(|error| BackupError::store(&error))
}

/// The highest id of a backup in the store, if it is `lowest` or higher.
pub(crate) fn last_from(store: &dyn BackupStore, lowest: BackupId) -> io::Result<Option<BackupId>> {
    for id in store.list()?.into_iter().rev().take_while(|id| *id >= lowest) {
        if store.listing(Some(id))?.ids()?.contains(&id) {
            return Ok(Some(id));
        }
    }
    Ok(None)
}

/// How a backup is.
fn status_of(store: &dyn Listing, id: BackupId, asker: Asker) -> io::Result<BackupStatus> {
    if let Some(bytes) = store.get(id, MANIFEST)? {
        return Ok(match Manifest::decode(id, &bytes) {
            Ok(manifest) => completed(manifest),
            Err(error) => bare(id, BackupState::Failed, &error.to_string()),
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
    let alive = if Some(request.node_id) == asker.node_id {
        request.incarnation == asker.incarnation && asker.running == Some(id)
    } else {
        asker.now_ms <= request.alive_until_ms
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
        backup_dir: None,
        backup_url: None,
        document_bytes: None,
        backup_id: id,
        state,
        failure_reason: request.failure_reason.clone(),
        created_at_ms: Some(request.created_at_ms),
        skep_version: Some(request.skep_version.clone()),
        cluster_id: None,
        partitions: (1..).zip(parts).map(|(id, part)| part_status(id, part, state)).collect(),
    }
}

fn completed(manifest: Manifest) -> BackupStatus {
    let partitions = manifest.partitions.into_iter().map(|part| PartStatus {
        partition_id: part.partition_id,
        state: BackupState::Completed,
        failure_reason: None,
        part: Some(part),
    });
    BackupStatus {
        backup_dir: None,
        backup_url: None,
        document_bytes: manifest.documents.map(|it| it.bytes),
        backup_id: manifest.backup_id,
        state: BackupState::Completed,
        failure_reason: None,
        created_at_ms: Some(manifest.created_at_ms),
        skep_version: Some(manifest.skep_version),
        cluster_id: Some(manifest.cluster_id),
        partitions: partitions.collect(),
    }
}

fn bare(id: BackupId, state: BackupState, reason: &str) -> BackupStatus {
    BackupStatus {
        backup_dir: None,
        backup_url: None,
        document_bytes: None,
        backup_id: id,
        state,
        failure_reason: Some(reason.to_owned()),
        created_at_ms: None,
        skep_version: None,
        cluster_id: None,
        partitions: Vec::new(),
    }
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
