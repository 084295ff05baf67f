//! The view's ballast: a file that shrinks when the disk is full, so that cancellations and deletions are still indexed.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use skep_env::{Disk, OpenMode, OsDisk};

use crate::files;
use crate::limits::{BALLAST_BYTES, SPACE_OUT_BYTES, SPACE_RESERVE_BYTES};

/// The ballast that all partitions of a node share.
pub(crate) struct Ballast {
    path: Mutex<PathBuf>,
    bytes: AtomicU64,
}

impl Ballast {
    pub(crate) fn new(folder: &Path) -> Self {
        let path = folder.join("ballast");
        Self { bytes: files::size(&path).into(), path: Mutex::new(path) }
    }

    /// The bytes that it occupies.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Allocates it when the disk has room.
    pub(crate) fn replenish(&self, free_bytes: u64) {
        let path = self.path.lock();
        if self.bytes() < BALLAST_BYTES && free_bytes >= SPACE_RESERVE_BYTES {
            let file = OsDisk.open(&path, OpenMode::Create);
            if let Err(error) = file.and_then(|file| file.preallocate(BALLAST_BYTES)) {
                tracing::debug!(%error, "the view's ballast cannot be allocated");
            }
            self.bytes.store(files::size(&path), Ordering::Relaxed);
        }
    }

    /// Frees a part of it after a write found the disk full; false if nothing is left. The part is small, because whatever
    /// filled the disk would take the rest too.
    pub(crate) fn release(&self) -> bool {
        let path = self.path.lock();
        let before = self.bytes();
        let file = OsDisk.open(&path, OpenMode::ReadWrite);
        let done = file.and_then(|file| file.set_len(before.saturating_sub(SPACE_OUT_BYTES / 4)));
        self.bytes.store(files::size(&path), Ordering::Relaxed);
        done.is_ok() && before > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_released_in_parts_and_taken_again_only_with_room() {
        let folder = tempfile::tempdir().unwrap();
        Ballast::new(folder.path()).replenish(u64::MAX);
        let ballast = Ballast::new(folder.path());
        assert!(ballast.release() && (1..BALLAST_BYTES).contains(&ballast.bytes()));
        while ballast.release() {}
        ballast.replenish(BALLAST_BYTES);
        assert_eq!(ballast.bytes(), 0);
        ballast.replenish(SPACE_RESERVE_BYTES);
        assert_eq!(ballast.bytes(), BALLAST_BYTES);
    }
}
