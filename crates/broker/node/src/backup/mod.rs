//! Backups: a consistent cut through all partitions, in a store, under one manifest.
//!
//! 1. The node that is asked (the *driver*) reserves the backup id in the store, and sends CHECKPOINT CREATE to every
//!    partition. Commands
//!    between partitions carry the last checkpoint of their sender, and a receiver makes it first,
//!    so the positions of CHECKPOINT CREATED are a consistent cut.
//! 2. When CHECKPOINT CREATED is committed, the partition's leader writes its *part*: the state as
//!    of its last stored checkpoint, and the log from there to CHECKPOINT CREATED. The log is kept
//!    until it is copied; everything else goes on meanwhile.
//! 3. The driver sees the parts appear in the store and writes the manifest, last. A backup without
//!    a valid manifest is none.
//!
//! An incremental backup replaces step 2 by the log archive (module `archive`).
//!
//! Every node needs the same store: a shared folder or a bucket. A backup's state is in the store, so
//! any node reports it. Only a failure that cannot be written there stays with its driver.
//!
//! Store calls block. They run on the driver's thread and on one thread for each part, never on a
//! partition's thread or a shared runtime. The scheduler and the retention are clients of the driver.
//!
//! # Layout of a backup
//! - `request.json`: who takes it, until when it is believed to be alive, why it failed.
//! - `partition-P/node-N.snapshot`, `.log`, `.part.json`, `.failed.json`: what node N wrote.
//! - `documents.archive`: the documents, if there are any.
//! - `manifest.json`: see [`Manifest`].
//! - `successor.txt`: when a later incarnation began (module `successor`).

mod archive;
mod catalog;
mod cut;
mod documents;
mod driver;
mod failures;
mod handle;
mod ids;
mod log_file;
mod manage;
mod manifest;
mod measured;
mod owner;
mod part;
mod request;
mod restore;
mod retained_log;
mod retention;
mod running;
mod schedule;
mod scheduler;
mod status;
mod stopped;
mod store;
mod successor;
mod verify;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;

use crate::incarnation::Lineage;

pub use archive::{PointQuery, RestoreRange, find_restore_point};
pub(crate) use archive::{Recorder, Shipper};
pub use documents::{DOCUMENTS, DocumentTarget};
pub(crate) use driver::{Driver, DriverSettings, Submit};
pub use handle::Backups;
pub(crate) use ids::is_marker;
pub use manage::BackupCall;
pub use manifest::{
    FORMAT_VERSION, Increment, MANIFEST, Manifest, Part, StoredFile, read_manifest,
};
pub use owner::ClusterSource;
pub(crate) use owner::{ClusterFacts, Owner};
pub(crate) use part::{Captured, PartFailure, PartSettings, write_part};
pub use request::REQUEST;
pub use restore::{RestoreSettings, Restored, restore, restore_manifest, verify_files};
pub use retention::Retention;
pub(crate) use running::PartFailures;
pub use schedule::Schedule;
pub(crate) use scheduler::{LocalState, ReadLocal, Scheduler};
pub use status::Offline;
pub use stopped::{StoppedBackup, StoppedSettings, back_up_stopped};
pub use store::{
    ARCHIVE, ArchiveStore, BackupStore, FolderStore, Listing, NewFile, RemoteError, id_of,
};
pub use successor::SUCCESSOR;
pub(crate) use successor::record_starts;
pub use verify::verify;

/// Number of a backup, unique in its store.
pub type BackupId = u64;

/// The backup settings besides the folder.
#[derive(Clone, Debug, Default)]
pub struct BackupSettings {
    /// A store that replaces the folder.
    pub store: Option<Arc<dyn BackupStore>>,
    /// The documents that backups include.
    pub documents: Option<skep_documents::Documents>,
    /// When backups are taken automatically.
    pub schedule: Option<Schedule>,
    /// Which backups are kept; all by default.
    pub retention: Option<Retention>,
    /// Archives the log, so that backups are incremental.
    pub archiving: Option<Archiving>,
    /// Set by the node.
    #[doc(hidden)]
    pub cluster: ClusterSource,
}

/// How the log is archived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Archiving {
    /// The longest time that a record waits for its upload.
    pub interval: Duration,
    /// Also records a restore point in every interval.
    pub is_continuous: bool,
}

/// How far a backup, or a partition's part of it, is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum BackupState {
    /// Parts are being written.
    InProgress,
    /// It can be restored.
    Completed,
    /// It will not be completed; the reason is known.
    Failed,
    /// Something is missing, and nobody works on it any more.
    Incomplete,
    /// There is no such backup.
    #[default]
    DoesNotExist,
}

/// A partition's part, as others see it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PartStatus {
    /// The partition.
    pub partition_id: PartitionId,
    /// How far it is.
    pub state: BackupState,
    /// Why it failed.
    pub failure_reason: Option<String>,
    /// The part, when it is complete.
    pub part: Option<Part>,
}

/// A backup, as others see it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupStatus {
    /// Its number.
    pub backup_id: BackupId,
    /// How far it is.
    pub state: BackupState,
    /// Why it failed, or what is missing.
    pub failure_reason: Option<String>,
    /// When it was asked for, epoch milliseconds.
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
}

impl BackupStatus {
    fn owner(&self) -> Option<Owner> {
        Some(Owner {
            cluster_id: self.cluster_id.clone()?,
            lineage: self.lineage.unwrap_or_default(),
        })
    }
}

/// Why something about backups was not done.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum BackupError {
    /// No store is configured.
    #[error("this node has no backup store; start it with --backup-dir FOLDER or --backup-url URL")]
    NotConfigured,
    /// The number cannot be used.
    #[error("{reason}")]
    Conflict {
        /// Why, for people.
        reason: String,
    },
    /// There is no such backup.
    #[error("backup {id} does not exist; `skep backup list` shows those that do")]
    NotFound {
        /// The backup.
        id: BackupId,
    },
    /// It is there, but it cannot be restored.
    #[error("backup {id} cannot be restored: {reason}")]
    Unusable {
        /// The backup.
        id: BackupId,
        /// Why, for people.
        reason: String,
    },
    /// A partition or node does not answer.
    #[error("{reason}")]
    Unavailable {
        /// Why, for people.
        reason: String,
    },
    /// The store cannot be used.
    #[error("the backup store cannot be used: {reason}")]
    Store {
        /// Cause and remedy.
        reason: String,
    },
    /// The data folder cannot be filled.
    #[error("{reason}")]
    Target {
        /// Why, for people.
        reason: String,
    },
}

impl BackupError {
    fn store(error: &io::Error) -> Self {
        let reason = if RemoteError::caused(error) {
            error.to_string()
        } else {
            format!("{error}; check the folder, its disk and its permissions")
        };
        Self::Store { reason }
    }

    fn target(error: impl std::fmt::Display) -> Self {
        Self::Target { reason: error.to_string() }
    }
}

/// Folder of a partition in a backup.
fn part_folder(partition: PartitionId) -> String {
    format!("partition-{partition}")
}
