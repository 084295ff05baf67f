//! The part of its configuration that a standalone broker stores.

use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use skep_env::{Disk, replace_file};

use super::read_json;
use crate::cluster_config::{ClusterConfig, FinishedChange, SharedSettings};
use crate::recovery::Recovery;

/// The file of a [`StandaloneConfig`].
pub const RECOVERY_FILE: &str = "recovery.json";

/// What a standalone broker keeps of its [`ClusterConfig`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct StandaloneConfig {
    /// The mode, and the last online restore.
    pub recovery: Recovery,
    /// The last change.
    pub last: Option<FinishedChange>,
    /// The exporters and stores.
    #[serde(default, skip_serializing_if = "SharedSettings::is_empty")]
    pub settings: SharedSettings,
}

impl StandaloneConfig {
    /// The stored part of a configuration.
    #[must_use]
    pub fn of(config: &ClusterConfig) -> Self {
        let ClusterConfig { recovery, last, settings, .. } = config.clone();
        Self { recovery, last, settings }
    }

    /// That of a data folder; the default if it has none.
    ///
    /// # Errors
    /// When the file is unreadable.
    pub fn read(disk: &dyn Disk, folder: &Path) -> io::Result<Self> {
        read_json(disk, &folder.join(RECOVERY_FILE)).map(Option::unwrap_or_default)
    }

    /// Replaces that of a data folder, durably.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn write(&self, disk: &dyn Disk, folder: &Path) -> io::Result<()> {
        replace_file(disk, folder, RECOVERY_FILE, &serde_json::to_vec(self)?)
    }
}
