//! The interface of a backup store: named files under a backup id.
//!
//! `skep-backup` implements it for a folder that all nodes share, and `skep-object-storage` for buckets.

use std::io;
use std::io::Read;

use crate::backup::BackupId;

/// A store of backups. File names have at most one `/`. Every call may block.
pub trait BackupStore: Send + Sync + std::fmt::Debug {
    /// The ids of all backups with at least one file, ascending. Object storage may add ids that have no files.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn list(&self) -> io::Result<Vec<BackupId>>;

    /// The complete files in a folder of a backup, sorted; none when there is no such folder.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>>;

    /// Creates a file, which replaces any of the same name when it is finished.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn create(&self, id: BackupId, name: &str) -> io::Result<Box<dyn NewFile>>;

    /// Opens a file for reading.
    ///
    /// # Errors
    /// `NotFound` when it does not exist; or the store cannot be read.
    fn open(&self, id: BackupId, name: &str) -> io::Result<Box<dyn Read + Send>>;

    /// Deletes all files of a backup, starting with `first`.
    ///
    /// # Errors
    /// `NotFound` when it has none; or the store cannot be written.
    fn delete(&self, id: BackupId, first: &str) -> io::Result<()>;

    /// Its absolute path, when it is a folder.
    fn location(&self) -> Option<String>;

    /// Its URL, when it is object storage.
    fn url(&self) -> Option<String> {
        None
    }

    /// The contents of the store, or at least those of one backup, for reading many small files.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn listing(&self, _only: Option<BackupId>) -> io::Result<Box<dyn Listing + '_>> {
        Ok(Box::new(Uncached(self)))
    }

    /// Makes pending and later calls fail where it can, so that they do not delay a shutdown.
    fn close(&self) {}

    /// Writes a small file in one go.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn put(&self, id: BackupId, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = self.create(id, name)?;
        file.append(bytes)?;
        file.finish()
    }

    /// Writes a small file unless it exists, and returns whether it did. Of several concurrent calls only one may succeed;
    /// the default does not guarantee that.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn put_new(&self, id: BackupId, name: &str, bytes: &[u8]) -> io::Result<bool> {
        if self.get(id, name)?.is_some() {
            return Ok(false);
        }
        self.put(id, name, bytes).map(|()| true)
    }

    /// Lets backups share files; `None` if it cannot.
    fn links(&self) -> Option<&dyn LinkStore> {
        None
    }

    /// The files that belong to no single backup; `None` if it cannot hold any.
    fn archive(&self) -> Option<&dyn ArchiveStore> {
        None
    }

    /// Reads a small file, if it exists.
    ///
    /// # Errors
    /// When the store cannot be read, or the file is too large.
    fn get(&self, id: BackupId, name: &str) -> io::Result<Option<Vec<u8>>> {
        let mut file = match self.open(id, name) {
            Ok(file) => file.take(SMALL_FILE_BYTES_MAX + 1),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        };
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        if bytes.len() as u64 > SMALL_FILE_BYTES_MAX {
            return Err(io::Error::other(format!(
                "{name} is larger than a file of this kind can be"
            )));
        }
        Ok(Some(bytes))
    }
}

/// Hard links between the backups of a store. Every call may block.
pub trait LinkStore {
    /// Adds a file of backup `from` to backup `to` without storing it again, and replaces any of the same name. Deleting
    /// or replacing it in one backup leaves it in the other.
    ///
    /// # Errors
    /// `NotFound` when it does not exist; or the store cannot be written, or cannot link these files.
    fn link(&self, from: BackupId, to: BackupId, name: &str) -> io::Result<()>;

    /// Makes the links in the folder of this file durable.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn sync_links(&self, id: BackupId, name: &str) -> io::Result<()>;
}

/// The folder of a store that holds the log archives.
pub const ARCHIVE: &str = "archive";

/// The files below [`ARCHIVE`], by their relative paths. Every call may block, and fails when the store does.
#[allow(clippy::missing_errors_doc, reason = "said once, above")]
pub trait ArchiveStore {
    /// Creates a file, which replaces any of the same name when it is finished.
    fn create_file(&self, key: &str) -> io::Result<Box<dyn NewFile>>;

    /// Opens a file for reading; `NotFound` when it does not exist.
    fn open_file(&self, key: &str) -> io::Result<Box<dyn Read + Send>>;

    /// The complete files of a folder whose names sort after `after`, sorted.
    fn list_files(&self, folder: &str, after: &str) -> io::Result<Vec<String>>;

    /// The complete files of a folder with their sizes in bytes, sorted.
    fn list_sizes(&self, folder: &str) -> io::Result<Vec<(String, u64)>>;

    /// Removes those of the files that exist.
    fn remove_files(&self, keys: Vec<String>) -> io::Result<()>;
}

/// A read-only view of a store. Object storage serves it from one list request and a cache.
pub trait Listing {
    /// The backups that have files, ascending.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn ids(&self) -> io::Result<Vec<BackupId>>;

    /// As [`BackupStore::files`].
    ///
    /// # Errors
    /// When the store cannot be read.
    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>>;

    /// As [`BackupStore::get`].
    ///
    /// # Errors
    /// When the store cannot be read.
    fn get(&self, id: BackupId, name: &str) -> io::Result<Option<Vec<u8>>>;
}

struct Uncached<'a, S: ?Sized>(&'a S);

impl<S: BackupStore + ?Sized> Listing for Uncached<'_, S> {
    fn ids(&self) -> io::Result<Vec<BackupId>> {
        self.0.list()
    }

    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>> {
        self.0.files(id, folder)
    }

    fn get(&self, id: BackupId, name: &str) -> io::Result<Option<Vec<u8>>> {
        self.0.get(id, name)
    }
}

/// A failed request to object storage or a share, with cause and remedy, inside an [`io::Error`]. It does not mean that the
/// backup is damaged.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RemoteError(pub String);

impl RemoteError {
    /// Whether an I/O error wraps one.
    pub fn caused(error: &io::Error) -> bool {
        error.get_ref().is_some_and(|inner| inner.is::<Self>())
    }
}

/// A file that is being written. It becomes visible only when it is complete and durable.
pub trait NewFile: Send {
    /// Adds bytes.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Makes the file durable and visible.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn finish(self: Box<Self>) -> io::Result<()>;
}

/// Largest small file, in bytes: a manifest takes some 500 bytes for each partition.
const SMALL_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The backup id that a folder name stands for. Only the canonical form counts, so `007` is none.
#[must_use]
pub fn id_of(name: &str) -> Option<BackupId> {
    name.parse().ok().filter(|id: &BackupId| id.to_string() == name)
}
