//! All documents as one stream: their stored forms, concatenated.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};

use crate::documents::{CONTENT, Documents, is_name, key_of};
use crate::format::{Header, Stored};
use crate::limits::CHUNK_BYTES;
use crate::objects::VersionVisitor;

/// The documents that a series of archives holds, by name.
#[derive(Default)]
pub struct Inventory(BTreeMap<String, Upload>);

/// One upload under an id. A client may delete a document and use its id again.
struct Upload {
    /// Random, so it tells the uploads apart.
    link_key: String,
    /// The version of the object that it was last found in.
    version: Option<String>,
}

impl Upload {
    fn of(header: &Header, version: Option<String>) -> Self {
        Self { link_key: header.link_key.clone(), version }
    }
}

impl Inventory {
    /// Verifies the documents of an archive, and adds them.
    ///
    /// # Errors
    /// When the archive is damaged or cannot be read.
    pub fn add_archive(&mut self, archive: &mut dyn Read) -> io::Result<()> {
        let mut archive = BufReader::with_capacity(CHUNK_BYTES, archive);
        while !archive.fill_buf()?.is_empty() {
            let mut stored = Stored::new(&mut archive)?;
            io::copy(&mut stored, &mut io::sink())?;
            self.0.insert(stored.header.name(), Upload::of(&stored.header, None));
        }
        Ok(())
    }

    /// Removes a document by a name from [`Documents::export_changes`].
    pub fn remove(&mut self, name: &str) {
        self.0.remove(name);
    }

    /// The number of documents.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.0.len() as u64
    }

    fn has(&self, name: &str, header: &Header) -> bool {
        self.0.get(name).is_some_and(|it| it.link_key == header.link_key)
    }
}

impl Documents {
    /// Writes the documents that `known` lacks, updates it, and returns the names of those that are gone. It reads only
    /// the objects whose version is new.
    ///
    /// # Errors
    /// As [`Documents::export`]; `known` is then useless.
    pub fn export_changes(
        &self,
        known: &mut Inventory,
        archive: &mut dyn Write,
    ) -> io::Result<Vec<String>> {
        let mut gone: BTreeSet<String> = known.0.keys().cloned().collect();
        self.visit(&mut |name, version| {
            if version.is_none() || known.0.get(name).is_none_or(|it| it.version != version) {
                let Some(mut stored) = self.read(name)? else { return Ok(()) };
                if !known.has(name, &stored.header) {
                    archive.write_all(&stored.header.line()?)?;
                    io::copy(&mut stored, archive)?;
                }
                known.0.insert(name.to_owned(), Upload::of(&stored.header, version));
            }
            gone.remove(name);
            Ok(())
        })?;
        gone.iter().for_each(|name| known.remove(name));
        Ok(gone.into_iter().collect())
    }

    /// Writes every document that exists during the whole call, and returns their number.
    ///
    /// # Errors
    /// When a document is damaged, or the store or `archive` fails.
    pub fn export(&self, archive: &mut dyn Write) -> io::Result<u64> {
        let mut count = 0;
        self.visit(&mut |name, _| {
            let Some(mut stored) = self.read(name)? else { return Ok(()) };
            archive.write_all(&stored.header.line()?)?;
            io::copy(&mut stored, archive)?;
            count += 1;
            Ok(())
        })?;
        Ok(count)
    }

    fn visit(&self, copy: &mut VersionVisitor<'_>) -> io::Result<()> {
        self.objects.list_versions(CONTENT, &mut |name, version| match is_name(name)
            .then(|| copy(name, version))
        {
            Some(Err(error)) if error.kind() == ErrorKind::InvalidData => Err(io::Error::other(
                format!("{}: {error}; remove it from the document store", key_of(name)),
            )),
            other => other.unwrap_or(Ok(())),
        })
    }

    /// Adds the documents that this store lacks, and returns the number in the archive. Several processes may do so at once.
    ///
    /// # Errors
    /// When the archive is damaged, an id belongs to other content, or the store fails.
    pub fn import(&self, archive: &mut dyn Read) -> io::Result<u64> {
        self.import_some(archive, None)
    }

    /// The same for those documents of the archive that are in an inventory.
    ///
    /// # Errors
    /// As [`Documents::import`].
    pub fn import_listed(&self, archive: &mut dyn Read, listed: &Inventory) -> io::Result<u64> {
        self.import_some(archive, Some(listed))
    }

    fn import_some(&self, archive: &mut dyn Read, only: Option<&Inventory>) -> io::Result<u64> {
        let (mut archive, mut count) = (BufReader::with_capacity(CHUNK_BYTES, archive), 0);
        while !archive.fill_buf()?.is_empty() {
            let mut stored = Stored::new(&mut archive)?;
            let (header, name) = (stored.header.clone(), stored.header.name());
            if only.is_some_and(|it| !it.has(&name, &header)) {
                io::copy(&mut stored, &mut io::sink())?;
                continue;
            }
            let is_written = self.read(&name)?.is_none() && self.write(&header, &mut stored)?;
            // Where only one has tenants, an earlier release has stored the other.
            let is_same = |it: &Header| {
                it.content_hash == header.content_hash
                    && (it.tenants == header.tenants
                        || it.tenants.is_empty()
                        || header.tenants.is_empty())
            };
            if !is_written && self.read(&name)?.is_none_or(|it| !is_same(&it.header)) {
                return Err(io::Error::other(format!(
                    "the document store has other content, another tenant's document or an unfinished upload under the \
                     id '{}'; wait for other restores, remove {}, or restore into an empty store",
                    header.id,
                    key_of(&name)
                )));
            }
            io::copy(&mut stored, &mut io::sink())?;
            count += 1;
        }
        Ok(count)
    }
}
