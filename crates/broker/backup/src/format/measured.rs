//! Files of a backup, with the size and checksum that its manifest needs.

use std::io;

use skep_broker_api::{BackupId, BackupStore, NewFile, StoredFile};
use skep_partition::PartFailure;

use crate::format::manifest::checksum_text;

fn store_failed(name: &str, error: &io::Error) -> PartFailure {
    PartFailure::new(format!("the backup store cannot be used: {name}: {error}"))
}

/// A file whose size and checksum are computed while it is written.
pub(crate) struct MeasuredFile {
    file: Box<dyn NewFile>,
    stored: StoredFile,
    crc: u32,
}

impl MeasuredFile {
    pub(crate) fn create(
        store: &dyn BackupStore,
        id: BackupId,
        name: String,
    ) -> Result<Self, PartFailure> {
        let file = store.create(id, &name).map_err(|error| store_failed(&name, &error))?;
        Ok(Self { file, stored: StoredFile { name, bytes: 0, checksum: String::new() }, crc: 0 })
    }

    pub(crate) fn append(&mut self, bytes: &[u8]) -> Result<(), PartFailure> {
        self.file.append(bytes).map_err(|error| store_failed(&self.stored.name, &error))?;
        self.stored.bytes += bytes.len() as u64;
        self.crc = crc32c::crc32c_append(self.crc, bytes);
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<StoredFile, PartFailure> {
        self.file.finish().map_err(|error| store_failed(&self.stored.name, &error))?;
        self.stored.checksum = checksum_text(self.crc);
        Ok(self.stored)
    }
}
