//! The backup store interface, and the types that describe backups. `skep-backup` takes and restores them.

mod error;
mod part;
mod schedule;
mod status;
mod store;

pub use error::BackupError;
pub use part::{Gzip, Increment, Part, StoredFile};
pub use schedule::{Archiving, Period, Retention, Schedule};
pub use status::{BackupState, BackupStatus, Lineage, PartStatus, Restorability, RestoreRange};
pub use store::{
    ARCHIVE, ArchiveStore, BackupStore, LinkStore, Listing, NewFile, RemoteError, id_of,
};

/// Name of the archive in the folder of a backup.
pub const DOCUMENTS: &str = "documents.archive";

/// Name of the manifest in the folder of a backup.
pub const MANIFEST: &str = "manifest.json";

/// The id of a backup, unique in its store.
pub type BackupId = u64;

/// Name of the file that records who coordinates a backup, and why it failed.
pub const REQUEST: &str = "request.json";

/// Name of the file in a backup that holds the start of a later incarnation, in epoch milliseconds.
pub const SUCCESSOR: &str = "successor.txt";
