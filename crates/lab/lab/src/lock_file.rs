//! Lock files. The lock is released when its process exits; the file stays.

use std::fs::File;
use std::path::Path;

/// Opens or creates a lock file, without locking it.
pub fn open(path: &Path) -> std::io::Result<File> {
    File::options().create(true).truncate(false).write(true).open(path)
}
