//! The documents of a backup, as one archive.
//!
//! It is written after all parts. An upload precedes the variable that refers to it, so the archive has every document
//! that the cut refers to, unless one is deleted in between.

use std::io::{self, BufWriter, Write};
use std::path::Path;

use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{DOCUMENTS_FOLDER, Documents, Folder};
use tokio::sync::oneshot;

use crate::backup::archive::DocumentChain;
use crate::backup::driver::DriverSettings;
use crate::backup::manifest::verify_file;
use crate::backup::measured::MeasuredFile;
use crate::backup::restore::archive_error;
use crate::backup::{
    BackupError, BackupId, BackupStore, Manifest, PartFailure, RestoreSettings, StoredFile,
};

/// Name of the archive in the folder of a backup.
pub const DOCUMENTS: &str = "documents.archive";

/// The archive, `None` if there are no documents, or why it cannot be written.
pub(super) type Archived = Result<Option<StoredFile>, PartFailure>;

/// Writes the archive on a thread of its own. Dropping the future stops that.
pub(super) fn archive(
    settings: &DriverSettings,
    documents: Documents,
    id: BackupId,
) -> impl Future<Output = Archived> + use<> {
    let ((sender, receiver), store) = (oneshot::channel(), settings.store.clone());
    let run = move || async move {
        let result = write(&*store, id, &documents, &|| sender.is_closed());
        drop(sender.send(result));
    };
    let started =
        settings.tasks.dedicated("skep-backup", Box::new(move || Box::pin(run()) as _)).map(drop);
    async move {
        started.map_err(PartFailure::new)?;
        receiver.await.map_err(PartFailure::new)?
    }
}

/// Writes the archive on this thread, until it is cancelled.
pub(super) fn write(
    store: &dyn BackupStore,
    id: BackupId,
    documents: &Documents,
    is_cancelled: &dyn Fn() -> bool,
) -> Archived {
    Archive { store, id, file: None, is_cancelled }.fill(documents)
}

/// A file that is created with its first byte.
struct Archive<'a> {
    store: &'a dyn BackupStore,
    id: BackupId,
    file: Option<MeasuredFile>,
    is_cancelled: &'a dyn Fn() -> bool,
}

impl Archive<'_> {
    fn fill(mut self, documents: &Documents) -> Archived {
        let mut writer = BufWriter::with_capacity(CHUNK_BYTES, &mut self);
        documents.export(&mut writer).and_then(|_| writer.flush()).map_err(PartFailure::new)?;
        drop(writer);
        self.file.map(MeasuredFile::finish).transpose()
    }
}

impl Write for Archive<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if (self.is_cancelled)() {
            return Err(io::Error::other("the backup has ended"));
        }
        let file = self
            .file
            .take()
            .map_or_else(|| MeasuredFile::create(self.store, self.id, DOCUMENTS.to_owned()), Ok);
        file.and_then(|file| self.file.insert(file).append(bytes)).map_err(io::Error::other)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Where a restore puts the documents.
#[derive(Clone, Debug, Default)]
pub enum DocumentTarget {
    /// The data folder, which only a standalone broker can use.
    #[default]
    DataFolder,
    /// A store, which keeps the documents that it has.
    Store(Documents),
    /// Nowhere.
    Skip,
}

/// Verified documents, and their target.
pub(super) struct Plan {
    target: Documents,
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
        DocumentTarget::Store(documents) => documents.clone(),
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
    let chain = chain.transpose().map_err(|error| archive_error(manifest, &error))?;
    Ok(Some(Plan { target, chain }))
}

pub(super) fn in_data_folder(folder: &Path) -> Documents {
    Documents::new(Folder(folder.join(DOCUMENTS_FOLDER)))
}

impl Plan {
    /// Returns the number of documents.
    pub(super) fn restore(
        self,
        store: &dyn BackupStore,
        manifest: &Manifest,
    ) -> Result<u64, BackupError> {
        let restored = match &self.chain {
            Some(chain) => chain.restore(store, manifest, &self.target),
            None => {
                let archive = store.open(manifest.full_backup_id(), DOCUMENTS);
                self.target.import(&mut archive.map_err(|error| BackupError::store(&error))?)
            }
        };
        restored
            .map_err(|error| BackupError::target(format!("cannot restore the documents: {error}")))
    }
}
