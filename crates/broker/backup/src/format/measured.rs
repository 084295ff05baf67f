//! Files of a backup, with the size and checksum that its manifest needs.

use std::io;
use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use skep_broker_api::{BackupId, BackupStore, Gzip, NewFile, StoredFile};
use skep_partition::PartFailure;

use crate::format::content::checksum_text;
use crate::limits;

pub(super) fn store_failed(name: &str, error: &io::Error) -> PartFailure {
    PartFailure::new(format!("the backup store cannot be used: {name}: {error}"))
}

pub(super) fn gzip_encoder() -> GzEncoder<Vec<u8>> {
    GzEncoder::new(Vec::new(), Compression::new(limits::BACKUP_GZIP_LEVEL))
}

/// A file whose size and checksum are computed while it is written.
pub(crate) struct MeasuredFile {
    file: Box<dyn NewFile>,
    name: String,
    bytes: u64,
    crc: u32,
    /// Its buffer has the output that is not stored yet.
    encoder: Option<GzEncoder<Vec<u8>>>,
    compressed_bytes: u64,
}

impl MeasuredFile {
    pub(crate) fn create(
        store: &dyn BackupStore,
        id: BackupId,
        name: String,
    ) -> Result<Self, PartFailure> {
        let file = store.create(id, &name).map_err(|error| store_failed(&name, &error))?;
        Ok(Self { file, name, bytes: 0, crc: 0, encoder: None, compressed_bytes: 0 })
    }

    pub(super) fn create_compressed(
        store: &dyn BackupStore,
        id: BackupId,
        name: &str,
    ) -> Result<Self, PartFailure> {
        Ok(Self { encoder: Some(gzip_encoder()), ..Self::create(store, id, format!("{name}.gz"))? })
    }

    pub(crate) fn append(&mut self, bytes: &[u8]) -> Result<(), PartFailure> {
        self.store(bytes).map_err(|error| store_failed(&self.name, &error))?;
        self.bytes += bytes.len() as u64;
        self.crc = crc32c::crc32c_append(self.crc, bytes);
        Ok(())
    }

    fn store(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Some(encoder) = &mut self.encoder else { return self.file.append(bytes) };
        encoder.write_all(bytes)?;
        let output = std::mem::take(encoder.get_mut());
        self.compressed_bytes += output.len() as u64;
        self.file.append(&output)
    }

    pub(crate) fn finish(self) -> Result<StoredFile, PartFailure> {
        let Self { mut file, name, bytes, crc, encoder, compressed_bytes } = self;
        let failed = |error| store_failed(&name, &error);
        let rest = encoder.map(GzEncoder::finish).transpose().map_err(failed)?;
        rest.iter().try_for_each(|it| file.append(it)).map_err(failed)?;
        file.finish().map_err(failed)?;
        let gzip = rest.map(|it| Gzip { bytes: compressed_bytes + it.len() as u64, chunks: None });
        Ok(StoredFile { name, bytes, checksum: checksum_text(crc), gzip })
    }
}
