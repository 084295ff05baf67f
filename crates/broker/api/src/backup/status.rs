//! The status of backups, and the recovery windows.

use serde::{Deserialize, Serialize};
use skep_env::rfc3339;
use skep_protocol::PartitionId;

use crate::backup::BackupId;
use crate::backup::part::Part;

/// The times to which one lineage of a cluster can be restored. A lineage has several if brokers that a forced
/// reconfiguration removed have continued on their own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreRange {
    /// The cluster.
    pub cluster_id: String,
    /// Its lineage, with the start of the last incarnation in this range.
    pub lineage: Lineage,
    /// Whether it is the responding cluster; `None` without a node.
    pub is_own: Option<bool>,
    /// The first restore point, in epoch milliseconds.
    pub from_ms: i64,
    /// The last one.
    pub to_ms: i64,
    /// The number of restore points. Each completed backup is one too.
    pub restore_points: u64,
    /// The longest time between two of them, in milliseconds.
    pub longest_gap_ms: i64,
}

impl std::fmt::Display for RestoreRange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (from, to) = (rfc3339(self.from_ms), rfc3339(self.to_ms));
        write!(f, "{from} to {to} (cluster '{}', lineage {})", self.cluster_id, self.lineage.id)
    }
}

/// The state of a backup, or of a partition's part of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum BackupState {
    /// Parts are being written.
    InProgress,
    /// It can be restored.
    Completed,
    /// It will not be completed; the reason is known.
    Failed,
    /// It has no manifest, and its coordinator is gone.
    Incomplete,
    /// There is no such backup.
    #[default]
    DoesNotExist,
}

impl BackupState {
    /// Its name in responses.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::InProgress => "IN_PROGRESS",
            Self::Completed => "COMPLETED",
            Self::Failed => "FAILED",
            Self::Incomplete => "INCOMPLETE",
            Self::DoesNotExist => "DOES_NOT_EXIST",
        }
    }
}

/// The status of a partition's part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PartStatus {
    /// The partition.
    pub partition_id: PartitionId,
    /// Its state.
    pub state: BackupState,
    /// Why it failed.
    pub failure_reason: Option<String>,
    /// The part, when it is complete.
    pub part: Option<Part>,
}

/// The status of a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupStatus {
    /// Its id.
    pub backup_id: BackupId,
    /// Its state.
    pub state: BackupState,
    /// Why it failed, or what is missing.
    pub failure_reason: Option<String>,
    /// When it was requested, in epoch milliseconds.
    pub created_at_ms: Option<i64>,
    /// The release that takes it.
    pub skep_version: Option<String>,
    /// The cluster that takes it. Earlier releases name it only on completion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// The folder of the store, as the responding broker sees it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_dir: Option<String>,
    /// The URL of the store, if it is object storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_url: Option<String>,
    /// The size of its documents, once it is completed and if it has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document_bytes: Option<u64>,
    /// The parts, by partition.
    pub partitions: Vec<PartStatus>,
    /// The lineage of that cluster; earlier releases name none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lineage: Option<Lineage>,
    /// Whether it belongs to the responding cluster; `None` without a node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_own: Option<bool>,
    /// Its checkpoint, which orders the backups of a cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkpoint_id: Option<u64>,
    /// When it was complete, epoch milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completed_at_ms: Option<i64>,
    /// For an incremental backup, the full backup that it builds on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base_backup_id: Option<BackupId>,
    /// It is a full backup that incremental backups and restore points may build on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_base: bool,
    /// A schedule has started it. Only [`crate::BackupCall::SinceReset`] reports this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_scheduled: bool,
}

/// The incarnations from a creation or a restore until the next one. Backups belong to a lineage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Lineage {
    /// Identifies it; 0 for a cluster that was created below feature level 3.
    pub id: u64,
    /// The start of its latest incarnation, epoch milliseconds. A forced reconfiguration raises it.
    pub started_ms: i64,
}

/// The result of the periodic verification of a cluster's backups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Restorability {
    /// The newest time whose files have all been read and have matched their checksums, in epoch milliseconds.
    pub verified_ms: Option<i64>,
    /// Why a newer backup or restore point is not known to be restorable.
    pub problem: Option<String>,
    /// The store has data that the log lacks, so the cluster runs on an older copy: cause and remedy.
    pub rollback: Option<String>,
}
