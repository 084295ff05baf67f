//! The log archive: the basis of incremental backups and restore points (ADR 41).
//!
//! Each leader ships its partition's committed log to the store in segments. A *base* is a full backup. An incremental
//! backup, like a restore point, is a manifest that names a base and the segments from there to a marker.
//!
//! # Layout of `archive/<lineage>-<hash of the cluster id>/`
//! - `partition-P/<segment>.log`: see [`Segment`].
//! - `points/<time>-<base>-<marker>-<start of the incarnation>.json`: the manifest of a restore point.
//! - `writer/token`: the fencing token of the cluster that writes this lineage.
//! - `documents/<base>-<marker>.json`, `.archive`: the documents that changed.

mod documents;
mod points;
mod prune;
mod segment;
mod shipper;
mod writer;

use std::io;
use std::io::Read;

use skep_broker_api::{ArchiveStore, BackupStore, NewFile};

use crate::limits;
use crate::owner::Owner;

pub(crate) use documents::DocumentChain;
pub(crate) use points::{FOLDER, PointName, latest_point, ranges};
pub use points::{PointQuery, find_restore_point};
pub(crate) use prune::prune;
pub(crate) use segment::{PartLog, chain};
pub use shipper::Shipper;
pub use writer::Ownership;

/// The archive of one cluster.
pub(crate) struct Archive<'a> {
    files: &'a dyn ArchiveStore,
    root: String,
}

impl<'a> Archive<'a> {
    pub(crate) fn of(store: &'a dyn BackupStore, owner: &Owner) -> io::Result<Self> {
        let files =
            store.archive().ok_or_else(|| io::Error::other("it cannot hold a log archive"))?;
        // All clusters of earlier releases have lineage 0.
        let cluster = crc32c::crc32c(owner.cluster_id.as_bytes());
        Ok(Self { files, root: format!("{}-{cluster:08x}", owner.lineage.id) })
    }

    fn key(&self, folder: &str, name: &str) -> String {
        format!("{}/{folder}/{name}", self.root)
    }

    fn list(&self, folder: &str, after: &str) -> io::Result<Vec<String>> {
        self.files.list_files(&format!("{}/{folder}", self.root), after)
    }

    fn create(&self, folder: &str, name: &str) -> io::Result<Box<dyn NewFile>> {
        self.files.create_file(&self.key(folder, name))
    }

    pub(crate) fn put(&self, folder: &str, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = self.create(folder, name)?;
        file.append(bytes)?;
        file.finish()
    }

    fn open(&self, folder: &str, name: &str) -> io::Result<Box<dyn Read + Send>> {
        let key = self.key(folder, name);
        self.files.open_file(&key).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => broken(format!("the file archive/{key} is missing")),
            _ => error,
        })
    }

    fn get(&self, folder: &str, name: &str) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.open(folder, name)?
            .take(limits::ARCHIVE_METADATA_BYTES_MAX)
            .read_to_end(&mut bytes)?;
        Ok(bytes)
    }
}

/// The error for a missing or corrupt file in the archive, as opposed to a failure of the store.
pub(crate) fn broken(reason: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

/// Whether an error is about the archive's content, so that a retry cannot help.
pub(crate) fn is_broken(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof)
}
