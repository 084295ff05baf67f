//! Names and creates the files of one part, in the format that the feature level allows.

#[cfg(test)]
mod tests;

use std::io;

use skep_broker_api::{BackupId, BackupStore, StoredFile};
use skep_engine::checkpoint_order::rank;
use skep_partition::PartFailure;
use skep_protocol::{FeatureLevel, PartitionId};

use crate::format::chunks::{ChunkedFile, EarlierFile, chunk_bytes};
use crate::format::measured::store_failed;
use crate::format::{BackupRequest, MeasuredFile, chunk_folder, part_folder, read_manifest};
use crate::limits;
use crate::owner::ClusterFacts;

/// The file suffix of a view's database.
const HISTORY_SUFFIX: &str = ".sqlite";

/// The files that one node writes for one partition of a backup.
#[derive(Clone, Copy)]
pub(crate) struct PartFiles<'a> {
    pub(crate) store: &'a dyn BackupStore,
    pub(crate) cluster: &'a ClusterFacts,
    pub(crate) id: BackupId,
    pub(crate) checkpoint: u64,
    pub(crate) partition: PartitionId,
    pub(crate) node_id: u32,
}

impl PartFiles<'_> {
    fn is_compressed(&self) -> bool {
        self.cluster.level >= FeatureLevel::V5
    }

    pub(crate) fn name(&self, suffix: &str) -> String {
        format!("{}/node-{}{suffix}", part_folder(self.partition), self.node_id)
    }

    /// Creates a file of data, as opposed to metadata.
    pub(crate) fn create(&self, suffix: &str) -> Result<MeasuredFile, PartFailure> {
        if self.is_compressed() {
            MeasuredFile::create_compressed(self.store, self.id, &self.name(suffix))
        } else {
            MeasuredFile::create(self.store, self.id, self.name(suffix))
        }
    }

    /// Writes the view's database, which has this size. It is split only in a store that can share the chunks.
    pub(crate) fn write_history(
        &self,
        bytes: u64,
        pieces: impl Iterator<Item = Result<Vec<u8>, PartFailure>>,
    ) -> Result<StoredFile, PartFailure> {
        let Some(links) = self.store.links().filter(|_| self.is_compressed()) else {
            let mut file = self.create(HISTORY_SUFFIX)?;
            for piece in pieces {
                file.append(&piece?)?;
            }
            return file.finish();
        };
        let name =
            format!("{}/node-{}{HISTORY_SUFFIX}", chunk_folder(self.partition), self.node_id);
        let earlier = self.earlier_file(&name).map_err(|error| store_failed(&name, &error))?;
        let mut file =
            ChunkedFile::new(self.store, links, self.id, name, chunk_bytes(bytes), earlier);
        for piece in pieces {
            let piece = piece?;
            // New chunks would hinder a deletion, and create the folder again after it.
            if self.has_ended() {
                return Err(PartFailure::new("the backup has failed or was deleted"));
            }
            file.append(&piece)?;
        }
        file.finish()
    }

    /// The cluster's latest backup with chunks of this name. That has the node's id, as replicas share few pages.
    fn earlier_file(&self, name: &str) -> io::Result<Option<EarlierFile>> {
        let ids = self.store.list()?.into_iter().rev().filter(|id| *id != self.id);
        let candidates = ids.take(limits::BACKUP_SHARING_CANDIDATES_MAX).filter_map(|id| {
            let manifest = read_manifest(self.store, id).ok()?;
            let part = manifest.partitions.iter().find(|it| it.partition_id == self.partition)?;
            let chunks = part.history.as_ref().filter(|it| it.name == name)?.chunks()?;
            let file = EarlierFile { id: manifest.full_backup_id(), chunks };
            let is_own = self.cluster.owner.owns(Some(&manifest.cluster_id), manifest.lineage);
            is_own.then_some((rank(part.checkpoint_id), file))
        });
        Ok(candidates.max_by_key(|(rank, _)| *rank).map(|(_, file)| file))
    }

    /// Whether the request is gone, has failed, or is that of a later backup with the same id.
    fn has_ended(&self) -> bool {
        let is_open = |it: BackupRequest| {
            it.checkpoint_id == Some(self.checkpoint) && it.failure_reason.is_none()
        };
        BackupRequest::read(self.store, self.id).is_ok_and(|it| !it.is_some_and(is_open))
    }
}
