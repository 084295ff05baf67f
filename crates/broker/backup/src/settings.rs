//! The backup settings of a node.

use std::sync::Arc;

use skep_broker_api::{Archiving, BackupStore, Retention, Schedule};

use crate::owner::ClusterSource;

/// The backup settings besides the folder.
#[derive(Clone, Debug, Default)]
pub struct BackupSettings {
    /// A store that replaces the folder.
    pub store: Option<Arc<dyn BackupStore>>,
    /// The documents that backups include.
    pub documents: Option<skep_documents::Documents>,
    /// The folder of documents that only this broker can read.
    pub local_documents: Option<std::path::PathBuf>,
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
