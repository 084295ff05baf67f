//! One runner per cluster: two would mistake each other's faults for failures of the cluster.

use std::path::{Path, PathBuf};

use skep_env::LockFile;
use skep_terminal::failure::Failure;

use crate::cluster::admin::CHAOS_LOCK;
use crate::lock_file;

/// Locks the folder until the process exits; `None` if there is no such local cluster.
pub(super) fn take(folder: &Path) -> Result<Option<(PathBuf, LockFile)>, Failure> {
    let Ok(folder) = folder.canonicalize() else { return Ok(None) };
    let path = folder.join(CHAOS_LOCK);
    let file = lock_file::open(&path).map_err(|error| Failure::file("open", &path, error))?;
    match file.try_lock() {
        Ok(()) => Ok(Some((folder, file))),
        Err(_) => Err(Failure::guided(
            5,
            format!("another experiment is running on the cluster in {}", folder.display()),
            "Wait for it to finish, or use another cluster (--dir): concurrent experiments would \
             see each other's faults.",
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_is_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let first = take(folder.path()).expect("free").expect("there");
        assert_eq!(take(folder.path()).expect_err("taken").exit_code(), 5);
        drop(first);
        assert!(take(folder.path()).expect("free again").is_some());
        assert!(take(&folder.path().join("none")).expect("no cluster").is_none());
    }
}
