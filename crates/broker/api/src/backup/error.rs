//! Errors of backups and restores.

use std::io;

use serde::{Deserialize, Serialize};

use crate::backup::BackupId;
use crate::backup::store::RemoteError;
use crate::refusal::Refusal;

impl From<BackupError> for Refusal {
    fn from(error: BackupError) -> Self {
        let reason = error.to_string();
        match error {
            BackupError::NotFound { .. } => Self::not_found(reason),
            BackupError::Conflict { .. } => Self::conflict(reason),
            BackupError::Unavailable { .. } | BackupError::Store { .. } => {
                Self::unavailable(reason)
            }
            BackupError::NotConfigured => Self::unsupported(reason),
            BackupError::Unusable { .. } | BackupError::Target { .. } => Self::invalid(reason),
        }
    }
}

/// Why a backup or restore operation failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum BackupError {
    /// No store is configured.
    #[error("this node has no backup store; start it with --backup-dir FOLDER or --backup-url URL")]
    NotConfigured,
    /// The id is taken or too low, or another operation is in progress.
    #[error("{reason}")]
    Conflict {
        /// Cause and remedy.
        reason: String,
    },
    /// There is no such backup.
    #[error("backup {id} does not exist; `skep backup list` shows those that do")]
    NotFound {
        /// The backup.
        id: BackupId,
    },
    /// The backup exists, but cannot be restored.
    #[error("backup {id} cannot be restored: {reason}")]
    Unusable {
        /// The backup.
        id: BackupId,
        /// The cause.
        reason: String,
    },
    /// A partition or node does not respond.
    #[error("{reason}")]
    Unavailable {
        /// Cause and remedy.
        reason: String,
    },
    /// The store cannot be used.
    #[error("the backup store cannot be used: {reason}")]
    Store {
        /// Cause and remedy.
        reason: String,
    },
    /// The data folder or the settings of a restore are unusable.
    #[error("{reason}")]
    Target {
        /// Cause and remedy.
        reason: String,
    },
}

impl BackupError {
    /// A failure of the backup store, with a remedy.
    pub fn store(error: &io::Error) -> Self {
        let reason = if RemoteError::caused(error) || error.kind() == io::ErrorKind::TimedOut {
            error.to_string()
        } else if error.kind() == io::ErrorKind::ReadOnlyFilesystem {
            format!(
                "{error}; mount the folder writable, or under systemd add it to ReadWritePaths="
            )
        } else {
            format!("{error}; check the folder, its disk and its permissions")
        };
        Self::Store { reason }
    }

    /// A failure to fill the data folder.
    pub fn target(error: impl std::fmt::Display) -> Self {
        Self::Target { reason: error.to_string() }
    }
}
