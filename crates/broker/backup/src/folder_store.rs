//! A backup store in a folder that all nodes share.

use std::collections::BTreeMap;
use std::io;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_broker_api::{ARCHIVE, ArchiveStore, BackupId, BackupStore, LinkStore, NewFile, id_of};
use skep_env::{Deadline, Disk, DiskFile, IncrementalSync, OpenMode, TimedDisk, remove_tree};

use crate::folder_identity::FolderIdentity;
use crate::limits::BACKUP_WRITE_BYTES;

/// The suffix of a file while it is being written.
const UNFINISHED: &str = ".unfinished";

/// Backups in a folder: `<folder>/<id>/<name>`.
#[derive(Clone)]
pub struct FolderStore {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    deadline: Deadline,
    identity: Arc<FolderIdentity>,
}

impl FolderStore {
    /// A store in this folder, which is created with the first backup.
    pub fn new(disk: Arc<dyn Disk>, folder: impl Into<PathBuf>) -> Self {
        let folder = folder.into();
        let identity = Arc::new(FolderIdentity::new(disk.clone(), folder.clone()));
        Self { disk, folder, deadline: Deadline::default(), identity }
    }

    /// The same for a running broker, whose calls have a deadline.
    pub fn with_deadline(disk: Arc<dyn Disk>, folder: &Path) -> Self {
        let deadline = Deadline::of_share(folder);
        let disk = Arc::new(TimedDisk { disk, deadline: deadline.clone() });
        Self { deadline, ..Self::new(disk, folder) }
    }

    /// Its markers.
    #[must_use]
    pub fn identity(&self) -> &Arc<FolderIdentity> {
        &self.identity
    }

    fn path(&self, id: BackupId, name: &str) -> PathBuf {
        self.folder.join(id.to_string()).join(name)
    }

    /// The entries of a folder, including unfinished files.
    fn entries(&self, folder: &Path) -> io::Result<Vec<String>> {
        match self.disk.list(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                self.identity.check().map(|()| Vec::new())
            }
            other => other.map_err(denied_at(folder)),
        }
    }

    fn names(&self, folder: &Path) -> io::Result<Vec<String>> {
        let mut names = self.entries(folder)?;
        names.retain(|name| !name.ends_with(UNFINISHED));
        Ok(names)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        match self.disk.remove(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            other => other.map_err(denied_at(path)),
        }
    }

    /// Removes the leftovers of interrupted writes, up to a sequence number. No listing shows them, so they would
    /// outlive the retention.
    fn remove_unfinished(&self, folder: &Path, last: u64) -> io::Result<()> {
        self.entries(folder)?
            .iter()
            .filter(|name| name.ends_with(UNFINISHED))
            .filter(|name| sequence_number(name).is_some_and(|it| it <= last))
            .try_for_each(|name| self.remove(&folder.join(name)))
    }

    fn create_at(&self, path: PathBuf) -> io::Result<Box<dyn NewFile>> {
        self.identity.check()?;
        let mut unfinished = path.clone();
        unfinished.as_mut_os_string().push(UNFINISHED);
        self.disk.create_dir(parent(&path)).map_err(denied_at(parent(&path)))?;
        let file = self.disk.open(&unfinished, OpenMode::Create).map_err(denied_at(&path))?;
        file.set_len(0)?;
        Ok(Box::new(FolderFile {
            disk: self.disk.clone(),
            path,
            unfinished,
            file,
            bytes: 0,
            sync: IncrementalSync::default(),
        }))
    }

    fn open_at(&self, path: &Path) -> io::Result<Box<dyn Read + Send>> {
        let file = self.disk.open(path, OpenMode::Read).map_err(denied_at(path));
        let file = file.or_else(|error| self.identity.check().and(Err(error)))?;
        Ok(Box::new(FileReader { file, offset: 0 }))
    }
}

/// Adds the path to a denied access: one backup of another user blocks the whole store.
fn denied_at(path: &Path) -> impl FnOnce(io::Error) -> io::Error {
    move |error| match error.kind() {
        kind @ io::ErrorKind::PermissionDenied => {
            io::Error::new(kind, format!("{}: {error}", path.display()))
        }
        _ => error,
    }
}

/// The number that begins the name of a file of the archive: a log position, a time or a backup id.
fn sequence_number(name: &str) -> Option<u64> {
    name.split_once('-')?.0.parse().ok()
}

impl ArchiveStore for FolderStore {
    fn create_file(&self, key: &str) -> io::Result<Box<dyn NewFile>> {
        self.create_at(self.folder.join(ARCHIVE).join(key))
    }

    fn open_file(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        self.open_at(&self.folder.join(ARCHIVE).join(key))
    }

    fn list_files(&self, folder: &str, after: &str) -> io::Result<Vec<String>> {
        let mut names = self.names(&self.folder.join(ARCHIVE).join(folder))?;
        names.retain(|name| name.as_str() > after);
        Ok(names)
    }

    fn list_sizes(&self, folder: &str) -> io::Result<Vec<(String, u64)>> {
        let (folder, mut sizes) = (self.folder.join(ARCHIVE).join(folder), Vec::new());
        for name in self.names(&folder)? {
            match self.disk.open(&folder.join(&name), OpenMode::Read) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                file => sizes.push((name, file?.len_bytes()?)),
            }
        }
        Ok(sizes)
    }

    fn remove_files(&self, keys: Vec<String>) -> io::Result<()> {
        self.identity.check()?;
        let archive = self.folder.join(ARCHIVE);
        let mut newest = BTreeMap::<&str, u64>::new();
        for (folder, name) in keys.iter().filter_map(|key| key.rsplit_once('/')) {
            let Some(number) = sequence_number(name) else { continue };
            newest.entry(folder).and_modify(|it| *it = number.max(*it)).or_insert(number);
        }
        // First, so that the next call repeats it after a failure.
        for (folder, last) in newest {
            self.remove_unfinished(&archive.join(folder), last)?;
        }
        keys.iter().try_for_each(|key| self.remove(&archive.join(key)))
    }
}

impl LinkStore for FolderStore {
    fn link(&self, from: BackupId, to: BackupId, name: &str) -> io::Result<()> {
        // Not by way of an unfinished file: a later write would truncate that, and with it the file of `from`.
        let path = self.path(to, name);
        self.disk.create_dir(parent(&path)).map_err(denied_at(parent(&path)))?;
        self.remove(&path)?;
        self.disk.hard_link(&self.path(from, name), &path)
    }

    fn sync_links(&self, id: BackupId, name: &str) -> io::Result<()> {
        self.disk.sync_dir(parent(&self.path(id, name)))
    }
}

impl BackupStore for FolderStore {
    fn location(&self) -> Option<String> {
        Some(std::path::absolute(&self.folder).ok()?.display().to_string())
    }

    fn list(&self) -> io::Result<Vec<BackupId>> {
        let names = self.names(&self.folder)?;
        self.identity.check()?;
        let mut ids: Vec<BackupId> = names.iter().filter_map(|name| id_of(name)).collect();
        ids.sort_unstable();
        Ok(ids)
    }

    fn files(&self, id: BackupId, folder: &str) -> io::Result<Vec<String>> {
        self.names(&self.path(id, folder))
    }

    fn create(&self, id: BackupId, name: &str) -> io::Result<Box<dyn NewFile>> {
        self.create_at(self.path(id, name))
    }

    fn open(&self, id: BackupId, name: &str) -> io::Result<Box<dyn Read + Send>> {
        self.open_at(&self.path(id, name))
    }

    fn put_new(&self, id: BackupId, name: &str, bytes: &[u8]) -> io::Result<bool> {
        self.identity.check()?;
        // A rename replaces its target, so a lock file guards the check.
        let lock = self.path(id, &format!("{name}.lock{UNFINISHED}"));
        self.disk.create_dir(parent(&lock))?;
        match self.disk.open(&lock, OpenMode::CreateNew) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Ok(false),
            other => drop(other?),
        }
        let written = self.get(id, name).and_then(|found| match found {
            Some(_) => Ok(false),
            None => self.put(id, name, bytes).map(|()| true),
        });
        // If this fails, the lock file is deleted with the backup.
        drop(self.disk.remove(&lock));
        written
    }

    fn close(&self) {
        self.deadline.close();
    }

    fn links(&self) -> Option<&dyn LinkStore> {
        Some(self)
    }

    fn archive(&self) -> Option<&dyn ArchiveStore> {
        Some(self)
    }

    fn delete(&self, id: BackupId, first: &str) -> io::Result<()> {
        self.identity.check()?;
        let folder = self.folder.join(id.to_string());
        self.disk.list(&folder)?;
        self.remove(&folder.join(first))?;
        self.disk.sync_dir(&folder)?;
        remove_tree(&*self.disk, &folder)?;
        self.disk.sync_dir(&self.folder)
    }
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}

struct FolderFile {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    unfinished: PathBuf,
    file: Arc<dyn DiskFile>,
    bytes: u64,
    sync: IncrementalSync,
}

impl NewFile for FolderFile {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        for part in bytes.chunks(BACKUP_WRITE_BYTES) {
            self.file.write_at(self.bytes, part)?;
            self.bytes += part.len() as u64;
            self.sync.wrote(part.len(), || self.file.sync_data())?;
        }
        Ok(())
    }

    fn finish(self: Box<Self>) -> io::Result<()> {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("files of backups are not synced") {
            return self.disk.rename(&self.unfinished, &self.path);
        }
        self.file.sync_data()?;
        self.disk.rename(&self.unfinished, &self.path)?;
        self.disk.sync_dir(parent(&self.path))
    }
}

/// A sequential reader of a file.
struct FileReader {
    file: Arc<dyn DiskFile>,
    offset: u64,
}

impl Read for FileReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.file.read_at(self.offset, buffer)?;
        self.offset += length as u64;
        Ok(length)
    }
}

impl std::fmt::Debug for FolderStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FolderStore").field("folder", &self.folder).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use skep_env::{DiskOperation, FaultyDisk, MemoryDisk};

    use super::*;

    #[test]
    fn files_are_there_when_they_are_finished_and_survive_a_crash() {
        for seed in 0..10 {
            let disk = MemoryDisk::new();
            let store = FolderStore::new(Arc::new(disk.clone()), "/share/backups");
            assert_eq!(store.list().unwrap(), [0; 0]);
            let mut unfinished = store.create(9, "partition-1/log").unwrap();
            unfinished.append(b"half").unwrap();
            store.put(10, "manifest.json", b"{}").unwrap();
            let store = FolderStore::new(Arc::new(disk.crash(seed)), "/share/backups");
            assert_eq!(store.list().unwrap(), [9, 10]);
            assert_eq!(store.files(9, "partition-1").unwrap(), [""; 0]);
            assert_eq!(store.files(9, "partition-2").unwrap(), [""; 0]);
            assert_eq!(store.get(9, "partition-1/log").unwrap(), None);
            assert_eq!(store.get(10, "manifest.json").unwrap().unwrap(), b"{}");
            store.delete(9, "manifest.json").unwrap();
            assert_eq!(store.list().unwrap(), [10]);
            let gone = store.delete(9, "manifest.json").unwrap_err();
            assert_eq!(gone.kind(), io::ErrorKind::NotFound);
        }
    }

    #[test]
    fn an_interrupted_archive_file_is_removed_with_its_successor() {
        let disk = Arc::new(MemoryDisk::new());
        let store = FolderStore::new(disk.clone(), "/backups");
        store.create_file("log/7-a").unwrap().finish().unwrap();
        let _interrupted = store.create_file("log/8-a").unwrap();
        store.create_file("log/9-a").unwrap().finish().unwrap();
        let in_progress = store.create_file("log/10-a").unwrap();
        store.remove_files(vec!["log/9-a".to_owned(), "log/7-a".to_owned()]).unwrap();
        in_progress.finish().unwrap();
        assert_eq!(disk.list(&Path::new("/backups").join(ARCHIVE).join("log")).unwrap(), ["10-a"]);
    }

    #[test]
    fn a_denied_access_names_the_file() {
        let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
        disk.faults().fail_always(DiskOperation::Open, io::ErrorKind::PermissionDenied);
        let error =
            FolderStore::new(Arc::new(disk), "/backups").get(7, "request.json").unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::PermissionDenied);
        assert!(error.to_string().starts_with("/backups/7/request.json: "), "{error}");
    }

    #[test]
    fn only_numbers_are_backups() {
        assert_eq!(id_of("17"), Some(17));
        for name in ["017", "+17", "lost+found", "-1", ""] {
            assert_eq!(id_of(name), None, "{name}");
        }
    }
}
