//! The documents of a backup, as one archive.
//!
//! It is written after all parts. An upload precedes the variable that refers to it, and a [`Hold`] keeps what is deleted
//! after the cut, so the archive has every document that the cut refers to.

use std::io;
use std::io::{BufWriter, Write};

use skep_broker_api::{BackupId, BackupStore, DOCUMENTS, StoredFile};
use skep_documents::Hold;
use skep_documents::limits::CHUNK_BYTES;
use skep_partition::PartFailure;

use crate::format::measured::MeasuredFile;

/// The archive, `None` if there are no documents, or why it cannot be written.
pub(crate) type Archived = Result<Option<StoredFile>, PartFailure>;

/// Writes the archive on this thread, until it is cancelled.
pub(crate) fn write_documents(
    store: &dyn BackupStore,
    id: BackupId,
    documents: &Hold,
    is_cancelled: &dyn Fn() -> bool,
) -> Archived {
    let mut archive = Archive { store, id, file: None, is_cancelled };
    let mut writer = BufWriter::with_capacity(CHUNK_BYTES, &mut archive);
    documents.export(&mut writer).and_then(|_| writer.flush()).map_err(PartFailure::new)?;
    drop(writer);
    archive.file.map(MeasuredFile::finish).transpose()
}

/// A file that is only created on the first write.
struct Archive<'a> {
    store: &'a dyn BackupStore,
    id: BackupId,
    file: Option<MeasuredFile>,
    is_cancelled: &'a dyn Fn() -> bool,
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
