//! The identity of a store (ADR 79).
//!
//! A store with documents gets an empty marker `overflow/identity/ID`, and the cluster records that id. Until it is empty again, a store without
//! the marker is an error: an empty mount point would otherwise look like a store whose documents were all deleted.

use std::fmt;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use skep_env::Deadline;

use crate::documents::{Documents, random};
use crate::objects::{Objects, VersionVisitor, Visitor};

/// It is inside a folder that releases up to 0.1.4 tell operators to copy when they move a store.
const IDENTITY: &str = "overflow/identity";

/// Random bytes in an id.
const ID_BYTES: usize = 8;

/// Returns the id that the cluster has recorded, if any.
type Expected = Box<dyn Fn() -> Option<String> + Send + Sync>;

/// A store whose calls fail while it lacks the expected marker.
pub(crate) struct Identified {
    objects: Box<dyn Objects>,
    expected: OnceLock<Expected>,
    /// The id whose marker a bucket was found to have. A folder is checked every time.
    verified: Mutex<Option<String>>,
    /// It was not looked at since the start, or since its last write.
    may_have_documents: AtomicBool,
    /// The same since its last deletion.
    may_be_empty: AtomicBool,
}

impl Identified {
    pub(crate) fn new(objects: impl Objects + 'static) -> Self {
        Self {
            objects: Box::new(objects),
            expected: OnceLock::new(),
            verified: Mutex::default(),
            may_have_documents: true.into(),
            may_be_empty: true.into(),
        }
    }

    /// Why it is not the store with this id, with the remedy.
    fn mismatch(&self, id: &str) -> io::Result<Option<String>> {
        let marker = format!("{IDENTITY}/{id}");
        if self.verified.lock().as_deref() == Some(id) {
            return Ok(None);
        }
        if self.objects.has_marker(&marker)? {
            *self.verified.lock() = self.mount().is_none().then(|| id.to_owned());
            return Ok(None);
        }
        let place = self.mount().map_or("the bucket".to_owned(), |it| it.0.display().to_string());
        Ok(Some(format!(
            "{place} is not the cluster's document store, because it lacks the file {marker}. Mount the share, or correct \
             --documents-dir or --documents-url. To move the store, copy all of its files. If the documents are lost for \
             good, create that file empty"
        )))
    }

    fn check(&self) -> io::Result<()> {
        let Some(id) = self.expected.get().and_then(|it| it()) else { return Ok(()) };
        self.mismatch(&id)?.map_or(Ok(()), |reason| Err(io::Error::other(reason)))
    }

    /// Checks afterwards too: the share may have gone meanwhile.
    fn checked(&self, call: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        self.check().and_then(|()| call()).and_then(|()| self.check())
    }
}

impl Objects for Identified {
    fn create(&self, key: &str, size: u64, content: &mut dyn Read) -> io::Result<()> {
        let created = self.checked(|| self.objects.create(key, size, content));
        self.may_have_documents.store(true, Ordering::Release);
        created
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        let opened = self.objects.open(key);
        self.check().and(opened)
    }

    fn has_marker(&self, key: &str) -> io::Result<bool> {
        let found = self.objects.has_marker(key);
        self.check().and(found)
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        let deleted = self.checked(|| self.objects.delete(key));
        self.may_be_empty.store(true, Ordering::Release);
        deleted
    }

    fn list(&self, folder: &str, before: Option<&str>, visit: &mut Visitor<'_>) -> io::Result<()> {
        self.checked(|| self.objects.list(folder, before, visit))
    }

    fn list_versions(&self, folder: &str, visit: &mut VersionVisitor<'_>) -> io::Result<()> {
        self.checked(|| self.objects.list_versions(folder, visit))
    }

    fn spool_folder(&self) -> io::Result<PathBuf> {
        self.check().and_then(|()| self.objects.spool_folder())
    }

    fn clean(&self) -> io::Result<()> {
        self.check().and_then(|()| self.objects.clean())
    }

    fn close(&self) {
        self.objects.close();
    }

    fn mount(&self) -> Option<(&Path, &Deadline)> {
        self.objects.mount()
    }
}

impl fmt::Debug for Identified {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.objects.fmt(f)
    }
}

impl Documents {
    /// Sets, once, the source of the id that the cluster has recorded. While the store lacks its marker, every call fails.
    pub fn expect(&self, id: impl Fn() -> Option<String> + Send + Sync + 'static) {
        self.objects.expected.get_or_init(|| Box::new(id));
    }

    /// Why this is not the store with that id, with the remedy.
    ///
    /// # Errors
    /// When the store fails.
    pub fn mismatch(&self, id: &str) -> io::Result<Option<String>> {
        self.objects.mismatch(id)
    }

    /// The id of a store that has documents; it gets one if necessary. After `None`, it calls the store again only once this
    /// node has written to it.
    ///
    /// # Errors
    /// When the store fails.
    pub fn identify(&self) -> io::Result<Option<String>> {
        let flag = &self.objects.may_have_documents;
        if !flag.swap(false, Ordering::AcqRel) {
            return Ok(None);
        }
        let id = self.is_empty().and_then(|it| (!it).then(|| self.own_id()).transpose());
        flag.fetch_or(!matches!(id, Ok(None)), Ordering::AcqRel);
        id
    }

    /// Whether it has no document. After `false`, it calls the store again only once this node has deleted from it.
    ///
    /// # Errors
    /// When the store fails.
    pub fn has_become_empty(&self) -> io::Result<bool> {
        let flag = &self.objects.may_be_empty;
        let is_empty = if flag.swap(false, Ordering::AcqRel) { self.is_empty() } else { Ok(false) };
        flag.fetch_or(!matches!(is_empty, Ok(false)), Ordering::AcqRel);
        is_empty
    }

    fn own_id(&self) -> io::Result<String> {
        let mut found = None;
        let listed = self.objects.list(IDENTITY, None, &mut |name| {
            if HEXLOWER.decode(name.as_bytes()).is_ok_and(|it| it.len() == ID_BYTES) {
                found = Some(name.to_owned());
                return Err(ErrorKind::Interrupted.into());
            }
            Ok(())
        });
        if let Some(id) = found {
            return Ok(id);
        }
        let id = listed.and_then(|()| random::<ID_BYTES>()).map(|it| HEXLOWER.encode(&it))?;
        self.mark(&format!("{IDENTITY}/{id}")).map(|()| id)
    }
}
