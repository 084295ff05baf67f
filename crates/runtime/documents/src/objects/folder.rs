//! Objects as files.

use std::fs::{self, File};
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use skep_env::{Disk, OsDisk};

use super::{Objects, VersionVisitor, Visitor, if_found};
use crate::limits::{ABANDONED_AFTER_MS, CHUNK_BYTES};
use crate::spool::check_space;

/// Files that have no name yet. It is on the same file system, so that a rename is atomic.
const UNFINISHED: &str = "unfinished";

/// A local or shared folder. It is created with the first document.
#[derive(Debug)]
pub struct Folder(pub PathBuf);

impl Folder {
    fn parent_of<'a>(&'a self, path: &'a Path) -> &'a Path {
        path.parent().unwrap_or(&self.0)
    }
}

impl Objects for Folder {
    fn create(&self, key: &str, size: u64, content: &mut dyn Read) -> io::Result<()> {
        let (path, unfinished) = (self.0.join(key), self.spool_folder()?);
        // A marker needs no reserve: a nearly full disk must not prevent a backup.
        if size > 0 {
            check_space(&unfinished, size)?;
        }
        let file = tempfile::NamedTempFile::new_in(unfinished)?;
        {
            let mut writer = BufWriter::with_capacity(CHUNK_BYTES, file.as_file());
            io::copy(content, &mut writer)?;
            writer.flush()?;
        }
        file.as_file().sync_data()?;
        OsDisk.create_dir(self.parent_of(&path))?;
        file.persist_noclobber(&path).map_err(|failed| failed.error)?;
        OsDisk.sync_dir(self.parent_of(&path))
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        Ok(Box::new(File::open(self.0.join(key))?))
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        let path = self.0.join(key);
        if_found(fs::remove_file(&path))?
            .map_or(Ok(()), |()| OsDisk.sync_dir(self.parent_of(&path)))
    }

    fn list(&self, folder: &str, before: Option<&str>, visit: &mut Visitor<'_>) -> io::Result<()> {
        for entry in if_found(fs::read_dir(self.0.join(folder)))?.into_iter().flatten() {
            let name = entry?.file_name();
            if let Some(name) = name.to_str().filter(|name| before.is_none_or(|end| *name < end)) {
                visit(name)?;
            }
        }
        Ok(())
    }

    fn list_versions(&self, folder: &str, visit: &mut VersionVisitor<'_>) -> io::Result<()> {
        self.list(folder, None, &mut |name| {
            let metadata = fs::metadata(self.0.join(folder).join(name)).ok();
            let version = metadata.and_then(|it| Some((it.modified().ok()?, it.len())));
            visit(name, version.map(|it| format!("{it:?}")))
        })
    }

    fn spool_folder(&self) -> io::Result<PathBuf> {
        let folder = self.0.join(UNFINISHED);
        OsDisk.create_dir(&folder).map(|()| folder)
    }

    fn clean(&self) -> io::Result<()> {
        self.list(UNFINISHED, None, &mut |name| {
            let path = self.0.join(UNFINISHED).join(name);
            let age = fs::metadata(&path)
                .and_then(|it| it.modified())
                .ok()
                .and_then(|it| it.elapsed().ok());
            if age > Some(Duration::from_millis(ABANDONED_AFTER_MS.unsigned_abs())) {
                if_found(fs::remove_file(path))?;
            }
            Ok(())
        })
    }
}
