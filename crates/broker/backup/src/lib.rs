//! Backups: a consistent cut through all partitions, in a store, under one manifest.
//!
//! 1. The node that is asked (the *driver*) reserves the backup id in the store, and sends CHECKPOINT CREATE to every
//!    partition. Commands
//!    between partitions carry the last checkpoint of their sender, and a receiver makes it first,
//!    so the positions of CHECKPOINT CREATED are a consistent cut.
//! 2. When CHECKPOINT CREATED is committed, the partition's leader writes its *part*: the state as
//!    of its last stored checkpoint, and the log from there to CHECKPOINT CREATED. The log is kept
//!    until it is copied; everything else goes on meanwhile.
//! 3. The driver sees the parts appear in the store and writes the manifest, last. A backup without
//!    a valid manifest is none.
//!
//! An incremental backup replaces step 2 by the log archive (module `archive`).
//!
//! Every node needs the same store: a shared folder or a bucket. A backup's state is in the store, so
//! any node reports it. Only a failure that cannot be written there stays with its driver.
//!
//! Store calls block. They run on the driver's thread and on one thread for each part, never on a
//! partition's thread or a shared runtime. The scheduler and the retention are clients of the driver.
//!
//! # Layout of a backup
//! - `request.json`: who takes it, until when it is believed to be alive, why it failed.
//! - `partition-P/node-N.snapshot`, `.log`, `.part.json`, `.failed.json`: what node N wrote.
//! - `documents.archive`: the documents, if there are any.
//! - `manifest.json`: see [`Manifest`].
//! - `successor.txt`: when a later incarnation began (ADR 39).

mod archive;
mod coordinator;
mod folder_store;
mod format;
mod ids;
pub mod limits;
mod offline;
mod owner;
mod part;
mod restore;
mod settings;
mod status;
mod stopped;

pub use archive::{PointQuery, Shipper, find_restore_point};
pub use coordinator::{
    Backups, Driver, DriverRequest, DriverSettings, LocalState, PartFailures, ReadLocal, Recorder,
    Scheduler, Submit, Summary, TakeRequest, record_starts,
};
pub use folder_store::FolderStore;
pub use format::{Manifest, read_manifest};
pub use ids::is_marker;
pub use offline::OfflineStore;
pub use owner::{ClusterFacts, ClusterSource, Owner};
pub use part::PartSettings;
pub use restore::{
    DocumentTarget, RestoreSettings, Restored, restore, restore_manifest, verify, verify_files,
};
pub use settings::BackupSettings;
pub use stopped::{StoppedSettings, back_up_stopped};
