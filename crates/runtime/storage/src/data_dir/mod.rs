//! The data folder of a node: who may use it, which format it has, and where things are.
//!
//! # Layout, version 2
//! - `skep.version`: one line, `skep data folder, format 2`, followed by the [`FolderLevel`]. It is
//!   written last when a folder is made, so a folder with it is complete.
//! - `skep.lock`: says which process uses the folder. That process has locked the folder itself, so
//!   removing this file frees nothing.
//! - `journal/`: the log of all partitions (see [`crate::journal`]).
//! - `skep.journal`: which journal that is, and how far it had come.
//! - `skep.unfinished`: the folder is being filled (see [`UnfinishedDataDir`]); no start takes it.
//! - `partition-N/state/`: the tables of partition N (see [`crate::state`]).
//! - `partition-N/snapshots/`: its snapshots (see [`crate::snapshot`]).
//!
//! Version 1 differs in the tables, which are taken over when each is opened, and has no
//! `skep.journal`. A folder of it says version 2 before the first tables of this version are in it: an
//! older release must not start on a part of it, and may go on when there was no room for them.

mod level;
#[cfg(test)]
mod tests;
mod unfinished;

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use skep_env::{Disk, FolderLock, OpenMode, replace_file};

pub use level::FolderLevel;
pub use unfinished::UnfinishedDataDir;

use crate::state::{DiskStore, DiskStoreOptions, StateError};

/// The format that this release writes.
pub const FORMAT_VERSION: u32 = 2;

/// The oldest format that this release takes over.
const OLDEST_VERSION: u32 = 1;

const VERSION_NAME: &str = "skep.version";
const NEW_VERSION_NAME: &str = "skep.version.part";
const LOCK_NAME: &str = "skep.lock";
const JOURNAL_MARK_NAME: &str = "skep.journal";
const PARTITION_START: &str = "partition-";
const UNFINISHED_NAME: &str = "skep.unfinished";
const VERSION_START: &str = "skep data folder, format ";
/// Longest version or lock file that is looked at, in bytes; ours have less than 60.
const TEXT_BYTES_MAX: usize = 256;
/// What a file system puts into the root of a new disk; a folder with nothing else is empty.
const LOST_AND_FOUND: &str = "lost+found";

/// Why a data folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// Another process uses it.
    #[error(
        "the data folder {} is in use by {holder}; stop that process first, or use another folder \
         (--data-dir)",
        .path.display()
    )]
    InUse {
        /// The folder.
        path: PathBuf,
        /// The other process, as it called itself.
        holder: String,
    },

    /// A newer release wrote it.
    #[error(
        "the data folder {} has format {found}, this release reads format {supported}; start the \
         release that wrote it, or a newer one, or use another folder (--data-dir). Nothing was \
         changed",
        .path.display()
    )]
    UnsupportedVersion {
        /// The folder.
        path: PathBuf,
        /// The version it has.
        found: String,
        /// The version that this release knows.
        supported: u32,
    },

    /// There is something else in it.
    #[error(
        "{} is not a data folder of Skep: it has no skep.version, but it contains {example}; use \
         an empty or a new folder (--data-dir). If it was a data folder, restore it from a backup",
        .path.display()
    )]
    NotOurs {
        /// The folder.
        path: PathBuf,
        /// One of the things in it.
        example: String,
    },

    /// Filling it was interrupted.
    #[error(
        "the data folder {} is not complete: a restore into it was interrupted; run the restore \
         again, it starts over",
        .path.display()
    )]
    Unfinished {
        /// The folder.
        path: PathBuf,
    },

    /// It should be filled, but it is not empty.
    #[error(
        "the data folder {} is not empty, it contains {example}; restore into a new or an empty \
         folder (--data-dir). Nothing was changed",
        .path.display()
    )]
    NotEmpty {
        /// The folder.
        path: PathBuf,
        /// One of the things in it.
        example: String,
    },

    /// It cannot be written to.
    #[error(
        "cannot write to the data folder {}: {source}; give this user write permission for it \
         and all its files, which may be root's after a restore, or use another folder (--data-dir)",
        .path.display()
    )]
    NotWritable {
        /// The folder.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },

    /// The disk failed.
    #[error("cannot {action} the data folder {}: {source}; check the disk", .path.display())]
    Io {
        /// What was tried, as a verb.
        action: &'static str,
        /// The folder.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

/// A data folder that this process may use until this is dropped.
pub struct DataDir {
    path: PathBuf,
    is_new: bool,
    /// The format and the level that `skep.version` says.
    version: Mutex<(u32, FolderLevel)>,
    _lock: Box<dyn FolderLock>,
}

impl DataDir {
    /// Locks a data folder and checks its format; makes it if it is missing or empty. `holder` is
    /// what another process is told about this one, such as "process 4711".
    ///
    /// # Errors
    /// When it is in use, not ours, of an unknown format or not writable, or the disk fails.
    pub fn open(disk: &dyn Disk, path: &Path, holder: &str) -> Result<Self, DataDirError> {
        let fail = |action| move |error| from_io(path, action, error);
        disk.create_dir(path).map_err(fail("make"))?;
        // Before the lock file is made: a folder that is not ours stays as it is.
        let names = disk.list(path).map_err(fail("list"))?;
        let has_version = |names: &[String]| names.iter().any(|name| name == VERSION_NAME);
        let ours = [VERSION_NAME, NEW_VERSION_NAME, LOCK_NAME, LOST_AND_FOUND];
        let foreign = names.iter().find(|name| !ours.contains(&name.as_str()));
        if !has_version(&names) && names.iter().any(|name| name == UNFINISHED_NAME) {
            return Err(DataDirError::Unfinished { path: path.to_owned() });
        }
        if let (false, Some(example)) = (has_version(&names), foreign) {
            let example = example.clone();
            return Err(DataDirError::NotOurs { path: path.to_owned(), example });
        }
        let lock = take_lock(disk, path, holder)?;
        // Again, under the lock: another process may have made the folder in between.
        let is_new = !has_version(&disk.list(path).map_err(fail("list"))?);
        let version = if is_new {
            write_version(disk, path, FolderLevel::Pending)
                .map_err(fail("write the version of"))?;
            (FORMAT_VERSION, FolderLevel::Pending)
        } else {
            let version = check_version(disk, path)?;
            // A killed process may have replaced a file without syncing the directory. What is read from now on is acted
            // on, so a power loss must not take it back.
            disk.sync_dir(path).map_err(fail("sync"))?;
            version
        };
        Ok(Self { path: path.to_owned(), is_new, version: Mutex::new(version), _lock: lock })
    }

    /// The folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether the folder was made by this start.
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// The feature level of its data.
    pub fn level(&self) -> FolderLevel {
        self.version.lock().1
    }

    /// Durably sets the feature level, unless the folder has it.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn set_level(&self, disk: &dyn Disk, level: u8) -> io::Result<()> {
        let (mut version, level) = (self.version.lock(), FolderLevel::Level(level));
        if version.1 != level {
            write_version(disk, &self.path, level)?;
            *version = (FORMAT_VERSION, level);
        }
        Ok(())
    }

    /// Where the journal is.
    pub fn journal(&self) -> PathBuf {
        journal_in(&self.path)
    }

    /// Where it is written which journal belongs to the folder.
    pub fn journal_mark(&self) -> PathBuf {
        journal_mark_in(&self.path)
    }

    /// Whether a partition was ever started here.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn has_partitions(&self, disk: &dyn Disk) -> io::Result<bool> {
        Ok(disk.list(&self.path)?.iter().any(|name| name.starts_with(PARTITION_START)))
    }

    /// Where the state of a partition is.
    pub fn state(&self, partition: u32) -> PathBuf {
        state_in(&self.path, partition)
    }

    /// Where the snapshots of a partition are.
    pub fn snapshots(&self, partition: u32) -> PathBuf {
        snapshots_in(&self.path, partition)
    }

    /// Opens tables that are somewhere in the folder, as [`DiskStore::open`] does.
    ///
    /// # Errors
    /// As there.
    pub fn open_state(
        &self,
        disk: &dyn Disk,
        state: &Path,
        options: &DiskStoreOptions,
    ) -> Result<DiskStore, StateError> {
        DiskStore::open_after(disk, state, options, &|| self.keep_version(disk))
    }

    /// From here on the folder is of this version.
    fn keep_version(&self, disk: &dyn Disk) -> io::Result<()> {
        let mut version = self.version.lock();
        if version.0 < FORMAT_VERSION {
            write_version(disk, &self.path, version.1)?;
            version.0 = FORMAT_VERSION;
        }
        Ok(())
    }
}

fn journal_in(folder: &Path) -> PathBuf {
    folder.join("journal")
}

fn journal_mark_in(folder: &Path) -> PathBuf {
    folder.join(JOURNAL_MARK_NAME)
}

fn state_in(folder: &Path, partition: u32) -> PathBuf {
    folder.join(format!("{PARTITION_START}{partition}")).join("state")
}

fn snapshots_in(folder: &Path, partition: u32) -> PathBuf {
    folder.join(format!("{PARTITION_START}{partition}")).join("snapshots")
}

impl fmt::Debug for DataDir {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DataDir").field("path", &self.path).finish_non_exhaustive()
    }
}

fn take_lock(
    disk: &dyn Disk,
    path: &Path,
    holder: &str,
) -> Result<Box<dyn FolderLock>, DataDirError> {
    let lock_path = path.join(LOCK_NAME);
    disk.lock(&lock_path, holder).map_err(|error| {
        if error.kind() != io::ErrorKind::WouldBlock {
            return from_io(path, "lock", error);
        }
        let holder = read_text(disk, &lock_path).unwrap_or_default();
        let holder = if holder.is_empty() { "another process".to_owned() } else { holder };
        DataDirError::InUse { path: path.to_owned(), holder }
    })
}

fn from_io(path: &Path, action: &'static str, source: io::Error) -> DataDirError {
    let path = path.to_owned();
    match source.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            DataDirError::NotWritable { path, source }
        }
        _ => DataDirError::Io { action, path, source },
    }
}

fn read_text(disk: &dyn Disk, path: &Path) -> io::Result<String> {
    let file = disk.open(path, OpenMode::Read)?;
    let len = usize::try_from(file.len_bytes()?).unwrap_or(usize::MAX).min(TEXT_BYTES_MAX);
    let mut bytes = vec![0; len];
    file.read_exact_at(0, &mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).trim().to_owned())
}

/// The format and the level of a folder, if this release can use it.
fn check_version(disk: &dyn Disk, path: &Path) -> Result<(u32, FolderLevel), DataDirError> {
    let text = read_text(disk, &path.join(VERSION_NAME))
        .map_err(|error| from_io(path, "read the version of", error))?;
    let found = text.strip_prefix(VERSION_START).unwrap_or(&text);
    let parts = FolderLevel::split(found).filter(|_| text.starts_with(VERSION_START));
    let version = parts.and_then(|(format, level)| Some((format.parse::<u32>().ok()?, level)));
    let known = version.filter(|(format, _)| (OLDEST_VERSION..=FORMAT_VERSION).contains(format));
    known.ok_or_else(|| DataDirError::UnsupportedVersion {
        path: path.to_owned(),
        found: found.to_owned(),
        supported: FORMAT_VERSION,
    })
}

fn write_version(disk: &dyn Disk, path: &Path, level: FolderLevel) -> io::Result<()> {
    let text = format!("{VERSION_START}{FORMAT_VERSION}{}\n", level.suffix());
    replace_file(disk, path, VERSION_NAME, text.as_bytes())
}
