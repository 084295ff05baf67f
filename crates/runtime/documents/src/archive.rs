//! All documents as one stream: their stored forms, concatenated.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};

use crate::documents::{CONTENT, Documents, is_name, key_of};
use crate::format::{Header, Stored};
use crate::limits::CHUNK_BYTES;
use crate::objects::Objects;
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

/// The documents that a store had at one time: the hashes of each name and version, ascending.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot(Vec<(u64, u64)>);

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl Snapshot {
    /// The number of documents.
    #[must_use]
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Whether it has a document under each name that another has.
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        other.0.iter().all(|(name, _)| self.0.binary_search_by_key(name, |it| it.0).is_ok())
    }

    /// The hash of a document's version.
    fn version(&self, name: &str) -> Option<u64> {
        self.0.binary_search_by_key(&hash(name), |it| it.0).ok().map(|at| self.0[at].1)
    }
}

/// The result of [`Documents::export_changes`].
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// The names of the known documents that the snapshot does not have.
    pub removed: Vec<String>,
    /// The number of its documents that were deleted before they could be exported.
    pub missed: usize,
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

/// Writes a document to an archive, and verifies it.
pub(crate) fn append(mut stored: Stored, archive: &mut dyn Write) -> io::Result<()> {
    archive.write_all(&stored.header.line()?)?;
    io::copy(&mut stored, archive).map(drop)
}

impl Documents {
    /// Whether there is no document. The listing ends at the first.
    ///
    /// # Errors
    /// When the store fails.
    pub fn is_empty(&self) -> io::Result<bool> {
        let mut is_found = false;
        let listed = self.visit(&mut |_, _| {
            is_found = true;
            Err(ErrorKind::Interrupted.into())
        });
        if is_found { Ok(false) } else { listed.map(|()| true) }
    }

    /// Lists the documents.
    ///
    /// # Errors
    /// When the store fails.
    pub fn snapshot(&self) -> io::Result<Snapshot> {
        let mut all = Vec::new();
        self.visit(&mut |name, version| {
            all.push((hash(name), hash(version)));
            Ok(())
        })?;
        all.sort_unstable();
        all.dedup_by_key(|it| it.0);
        Ok(Snapshot(all))
    }

    /// Brings `known` to a snapshot, and writes the documents that it lacked. It reads only the objects whose version is
    /// new.
    ///
    /// # Errors
    /// As [`Documents::export`]; `known` is then useless.
    pub fn export_changes(
        &self,
        known: &mut Inventory,
        wanted: &Snapshot,
        archive: &mut dyn Write,
    ) -> io::Result<Changes> {
        self.visit(&mut |name, version| {
            let is_new =
                version.is_none() || known.0.get(name).is_none_or(|it| it.version != version);
            if !is_new || wanted.version(name) != Some(hash(&version)) {
                return Ok(());
            }
            let Some(mut stored) = self.read(name)? else { return Ok(()) };
            if !known.has(name, &stored.header) {
                archive.write_all(&stored.header.line()?)?;
                io::copy(&mut stored, archive)?;
            }
            known.0.insert(name.to_owned(), Upload::of(&stored.header, version));
            Ok(())
        })?;
        // An archive does not record versions.
        let is_wanted = |name: &str, it: &Upload| {
            wanted
                .version(name)
                .is_some_and(|version| it.version.is_none() || version == hash(&it.version))
        };
        let removed = known.0.extract_if(.., |name, it| !is_wanted(name, it));
        let removed = removed.map(|(name, _)| name).collect();
        Ok(Changes { removed, missed: wanted.count().saturating_sub(known.0.len()) })
    }

    /// Writes every document that exists during the whole call, and returns their number.
    ///
    /// # Errors
    /// When a document is damaged, or the store or `archive` fails.
    pub fn export(&self, archive: &mut dyn Write) -> io::Result<u64> {
        let mut count = 0;
        self.visit(&mut |name, _| {
            let Some(stored) = self.read(name)? else { return Ok(()) };
            count += 1;
            append(stored, archive)
        })?;
        Ok(count)
    }

    pub(crate) fn visit(&self, copy: &mut VersionVisitor<'_>) -> io::Result<()> {
        self.objects.list_versions(CONTENT, &mut |name, version| match is_name(name)
            .then(|| copy(name, version))
        {
            Some(Err(error)) if error.kind() == ErrorKind::InvalidData => Err(io::Error::other(
                format!("{}: {error}; remove it from the document store", key_of(name)),
            )),
            other => other.unwrap_or(Ok(())),
        })
    }

    /// Fails if [`Documents::import_listed`] would, or [`Documents::import`] without an inventory. It changes nothing.
    ///
    /// # Errors
    /// As [`Documents::import`].
    pub fn check_import(
        &self,
        archive: &mut dyn Read,
        only: Option<&Inventory>,
    ) -> io::Result<u64> {
        self.import_some(archive, only, true)
    }

    /// Adds the documents that this store lacks, and returns the number in the archive. Several processes may do so at once.
    ///
    /// # Errors
    /// `InvalidData` when the archive is damaged, `AlreadyExists` when an id belongs to other content, or the error of a store.
    pub fn import(&self, archive: &mut dyn Read) -> io::Result<u64> {
        self.import_some(archive, None, false)
    }

    /// The same for those documents of the archive that are in an inventory.
    ///
    /// # Errors
    /// As [`Documents::import`].
    pub fn import_listed(&self, archive: &mut dyn Read, listed: &Inventory) -> io::Result<u64> {
        self.import_some(archive, Some(listed), false)
    }

    fn import_some(
        &self,
        archive: &mut dyn Read,
        only: Option<&Inventory>,
        is_dry_run: bool,
    ) -> io::Result<u64> {
        let (mut archive, mut count) = (BufReader::with_capacity(CHUNK_BYTES, archive), 0);
        while !archive.fill_buf()?.is_empty() {
            let mut stored = Stored::new(&mut archive)?;
            let (header, name) = (stored.header.clone(), stored.header.name());
            if only.is_some_and(|it| !it.has(&name, &header)) {
                io::copy(&mut stored, &mut io::sink())?;
                continue;
            }
            let is_written =
                self.read(&name)?.is_none() && (is_dry_run || self.write(&header, &mut stored)?);
            // Where only one has tenants, an earlier release has stored the other.
            let is_same = |it: &Header| {
                it.content_hash == header.content_hash
                    && (it.tenants == header.tenants
                        || it.tenants.is_empty()
                        || header.tenants.is_empty())
            };
            if !is_written && self.read(&name)?.is_none_or(|it| !is_same(&it.header)) {
                return Err(io::Error::new(
                    ErrorKind::AlreadyExists,
                    format!(
                        "the document store has other content, another tenant's document or an unfinished upload under the \
                     id '{}'; wait for other restores, remove {}, or restore into an empty store",
                        header.id,
                        key_of(&name)
                    ),
                ));
            }
            io::copy(&mut stored, &mut io::sink())?;
            count += 1;
        }
        Ok(count)
    }
}
