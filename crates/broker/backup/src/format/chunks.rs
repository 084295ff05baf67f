//! Writes a file as compressed chunks, and shares the unchanged ones with an earlier backup (ADR 31).
//!
//! A shared chunk is a hard link, so every backup has all its files and the file system counts the references. A chunk is
//! compared only with the one at the same offset, because SQLite does not move pages. The comparison reads the stored
//! bytes, so a backup inherits neither damage nor erased data.

use std::io;
use std::io::{Read, Write};

use flate2::bufread::MultiGzDecoder;
use skep_broker_api::{BackupId, BackupStore, Gzip, LinkStore, StoredFile};
use skep_partition::PartFailure;

use crate::format::content::checksum_text;
use crate::format::measured::{gzip_encoder, store_failed};
use crate::limits;

/// The chunk size for a file of this size. It is a power of two, so that it rarely changes as the file grows.
pub(super) fn chunk_bytes(file_bytes: u64) -> usize {
    let least =
        usize::try_from(file_bytes.div_ceil(limits::BACKUP_CHUNKS_MAX)).unwrap_or(usize::MAX);
    least.clamp(limits::BACKUP_CHUNK_BYTES_MIN, limits::BACKUP_CHUNK_BYTES_MAX).next_power_of_two()
}

/// A completed backup that has a file of the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct EarlierFile {
    pub(super) id: BackupId,
    pub(super) chunks: u64,
}

/// A file that is being written in chunks.
pub(super) struct ChunkedFile<'a> {
    store: &'a dyn BackupStore,
    links: &'a dyn LinkStore,
    id: BackupId,
    chunk_bytes: usize,
    earlier: Option<EarlierFile>,
    /// Its checksum and its compression are set at the end.
    file: StoredFile,
    crc: u32,
    /// The content of the next chunk.
    pending: Vec<u8>,
    chunks: u64,
    stored_bytes: u64,
    shared_bytes: u64,
    /// The first chunk of the earlier backup that could not be read.
    unreadable: Option<String>,
    /// The first failure to link an unchanged chunk.
    link_error: Option<io::Error>,
}

impl<'a> ChunkedFile<'a> {
    pub(super) fn new(
        store: &'a dyn BackupStore,
        links: &'a dyn LinkStore,
        id: BackupId,
        name: String,
        chunk_bytes: usize,
        earlier: Option<EarlierFile>,
    ) -> Self {
        Self {
            store,
            links,
            id,
            chunk_bytes,
            earlier,
            file: StoredFile { name, bytes: 0, checksum: String::new(), gzip: None },
            crc: 0,
            pending: Vec::with_capacity(chunk_bytes),
            chunks: 0,
            stored_bytes: 0,
            shared_bytes: 0,
            unreadable: None,
            link_error: None,
        }
    }

    pub(super) fn append(&mut self, mut bytes: &[u8]) -> Result<(), PartFailure> {
        self.file.bytes += bytes.len() as u64;
        self.crc = crc32c::crc32c_append(self.crc, bytes);
        while !bytes.is_empty() {
            let room = self.chunk_bytes - self.pending.len();
            let (head, rest) = bytes.split_at(bytes.len().min(room));
            self.pending.extend_from_slice(head);
            bytes = rest;
            if self.pending.len() == self.chunk_bytes {
                self.store_pending()?;
            }
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> Result<StoredFile, PartFailure> {
        if !self.pending.is_empty() {
            self.store_pending()?;
        }
        if self.shared_bytes > 0 {
            let name = self.file.chunk_name(0);
            self.links.sync_links(self.id, &name).map_err(|error| store_failed(&name, &error))?;
        }
        self.log_sharing();
        let gzip = Some(Gzip { bytes: self.stored_bytes, chunks: Some(self.chunks) });
        Ok(StoredFile { checksum: checksum_text(self.crc), gzip, ..self.file })
    }

    fn store_pending(&mut self) -> Result<(), PartFailure> {
        let name = self.file.chunk_name(self.chunks);
        let bytes = self.store_as(&name).map_err(|error| store_failed(&name, &error))?;
        self.stored_bytes += bytes as u64;
        self.chunks += 1;
        self.pending.clear();
        Ok(())
    }

    /// Links or writes the pending chunk, and returns its compressed size.
    fn store_as(&mut self, name: &str) -> io::Result<usize> {
        let compressed = match self.unchanged(name) {
            Some((from, compressed)) => match self.link(from, name, &compressed) {
                Ok(()) => {
                    self.shared_bytes += compressed.len() as u64;
                    return Ok(compressed.len());
                }
                Err(error) => {
                    self.link_error.get_or_insert(error);
                    compressed
                }
            },
            None => {
                let mut encoder = gzip_encoder();
                encoder.write_all(&self.pending)?;
                encoder.finish()?
            }
        };
        self.store.put(self.id, name, &compressed)?;
        Ok(compressed.len())
    }

    /// The earlier backup and its stored chunk, if that has the pending content.
    fn unchanged(&mut self, name: &str) -> Option<(BackupId, Vec<u8>)> {
        let from = self.earlier.filter(|it| self.chunks < it.chunks)?.id;
        let read = self.store.get(from, name).and_then(|compressed| {
            let compressed = compressed.ok_or(io::ErrorKind::NotFound)?;
            let mut content = Vec::with_capacity(self.chunk_bytes + 1);
            // One byte more reaches the checksum at the end, and no size in a damaged file is trusted.
            let decoder = MultiGzDecoder::new(&compressed[..]);
            decoder.take(self.chunk_bytes as u64 + 1).read_to_end(&mut content)?;
            Ok((content == self.pending).then_some((from, compressed)))
        });
        read.unwrap_or_else(|error| {
            self.unreadable.get_or_insert_with(|| format!("{name}: {error}"));
            None
        })
    }

    fn link(&self, from: BackupId, name: &str, compressed: &[u8]) -> io::Result<()> {
        self.links.link(from, self.id, name)?;
        // Since the comparison, the earlier backup may have been deleted and its id used again.
        if self.store.get(self.id, name)?.is_some_and(|it| it == compressed) {
            return Ok(());
        }
        Err(io::Error::other(format!("{name} was replaced")))
    }

    fn log_sharing(&self) {
        let Some(EarlierFile { id: earlier, .. }) = self.earlier else { return };
        let (backup, file) = (self.id, &self.file.name);
        if let Some(cause) = &self.unreadable {
            tracing::warn!(
                backup, earlier, %cause,
                "the earlier backup is damaged or was just deleted, and this one is not affected; check it with `skep backup verify`"
            );
        }
        if let Some(error) = &self.link_error {
            tracing::info!(backup, earlier, %error, "cannot create hard links; unchanged chunks are stored again");
        }
        tracing::info!(
            backup, earlier, %file, bytes = self.stored_bytes, shared_bytes = self.shared_bytes,
            "compared the history with an earlier backup"
        );
    }
}
