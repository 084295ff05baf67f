//! The documents that were added or removed since a base, as a chain of change sets.

use std::io;
use std::io::{BufWriter, Read, Write};

use serde::{Deserialize, Serialize};
use skep_broker_api::{BackupStore, NewFile};
use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{Documents, Inventory};

use crate::archive::{Archive, broken};
use crate::format::{Manifest, checksum_text};

pub(super) const FOLDER: &str = "documents";

/// A change set. Its name ends with its checksum.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Changes {
    previous: Option<String>,
    /// The archive of the added documents, and its size in bytes.
    added: Option<(String, u64)>,
    removed: Vec<String>,
}

/// The documents of a manifest.
pub(crate) struct DocumentChain {
    /// The archives of the change sets, oldest first.
    archives: Vec<String>,
    inventory: Inventory,
    /// The last change set.
    pub(crate) head: Option<String>,
}

fn suffix(bytes: &[u8]) -> String {
    format!("-{}.json", checksum_text(crc32c::crc32c(bytes)))
}

impl DocumentChain {
    /// Reads and verifies all of its archives.
    pub(crate) fn load(store: &dyn BackupStore, manifest: &Manifest) -> io::Result<Self> {
        let archive = Archive::of(store, &manifest.owner())?;
        let (mut sets, mut next) = (Vec::new(), manifest.document_changes.clone());
        while let Some(name) = next {
            let bytes = archive.get(FOLDER, &name)?;
            let changes = serde_json::from_slice::<Changes>(&bytes).ok();
            let Some(changes) = changes.filter(|_| name.ends_with(&suffix(&bytes))) else {
                return Err(damaged(&archive, &name));
            };
            next = changes.previous.clone();
            sets.push(changes);
        }
        let (mut inventory, mut archives) = (Inventory::default(), Vec::new());
        if let Some(file) = &manifest.documents {
            inventory.add_archive(&mut store.open(manifest.full_backup_id(), &file.name)?)?;
        }
        for changes in sets.into_iter().rev() {
            changes.removed.iter().for_each(|name| inventory.remove(name));
            let Some((name, bytes)) = changes.added else { continue };
            // Each document has its own hash, so only a truncation could pass unnoticed.
            let mut file = archive.open(FOLDER, &name)?.take(bytes);
            inventory.add_archive(&mut file)?;
            if file.limit() > 0 {
                return Err(damaged(&archive, &name));
            }
            archives.push(name);
        }
        Ok(Self { archives, inventory, head: manifest.document_changes.clone() })
    }

    /// Stores a change set, under names that start with `stem`. After an error the chain must be loaded again.
    pub(crate) fn extend(
        mut self,
        archive: &Archive<'_>,
        documents: &Documents,
        stem: &str,
    ) -> io::Result<Self> {
        let name = format!("{stem}.archive");
        let mut file = LazyFile { archive, name: &name, file: None, bytes: 0 };
        let mut writer = BufWriter::with_capacity(CHUNK_BYTES, &mut file);
        let removed = documents.export_changes(&mut self.inventory, &mut writer)?;
        writer.flush()?;
        drop(writer);
        let LazyFile { file, bytes, .. } = file;
        let added = file.map(NewFile::finish).transpose()?.map(|()| (name, bytes));
        if added.is_some() || !removed.is_empty() {
            let json = serde_json::to_vec(&Changes { previous: self.head.take(), added, removed })?;
            let name = format!("{stem}{}", suffix(&json));
            archive.put(FOLDER, &name, &json)?;
            self.head = Some(name);
        }
        Ok(self)
    }

    /// Adds the documents to a store, and returns their number.
    pub(crate) fn restore(
        &self,
        store: &dyn BackupStore,
        manifest: &Manifest,
        target: &Documents,
    ) -> io::Result<u64> {
        let archive = Archive::of(store, &manifest.owner())?;
        let base = manifest.documents.iter();
        let base = base.map(|file| store.open(manifest.full_backup_id(), &file.name));
        for file in base.chain(self.archives.iter().map(|name| archive.open(FOLDER, name))) {
            target.import_listed(&mut file?, &self.inventory)?;
        }
        Ok(self.inventory.count())
    }
}

fn damaged(archive: &Archive<'_>, name: &str) -> io::Error {
    broken(format!("the file archive/{} is damaged", archive.key(FOLDER, name)))
}

/// A file that is only created on the first write.
struct LazyFile<'a> {
    archive: &'a Archive<'a>,
    name: &'a str,
    file: Option<Box<dyn NewFile>>,
    bytes: u64,
}

impl Write for LazyFile<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let file = self.file.take().map_or_else(|| self.archive.create(FOLDER, self.name), Ok)?;
        self.file.insert(file).append(bytes)?;
        self.bytes += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
