//! Verifies and restores the documents of a backup.

use std::io::ErrorKind;
use std::path::Path;

use skep_broker_api::{BackupError, BackupStore, DOCUMENTS};
use skep_documents::{DOCUMENTS_FOLDER, Documents, Folder};

use crate::archive::DocumentChain;
use crate::format::{Manifest, verify_file};
use crate::restore::{RestoreSettings, archive_error};

/// Where a restore puts the documents.
#[derive(Clone, Debug, Default)]
pub enum DocumentTarget {
    /// The data folder, which only a standalone broker can use.
    #[default]
    DataFolder,
    /// A store, which keeps the documents that it has.
    Store(Documents),
    /// They are only checked against a store; [`crate::restore_documents`] adds them later.
    Check(Documents),
    /// They are not restored.
    Skip,
}

/// Verified documents, and their target.
pub(super) struct Plan {
    pub(super) target: Documents,
    /// Their changes since the full backup, if there are any.
    chain: Option<DocumentChain>,
}

/// `None` if there is nothing to restore.
pub(super) fn plan(
    store: &dyn BackupStore,
    manifest: &Manifest,
    settings: &RestoreSettings,
) -> Result<Option<Plan>, BackupError> {
    let target = match &settings.documents {
        _ if !manifest.has_documents() => return Ok(None),
        DocumentTarget::Skip => return Ok(None),
        DocumentTarget::Store(documents) | DocumentTarget::Check(documents) => documents.clone(),
        DocumentTarget::DataFolder if settings.brokers.is_empty() => {
            in_data_folder(&settings.data_dir)
        }
        DocumentTarget::DataFolder => {
            return Err(BackupError::target(format!(
                "backup {} has documents, and a cluster needs a shared store for them; set --documents-url or \
                 --documents-dir, or pass --without-documents",
                manifest.backup_id
            )));
        }
    };
    if let Some(file) = &manifest.documents {
        verify_file(store, manifest.full_backup_id(), file)?;
    }
    let chain = manifest.document_changes.as_ref().map(|_| DocumentChain::load(store, manifest));
    let chain = chain.transpose().map_err(|error| archive_error(manifest.backup_id, &error))?;
    let plan = Plan { target, chain };
    // A conflict must not leave some of the documents behind.
    plan.import(store, manifest, true)?;
    Ok((!matches!(settings.documents, DocumentTarget::Check(_))).then_some(plan))
}

pub(crate) fn in_data_folder(folder: &Path) -> Documents {
    Documents::new(Folder::local(folder.join(DOCUMENTS_FOLDER)))
}

impl Plan {
    /// Adds the documents to the target, or only checks that it would take them, and returns their number.
    pub(super) fn import(
        &self,
        store: &dyn BackupStore,
        manifest: &Manifest,
        is_dry_run: bool,
    ) -> Result<u64, BackupError> {
        let restored = match &self.chain {
            Some(chain) => chain.restore(store, manifest, &self.target, is_dry_run),
            None => {
                let archive = store.open(manifest.full_backup_id(), DOCUMENTS);
                let mut archive = archive.map_err(|error| BackupError::store(&error))?;
                if is_dry_run {
                    self.target.check_import(&mut archive, None)
                } else {
                    self.target.import(&mut archive)
                }
            }
        };
        restored.map_err(|error| {
            let reason = format!("cannot restore the documents: {error}");
            match error.kind() {
                ErrorKind::AlreadyExists
                | ErrorKind::InvalidData
                | ErrorKind::PermissionDenied
                | ErrorKind::StorageFull => BackupError::Target { reason },
                // An online restore waits for the end of an outage.
                _ => BackupError::Store { reason },
            }
        })
    }
}
