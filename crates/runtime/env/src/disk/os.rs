//! The disk of the machine.
//!
//! New files and folders are private to the user (0600, 0700). In a folder with the setgid bit, the convention for
//! shared folders, they also get that folder's group permissions, as far as the umask allows.

use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;

use super::{DirectWriter, Disk, DiskFile, FolderLock, LockFile, OpenMode};
use crate::blocking::assert_may_block;
use crate::descriptors;

/// The file system of the operating system (Unix).
#[derive(Debug, Clone, Copy, Default)]
pub struct OsDisk;

struct OsFile(File);

/// The locks live as long as the open files; dropping them releases them.
#[expect(dead_code, reason = "held for their drop")]
struct OsLock {
    folder: Option<LockFile>,
    file: LockFile,
}

impl FolderLock for OsLock {}

impl DiskFile for OsFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        assert_may_block("read_at");
        loop {
            match self.0.read_at(buffer, offset) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                other => return other,
            }
        }
    }

    fn write_at(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        assert_may_block("write_at");
        self.0.write_all_at(data, offset)
    }

    fn direct_writer(&self) -> Option<DirectWriter> {
        DirectWriter::of(&self.0)
    }

    fn preallocate(&self, len_bytes: u64) -> io::Result<()> {
        assert_may_block("preallocate");
        system::preallocate(&self.0, len_bytes)
    }

    fn sync_data(&self) -> io::Result<()> {
        assert_may_block("sync_data");
        self.0.sync_data()
    }

    fn set_len(&self, len_bytes: u64) -> io::Result<()> {
        assert_may_block("set_len");
        self.0.set_len(len_bytes)
    }

    fn len_bytes(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }
}

impl Disk for OsDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        assert_may_block("open");
        let mut options = OpenOptions::new();
        options.read(true);
        match mode {
            OpenMode::Read => {}
            OpenMode::ReadWrite => _ = options.write(true),
            OpenMode::Create => _ = options.write(true).create(true).truncate(false),
            OpenMode::CreateNew => _ = options.write(true).create_new(true),
        }
        if matches!(mode, OpenMode::Create | OpenMode::CreateNew) {
            options.mode(file_mode(path));
        }
        Ok(Arc::new(OsFile(descriptors::open(|| options.open(path))?)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        assert_may_block("rename");
        fs::rename(from, to)
    }

    fn hard_link(&self, from: &Path, to: &Path) -> io::Result<()> {
        assert_may_block("hard_link");
        fs::hard_link(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        assert_may_block("remove");
        fs::remove_file(path)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        assert_may_block("list");
        let mut names = Vec::new();
        for entry in descriptors::open(|| fs::read_dir(folder))? {
            // Skep makes no name that is not UTF-8, so nobody looks for one.
            if let Ok(name) = entry?.file_name().into_string() {
                names.push(name);
            }
        }
        names.sort();
        Ok(names)
    }

    fn create_dir(&self, folder: &Path) -> io::Result<()> {
        assert_may_block("create_dir");
        let missing: Vec<&Path> = folder.ancestors().take_while(|it| !it.exists()).collect();
        let mode = missing.last().map_or(0o700, |outermost| folder_mode(outermost));
        DirBuilder::new().recursive(true).mode(mode).create(folder)?;
        for parent in missing.iter().rev().filter_map(|made| made.parent()) {
            let parent = if parent.as_os_str().is_empty() { Path::new(".") } else { parent };
            match self.sync_dir(parent) {
                // A folder that this user may add to but not read cannot be opened to be synced.
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {}
                other => other?,
            }
        }
        Ok(())
    }

    fn remove_dir(&self, folder: &Path) -> io::Result<()> {
        assert_may_block("remove_dir");
        fs::remove_dir(folder)
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        assert_may_block("sync_dir");
        descriptors::open(|| File::open(folder))?.sync_all()
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        assert_may_block("free_bytes");
        Ok(system::room(folder)?.free)
    }

    fn total_bytes(&self, folder: &Path) -> io::Result<u64> {
        assert_may_block("total_bytes");
        Ok(system::room(folder)?.total)
    }

    fn lock(&self, path: &Path, holder: &str) -> io::Result<Box<dyn FolderLock>> {
        assert_may_block("lock");
        let folder = lock_folder(path.parent().unwrap_or(Path::new(".")))?;
        let mut options = OpenOptions::new();
        options.mode(file_mode(path));
        let file = options.read(true).write(true).create(true).truncate(false).open(path)?;
        let file = LockFile::from(file);
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(io::ErrorKind::WouldBlock.into()),
            Err(TryLockError::Error(error)) => return Err(error),
        }
        file.set_len(0)?;
        file.write_all_at(holder.as_bytes(), 0)?;
        Ok(Box::new(OsLock { folder, file }))
    }
}

/// The permissions of a new folder at this path.
fn folder_mode(path: &Path) -> u32 {
    const SETGID: u32 = 0o2000;
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let inherited = fs::metadata(parent).map_or(0, |it| it.mode());
    if inherited & SETGID == 0 { 0o700 } else { 0o700 | (inherited & 0o070) }
}

/// The permissions of a new file at this path.
fn file_mode(path: &Path) -> u32 {
    folder_mode(path) & 0o660
}

/// The lock on the folder itself, which nobody can remove while keeping what is in it. Some file systems lock only what
/// is open for writing, which a folder cannot be (NFS); there the file has to do.
fn lock_folder(folder: &Path) -> io::Result<Option<LockFile>> {
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    let file = LockFile::from(File::open(folder)?);
    match file.try_lock() {
        Ok(()) => Ok(Some(file)),
        Err(TryLockError::WouldBlock) => Err(io::ErrorKind::WouldBlock.into()),
        Err(TryLockError::Error(_)) => Ok(None),
    }
}

/// The system calls that the standard library does not offer.
mod system {
    #![allow(unsafe_code, reason = "statvfs has no safe wrapper in std")]

    use std::ffi::CString;
    use std::fs::File;
    use std::io;
    use std::mem::MaybeUninit;
    use std::os::unix::ffi::OsStrExt;
    use std::path::Path;

    /// What a disk has, in bytes.
    pub(super) struct Room {
        pub(super) free: u64,
        pub(super) total: u64,
    }

    pub(super) fn preallocate(file: &File, len_bytes: u64) -> io::Result<()> {
        if crate::platform::allocate(file, len_bytes)? {
            Ok(())
        } else {
            write_zeros(file, len_bytes)
        }
    }

    /// Extends the file with real zeros, so that the space is there when it is needed.
    fn write_zeros(file: &File, len_bytes: u64) -> io::Result<()> {
        use std::os::unix::fs::FileExt;
        let zeros = [0; 64 * 1024];
        let mut at = file.metadata()?.len();
        while at < len_bytes {
            let count = usize::try_from(len_bytes - at).unwrap_or(usize::MAX).min(zeros.len());
            file.write_all_at(zeros.split_at(count).0, at)?;
            at += count as u64;
        }
        Ok(())
    }

    #[allow(clippy::unnecessary_cast, clippy::useless_conversion, reason = "widths differ by OS")]
    pub(super) fn room(folder: &Path) -> io::Result<Room> {
        let path = CString::new(folder.as_os_str().as_bytes())
            .map_err(|_| io::Error::from(io::ErrorKind::InvalidInput))?;
        let mut answer = MaybeUninit::<libc::statvfs>::zeroed();
        // SAFETY: the path ends with a zero byte and the answer has the size of the structure.
        if unsafe { libc::statvfs(path.as_ptr(), answer.as_mut_ptr()) } != 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: zeroed is a valid value of this plain structure, and the call filled it.
        let answer = unsafe { answer.assume_init() };
        let bytes = |blocks: u64| blocks.saturating_mul(answer.f_frsize as u64);
        Ok(Room { free: bytes(answer.f_bavail as u64), total: bytes(answer.f_blocks as u64) })
    }
}
