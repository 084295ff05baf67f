//! Durable storage: the journal, the state store, snapshots and the data folder.
//!
//! | module | contents |
//! |---|---|
//! | [`journal`] | the write-ahead log: segmented, checksummed, shared by all partitions of a node |
//! | [`state`] | byte tables on disk or in memory, with one durable commit per checkpoint |
//! | [`snapshot`] | all tables of a state in one file, in Skep's own format |
//! | [`data_dir`] | layout, format version and lock of the data folder |
//!
//! The disk store verifies a checksum on everything that it reads from its file
//! (`docs/adr/0014-a-state-store-that-checks-what-it-reads.md`).
//!
//! This crate never knows about records: it stores opaque bytes under indexes and keys.

mod crash_points;
pub mod data_dir;
mod erasure;
pub mod journal;
pub mod limits;
mod number;
pub mod snapshot;
pub mod state;

pub use crash_points::CRASH_POINTS;
pub use data_dir::{DataDir, DataDirError, FolderLevel, UnfinishedDataDir};
pub use erasure::{ErasureProgress, ErasureStep};
pub use journal::{Journal, JournalError, JournalOptions, StreamHandle};
pub use snapshot::{SnapshotError, SnapshotInfo};
pub use state::{DiskStore, MemoryStore, StateError, StateStore, StateView, WriteBatch};
