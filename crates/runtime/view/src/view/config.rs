//! The settings of a view.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use skep_env::{Disk, OsDisk};

use crate::retention::History;
use crate::retention::clock::RetentionTime;
use crate::write::steps::definitions::VariableHistory;

/// Where the databases are stored.
#[derive(Clone, Debug)]
pub enum DatabaseLocation {
    /// In files of this folder.
    Folder(PathBuf),
    /// In memory; they end with the process.
    Memory,
}

/// The settings of a view.
#[derive(Clone)]
pub struct ViewConfig {
    /// Retention of ended instances.
    pub history: History,
    /// The processes whose steps and variable changes are recorded, besides those whose model asks for it.
    pub variable_history: VariableHistory,
    /// Retention of audit log entries.
    pub audit_retention: Duration,
    /// The clock of retention.
    pub time: RetentionTime,
    /// Whether ended instances are evicted early when the disk is nearly full.
    pub forgets_when_full: bool,
    /// Whether deleted instances are kept track of until their documents are erased.
    pub erases_documents: bool,
    /// Measures the free space of the view's disk.
    pub free_bytes: FreeBytes,
}

/// Measures a number of bytes on a disk.
pub type FreeBytes = Arc<dyn Fn() -> u64 + Send + Sync>;

impl ViewConfig {
    /// Without a clock for the retention, so that it proposes no rule, and without eviction.
    #[must_use]
    pub fn new(history: impl Into<History>, location: &DatabaseLocation) -> Self {
        let free_bytes: FreeBytes = match location {
            DatabaseLocation::Memory => Arc::new(|| u64::MAX),
            DatabaseLocation::Folder(folder) => {
                let folder = folder.clone();
                // If the free space is unknown there is no limit; a full disk still fails the write.
                Arc::new(move || OsDisk.free_bytes(&folder).unwrap_or(u64::MAX))
            }
        };
        Self {
            history: history.into(),
            variable_history: VariableHistory::default(),
            audit_retention: crate::limits::AUDIT_RETENTION_DEFAULT,
            time: RetentionTime::Stopped,
            forgets_when_full: false,
            erases_documents: false,
            free_bytes,
        }
    }
}

impl fmt::Debug for ViewConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ViewConfig").field("history", &self.history).finish_non_exhaustive()
    }
}
