//! `request.json`: the coordinator and lease of a backup in progress, so that any node can report its status.
//!
//! It is created exclusively, before the checkpoint. That reserves the backup id among all clusters of the store.

use std::io;

use serde::{Deserialize, Serialize};
use skep_broker_api::{BackupId, BackupStore, Lineage, Protection, REQUEST};
use skep_protocol::FeatureLevel;

use crate::owner::ClusterFacts;

/// A backup that was asked for. Earlier releases ignore the fields that they do not know.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct BackupRequest {
    /// The node that takes it.
    pub(crate) node_id: u32,
    /// The life of that node: a later one knows nothing of it.
    pub(crate) incarnation: u64,
    /// The release that takes it.
    pub(crate) skep_version: String,
    /// When it was asked for, epoch milliseconds.
    pub(crate) created_at_ms: i64,
    /// Unless this is written anew by then, that node is gone, epoch milliseconds.
    pub(crate) alive_until_ms: i64,
    /// How many partitions it is of.
    pub(crate) partition_count: u32,
    /// Why it failed.
    pub(crate) failure_reason: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cluster_id: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lineage: Option<Lineage>,
    /// Its checkpoint; in earlier releases that has the backup's id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) checkpoint_id: Option<u64>,
    /// The full backup that it builds on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) base_backup_id: Option<BackupId>,
    /// It is a full backup that others may build on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_base: bool,
    /// For a manifest before format 4.
    #[serde(default, skip_serializing_if = "Protection::is_open")]
    pub(crate) protection: Protection,
}

impl BackupRequest {
    pub(crate) fn read(store: &dyn BackupStore, id: BackupId) -> io::Result<Option<Self>> {
        let bytes = store.get(id, REQUEST)?;
        bytes.map(|bytes| serde_json::from_slice(&bytes).map_err(io::Error::other)).transpose()
    }

    /// The same, but a damaged one counts as missing.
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
