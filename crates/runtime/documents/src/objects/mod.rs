//! Immutable objects by name.

mod folder;
mod memory;

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use skep_env::Deadline;

pub use folder::Folder;
pub use memory::Memory;

/// Gets each name of a listing.
pub type Visitor<'a> = dyn FnMut(&str) -> io::Result<()> + 'a;

/// Gets each name of a listing, and the version of its object if that is known.
pub type VersionVisitor<'a> = dyn FnMut(&str, Option<String>) -> io::Result<()> + 'a;

/// Where documents are stored. A key is `FOLDER/NAME`.
pub trait Objects: Send + Sync + std::fmt::Debug {
    /// Writes an object of about `size` bytes, atomically and durably.
    ///
    /// # Errors
    /// `AlreadyExists` if the key is taken; any error of `content`.
    fn create(&self, key: &str, size: u64, content: &mut dyn Read) -> io::Result<()>;

    /// Reads an object.
    ///
    /// # Errors
    /// `NotFound` if it does not exist.
    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>>;

    /// Whether an object exists, which may be empty. A bucket does not open those, because an upload reserves its key with one.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn has_marker(&self, key: &str) -> io::Result<bool> {
        Ok(if_found(self.open(key))?.is_some())
    }

    /// Deletes an object, if it exists.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn delete(&self, key: &str) -> io::Result<()>;

    /// Visits the names in a folder that sort before `before`, in any order. The visitor may delete them.
    ///
    /// # Errors
    /// When the store cannot be read, or the visitor fails.
    fn list(&self, folder: &str, before: Option<&str>, visit: &mut Visitor<'_>) -> io::Result<()>;

    /// Visits all names in a folder. An object that is deleted and created again has another version.
    ///
    /// # Errors
    /// As [`Objects::list`].
    fn list_versions(&self, folder: &str, visit: &mut VersionVisitor<'_>) -> io::Result<()> {
        self.list(folder, None, &mut |name| visit(name, None))
    }

    /// A local folder for incomplete uploads.
    ///
    /// # Errors
    /// When it cannot be created.
    fn spool_folder(&self) -> io::Result<PathBuf> {
        Ok(tempfile::env::temp_dir())
    }

    /// Removes what crashed writers have left behind.
    ///
    /// # Errors
    /// When the store cannot be written.
    fn clean(&self) -> io::Result<()> {
        Ok(())
    }

    /// Makes pending and later calls fail where it can, so that they do not delay a shutdown.
    fn close(&self) {}

    /// Its path and the deadline of its calls, if it is a folder. A folder may lose its content while it is in use.
    fn mount(&self) -> Option<(&Path, &Deadline)> {
        None
    }
}

/// `None` in place of `NotFound`.
pub(crate) fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}
