//! The access control that a cluster has run with (`docs/adr/0029-access-control.md`).
//!
//! Like the feature level it is a maximum register. Brokers store it in their data folders, nodes announce it in the
//! handshake and in their status, and backups carry it. The gateway enforces it.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use parking_lot::Mutex;
use skep_broker_api::Protection;
use skep_env::{Disk, blocking};

/// This node's copy of the register.
#[derive(Default)]
pub struct ProtectionRecord {
    current: AtomicU8,
    /// The highest level that this node has recorded itself, not received from another one.
    own: AtomicU8,
    /// `None` on a gateway.
    folder: Option<(Arc<dyn Disk>, PathBuf)>,
    /// The level that the marker has.
    stored: AtomicU8,
    writing: Mutex<()>,
}

impl ProtectionRecord {
    /// Reads the marker of a broker's data folder.
    pub fn open(disk: &Arc<dyn Disk>, folder: &Path) -> io::Result<Self> {
        let stored = Protection::of_folder(&**disk, folder)?;
        Ok(Self {
            current: AtomicU8::new(stored as u8),
            own: AtomicU8::default(),
            folder: Some((disk.clone(), folder.to_owned())),
            stored: AtomicU8::new(stored as u8),
            writing: Mutex::default(),
        })
    }

    /// The highest level that this node knows of.
    pub fn current(&self) -> Protection {
        Protection::from_number(self.current.load(Ordering::Acquire))
    }

    /// The level that is announced to other nodes. A gateway announces only its own, because it may have outlived the
    /// cluster that it received a level from.
    pub(crate) fn announced(&self) -> Protection {
        match self.folder {
            Some(_) => self.current(),
            None => Protection::from_number(self.own.load(Ordering::Acquire)),
        }
    }

    /// Raises the level on this node's own evidence.
    pub fn record(&self, level: Protection) -> io::Result<()> {
        self.own.fetch_max(level as u8, Ordering::AcqRel);
        self.raise(level)
    }

    /// Raises the level, and returns whether it is new. It takes effect even if the disk fails; the next call stores it.
    pub fn learn(&self, level: Protection) -> bool {
        let is_new = self.current() < level;
        // Every status frame comes here, and must not wait for another link's write.
        if !is_new && self.writing.is_locked() {
            return false;
        }
        if let Err(error) = self.raise(level)
            && is_new
        {
            tracing::warn!(%error, "cannot record that the cluster is protected; retrying");
        }
        is_new
    }

    fn raise(&self, level: Protection) -> io::Result<()> {
        self.current.fetch_max(level as u8, Ordering::AcqRel);
        let Some((disk, folder)) = &self.folder else { return Ok(()) };
        let is_stored = |level: Protection| self.stored.load(Ordering::Acquire) >= level as u8;
        if is_stored(self.current()) {
            return Ok(());
        }
        blocking(|| {
            let (_writing, current) = (self.writing.lock(), self.current());
            if !is_stored(current) {
                current.write(&**disk, folder)?;
                self.stored.store(current as u8, Ordering::Release);
            }
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use skep_env::MemoryDisk;

    use super::*;
    use skep_broker_api::PROTECTION_FILE;
    use skep_env::replace_file;

    #[test]
    fn a_folder_keeps_the_highest_level() {
        let (disk, folder) = (Arc::new(MemoryDisk::new()) as Arc<dyn Disk>, Path::new("/data"));
        disk.create_dir(folder).unwrap();
        let open = || ProtectionRecord::open(&disk, folder).unwrap();
        open().record(Protection::Open).unwrap();
        assert!(disk.list(folder).unwrap().is_empty());
        assert!(open().learn(Protection::Authentication));
        assert!(!open().learn(Protection::Open));
        assert_eq!(open().announced(), Protection::Authentication);
        replace_file(&*disk, folder, PROTECTION_FILE, b"").unwrap();
        assert_eq!(open().current(), Protection::MultiTenancy);
    }

    #[test]
    fn a_gateway_announces_only_its_own_level() {
        let gateway = ProtectionRecord::default();
        gateway.learn(Protection::MultiTenancy);
        gateway.record(Protection::Authentication).unwrap();
        assert_eq!(gateway.current(), Protection::MultiTenancy);
        assert_eq!(gateway.announced(), Protection::Authentication);
    }
}
