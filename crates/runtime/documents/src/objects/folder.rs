//! Objects as files.

use std::fs::{self, DirEntry, File};
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use skep_env::{Deadline, Disk, IncrementalSync, OsDisk};
use tempfile::NamedTempFile;

use super::{Objects, VersionVisitor, Visitor, if_found};
use crate::limits::{ABANDONED_AFTER_MS, CHUNK_BYTES, LISTED_AT_ONCE};
use crate::spool::check_space;

/// Files that have no name yet. It is on the same file system, so that a rename is atomic.
const UNFINISHED: &str = "unfinished";

/// A local or shared folder. It is created with the first document.
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    deadline: Deadline,
}

impl Folder {
    /// A folder on a local disk.
    pub fn local(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), deadline: Deadline::default() }
    }

    /// A folder that may be on a network file system, so that its calls have a deadline.
    pub fn shared(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        Self { deadline: Deadline::of_share(&path), path }
    }

    /// Visits the names in a folder, each with a property of its file.
    fn visit<T: Send + 'static>(
        &self,
        folder: &str,
        property: fn(&DirEntry) -> T,
        mut visit: impl FnMut(&str, T) -> io::Result<()>,
    ) -> io::Result<()> {
        let path = self.path.join(folder);
        let Some(mut entries) = if_found(self.deadline.open(|| fs::read_dir(path)))? else {
            return Ok(());
        };
        loop {
            let batch: Vec<_> = entries.run(move |entries| {
                let read = |entry: DirEntry| (entry.file_name(), property(&entry));
                entries.take(LISTED_AT_ONCE).map(|entry| entry.map(read)).collect()
            })?;
            let is_last = batch.len() < LISTED_AT_ONCE;
            for (name, property) in batch {
                name.to_str().map_or(Ok(()), |name| visit(name, property))?;
            }
            if is_last {
                return Ok(());
            }
        }
    }
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}

/// A new file. It is synced in steps, so that no call of a large one misses the deadline.
struct Unfinished(NamedTempFile, IncrementalSync);

impl Write for Unfinished {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = self.0.write(bytes)?;
        self.1.wrote(length, || self.0.as_file().sync_data()).map(|()| length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Objects for Folder {
    fn create(&self, key: &str, size: u64, content: &mut dyn Read) -> io::Result<()> {
        let (path, unfinished) = (self.path.join(key), self.spool_folder()?);
        let mut file = self.deadline.open(move || {
            // A marker needs no reserve: a nearly full disk must not prevent a backup.
            if size > 0 {
                check_space(&unfinished, size)?;
            }
            Ok(Unfinished(NamedTempFile::new_in(unfinished)?, IncrementalSync::default()))
        })?;
        {
            let mut writer = BufWriter::with_capacity(CHUNK_BYTES, &mut file);
            io::copy(content, &mut writer)?;
            writer.flush()?;
        }
        file.finish(move |Unfinished(file, _)| {
            file.as_file().sync_data()?;
            OsDisk.create_dir(parent(&path))?;
            file.persist_noclobber(&path).map_err(|failed| failed.error)?;
            OsDisk.sync_dir(parent(&path))
        })
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        let path = self.path.join(key);
        Ok(Box::new(self.deadline.open(|| File::open(path))?))
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        let path = self.path.join(key);
        self.deadline.run(move || {
            if_found(fs::remove_file(&path))?.map_or(Ok(()), |()| OsDisk.sync_dir(parent(&path)))
        })
    }

    fn list(&self, folder: &str, before: Option<&str>, visit: &mut Visitor<'_>) -> io::Result<()> {
        let visit =
            |name: &str, ()| if before.is_none_or(|end| name < end) { visit(name) } else { Ok(()) };
        self.visit(folder, |_| (), visit)
    }

    fn list_versions(&self, folder: &str, visit: &mut VersionVisitor<'_>) -> io::Result<()> {
        let version = |entry: &DirEntry| {
            let metadata = fs::metadata(entry.path()).ok()?;
            Some(format!("{:?}", (metadata.modified().ok()?, metadata.len())))
        };
        self.visit(folder, version, visit)
    }

    fn spool_folder(&self) -> io::Result<PathBuf> {
        let folder = self.path.join(UNFINISHED);
        self.deadline.run(|| OsDisk.create_dir(&folder).map(|()| folder))
    }

    fn clean(&self) -> io::Result<()> {
        let age = |entry: &DirEntry| entry.metadata().ok()?.modified().ok()?.elapsed().ok();
        self.visit(UNFINISHED, age, |name, age| {
            let is_abandoned = age > Some(Duration::from_millis(ABANDONED_AFTER_MS.unsigned_abs()));
            if is_abandoned { self.delete(&format!("{UNFINISHED}/{name}")) } else { Ok(()) }
        })
    }

    fn close(&self) {
        self.deadline.close();
    }

    fn mount(&self) -> Option<(&Path, &Deadline)> {
        Some((&self.path, &self.deadline))
    }
}
