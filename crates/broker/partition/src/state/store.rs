//! The state store, with its interfaces to the engine, to checkpoints and to Raft snapshots.

use std::io;
use std::io::Read;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use parking_lot::Mutex;
use skep_engine::{Backing, BackingError};
use skep_env::{Disk, DiskFile, OpenMode};
use skep_protocol::EntryId;
use skep_raft::{CheckpointView, LogCopy, OpenSnapshot, SnapshotSink, SnapshotStore};
use skep_storage::snapshot::{SnapshotError, SnapshotReceiver};
use skep_storage::{StateError, StateStore, WriteBatch, snapshot};

use crate::state::engine::StateChanges;
use crate::state::reader_positions::CheckpointedPositions;
use crate::state::stored_meta::{StoreError, StoredMeta};

/// The store of one partition.
#[derive(Clone)]
pub struct Store {
    /// The rows as of the last checkpoint.
    pub tables: Arc<dyn StateStore>,
    /// The disk on which snapshots are exported and received.
    disk: Arc<dyn Disk>,
    snapshots: PathBuf,
    /// The generation. The lock is held during every write, so that a checkpoint of an older generation cannot
    /// overwrite an installed snapshot.
    generation: Arc<Mutex<u64>>,
    /// Numbers the exported snapshot files.
    exports: Arc<AtomicU64>,
    /// The number of changes in the last batch.
    last_changes: Arc<AtomicUsize>,
}

impl Store {
    /// The store over these tables, with snapshots in this folder of the disk.
    pub fn new(tables: Arc<dyn StateStore>, disk: Arc<dyn Disk>, snapshots: PathBuf) -> Self {
        let (generation, exports, last_changes) = Default::default();
        Self { tables, disk, snapshots, generation, exports, last_changes }
    }

    /// The number of snapshot installations since the store was opened.
    pub fn generation(&self) -> u64 {
        *self.generation.lock()
    }

    /// Crash recovery: repeats an interrupted snapshot installation, and removes leftover snapshot files. Call it
    /// before any read.
    pub fn recover(&self) -> Result<(), StoreError> {
        let failed = |error: &dyn std::fmt::Display| StoreError::Snapshots {
            folder: self.snapshots.clone(),
            reason: error.to_string(),
        };
        // A killed process may have replaced the reader positions without syncing the directory.
        match self.disk.sync_dir(self.home()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(&error)),
            _ => {}
        }
        let is_complete = self.stored_meta()?.is_some();
        if !is_complete && self.received().map_err(|error| failed(&error))? {
            self.install().map_err(|error| failed(&error))?;
        } else if !is_complete {
            // Tables without metadata are the remains of an incomplete write.
            self.tables.clear().map_err(|error| failed(&error))?;
        }
        for name in self.names().map_err(|error| failed(&error))? {
            if name.starts_with(EXPORTED) || name.starts_with(RECEIVED) {
                let removed = self.disk.remove(&self.snapshots.join(name));
                removed.map_err(|error| failed(&error))?;
            }
        }
        Ok(())
    }

    fn names(&self) -> io::Result<Vec<String>> {
        match self.disk.list(&self.snapshots) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            names => names,
        }
    }

    fn received(&self) -> io::Result<bool> {
        Ok(self.names()?.iter().any(|name| name == RECEIVED))
    }

    /// The metadata of the last checkpoint.
    pub fn stored_meta(&self) -> Result<Option<StoredMeta>, StoreError> {
        self.tables.meta()?.map(|bytes| StoredMeta::decode(&bytes)).transpose()
    }

    /// Writes a checkpoint. Blocks, so it runs on the checkpoint writer's thread.
    pub fn write(&self, checkpoint: &Checkpoint) -> Result<(), StateError> {
        let generation = self.generation.lock();
        if *generation != checkpoint.generation {
            // A snapshot was installed since, so this checkpoint is obsolete.
            return Ok(());
        }
        let meta = StoredMeta {
            entry: checkpoint.entry,
            replication: checkpoint.replication_meta.clone(),
            engine: checkpoint.changes.meta().to_vec(),
        };
        skep_env::crash_point!("checkpoint.begin");
        self.write_positions(&checkpoint.positions)?;
        self.tables.commit(self.batch(&*checkpoint.changes)?, &meta.encode())?;
        skep_env::crash_point!("checkpoint.written");
        Ok(())
    }

    /// The replica's folder, which also holds the reader positions.
    pub(crate) fn home(&self) -> &Path {
        self.snapshots.parent().unwrap_or(&self.snapshots)
    }

    pub(crate) fn disk(&self) -> &dyn Disk {
        &*self.disk
    }

    /// Opens the unexported log that was copied from other replicas.
    pub(crate) fn log_copy(&self) -> io::Result<LogCopy> {
        LogCopy::open(self.disk.clone(), self.home())
    }

    fn write_positions(&self, positions: &CheckpointedPositions) -> Result<(), StateError> {
        let action = "write the log reader positions next to";
        let written = positions.write(self.disk(), self.home());
        written.map_err(|error| StateError::of_disk(self.home(), action, error))
    }

    /// The write batch of a checkpoint's changes.
    pub fn batch(&self, changes: &dyn StateChanges) -> Result<WriteBatch, StateError> {
        // Under a steady load checkpoints are alike, and a batch that grows copies megabytes.
        let last = self.last_changes.load(Ordering::Relaxed);
        let mut batch = WriteBatch::with_capacity(last + last / 2);
        changes.visit(&mut |table, key, value| match value {
            Some(value) => batch.put(table, key, value),
            None => batch.delete(table, key),
        });
        self.last_changes.store(batch.len(), Ordering::Relaxed);
        let unread = |error| StateError::of_disk(self.home(), "read", io::Error::other(error));
        changes.failure().map_or(Ok(batch), |error| Err(unread(error)))
    }
}

pub(super) fn unreadable(error: impl std::fmt::Display) -> BackingError {
    BackingError(error.to_string())
}

impl Backing for Store {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, BackingError> {
        self.tables.get(table, key).map_err(unreadable)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), BackingError> {
        self.tables.scan(table, from, to, visit).map_err(unreadable)
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, BackingError> {
        self.tables.last_key(table).map_err(unreadable)
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, BackingError> {
        let meta = self.stored_meta().map_err(unreadable)?;
        Ok(meta.map(|meta| meta.engine))
    }
}

/// The name prefix of snapshot files that are exported for sending.
const EXPORTED: &str = "exported.";

/// The file of a received snapshot. Once complete and verified, it stays until the installation has finished.
const RECEIVED: &str = "received.snapshot";

impl SnapshotStore for Store {
    fn view(&self) -> io::Result<Option<CheckpointView>> {
        let view = self.tables.view().map_err(io::Error::other)?;
        let Some(meta) = view.meta().map_err(io::Error::other)? else { return Ok(None) };
        let stored = StoredMeta::decode(&meta).map_err(io::Error::other)?;
        let (disk, folder, exports) =
            (self.disk.clone(), self.snapshots.clone(), self.exports.clone());
        let open: OpenSnapshot = Box::new(move || {
            disk.create_dir(&folder)?;
            let number = exports.fetch_add(1, Ordering::Relaxed);
            let path = folder.join(format!("{EXPORTED}{number}.snapshot"));
            let written = snapshot::write(&*disk, &path, &*view, &meta).map_err(io::Error::other);
            drop(view);
            let file = written
                .and_then(|_| disk.open(&path, OpenMode::Read))
                .inspect_err(|_| drop(disk.remove(&path)))?;
            Ok(Box::new(ExportedFile { disk, path, file, offset: 0 }) as Box<dyn Read + Send>)
        });
        Ok(Some(CheckpointView { replication_meta: stored.replication, open }))
    }

    fn receive(&self) -> io::Result<Box<dyn SnapshotSink>> {
        self.disk.create_dir(&self.snapshots)?;
        let path = self.snapshots.join(RECEIVED);
        let receiver =
            SnapshotReceiver::begin(self.disk.clone(), &path).map_err(io::Error::other)?;
        Ok(Box::new(receiver))
    }

    fn install(&self) -> io::Result<()> {
        skep_env::crash_point!("snapshot.received");
        let mut generation = self.generation.lock();
        *generation += 1;
        let path = self.snapshots.join(RECEIVED);
        snapshot::import(&*self.disk, &path, &*self.tables).map_err(|error| match &error {
            SnapshotError::State(StateError::Full { .. }) => {
                io::Error::new(io::ErrorKind::StorageFull, error)
            }
            _ => io::Error::other(error),
        })?;
        self.disk.remove(&path)
    }

    fn discard_received(&self) -> io::Result<bool> {
        // The next start repeats an installation that has failed halfway.
        let is_complete = self.stored_meta().map_err(io::Error::other)?.is_some();
        let is_unused =
            |name: &String| name.starts_with(RECEIVED) && (is_complete || name != RECEIVED);
        self.names()?
            .into_iter()
            .filter(is_unused)
            .try_for_each(|it| self.disk.remove(&self.snapshots.join(it)))?;
        Ok(!self.received()?)
    }
}

/// A sequential reader of an exported snapshot, which removes the file when dropped.
struct ExportedFile {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    file: Arc<dyn DiskFile>,
    offset: u64,
}

impl Read for ExportedFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.file.read_at(self.offset, buffer)?;
        self.offset += length as u64;
        Ok(length)
    }
}

impl Drop for ExportedFile {
    fn drop(&mut self) {
        if let Err(error) = self.disk.remove(&self.path) {
            tracing::warn!(%error, path = %self.path.display(), "cannot remove a sent snapshot");
        }
    }
}

/// The content of a checkpoint.
pub struct Checkpoint {
    pub(crate) changes: Arc<dyn StateChanges>,
    /// The last entry that it reflects.
    pub(crate) entry: EntryId,
    /// Raft's metadata as of that entry.
    pub(crate) replication_meta: Vec<u8>,
    /// The store's generation when the engine that made these changes was built.
    pub(crate) generation: u64,
    /// The positions of the log readers.
    pub(crate) positions: CheckpointedPositions,
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_env::{DiskOperation, FaultyDisk, MemoryDisk};
    use skep_storage::MemoryStore;

    use crate::state::position::Processed;
    use skep_protocol::EntryId;

    fn store() -> Store {
        let disk = Arc::new(MemoryDisk::new());
        Store::new(Arc::new(MemoryStore::new()), disk, PathBuf::from("/snapshots"))
    }

    #[test]
    fn the_last_key_of_each_table_is_found() {
        let store = store();
        assert_eq!(store.last_key(1).unwrap(), None);
        let mut batch = WriteBatch::new();
        for key in [&[][..], &[7], &[7, 0], &[7, 255, 255], &[7, 255, 255, 0]] {
            batch.put(1, key, "");
        }
        batch.put(2, "", "");
        store.tables.commit(batch, b"").unwrap();
        assert_eq!(store.last_key(0).unwrap(), None);
        assert_eq!(store.last_key(1).unwrap(), Some(vec![7, 255, 255, 0]));
        assert_eq!(store.last_key(2).unwrap(), Some(vec![]));
    }

    #[test]
    fn a_snapshot_moves_the_state_to_another_store() {
        let (here, there) = (store(), store());
        let mut batch = WriteBatch::new();
        batch.put(1, "key", "value");
        let meta = StoredMeta {
            entry: EntryId { term: 1, index: 4 },
            replication: Vec::new(),
            engine: Vec::new(),
        };
        here.tables.commit(batch, &meta.encode()).unwrap();
        assert!(there.view().unwrap().is_none());
        let view = here.view().unwrap().unwrap();
        receive(&there, view);
        assert!(there.stored_meta().unwrap().is_none(), "received is not installed");
        there.install().unwrap();
        assert_eq!(there.get(1, b"key").unwrap().unwrap(), b"value");
        assert_eq!(there.stored_meta().unwrap().unwrap(), meta);
        assert_eq!(here.names().unwrap(), [""; 0], "nothing is left of the transfer");
        assert_eq!(there.names().unwrap(), [""; 0]);
    }

    fn receive(store: &Store, view: CheckpointView) {
        let mut bytes = Vec::new();
        (view.open)().unwrap().read_to_end(&mut bytes).unwrap();
        let mut sink = store.receive().unwrap();
        for piece in bytes.chunks(100) {
            sink.push(piece).unwrap();
        }
        sink.finish().unwrap();
    }

    #[test]
    fn an_interrupted_replacement_is_done_again() {
        let (here, there) = (store(), store());
        let mut batch = WriteBatch::new();
        batch.put(1, "key", "value");
        let meta = StoredMeta {
            entry: EntryId { term: 1, index: 4 },
            replication: Vec::new(),
            engine: Vec::new(),
        };
        here.tables.commit(batch, &meta.encode()).unwrap();
        receive(&there, here.view().unwrap().unwrap());
        // The crash came when a part of the tables was there.
        let mut batch = WriteBatch::new();
        batch.put(1, "half", "way");
        there.tables.commit_part(batch).unwrap();
        there.disk.open(&there.snapshots.join("exported.0.snapshot"), OpenMode::Create).unwrap();
        there.recover().unwrap();
        assert_eq!(there.stored_meta().unwrap().unwrap(), meta);
        assert_eq!(there.get(1, b"half").unwrap(), None);
        assert_eq!(there.names().unwrap(), [""; 0]);
    }

    fn take_checkpoint(store: &Store) {
        let entry = EntryId { term: 1, index: 4 };
        let meta = StoredMeta { entry, replication: Vec::new(), engine: Vec::new() };
        store.tables.commit(WriteBatch::new(), &meta.encode()).unwrap();
    }

    #[test]
    fn a_failed_export_leaves_no_file() {
        use DiskOperation::{Open, Rename, SetLen, SyncData, SyncDir, Write};
        let failures = [Open, SetLen, Write, SyncData, Rename, SyncDir].map(|it| (it, 1));
        for (operation, nth) in failures.into_iter().chain([(Open, 2)]) {
            let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
            let (faults, folder) = (disk.faults(), PathBuf::from("/snapshots"));
            disk.create_dir(&folder).unwrap();
            let store = Store::new(Arc::new(MemoryStore::new()), Arc::new(disk), folder);
            take_checkpoint(&store);
            faults.fail_nth(operation, nth, io::ErrorKind::Other);
            assert!((store.view().unwrap().unwrap().open)().is_err(), "{operation:?} {nth}");
            assert_eq!(store.names().unwrap(), [""; 0], "{operation:?} {nth}");
        }
    }

    #[test]
    fn an_unused_snapshot_stays_until_the_first_checkpoint() {
        let (here, there) = (store(), store());
        take_checkpoint(&here);
        receive(&there, here.view().unwrap().unwrap());
        assert!(!there.discard_received().unwrap());
        take_checkpoint(&there);
        assert!(there.discard_received().unwrap());
        assert_eq!(there.names().unwrap(), [""; 0]);
    }

    #[test]
    fn what_was_received_in_part_is_removed() {
        let store = store();
        store.receive().unwrap().push(b"some").unwrap();
        assert_eq!(store.names().unwrap().len(), 1);
        store.recover().unwrap();
        assert_eq!(store.names().unwrap(), [""; 0]);
    }

    #[test]
    fn a_checkpoint_of_the_state_before_is_not_written_over_the_state_after() {
        let (here, there) = (store(), store());
        let meta = StoredMeta {
            entry: EntryId { term: 1, index: 4 },
            replication: Vec::new(),
            engine: Vec::new(),
        };
        here.tables.commit(WriteBatch::new(), &meta.encode()).unwrap();
        let checkpoint = Checkpoint {
            changes: Arc::new(NoChanges),
            entry: EntryId { term: 1, index: 2 },
            replication_meta: Vec::new(),
            generation: there.generation(),
            positions: CheckpointedPositions::none(),
        };
        receive(&there, here.view().unwrap().unwrap());
        there.install().unwrap();
        there.write(&checkpoint).unwrap();
        assert_eq!(there.stored_meta().unwrap().unwrap(), meta);
    }

    struct NoChanges;

    impl StateChanges for NoChanges {
        fn position(&self) -> Processed {
            Processed::new(1)
        }

        fn meta(&self) -> &[u8] {
            &[]
        }

        fn visit(&self, _: &mut dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>)) {}
    }
}
