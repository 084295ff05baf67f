//! A disk whose calls have a [`Deadline`].

use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::deadline::{Deadline, TRANSFER_BYTES_MAX, Timed};
use crate::disk::{Disk, DiskFile, FolderLock, OpenMode};

/// A disk whose calls have a deadline.
pub struct TimedDisk {
    /// The disk.
    pub disk: Arc<dyn Disk>,
    /// The deadline.
    pub deadline: Deadline,
}

impl TimedDisk {
    fn run<T: Send + 'static>(
        &self,
        path: &Path,
        call: impl FnOnce(&dyn Disk, &Path) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let (disk, path) = (self.disk.clone(), path.to_owned());
        self.deadline.run(move || call(&*disk, &path))
    }
}

impl Disk for TimedDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        let (disk, path) = (self.disk.clone(), path.to_owned());
        let file = self.deadline.open(move || disk.open(&path, mode))?;
        Ok(Arc::new(TimedFile(Mutex::new(file))))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let to = PathBuf::from(to);
        self.run(from, move |disk, from| disk.rename(from, &to))
    }

    fn hard_link(&self, from: &Path, to: &Path) -> io::Result<()> {
        let to = PathBuf::from(to);
        self.run(from, move |disk, from| disk.hard_link(from, &to))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.run(path, |disk, path| disk.remove(path))
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        self.run(folder, |disk, folder| disk.list(folder))
    }

    fn create_dir(&self, folder: &Path) -> io::Result<()> {
        self.run(folder, |disk, folder| disk.create_dir(folder))
    }

    fn remove_dir(&self, folder: &Path) -> io::Result<()> {
        self.run(folder, |disk, folder| disk.remove_dir(folder))
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        self.run(folder, |disk, folder| disk.sync_dir(folder))
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        self.run(folder, |disk, folder| disk.free_bytes(folder))
    }

    fn total_bytes(&self, folder: &Path) -> io::Result<u64> {
        self.run(folder, |disk, folder| disk.total_bytes(folder))
    }

    fn lock(&self, _: &Path, _: &str) -> io::Result<Box<dyn FolderLock>> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

struct TimedFile(Mutex<Timed<Arc<dyn DiskFile>>>);

impl DiskFile for TimedFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let mut bytes = vec![0; buffer.len().min(TRANSFER_BYTES_MAX)];
        let read = self.0.lock().run(move |it| Ok((it.read_at(offset, &mut bytes)?, bytes)));
        read.and_then(|(length, bytes)| bytes.as_slice().take(length as u64).read(buffer))
    }

    fn write_at(&self, mut offset: u64, data: &[u8]) -> io::Result<()> {
        for chunk in data.chunks(TRANSFER_BYTES_MAX) {
            let bytes = chunk.to_vec();
            self.0.lock().run(move |it| it.write_at(offset, &bytes))?;
            offset += chunk.len() as u64;
        }
        Ok(())
    }

    fn preallocate(&self, len_bytes: u64) -> io::Result<()> {
        self.0.lock().run(move |it| it.preallocate(len_bytes))
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.lock().run(|it| it.sync_data())
    }

    fn set_len(&self, len_bytes: u64) -> io::Result<()> {
        self.0.lock().run(move |it| it.set_len(len_bytes))
    }

    fn len_bytes(&self) -> io::Result<u64> {
        self.0.lock().run(|it| it.len_bytes())
    }
}
