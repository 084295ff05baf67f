//! The identity of a backup folder (ADR 79): an empty file `.skep-store-ID`, whose id the cluster records.
//!
//! It is hidden, so that it outlives `rm -r FOLDER/*`.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use skep_broker_api::RemoteError;
use skep_env::{Disk, OpenMode};

const PREFIX: &str = ".skep-store-";

/// Returns the id of the cluster's store, if that has had a backup at this path.
type Expected = Box<dyn Fn() -> Option<String> + Send + Sync>;

/// The markers of one folder. Every call may block, and fails when the disk does.
pub struct FolderIdentity {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    expected: OnceLock<Expected>,
}

#[allow(clippy::missing_errors_doc, reason = "said once, above")]
impl FolderIdentity {
    pub(crate) fn new(disk: Arc<dyn Disk>, folder: PathBuf) -> Self {
        Self { disk, folder, expected: OnceLock::new() }
    }

    /// Sets, once, the source of the id that the folder must have. Without its marker, nothing is written or deleted,
    /// and no backup counts as missing.
    pub fn expect(&self, id: impl Fn() -> Option<String> + Send + Sync + 'static) {
        self.expected.get_or_init(|| Box::new(id));
    }

    /// Whether it has a marker.
    pub fn has(&self, id: &str) -> io::Result<bool> {
        match self.disk.open(&self.marker(id), OpenMode::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            opened => opened.map(|_| true),
        }
    }

    /// The ids of its markers.
    pub(crate) fn ids(&self) -> io::Result<Vec<String>> {
        let names = self.disk.list(&self.folder)?;
        Ok(names.iter().filter_map(|it| it.strip_prefix(PREFIX)).map(str::to_owned).collect())
    }

    /// The ids of its markers. If it has none, it gets one from a random number.
    pub fn ids_or_new(&self, random: u64) -> io::Result<Vec<String>> {
        self.disk.create_dir(&self.folder)?;
        let mut ids = self.ids()?;
        if ids.is_empty() {
            let id = format!("{random:016x}");
            self.disk.open(&self.marker(&id), OpenMode::Create)?.sync_data()?;
            ids.push(id);
        }
        // Also another broker's marker has to be durable before the cluster records it.
        self.disk.sync_dir(&self.folder).map(|()| ids)
    }

    /// Cause and remedy, if a folder that has had this marker lacks it.
    #[must_use]
    pub fn loss_of(&self, id: &str) -> String {
        format!(
            "{} is not the cluster's backup store, because it lacks the file {PREFIX}{id}. Mount the share. If the backups \
             are lost for good, create that file empty",
            self.folder.display()
        )
    }

    pub(crate) fn check(&self) -> io::Result<()> {
        match self.expected.get().and_then(|it| it()) {
            Some(id) if !self.has(&id)? => Err(io::Error::other(RemoteError(self.loss_of(&id)))),
            _ => Ok(()),
        }
    }

    fn marker(&self, id: &str) -> PathBuf {
        self.folder.join(format!("{PREFIX}{id}"))
    }
}
