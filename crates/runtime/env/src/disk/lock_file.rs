//! A file for advisory locks.

use std::fs::File;
use std::ops::Deref;

/// An open file that is unlocked when it is dropped.
///
/// Closing alone would not release the lock while another thread spawns a process: the child has a copy of every
/// descriptor until its `exec`, and a lock lasts until the last copy is closed.
#[derive(Debug)]
pub struct LockFile(File);

impl From<File> for LockFile {
    fn from(file: File) -> Self {
        Self(file)
    }
}

impl Deref for LockFile {
    type Target = File;

    fn deref(&self) -> &File {
        &self.0
    }
}

impl Drop for LockFile {
    fn drop(&mut self) {
        // After a failure, closing the file still releases the lock.
        let _ = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(folder: &tempfile::TempDir) -> LockFile {
        File::create(folder.path().join("lock")).unwrap().into()
    }

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_the_lock() {
        let folder = tempfile::tempdir().unwrap();
        let holder = open(&folder);
        holder.try_lock().unwrap();
        let _inherited = holder.try_clone().unwrap();
        drop(holder);
        open(&folder).try_lock().unwrap();
    }

    #[test]
    fn a_rejected_contender_leaves_the_lock_to_its_holder() {
        let folder = tempfile::tempdir().unwrap();
        let holder = open(&folder);
        holder.try_lock().unwrap();
        assert!(open(&folder).try_lock().is_err());
        assert!(open(&folder).try_lock().is_err());
    }
}
