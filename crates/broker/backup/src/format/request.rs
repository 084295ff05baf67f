//! `request.json`: the coordinator and lease of a backup in progress, so that any node can report its status.
//!
//! It is created exclusively, before the checkpoint. That reserves the backup id among all clusters of the store.

use std::io;

use serde::{Deserialize, Serialize};
use skep_broker_api::{BackupId, BackupStore, Lineage, MANIFEST, Protection, REQUEST};
use skep_protocol::FeatureLevel;

use crate::owner::ClusterFacts;

/// The content of `request.json`. Earlier releases ignore the fields that they do not know.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct BackupRequest {
    /// The coordinating node.
    pub(crate) node_id: u32,
    /// The random id of its process. After a restart the node does not resume the backup.
    pub(crate) incarnation: u64,
    /// The release that takes it.
    pub(crate) skep_version: String,
    /// When it was requested, in epoch milliseconds.
    pub(crate) created_at_ms: i64,
    /// The end of the coordinator's lease, in epoch milliseconds.
    pub(crate) alive_until_ms: i64,
    /// The number of partitions.
    pub(crate) partition_count: u32,
    /// Why it failed.
    pub(crate) failure_reason: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cluster_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lineage: Option<Lineage>,
    /// Its checkpoint id. Earlier releases omit it, and use the backup id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) checkpoint_id: Option<u64>,
    /// The full backup that it is based on, if it is incremental.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) base_backup_id: Option<BackupId>,
    /// Whether it is a full backup that others may be based on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_base: bool,
    /// Whether the schedule or continuous backup has started it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_scheduled: bool,
    /// Stored here because a manifest before format 4 cannot hold it.
    #[serde(default, skip_serializing_if = "Protection::is_open")]
    pub(crate) protection: Protection,
    /// The setting of that name, with which a restore replays the archived log into the history.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) variable_history: String,
}

impl BackupRequest {
    pub(crate) fn read(store: &dyn BackupStore, id: BackupId) -> io::Result<Option<Self>> {
        let bytes = store.get(id, REQUEST)?;
        bytes.map(|bytes| serde_json::from_slice(&bytes).map_err(io::Error::other)).transpose()
    }

    /// Like [`Self::read`], but a corrupt request counts as missing.
    pub(crate) fn read_intact(store: &dyn BackupStore, id: BackupId) -> io::Result<Option<Self>> {
        Ok(store.get(id, REQUEST)?.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
    }

    pub(crate) fn write(&self, store: &dyn BackupStore, id: BackupId) -> io::Result<()> {
        store.put(id, REQUEST, &serde_json::to_vec_pretty(self)?)
    }

    /// Reserves the id; false if a backup has it.
    pub(crate) fn claim(&self, store: &dyn BackupStore, id: BackupId) -> io::Result<bool> {
        // A copied backup may lack its request.
        Ok(!store.listing(Some(id))?.ids()?.contains(&id)
            && store.put_new(id, REQUEST, &serde_json::to_vec_pretty(self)?)?)
    }

    /// Removes what was written into a backup after its deletion. The retention would not, because a backup without a
    /// request has no date and no owner.
    pub(crate) fn remove_orphans(store: &dyn BackupStore, id: BackupId) {
        let remove = || {
            if store.get(id, REQUEST)?.is_none() && store.get(id, MANIFEST)?.is_none() {
                store.delete(id, MANIFEST)?;
            }
            io::Result::Ok(())
        };
        if let Some(error) = remove().err().filter(|it| it.kind() != io::ErrorKind::NotFound) {
            tracing::warn!(backup = id, %error, "cannot check for files of a deleted backup; delete it again if it is listed");
        }
    }

    /// The backup that a partition writes its files into at this checkpoint, if any.
    pub(crate) fn backup_of(
        store: &dyn BackupStore,
        cluster: &ClusterFacts,
        checkpoint: u64,
        is_repeated: bool,
    ) -> io::Result<Option<BackupId>> {
        let is_match = |request: &Self| {
            request.checkpoint_id == Some(checkpoint)
                && request.failure_reason.is_none()
                && request.base_backup_id.is_none()
                && cluster.owner.owns(request.cluster_id.as_deref(), request.lineage)
        };
        let same_id = Self::read_intact(store, checkpoint)?;
        if cluster.level < FeatureLevel::V3 {
            // The coordinator of an earlier release names no cluster, and writes its request after the checkpoint.
            let is_wanted =
                same_id.map_or(!is_repeated, |it| it.cluster_id.is_none() || is_match(&it));
            return Ok(is_wanted.then_some(checkpoint));
        }
        if same_id.is_some_and(|it| is_match(&it)) {
            return Ok(Some(checkpoint));
        }
        for id in store.list()?.into_iter().rev() {
            if Self::read_intact(store, id)?.is_some_and(|it| is_match(&it)) {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }
}
