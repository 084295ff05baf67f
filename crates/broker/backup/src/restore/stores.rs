//! The stores that an offline restore records, so that an empty mount point is noticed at the first start (ADR 79).

use std::path::PathBuf;

use skep_broker_api::{BackupError, BackupStore, Environment, SharedSettings};
use skep_documents::Documents;

use crate::folder_identity::FolderIdentity;

/// The ids of the backup folder, which is only read, and of the store that has got the documents.
///
/// Concurrent restores may each give the document store a marker. It then has them all, so any of them identifies it.
pub(super) fn identify(
    store: &dyn BackupStore,
    documents: Option<&Documents>,
    env: &Environment,
) -> Result<SharedSettings, BackupError> {
    let failed = |error| BackupError::store(&error);
    let document_store = documents.map_or(Ok(None), Documents::identify).map_err(failed)?;
    let mut settings = SharedSettings { document_store, ..SharedSettings::default() };
    if let Some(path) = store.location() {
        let ids = FolderIdentity::new(env.disk.clone(), PathBuf::from(&path)).ids();
        settings.backup_folders.extend(ids.map_err(failed)?.into_iter().min().map(|id| (path, id)));
    }
    Ok(settings)
}
