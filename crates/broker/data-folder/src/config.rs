//! The settings of a data folder.

use std::path::PathBuf;
use std::sync::Arc;

use skep_protocol::FeatureLevel;
use skep_storage::StateStore;

/// Where state and log are kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataLocation {
    /// In memory, and lost when the process exits. For tests and experiments.
    Memory,
    /// In this folder, which is created if needed and locked by one process at a time.
    Folder(PathBuf),
}

/// A factory of state stores that replaces the default one. Its argument is the replica's slot.
#[derive(Clone)]
pub struct OpenState(pub Arc<dyn Fn(u32) -> Arc<dyn StateStore> + Send + Sync>);

impl std::fmt::Debug for OpenState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OpenState")
    }
}

/// How a data folder is opened.
#[derive(Clone, Debug)]
pub struct FolderConfig {
    /// Where it is.
    pub data: DataLocation,
    /// Size of a journal segment, in bytes.
    pub journal_segment_bytes: u64,
    /// The highest feature level that a new folder gets.
    pub max_feature_level: FeatureLevel,
    /// The node's memory budget, in bytes. The state caches take a share of it.
    pub memory_bytes: usize,
    /// The partitions that divide that share.
    pub partitions: u32,
    /// Replaces the state stores, in tests and in the simulation.
    pub state: Option<OpenState>,
}

impl FolderConfig {
    /// The defaults, with the data in this location.
    #[must_use]
    pub fn new(data: DataLocation) -> Self {
        Self {
            data,
            journal_segment_bytes: 64 * 1024 * 1024,
            max_feature_level: FeatureLevel::LATEST,
            memory_bytes: 1024 * 1024 * 1024,
            partitions: 1,
            state: None,
        }
    }
}
