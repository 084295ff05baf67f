//! Keeps deleted documents for a backup that is in progress.
//!
//! A hold is an empty marker `holds/ID`. While it exists, a deletion first copies its document to `held/ID-NAME`, where
//! only the export of that hold reads it. The id begins with the time at which a sweep ends the hold of a crashed node.

use std::collections::HashSet;
use std::io::{self, BufReader, ErrorKind, Write};

use data_encoding::HEXLOWER;

use crate::archive::append;
use crate::documents::{Documents, is_name, key_of, random};
use crate::expiry::sortable;
use crate::format::Stored;
use crate::objects::{Objects, if_found};

const HOLDS: &str = "holds";
const HELD: &str = "held";

/// The documents of one backup. Dropping it ends the hold, which may block.
#[derive(Debug)]
pub struct Hold {
    documents: Documents,
    until_ms: i64,
    /// `None` until it is placed.
    id: Option<String>,
}

impl Hold {
    /// A hold that has no effect until it is [placed](Self::place).
    #[must_use]
    pub fn new(documents: Documents, until_ms: i64) -> Self {
        Self { documents, until_ms, id: None }
    }

    /// Keeps the documents that are deleted from now on. It does nothing to an empty store, so that no backup creates one.
    ///
    /// # Errors
    /// When the store fails.
    pub fn place(&mut self) -> io::Result<()> {
        if self.id.is_some() || self.documents.is_empty()? {
            return Ok(());
        }
        let id = format!("{}.{}", sortable(self.until_ms), HEXLOWER.encode(&random::<8>()?));
        self.documents.mark(&format!("{HOLDS}/{}", self.id.insert(id)))
    }

    /// Writes every document that existed when the hold was placed and has not expired, and some later ones. Returns their
    /// number.
    ///
    /// # Errors
    /// As [`Documents::export`], and when the hold has ended early.
    pub fn export(&self, archive: &mut dyn Write) -> io::Result<u64> {
        let (documents, mut exported) = (&self.documents, HashSet::new());
        let Some(id) = &self.id else { return documents.export(archive) };
        let held = |name: &str| {
            let copy = if_found(documents.objects.open(&format!("{HELD}/{id}-{name}")))?;
            copy.map(BufReader::new).map(Stored::new).transpose()
        };
        documents.visit(&mut |name, _| {
            // In this order: the id may have been deleted and used again, and the backup needs its first document.
            let current = documents.read(name)?;
            match held(name)?.or(current) {
                Some(stored) if exported.insert(name.to_owned()) => append(stored, archive),
                _ => Ok(()),
            }
        })?;
        documents.objects.list(HELD, None, &mut |copy| match copy.split_once('-') {
            Some((hold, name)) if hold == id && is_name(name) && !exported.contains(name) => {
                let Some(stored) = held(name)? else { return Ok(()) };
                exported.insert(name.to_owned());
                append(stored, archive)
            }
            _ => Ok(()),
        })?;
        if !documents.names(HOLDS)?.contains(id) {
            return Err(io::Error::other(format!(
                "{HOLDS}/{id} was removed from the document store, so deleted documents may be missing; check the clocks \
                 of the nodes, and take another backup"
            )));
        }
        Ok(exported.len() as u64)
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        let Some(id) = &self.id else { return };
        // A sweep makes up for a failure.
        let ended = self.documents.objects.delete(&format!("{HOLDS}/{id}"));
        drop(ended.and_then(|()| self.documents.delete_released()));
    }
}

impl Documents {
    fn names(&self, folder: &str) -> io::Result<HashSet<String>> {
        let mut names = HashSet::new();
        self.objects.list(folder, None, &mut |name| {
            names.insert(name.to_owned());
            Ok(())
        })?;
        Ok(names)
    }

    /// Copies a document that is about to be deleted, for each hold.
    pub(crate) fn keep_for_holds(&self, name: &str, bytes: u64) -> io::Result<()> {
        self.objects.list(HOLDS, None, &mut |id| {
            let Some(mut object) = if_found(self.objects.open(&key_of(name)))? else { return Ok(()) };
            match self.objects.create(&format!("{HELD}/{id}-{name}"), bytes, &mut object) {
                Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(io::Error::new(
                    error.kind(),
                    format!(
                        "cannot keep the document for a backup ({error}); delete it after the backup. If none is \
                         running, remove {HOLDS}/{id} from the document store"
                    ),
                )),
                _ => Ok(()),
            }
        })
    }

    /// Ends the holds that have expired by now.
    pub(crate) fn sweep_holds(&self, now_ms: i64) -> io::Result<()> {
        let mut end = |id: &str| self.objects.delete(&format!("{HOLDS}/{id}"));
        self.objects.list(HOLDS, Some(&sortable(now_ms)), &mut end)?;
        self.delete_released()
    }

    /// Deletes the copies whose hold has ended.
    fn delete_released(&self) -> io::Result<()> {
        // In this order, because a hold is older than its copies.
        let copies = self.names(HELD)?;
        let holds = if copies.is_empty() { HashSet::new() } else { self.names(HOLDS)? };
        let is_released =
            |copy: &&String| copy.split_once('-').is_some_and(|it| !holds.contains(it.0));
        copies
            .iter()
            .filter(is_released)
            .try_for_each(|it| self.objects.delete(&format!("{HELD}/{it}")))
    }
}
