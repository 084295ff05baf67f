//! Checks that this process could write to a folder, without writing.

use std::fmt;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};
use rustix::io::Errno;

/// Why a folder can be neither written nor created.
#[derive(Debug)]
pub struct Unwritable {
    folder: PathBuf,
    cause: Errno,
}

/// Checks a folder, or if it is missing, the one in which it would be created.
///
/// # Errors
/// This process cannot create files there.
pub fn check_writable(folder: &Path) -> Result<(), Unwritable> {
    // With the dot, a file is an error, and the parent of a relative path is the working folder.
    let mut results = folder.ancestors().map(|it| access(it.join("."), Access::WRITE_OK));
    let result = results.find(|it| *it != Err(Errno::NOENT)).unwrap_or(Err(Errno::NOENT));
    result.map_err(|cause| Unwritable { folder: folder.to_owned(), cause })
}

impl Unwritable {
    /// Whether it is missing and another user could create it, as when settings are checked on another machine.
    pub(crate) fn is_only_missing(&self) -> bool {
        self.cause == Errno::ACCESS && self.folder.try_exists().is_ok_and(|exists| !exists)
    }
}

impl fmt::Display for Unwritable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let remedy = match self.cause {
            Errno::ROFS => "mount it writable, or under systemd add it to ReadWritePaths=",
            _ => "it must be a folder that the server's user can write to",
        };
        write!(f, "cannot write to {}: {}; {remedy}", self.folder.display(), self.cause)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_folder_is_writable_unless_a_file_is_in_its_way() {
        let folder = tempfile::tempdir().unwrap();
        let (file, below) = (folder.path().join("a"), folder.path().join("a/b/c"));
        check_writable(&below).unwrap();
        assert!(!file.exists());
        std::fs::write(&file, "").unwrap();
        for path in [file, below] {
            assert_eq!(check_writable(&path).unwrap_err().cause, Errno::NOTDIR);
        }
    }
}
