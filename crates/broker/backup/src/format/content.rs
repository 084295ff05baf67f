//! Reads and verifies the content of a backup's files, which may be compressed and split into chunks.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::io::Read;

use flate2::read::MultiGzDecoder;
use skep_broker_api::{BackupError, BackupId, BackupStore, DOCUMENTS, Listing, Part, StoredFile};
use skep_raft::limits::SNAPSHOT_PIECE_BYTES;

/// A missing or corrupt file inside an [`io::Error`], as opposed to a failure of the store.
#[derive(Debug, thiserror::Error)]
enum Damage {
    #[error("its file {0} is missing")]
    Missing(String),
    #[error("its file {0} is damaged: {1}")]
    Corrupt(String, io::Error),
}

impl From<Damage> for io::Error {
    fn from(damage: Damage) -> Self {
        Self::new(io::ErrorKind::InvalidData, damage)
    }
}

/// The error of opening or reading a file of backup `id`.
pub(crate) fn read_error(id: BackupId, error: &io::Error) -> BackupError {
    if error.get_ref().is_some_and(|inner| inner.is::<Damage>()) {
        BackupError::Unusable { id, reason: error.to_string() }
    } else {
        BackupError::store(error)
    }
}

/// Opens the content of a file that a manifest names. [`read_error`] classifies its errors.
pub(crate) fn open_file<'a>(
    store: &'a dyn BackupStore,
    id: BackupId,
    file: &'a StoredFile,
) -> io::Result<Box<dyn Read + Send + 'a>> {
    if file.gzip.is_none() {
        return open_stored(store, id, &file.name);
    }
    Ok(Box::new(Decompressed { store, id, names: file.stored_names(), current: None }))
}

fn open_stored(
    store: &dyn BackupStore,
    id: BackupId,
    name: &str,
) -> io::Result<Box<dyn Read + Send>> {
    store.open(id, name).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => Damage::Missing(name.to_owned()).into(),
        _ => error,
    })
}

/// The concatenated content of gzip files.
struct Decompressed<'a, N> {
    store: &'a dyn BackupStore,
    id: BackupId,
    names: N,
    current: Option<(String, MultiGzDecoder<Source>)>,
}

impl<N: Iterator<Item = String>> Read for Decompressed<'_, N> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if let Some((name, decoder)) = &mut self.current {
                match decoder.read(buffer) {
                    Ok(0) if !buffer.is_empty() => {}
                    Err(error) if !decoder.get_ref().has_failed => {
                        return Err(Damage::Corrupt(name.clone(), error).into());
                    }
                    other => return other,
                }
            }
            let Some(name) = self.names.next() else { return Ok(0) };
            let source =
                Source { file: open_stored(self.store, self.id, &name)?, has_failed: false };
            self.current = Some((name, MultiGzDecoder::new(source)));
        }
    }
}

/// The input of a decoder. It remembers a failure, because the decoder's own errors have the same type.
struct Source {
    file: Box<dyn Read + Send>,
    has_failed: bool,
}

impl Read for Source {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.file.read(buffer).inspect_err(|_| self.has_failed = true)
    }
}

/// A checksum in the manifest's notation.
pub(crate) fn checksum_text(crc: u32) -> String {
    format!("{crc:08x}")
}

/// Checks a file of a backup against its size and checksum in the manifest.
///
/// # Errors
/// When it is missing or corrupt, or the store fails.
pub(crate) fn verify_file(
    store: &dyn BackupStore,
    id: BackupId,
    file: &StoredFile,
) -> Result<(), BackupError> {
    let measured = open_file(store, id, file).and_then(|mut it| measure(&mut *it, 0));
    verify_measured(id, file, measured.map_err(|error| read_error(id, &error))?)
}

/// A file of a full backup that the store does not list.
pub(crate) fn missing_file<'a>(
    listing: &dyn Listing,
    id: BackupId,
    parts: impl IntoIterator<Item = &'a Part>,
    has_documents: bool,
) -> io::Result<Option<String>> {
    let names = parts.into_iter().flat_map(Part::files).flat_map(StoredFile::stored_names);
    let mut folders = BTreeMap::<String, BTreeSet<String>>::new();
    for path in names.chain(has_documents.then(|| DOCUMENTS.to_owned())) {
        let (folder, name) = path.split_once('/').unwrap_or(("", &path));
        if !folders.contains_key(folder) {
            folders.insert(folder.to_owned(), listing.files(id, folder)?.into_iter().collect());
        }
        if !folders[folder].contains(name) {
            return Ok(Some(path));
        }
    }
    Ok(None)
}

/// Compares the result of [`measure`] with a manifest's entry.
pub(crate) fn verify_measured(
    id: BackupId,
    file: &StoredFile,
    (bytes, crc): (u64, u32),
) -> Result<(), BackupError> {
    let unusable = |reason: String| BackupError::Unusable { id, reason };
    if bytes != file.bytes {
        return Err(unusable(format!(
            "its file {} has {bytes} bytes, but it was written with {}",
            file.name, file.bytes
        )));
    }
    if checksum_text(crc) != file.checksum {
        return Err(unusable(format!("its file {} is damaged: checksum mismatch", file.name)));
    }
    Ok(())
}

/// The length and checksum of the remaining bytes. The checksum continues `crc`.
pub(crate) fn measure(reader: &mut dyn Read, mut crc: u32) -> io::Result<(u64, u32)> {
    let mut piece = vec![0; SNAPSHOT_PIECE_BYTES];
    let mut bytes = 0;
    loop {
        match reader.read(&mut piece)? {
            0 => return Ok((bytes, crc)),
            length => {
                bytes += length as u64;
                crc = crc32c::crc32c_append(crc, &piece[..length]);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_env::MemoryDisk;

    use super::*;
    use crate::folder_store::FolderStore;
    use crate::format::manifest::tests::manifest;

    #[test]
    fn files_are_compared_with_what_was_written() {
        let store = FolderStore::new(Arc::new(MemoryDisk::new()), "/backups");
        let file = manifest(7).partitions[0].log.clone();
        let reason = |store: &FolderStore| verify_file(store, 7, &file).unwrap_err().to_string();
        assert!(reason(&store).contains("is missing"));
        store.put(7, &file.name, b"log").unwrap();
        verify_file(&store, 7, &file).unwrap();
        store.put(7, &file.name, b"lot").unwrap();
        assert!(reason(&store).contains("checksum"));
        store.put(7, &file.name, b"logs").unwrap();
        assert!(reason(&store).contains("4 bytes"));
    }
}
