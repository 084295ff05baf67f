//! The backup settings of a node.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_broker_api::{Archiving, BackupStore, Retention, Schedule};
use skep_documents::{Documents, Folder};

use crate::owner::ClusterSource;

/// The folder of a broker's own document store.
#[derive(Clone, Debug)]
pub enum LocalDocuments {
    /// This broker uses it, and no other can.
    Served(PathBuf),
    /// The broker uses another store, which lacks some of its documents.
    Unserved(PathBuf),
    /// The broker uses another store, and could not compare the two, for this reason.
    Unchecked(PathBuf, String),
}

impl LocalDocuments {
    /// Whether a folder has documents, or cannot be read.
    #[must_use]
    pub fn exist_in(folder: &Path) -> bool {
        !Documents::new(Folder::local(folder)).is_empty().unwrap_or(false)
    }
}

/// The backup settings besides the folder.
#[derive(Clone, Debug, Default)]
pub struct BackupSettings {
    /// A store that replaces the folder.
    pub store: Option<Arc<dyn BackupStore>>,
    /// The documents that backups include.
    pub documents: Option<Documents>,
    /// Backups are meant to lack the documents.
    pub omits_documents: bool,
    /// The store in the broker's data folder, if backups of the cluster may lack its documents.
    pub local_documents: Option<LocalDocuments>,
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
