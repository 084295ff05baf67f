//! What all brokers of a cluster see: a folder on another machine, for backups. It does not end with
//! any of them; only when everything loses power, it does, too.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_env::{Disk, DiskFile, FolderLock, MemoryDisk, OpenMode, replace_file};

/// The folder under which every broker sees the share.
pub(crate) const SHARE: &str = "/share";

/// Where backups are.
pub(crate) const BACKUPS: &str = "/share/backups";

/// The files of another cluster's backup store, by folder.
const FOREIGN_FILES: [(&str, &str); 2] =
    [(BACKUPS, ".skep-store-0000000000000000"), ("/share/backups/1", "manifest.json")];

/// What a node has in the place of the share.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WrongShare {
    /// An empty mount point.
    #[default]
    Empty,
    /// The share of another cluster.
    Foreign,
    /// A share that hangs. A simulation has no threads that could wait, so every call is past its deadline.
    Hanging,
}

/// The mount point of the share on one node.
pub(crate) struct MountPoint {
    pub(crate) wrong: Mutex<Option<WrongShare>>,
    empty: MemoryDisk,
    foreign: MemoryDisk,
}

impl MountPoint {
    pub(crate) fn new() -> Self {
        let foreign = MemoryDisk::new();
        for (folder, name) in FOREIGN_FILES.map(|(folder, name)| (Path::new(folder), name)) {
            let written =
                foreign.create_dir(folder).and_then(|()| replace_file(&foreign, folder, name, b""));
            written.unwrap_or_else(|error| panic!("a new disk in memory has failed: {error}"));
        }
        Self { wrong: Mutex::default(), empty: MemoryDisk::new(), foreign }
    }

    /// The files of the wrong shares, unless the node has left them as they were.
    pub(crate) fn changed_files(&self) -> Option<Vec<(PathBuf, u64)>> {
        let files = |it: &Self| [it.empty.files(), it.foreign.files()].concat();
        Some(files(self)).filter(|it| *it != files(&Self::new()))
    }
}

/// The disk of a node with the share in its folder.
pub(crate) struct Mounted {
    pub(crate) own: Arc<dyn Disk>,
    pub(crate) share: Arc<dyn Disk>,
    pub(crate) mount_point: Arc<MountPoint>,
}

impl Mounted {
    fn of(&self, path: &Path) -> io::Result<&dyn Disk> {
        match *self.mount_point.wrong.lock() {
            _ if !path.starts_with(SHARE) => Ok(&*self.own),
            None => Ok(&*self.share),
            Some(WrongShare::Empty) => Ok(&self.mount_point.empty),
            Some(WrongShare::Foreign) => Ok(&self.mount_point.foreign),
            Some(WrongShare::Hanging) => Err(io::ErrorKind::TimedOut.into()),
        }
    }
}

impl Disk for Mounted {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        self.of(path)?.open(path, mode)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.of(from)?.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.of(path)?.remove(path)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        self.of(folder)?.list(folder)
    }

    fn create_dir(&self, folder: &Path) -> io::Result<()> {
        self.of(folder)?.create_dir(folder)
    }

    fn remove_dir(&self, folder: &Path) -> io::Result<()> {
        self.of(folder)?.remove_dir(folder)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        self.of(folder)?.sync_dir(folder)
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        self.of(folder)?.free_bytes(folder)
    }

    fn lock(&self, path: &Path, holder: &str) -> io::Result<Box<dyn FolderLock>> {
        self.of(path)?.lock(path, holder)
    }
}
