//! The manifest of a backup, as JSON. It is written last, and a backup without one is incomplete.

use std::io;

use serde::{Deserialize, Serialize};
use skep_broker_api::{
    BackupError, BackupId, BackupStore, Lineage, MANIFEST, Part, Protection, StoredFile,
};
use skep_protocol::{FeatureLevel, PartitionId};

use crate::format::content::checksum_text;
use crate::format::request::BackupRequest;
use crate::owner::Owner;

/// The newest format that this release writes and reads.
pub(crate) const FORMAT_VERSION: u32 = FORMAT_COMPRESSED;

/// It needs feature level 5 too.
const FORMAT_COMPRESSED: u32 = 7;

const FORMAT_OF_LEVEL_5: u32 = 6;

const FORMAT_OF_LEVEL_4: u32 = 5;

pub(crate) const FORMAT_OF_LEVEL_3: u32 = 4;

const FORMAT_OF_LEVEL_2: u32 = 3;

/// The lowest format that describes a backup, so that exactly the releases that can read its data restore it: 2 adds
/// history, 3 the data of feature level 2, 4 lineages and increments, 5 the data of feature level 4, 6 that of
/// level 5, and 7 compressed files.
pub(crate) fn format_of(parts: &[Part], level: FeatureLevel) -> u32 {
    if parts.iter().flat_map(Part::files).any(|file| file.gzip.is_some()) {
        FORMAT_COMPRESSED
    } else if level >= FeatureLevel::V5 {
        FORMAT_OF_LEVEL_5
    } else if level >= FeatureLevel::V4 {
        FORMAT_OF_LEVEL_4
    } else if level >= FeatureLevel::V3 {
        FORMAT_OF_LEVEL_3
    } else if level >= FeatureLevel::V2 {
        FORMAT_OF_LEVEL_2
    } else if parts.iter().any(|part| part.history.is_some()) {
        2
    } else {
        1
    }
}

/// A complete backup, or a restore point.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Manifest {
    /// The version of the backup format.
    pub format_version: u32,
    /// The backup id; for a restore point, that of its base.
    pub backup_id: BackupId,
    /// The id of the cluster.
    pub cluster_id: String,
    /// The release that took it.
    pub skep_version: String,
    /// When it was requested, in epoch milliseconds.
    pub created_at_ms: i64,
    /// When it was completed, in epoch milliseconds.
    pub completed_at_ms: i64,
    /// The number of partitions.
    pub partition_count: u32,
    /// The number of partitions over which correlation keys are hashed.
    pub message_partitions: u32,
    /// The replication factor at that time; a restore may choose another.
    pub replication_factor: u32,
    /// A part for each partition, in order.
    pub partitions: Vec<Part>,
    /// The archive of the documents, if there were any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub documents: Option<StoredFile>,
    /// The lineage of the cluster. Before format 4 it is stored in the request, where [`read_manifest`] finds it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lineage: Option<Lineage>,
    /// The full backup that it is based on, if it is incremental.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base_backup_id: Option<BackupId>,
    /// The last change set of the documents since that base, in the log archive.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document_changes: Option<String>,
    /// Whether it is a full backup that others may be based on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_base: bool,
    /// Whether it was taken of stopped data folders. Its histories may then lag the cut, and a restore replays the log
    /// onto them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_offline: bool,
    /// The access control that the cluster had run with. Before format 4 it is stored in the request, like the lineage.
    #[serde(default, skip_serializing_if = "Protection::is_open")]
    pub protection: Protection,
    /// The CRC-32C of all other fields, in hexadecimal.
    pub checksum: String,
}

/// Why a manifest cannot be restored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ManifestError {
    /// It has a format that this release does not read.
    #[error(
        "it has format {format}, this release reads format {FORMAT_VERSION}; use Skep {release}, which wrote it, or \
         a newer one"
    )]
    Format {
        /// Its format version.
        format: u32,
        /// The release that wrote it.
        release: String,
    },
    /// It is corrupt.
    #[error("its manifest is damaged: {0}")]
    Damaged(String),
    /// It is in the folder of another backup.
    #[error("its manifest belongs to backup {0}")]
    Misplaced(BackupId),
    /// Parts are missing.
    #[error("its manifest lists only the partitions {0:?}")]
    Partitions(Vec<PartitionId>),
    /// A part belongs to another cut.
    #[error("partition {partition} belongs to checkpoint {checkpoint}")]
    OtherCut {
        /// The part's partition.
        partition: PartitionId,
        /// The part's checkpoint.
        checkpoint: u64,
    },
}

impl Manifest {
    /// The feature level of a restored data folder. Releases below level 3 would reuse keys, and accept the nodes of
    /// the previous incarnation.
    pub(crate) fn restored_level(&self) -> FeatureLevel {
        match self.format_version {
            FORMAT_OF_LEVEL_5.. => FeatureLevel::V5,
            FORMAT_OF_LEVEL_4 => FeatureLevel::V4,
            _ => FeatureLevel::V3,
        }
    }

    /// The backup whose directory has the files.
    #[must_use]
    pub fn full_backup_id(&self) -> BackupId {
        self.base_backup_id.unwrap_or(self.backup_id)
    }

    /// Whether the backup contains documents.
    #[must_use]
    pub fn has_documents(&self) -> bool {
        self.documents.is_some() || self.document_changes.is_some()
    }

    pub(crate) fn owner(&self) -> Owner {
        Owner { cluster_id: self.cluster_id.clone(), lineage: self.lineage.unwrap_or_default() }
    }

    fn checksum_of(&self) -> String {
        let bare = Self { checksum: String::new(), ..self.clone() };
        checksum_text(crc32c::crc32c(&serde_json::to_vec(&bare).unwrap_or_default()))
    }

    /// Encodes it, with its checksum.
    pub(crate) fn encode(mut self) -> io::Result<Vec<u8>> {
        // Omit the fields that earlier releases do not know: they would compute the checksum without them.
        if self.format_version < FORMAT_OF_LEVEL_3 {
            (self.lineage, self.protection) = (None, Protection::Open);
        }
        self.checksum = self.checksum_of();
        Ok(serde_json::to_vec_pretty(&self)?)
    }

    /// Decodes and checks the manifest of backup `id`.
    ///
    /// # Errors
    /// When it cannot be restored.
    pub(crate) fn decode(id: BackupId, bytes: &[u8]) -> Result<Self, ManifestError> {
        /// Decoded first, because the other fields may differ between versions.
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Version {
            format_version: u32,
            skep_version: String,
        }
        let damaged = |error: serde_json::Error| ManifestError::Damaged(error.to_string());
        let version: Version = serde_json::from_slice(bytes).map_err(damaged)?;
        if !(1..=FORMAT_VERSION).contains(&version.format_version) {
            return Err(ManifestError::Format {
                format: version.format_version,
                release: version.skep_version,
            });
        }
        let manifest: Self = serde_json::from_slice(bytes).map_err(damaged)?;
        manifest.check(id)?;
        Ok(manifest)
    }

    fn check(&self, id: BackupId) -> Result<(), ManifestError> {
        if self.checksum != self.checksum_of() {
            return Err(ManifestError::Damaged("checksum mismatch".to_owned()));
        }
        if self.backup_id != id {
            return Err(ManifestError::Misplaced(self.backup_id));
        }
        let expected: Vec<PartitionId> = (1..=self.partition_count).collect();
        let found: Vec<PartitionId> = self.partitions.iter().map(|it| it.partition_id).collect();
        if expected != found || expected.is_empty() {
            return Err(ManifestError::Partitions(found));
        }
        let first = self.partitions.first().filter(|_| self.format_version >= FORMAT_OF_LEVEL_3);
        let cut = first.map_or(id, |part| part.checkpoint_id);
        if let Some(part) = self.partitions.iter().find(|part| part.checkpoint_id != cut) {
            return Err(ManifestError::OtherCut {
                partition: part.partition_id,
                checkpoint: part.checkpoint_id,
            });
        }
        Ok(())
    }
}

/// Reads the manifest of a completed backup, without verifying its files.
///
/// # Errors
/// When the backup is missing, incomplete or damaged, or the store fails.
pub fn read_manifest(store: &dyn BackupStore, id: BackupId) -> Result<Manifest, BackupError> {
    let bytes = store.get(id, MANIFEST).map_err(|error| BackupError::store(&error))?;
    let Some(bytes) = bytes else {
        let ids = store.listing(Some(id)).and_then(|listing| listing.ids());
        let ids = ids.map_err(|error| BackupError::store(&error))?;
        return Err(if ids.contains(&id) {
            BackupError::Unusable {
                id,
                reason: "it has no manifest: it was never completed".to_owned(),
            }
        } else {
            BackupError::NotFound { id }
        });
    };
    let mut manifest = Manifest::decode(id, &bytes)
        .map_err(|error| BackupError::Unusable { id, reason: error.to_string() })?;
    if manifest.format_version < FORMAT_OF_LEVEL_3 {
        let request =
            BackupRequest::read_intact(store, id).map_err(|it| BackupError::store(&it))?;
        let request = request.unwrap_or_default();
        (manifest.lineage, manifest.protection) = (request.lineage, request.protection);
    }
    Ok(manifest)
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::Arc;

    use skep_env::MemoryDisk;

    use super::*;
    use crate::folder_store::FolderStore;

    pub(crate) fn manifest(id: BackupId) -> Manifest {
        let file = |name: &str| StoredFile {
            name: name.to_owned(),
            bytes: 3,
            checksum: checksum_text(crc32c::crc32c(b"log")),
            gzip: None,
        };
        let part = |partition_id| Part {
            partition_id,
            node_id: 0,
            checkpoint_id: id,
            checkpoint_position: 40,
            entry_term: 1,
            entry_index: 9,
            snapshot: None,
            log: file(&format!("partition-{partition_id}/log")),
            history: None,
            created_at_ms: 2,
            increment: None,
        };
        Manifest {
            documents: None,
            lineage: None,
            base_backup_id: None,
            document_changes: None,
            is_base: false,
            is_offline: false,
            protection: Protection::Open,
            format_version: 1,
            backup_id: id,
            cluster_id: "skep".to_owned(),
            skep_version: "0.1.0".to_owned(),
            created_at_ms: 1,
            completed_at_ms: 3,
            partition_count: 2,
            message_partitions: 2,
            replication_factor: 1,
            partitions: vec![part(1), part(2)],
            checksum: String::new(),
        }
    }

    #[test]
    fn it_reads_back_and_any_change_is_noticed() {
        let bytes = manifest(7).encode().unwrap();
        let read = Manifest::decode(7, &bytes).unwrap();
        assert_eq!(Manifest { checksum: String::new(), ..read }, manifest(7));
        assert!(Manifest::decode(8, &bytes).unwrap_err().to_string().contains("backup 7"));
        let text = String::from_utf8(bytes).unwrap();
        let changed = text.replace("\"checkpointPosition\": 40", "\"checkpointPosition\": 41");
        assert!(
            Manifest::decode(7, changed.as_bytes()).unwrap_err().to_string().contains("checksum")
        );
        let newer = text.replace("\"formatVersion\": 1", "\"formatVersion\": 8");
        assert!(
            Manifest::decode(7, newer.as_bytes()).unwrap_err().to_string().contains("has format 8")
        );
        for length in 0..text.len() {
            assert!(Manifest::decode(7, &text.as_bytes()[..length]).is_err(), "{length}");
        }
    }

    #[test]
    fn only_a_backup_of_feature_level_1_has_a_format_of_earlier_releases() {
        let mut parts = manifest(7).partitions;
        assert_eq!(format_of(&parts, FeatureLevel::V1), 1);
        assert_eq!(format_of(&parts, FeatureLevel::V2), 3);
        parts[0].history = Some(parts[0].log.clone());
        assert_eq!(format_of(&parts, FeatureLevel::V1), 2);
        assert_eq!(format_of(&parts, FeatureLevel::V2), 3);
    }

    #[test]
    fn a_compressed_part_decides_the_format_if_the_coordinator_lags_behind_the_level() {
        let mut parts = manifest(7).partitions;
        assert_eq!(format_of(&parts, FeatureLevel::V5), 6);
        parts[1].log.gzip = Some(skep_broker_api::Gzip { bytes: 2, chunks: None });
        let format_version = format_of(&parts, FeatureLevel::V4);
        assert_eq!(format_version, 7);
        assert_eq!(Manifest { format_version, ..manifest(7) }.restored_level(), FeatureLevel::V5);
    }

    #[test]
    fn a_restore_keeps_the_feature_level() {
        for level in [FeatureLevel::V3, FeatureLevel::V4, FeatureLevel::V5] {
            let format_version = format_of(&[], level);
            assert_eq!(Manifest { format_version, ..manifest(7) }.restored_level(), level);
        }
    }

    #[test]
    fn only_format_4_stores_the_lineage() {
        let lineage = Some(Lineage { id: 9, started_ms: 1 });
        for (format_version, stored) in [(3, None), (4, lineage)] {
            let bytes = Manifest { format_version, lineage, ..manifest(7) }.encode().unwrap();
            assert_eq!(Manifest::decode(7, &bytes).unwrap().lineage, stored);
        }
    }

    #[test]
    fn the_protection_of_format_3_is_in_its_request() {
        let store = FolderStore::new(Arc::new(MemoryDisk::new()), "/backups");
        let protection = Protection::Authentication;
        let bytes = Manifest { format_version: 3, protection, ..manifest(7) }.encode().unwrap();
        assert_eq!(Manifest::decode(7, &bytes).unwrap().protection, Protection::Open);
        store.put(7, MANIFEST, &bytes).unwrap();
        BackupRequest { protection, ..BackupRequest::default() }.write(&store, 7).unwrap();
        assert_eq!(read_manifest(&store, 7).unwrap().protection, protection);
    }

    #[test]
    fn parts_must_be_complete_and_of_one_cut() {
        let mut missing = manifest(7);
        missing.partitions.pop();
        let error = Manifest::decode(7, &missing.encode().unwrap()).unwrap_err().to_string();
        assert!(error.contains("partitions [1]"), "{error}");
        let mut other = manifest(7);
        other.partitions[1].checkpoint_id = 6;
        let error = Manifest::decode(7, &other.encode().unwrap()).unwrap_err().to_string();
        assert!(error.contains("partition 2 belongs to checkpoint 6"), "{error}");
    }
}
