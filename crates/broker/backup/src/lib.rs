//! Backups: a consistent cut through all partitions, in a store, under one manifest.
//!
//! 1. The *driver* on the node that receives the request reserves the backup id in the store, and sends CHECKPOINT
//!    CREATE to every partition. Commands between partitions carry their sender's last checkpoint, and a receiver
//!    creates it before it processes them. So the positions of CHECKPOINT CREATED form a consistent cut.
//! 2. When CHECKPOINT CREATED is committed, the partition's leader writes its *part*: the state as of its last stored
//!    checkpoint, and the log from there to CHECKPOINT CREATED. The log is retained until it is copied, and processing
//!    continues.
//! 3. The driver polls the store for the parts, and writes the manifest last. A backup is complete only with a valid
//!    manifest.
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
//! - `request.json`: the coordinating node, its lease, and the reason of a failure.
//! - `partition-P/node-N.snapshot.gz`, `.log.gz`, `.sqlite.gz`, `.part.json`, `.failed.json`: the part that node N wrote,
//!   or its failure. Below feature level 5 nothing is compressed.
//! - `partition-P-history/node-N.sqlite.I.gz`: in a folder, the history in chunks instead. Unchanged chunks are hard
//!   links to those of an earlier backup.
//! - `documents.archive`: the documents, if there are any.
//! - `manifest.json`: see [`Manifest`].
//! - `successor.txt`: when a later incarnation began (ADR 39).
//! - `runtime-request.txt`, `history-request.txt`, `state-reset.txt`: markers of the REST API (ADR 55).

mod archive;
mod coordinator;
mod folder_identity;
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

pub use archive::{Ownership, PointQuery, Shipper, find_restore_point};
pub use coordinator::{
    Backups, Driver, DriverRequest, DriverSettings, LocalState, PartFailures, ReadLocal, Recorder,
    RestorePointLag, Scheduler, Submit, Verifier, record_starts,
};
pub use folder_identity::FolderIdentity;
pub use folder_store::FolderStore;
pub use format::{Manifest, read_manifest};
pub use ids::is_marker;
pub use offline::OfflineStore;
pub use owner::{ClusterFacts, ClusterSource, Owner, StoreMismatches};
pub use part::PartSettings;
pub use restore::{
    DocumentTarget, OnlineRestore, RestoreSettings, RestoreTarget, Restored, restore,
    restore_documents, restore_manifest, select_source, stage, verify, verify_files,
};
pub use settings::{BackupSettings, LocalDocuments};
pub use stopped::{StoppedSettings, back_up_stopped};
