//! The files of the view folder: their names, and how they are replaced, set aside and removed.

pub(crate) mod ballast;
pub(crate) mod checksum;
pub(crate) mod settings;
pub(crate) mod snapshot;

use std::io;
use std::path::{Path, PathBuf};

use skep_env::{Disk, OpenMode, OsDisk};
use skep_protocol::PartitionId;

use crate::error::ViewError;
use crate::limits::SPACE_LOW_BYTES;

/// The folder of the view in the data folder of a node.
pub const VIEW_FOLDER: &str = "view";

/// Suffixes of the files that SQLite keeps beside a database.
const SIDECARS: [&str; 3] = ["-wal", "-shm", "-journal"];

/// Suffix of a database that arrives from another replica.
pub(crate) const FETCHED: &str = ".fetched";

/// Suffix of a database that is being rewritten with checksums.
pub(crate) const UPGRADED: &str = ".upgraded";

/// Suffix of the new database for the readable rows of a damaged one.
pub(crate) const SALVAGING: &str = ".salvaging";

/// Its suffix once it is complete and durable.
const SALVAGED: &str = ".salvaged";

/// Suffix of a damaged database that was replaced without loss.
pub(crate) const DAMAGED: &str = ".damaged";

/// Suffixes of the temporary copies that are useless after a restart, with those of earlier releases.
const TEMPORARY: [&str; 5] = [UPGRADED, SALVAGING, SALVAGED, ".copy", ".sent"];

/// The file name of a partition's database.
#[must_use]
pub fn database_name(number: PartitionId) -> String {
    format!("partition-{number}.sqlite")
}

pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

/// Size of a file; 0 when it is missing.
pub(crate) fn size(path: &Path) -> u64 {
    std::fs::metadata(path).map_or(0, |file| file.len())
}

/// Whether a copy of this size fits without making the disk nearly full.
pub(crate) fn has_room(free_bytes: u64, copy_bytes: u64) -> bool {
    free_bytes >= copy_bytes.saturating_add(SPACE_LOW_BYTES)
}

/// The files that belong to partitions; none if the folder is missing.
pub(crate) fn list(folder: &Path) -> Result<Vec<(PartitionId, PathBuf)>, ViewError> {
    let names = match OsDisk.list(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        names => names.map_err(ViewError::disk(folder))?,
    };
    let parse = |name: &String| {
        let (number, _) = name.strip_prefix("partition-")?.split_once(".sqlite")?;
        Some((number.parse().ok()?, folder.join(name)))
    };
    Ok(names.iter().filter_map(parse).collect())
}

/// Estimated bytes of WAL files, temporary copies and databases that were set aside.
pub(crate) fn overhead_bytes(folder: &Path) -> u64 {
    let files = list(folder).unwrap_or_default();
    let others = files.iter().filter(|(number, path)| !path.ends_with(database_name(*number)));
    others.map(|(_, path)| size(path)).sum()
}

fn unless_missing(done: io::Result<()>, path: &Path) -> Result<(), ViewError> {
    match done {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        done => done.map_err(ViewError::disk(path)),
    }
}

fn remove_sidecars(database: &Path) -> Result<(), ViewError> {
    let mut paths = SIDECARS.iter().map(|suffix| with_suffix(database, suffix));
    paths.try_for_each(|path| unless_missing(std::fs::remove_file(&path), &path))
}

/// Removes a database, if it exists.
pub(crate) fn remove(database: &Path) -> Result<(), ViewError> {
    unless_missing(std::fs::remove_file(database), database)?;
    remove_sidecars(database)
}

/// Removes the copies that a crash left beside a database.
pub(crate) fn remove_temporary(database: &Path) -> Result<(), ViewError> {
    TEMPORARY.iter().try_for_each(|suffix| remove(&with_suffix(database, suffix)))
}

/// Renames a database for inspection. It replaces an earlier one with this suffix, so that they cannot fill the disk.
pub(crate) fn set_aside(database: &Path, suffix: &str) -> Result<PathBuf, ViewError> {
    let aside = with_suffix(database, suffix);
    if database.exists() {
        remove(&aside)?;
        rename(database, &aside, [""].iter().chain(&SIDECARS))?;
    }
    Ok(aside)
}

/// Renames a database to a name that is never listed, replaced or removed.
pub(crate) fn keep(database: &Path, prefix: &str) -> Result<PathBuf, ViewError> {
    let name = database.file_name().unwrap_or_default().to_string_lossy();
    let mut paths = (1_u32..).map(|n| database.with_file_name(format!("{prefix}-{n}-{name}")));
    let kept = paths.find(|path| !path.exists()).unwrap_or_default();
    // The database last: after a crash in between, the next start finds it and the same free name.
    rename(database, &kept, SIDECARS.iter().chain(&[""]))?;
    Ok(kept)
}

/// Durably renames the files of a database, in the order of their suffixes.
fn rename<'a>(
    database: &Path,
    to: &Path,
    suffixes: impl Iterator<Item = &'a &'a str>,
) -> Result<(), ViewError> {
    for suffix in suffixes {
        let from = with_suffix(database, suffix);
        unless_missing(std::fs::rename(&from, with_suffix(to, suffix)), &from)?;
    }
    sync_folder(database)
}

/// Completes a [`StagedFile::install_keeping`] that a crash has interrupted after it moved the damaged database away.
pub(crate) fn finish_salvage(database: &Path) -> Result<(), ViewError> {
    let salvaged = with_suffix(database, SALVAGED);
    if database.exists() || !salvaged.exists() {
        Ok(())
    } else {
        StagedFile(salvaged).install(database)
    }
}

fn sync_folder(file: &Path) -> Result<(), ViewError> {
    let folder = file.parent().unwrap_or(file);
    OsDisk.sync_dir(folder).map_err(ViewError::disk(folder))
}

/// A database that is prepared beside the one that it will replace. Dropping it removes its file.
///
/// The file is not held open: closing it would drop the locks that SQLite has on it.
#[derive(Debug)]
pub(crate) struct StagedFile(PathBuf);

impl StagedFile {
    pub(crate) fn create(database: &Path, suffix: &str) -> Result<Self, ViewError> {
        let path = with_suffix(database, suffix);
        remove(&path)?;
        OsDisk.open(&path, OpenMode::Create).map_err(ViewError::disk(&path))?;
        Ok(Self(path))
    }

    /// Takes over a complete file, without the WAL of an earlier attempt to open it.
    pub(crate) fn adopt(path: PathBuf) -> Result<Self, ViewError> {
        remove_sidecars(&path).map(|()| Self(path))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    fn sync(&self) -> Result<(), ViewError> {
        let synced = std::fs::File::open(&self.0).and_then(|file| file.sync_all());
        synced.map_err(ViewError::disk(&self.0))
    }

    /// Like [`Self::install`], after `keep` has moved the old database to the path that is returned.
    pub(crate) fn install_keeping(
        mut self,
        database: &Path,
        keep: impl FnOnce(&Path) -> Result<PathBuf, ViewError>,
    ) -> Result<PathBuf, ViewError> {
        self.sync()?;
        let complete = with_suffix(database, SALVAGED);
        std::fs::rename(&self.0, &complete).map_err(ViewError::disk(&complete))?;
        remove_sidecars(&std::mem::replace(&mut self.0, complete))?;
        sync_folder(database)?;
        let kept = keep(database)?;
        self.install(database).map(|()| kept)
    }

    /// Durably replaces a database that is closed.
    pub(crate) fn install(self, database: &Path) -> Result<(), ViewError> {
        self.sync()?;
        remove_sidecars(database)?;
        std::fs::rename(&self.0, database).map_err(ViewError::disk(database))?;
        sync_folder(database)
    }
}

impl Drop for StagedFile {
    fn drop(&mut self) {
        // A leftover is removed when the database is next opened.
        let _ = remove(&self.0);
    }
}
