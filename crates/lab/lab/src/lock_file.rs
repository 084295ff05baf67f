//! Lock files. The lock is released when it is dropped or its process exits; the file stays.

use std::fs::File;
use std::path::Path;

use skep_env::LockFile;

/// Opens or creates a lock file, without locking it.
pub fn open(path: &Path) -> std::io::Result<LockFile> {
    File::options().create(true).truncate(false).write(true).open(path).map(LockFile::from)
}
