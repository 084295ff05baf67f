//! The documents that were added or removed since a base, as a chain of change sets.

use std::io;
use std::io::{BufWriter, Read, Write};

use serde::{Deserialize, Serialize};
use skep_broker_api::{BackupStore, NewFile};
use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{Documents, Inventory, Snapshot};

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
    /// The documents that the last change set lacks, because they were deleted before it was stored.
    pub(crate) missed: usize,
}

fn suffix(bytes: &[u8]) -> String {
    format!("-{}.json", checksum_text(crc32c::crc32c(bytes)))
}

impl Archive<'_> {
    /// The change set with this name.
    fn changes(&self, name: &str) -> io::Result<Changes> {
        let bytes = self.get(FOLDER, name)?;
        let changes = serde_json::from_slice::<Changes>(&bytes).ok();
        changes.filter(|_| name.ends_with(&suffix(&bytes))).ok_or_else(|| damaged(self, name))
    }

    /// Verifies the archive of a change set, and adds its documents to an inventory.
    fn add_documents(
        &self,
        (name, bytes): &(String, u64),
        inventory: &mut Inventory,
    ) -> io::Result<()> {
        // Each document has its own hash, so only a truncation could pass unnoticed.
        let mut file = self.open(FOLDER, name)?.take(*bytes);
        inventory.add_archive(&mut file)?;
        if file.limit() > 0 { Err(damaged(self, name)) } else { Ok(()) }
    }

    /// Verifies one change set. Returns the name of its predecessor, and the bytes of its documents.
    pub(crate) fn verify_changes(&self, name: &str) -> io::Result<(Option<String>, u64)> {
        let Changes { previous, added, .. } = self.changes(name)?;
        added.iter().try_for_each(|it| self.add_documents(it, &mut Inventory::default()))?;
        Ok((previous, added.map_or(0, |it| it.1)))
    }
}

impl DocumentChain {
    /// Reads and verifies all of its archives.
    pub(crate) fn load(store: &dyn BackupStore, manifest: &Manifest) -> io::Result<Self> {
        let archive = Archive::of(store, &manifest.owner())?;
        let (mut sets, mut next) = (Vec::new(), manifest.document_changes.clone());
        while let Some(name) = next {
            let changes = archive.changes(&name)?;
            next = changes.previous.clone();
            sets.push(changes);
        }
        let (mut inventory, mut archives) = (Inventory::default(), Vec::new());
        if let Some(file) = &manifest.documents {
            inventory.add_archive(&mut store.open(manifest.full_backup_id(), &file.name)?)?;
        }
        for changes in sets.into_iter().rev() {
            changes.removed.iter().for_each(|name| inventory.remove(name));
            let Some(added) = changes.added else { continue };
            archive.add_documents(&added, &mut inventory)?;
            archives.push(added.0);
        }
        Ok(Self { archives, inventory, head: manifest.document_changes.clone(), missed: 0 })
    }

    /// Stores the change set that leads to a snapshot, under names that start with `stem`. After an error the chain must be
    /// loaded again.
    pub(crate) fn extend(
        mut self,
        archive: &Archive<'_>,
        (documents, snapshot): (&Documents, &Snapshot),
        stem: &str,
    ) -> io::Result<Self> {
        let name = format!("{stem}.archive");
        let mut file = LazyFile { archive, name: &name, file: None, bytes: 0 };
        let mut writer = BufWriter::with_capacity(CHUNK_BYTES, &mut file);
        let skep_documents::Changes { removed, missed } =
            documents.export_changes(&mut self.inventory, snapshot, &mut writer)?;
        self.missed = missed;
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

    /// Adds the documents to a store, or only checks that it would take them, and returns their number.
    pub(crate) fn restore(
        &self,
        store: &dyn BackupStore,
        manifest: &Manifest,
        target: &Documents,
        is_dry_run: bool,
    ) -> io::Result<u64> {
        let archive = Archive::of(store, &manifest.owner())?;
        let base = manifest.documents.iter();
        let base = base.map(|file| store.open(manifest.full_backup_id(), &file.name));
        for file in base.chain(self.archives.iter().map(|name| archive.open(FOLDER, name))) {
            if is_dry_run {
                target.check_import(&mut file?, Some(&self.inventory))?;
            } else {
                target.import_listed(&mut file?, &self.inventory)?;
            }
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
