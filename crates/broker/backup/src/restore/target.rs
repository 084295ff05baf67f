//! Fills a data folder with the replicas, the history and the identity of one restored broker.

use std::collections::BTreeMap;
use std::io;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use skep_broker_api::{
    BackupError, BackupStore, CLUSTER_FOLDER, CLUSTER_ID_DEFAULT, ClusterConfig, Environment,
    Identity, METADATA_PARTITION, Part, Protection, RemoteError, SharedSettings, StandaloneConfig,
    keep_history_by_default, write_partitions,
};
use skep_cluster::{BackupRef, MetadataStore};
use skep_data_folder::journal_name;
use skep_engine::{Engine, Settings};
use skep_env::OpenMode;
use skep_partition::{Store, StoredMeta};
use skep_protocol::{PartitionId, codec};
use skep_raft::SnapshotStore;
use skep_raft::limits::SNAPSHOT_PIECE_BYTES;
use skep_raft::{RestoredReplica, restored_replica};
use skep_storage::journal::MarkOptions;
use skep_storage::state::DiskStoreOptions;
use skep_storage::{
    DiskStore, Journal, JournalOptions, StateStore, StreamHandle, UnfinishedDataDir, WriteBatch,
};
use skep_view::{
    HistoryReplay, RestoredHistory, VIEW_FOLDER, ViewError, adopt_restored, database_name,
};
use tokio::sync::oneshot;

use crate::archive::PartLog;
use crate::format::{BackupRequest, Manifest, open_file, read_error};
use crate::limits;
use crate::restore::RestoreSettings;
use crate::restore::retained_log::retain;
use crate::restore::shape::Shape;

/// The inputs of one restore.
pub(super) struct Target<'a> {
    pub(super) store: &'a dyn BackupStore,
    pub(super) settings: &'a RestoreSettings,
    pub(super) env: &'a Environment,
    pub(super) manifest: Manifest,
    pub(super) backup: BackupRef,
    pub(super) shape: Shape,
    /// Called when a partition is begun, and with `true` when it is restored and verified.
    pub(super) on_partition: Option<&'a (dyn Fn(PartitionId, bool) + Sync)>,
}

/// The position of each restored partition, and the histories of those that have one.
type Filled = (BTreeMap<PartitionId, u64>, BTreeMap<PartitionId, RestoredHistory>);

impl Target<'_> {
    pub(super) async fn fill(&self, folder: &UnfinishedDataDir) -> Result<Filled, BackupError> {
        let (disk, clock) = (&self.env.disk, self.env.clock.clock());
        let options = JournalOptions {
            segment_bytes: u32::try_from(self.settings.journal_segment_bytes).unwrap_or(u32::MAX),
            mark: Some(MarkOptions {
                path: folder.journal_mark(),
                name: journal_name(&self.identity(), &*clock),
                is_expected: false,
            }),
            clock,
            tasks: self.env.tasks.clone(),
            ..JournalOptions::default()
        };
        let (journal, _) =
            Journal::open(disk.clone(), &folder.journal(), options).map_err(BackupError::target)?;
        self.manifest.protection.write(&**disk, folder.path()).map_err(BackupError::target)?;
        let (mut restored, mut histories) = (BTreeMap::new(), BTreeMap::new());
        for part in &self.manifest.partitions {
            let members = self.shape.members(self.settings.node_id, part.partition_id);
            if !members.contains(&u64::from(self.settings.node_id)) {
                continue;
            }
            self.report(part, false);
            let purged = retain(self.log(part)?, part, &journal).await.map_err(not_copied)?;
            let replica = restored_replica(part.entry_index, purged, &members)
                .map_err(BackupError::target)?;
            self.fill_view(folder.path(), part)?;
            let position = self.fill_partition(folder, part, &replica).await?;
            let stream = journal.stream(part.partition_id);
            save_hard_state(&stream, &replica.hard_state).await.map_err(BackupError::target)?;
            restored.insert(part.partition_id, position);
            let history = self.adopt_view(folder.path(), part)?;
            histories.extend(history.map(|it| (part.partition_id, it)));
            self.report(part, true);
        }
        drop(journal);
        Ok((restored, histories))
    }

    fn report(&self, part: &Part, is_restored: bool) {
        if let Some(on_partition) = self.on_partition {
            on_partition(part.partition_id, is_restored);
        }
    }

    /// The cluster id and node id of the restored folder.
    fn identity(&self) -> Identity {
        let cluster_id = match &self.shape {
            Shape::Standalone => CLUSTER_ID_DEFAULT.to_owned(),
            Shape::Cluster(config) => config.cluster_id.clone(),
        };
        Identity { cluster_id, node_id: self.settings.node_id }
    }

    /// Writes the identity, the initial cluster configuration with these settings, if any, and the restore mark.
    pub(super) fn write_identity(&self, folder: &Path, settings: SharedSettings) -> io::Result<()> {
        let disk = &self.env.disk;
        self.identity().claim(&**disk, folder).map_err(io::Error::other)?;
        if let Shape::Cluster(config) = &self.shape {
            let settings = if settings.is_empty() { config.settings.clone() } else { settings };
            let (cluster, config) =
                (folder.join(CLUSTER_FOLDER), ClusterConfig { settings, ..(**config).clone() });
            MetadataStore::open(disk.clone(), cluster, METADATA_PARTITION)?.remember(&config)?;
        } else if !settings.is_empty() {
            StandaloneConfig { settings, ..StandaloneConfig::default() }.write(&**disk, folder)?;
        }
        skep_cluster::mark_restored(&**disk, folder, self.backup.clone(), &*self.env.random)?;
        keep_history_by_default(&**disk, folder)?;
        write_partitions(&**disk, folder, self.manifest.partition_count)
    }

    async fn fill_partition(
        &self,
        folder: &UnfinishedDataDir,
        part: &Part,
        replica: &RestoredReplica,
    ) -> Result<u64, BackupError> {
        let partition = part.partition_id;
        let tables = self.open_tables(&folder.state(partition), partition)?;
        let store = Store::new(tables, self.env.disk.clone(), folder.snapshots(partition));
        let id = self.manifest.full_backup_id();
        if let Some(file) = &part.snapshot {
            let mut bytes = open_file(self.store, id, file).map_err(|it| read_error(id, &it))?;
            let imported = store.receive_from(&mut *bytes).and_then(|()| store.install());
            imported.map_err(|error| self.unreadable(part, &error))?;
        }
        let mut replay = Replay { store: &store, replica, engine: self.engine(&store, partition)? };
        let (mut log, mut history) = (self.log(part)?, self.history_replay(folder.path(), part)?);
        while let Some((_, batch)) = log.next().map_err(|error| self.unreadable(part, &error))? {
            if let Some(history) = &mut history {
                history.apply(batch.clone()).map_err(|error| self.view_error(part, error))?;
            }
            let records =
                codec::decode_entries(batch).map_err(|error| self.unusable(part, &error))?;
            let within = records.partition_point(|it| it.position <= part.checkpoint_position);
            let records = records.split_at(within).0;
            replay.engine.replay(records).map_err(|error| self.unusable(part, &error))?;
            if replay.engine.dirty_bytes() >= skep_env::knob!(limits::RESTORE_DIRTY_BYTES) {
                replay.store_state()?;
            }
            // In a simulation everything runs on this thread.
            tokio::task::yield_now().await;
        }
        if let Some(mut history) = history {
            history.flush().map_err(|error| self.view_error(part, error))?;
        }
        let reached = (replay.engine.last_position(), replay.engine.last_checkpoint());
        let (position, checkpoint) = (part.checkpoint_position, part.checkpoint_id);
        if reached != (position, Some((checkpoint, position))) {
            return Err(self.unusable(
                part,
                &format!(
                    "its state is at position {} and checkpoint {:?}, but should be at position \
                 {position} and checkpoint {checkpoint}",
                    reached.0, reached.1
                ),
            ));
        }
        replay.store_state()?;
        replay.mark_restored()?;
        // The manifests of earlier releases do not record the protection, so derive it from the state.
        if self.manifest.protection.is_open() && replay.engine.has_run_protected() {
            let marked = Protection::Authentication.write(&*self.env.disk, folder.path());
            marked.map_err(BackupError::target)?;
        }
        self.check_stored(&replay, part)?;
        Ok(position)
    }

    fn log<'a>(&'a self, part: &'a Part) -> Result<PartLog<'a>, BackupError> {
        PartLog::open(self.store, &self.manifest, part)
            .map_err(|error| self.unreadable(part, &error))
    }

    /// Opens the copied database for replay, if it is older than the cut.
    fn history_replay(
        &self,
        folder: &Path,
        part: &Part,
    ) -> Result<Option<HistoryReplay>, BackupError> {
        let is_older = part.increment.is_some() || self.manifest.is_offline;
        let is_copied = part.history.is_some() && !self.settings.without_history;
        if !is_older || !is_copied || skep_env::simulation::is_active() {
            return Ok(None);
        }
        let path = folder.join(VIEW_FOLDER).join(database_name(part.partition_id));
        let request = BackupRequest::read_intact(self.store, self.manifest.backup_id);
        let request = request.map_err(|error| BackupError::store(&error))?.unwrap_or_default();
        let setting =
            request.variable_history.parse().map_err(|error| self.unusable(part, &error))?;
        let replay = HistoryReplay::open(&path, part.checkpoint_position, setting);
        replay.map(Some).map_err(|error| self.view_error(part, error))
    }

    fn view_error(&self, part: &Part, error: ViewError) -> BackupError {
        if error.is_damage() || matches!(error, ViewError::Newer { .. }) {
            self.unusable(
                part,
                &format!("{error}; `skep restore --without-history` restores the rest"),
            )
        } else {
            BackupError::target(error)
        }
    }

    /// Verifies the copied database, and sets its position to the entry after the cut.
    fn adopt_view(
        &self,
        folder: &Path,
        part: &Part,
    ) -> Result<Option<RestoredHistory>, BackupError> {
        let is_copied = part.history.is_some() && !self.settings.without_history;
        // SQLite cannot read a simulated disk.
        if !is_copied || skep_env::simulation::is_active() {
            return Ok(None);
        }
        let path = folder.join(VIEW_FOLDER).join(database_name(part.partition_id));
        let cut =
            skep_feed::Place { next: part.entry_index + 1, position: part.checkpoint_position };
        adopt_restored(&path, cut).map(Some).map_err(|error| self.view_error(part, error))
    }

    /// Copies the database of the view.
    fn fill_view(&self, folder: &Path, part: &Part) -> Result<(), BackupError> {
        let history = part.history.as_ref().filter(|_| !self.settings.without_history);
        let Some(file) = history else { return Ok(()) };
        let id = self.manifest.full_backup_id();
        let mut bytes = open_file(self.store, id, file).map_err(|it| read_error(id, &it))?;
        let (disk, view) = (&self.env.disk, folder.join(VIEW_FOLDER));
        disk.create_dir(&view).map_err(BackupError::target)?;
        let path = view.join(database_name(part.partition_id));
        let target = disk.open(&path, OpenMode::CreateNew).map_err(BackupError::target)?;
        let (mut piece, mut offset) = (Vec::with_capacity(SNAPSHOT_PIECE_BYTES), 0);
        loop {
            piece.clear();
            let read = bytes.by_ref().take(SNAPSHOT_PIECE_BYTES as u64).read_to_end(&mut piece);
            if read.map_err(|it| read_error(id, &it))? == 0 {
                break;
            }
            target.write_at(offset, &piece).map_err(BackupError::target)?;
            offset += piece.len() as u64;
        }
        target.sync_data().and_then(|()| disk.sync_dir(&view)).map_err(BackupError::target)
    }

    /// Checks that an engine built from the store is at the position of the cut.
    fn check_stored(&self, replay: &Replay<'_>, part: &Part) -> Result<(), BackupError> {
        let stored = self.engine(replay.store, part.partition_id)?;
        if stored.last_position() == part.checkpoint_position {
            return Ok(());
        }
        Err(BackupError::target(format!(
            "partition {} was stored at position {} instead of {}",
            part.partition_id,
            stored.last_position(),
            part.checkpoint_position
        )))
    }

    fn engine(&self, store: &Store, partition_id: PartitionId) -> Result<Engine, BackupError> {
        let settings = Settings { partition_id, partitions: self.manifest.message_partitions };
        Engine::new(settings, Arc::new(store.clone())).map_err(BackupError::target)
    }

    fn open_tables(
        &self,
        folder: &Path,
        partition: PartitionId,
    ) -> Result<Arc<dyn StateStore>, BackupError> {
        if let Some(open) = &self.settings.state {
            let tables = (open.0)(partition);
            tables.clear().map_err(BackupError::target)?;
            return Ok(tables);
        }
        let tables = DiskStore::open(&*self.env.disk, folder, &DiskStoreOptions::default());
        Ok(Arc::new(tables.map_err(BackupError::target)?))
    }

    fn unreadable(&self, part: &Part, error: &io::Error) -> BackupError {
        if RemoteError::caused(error) {
            BackupError::store(error)
        } else {
            self.unusable(part, error)
        }
    }

    fn unusable(&self, part: &Part, error: &dyn std::fmt::Display) -> BackupError {
        BackupError::Unusable {
            id: self.manifest.backup_id,
            reason: format!("partition {}: {error}", part.partition_id),
        }
    }
}

/// The error of a copy from the store into the data folder.
fn not_copied(error: io::Error) -> BackupError {
    if RemoteError::caused(&error) {
        BackupError::store(&error)
    } else {
        BackupError::target(error)
    }
}

/// A partition while its log is replayed.
struct Replay<'a> {
    store: &'a Store,
    replica: &'a RestoredReplica,
    engine: Engine,
}

impl Replay<'_> {
    /// Marks the stored state, so that its first leader begins a new timeline.
    fn mark_restored(&self) -> Result<(), BackupError> {
        let stored = self.store.stored_meta().map_err(BackupError::target)?;
        let Some(meta) = stored else { return Ok(()) };
        let Some(engine) = skep_partition::mark_restored(&meta.engine, self.engine.reader_values())
        else {
            return Ok(());
        };
        let meta = StoredMeta { engine, ..meta }.encode();
        self.store.tables.commit(WriteBatch::new(), &meta).map_err(BackupError::target)
    }

    /// Writes the engine's dirty state to the store.
    fn store_state(&mut self) -> Result<(), BackupError> {
        let Some(changes) = self.engine.begin_checkpoint() else { return Ok(()) };
        let meta = StoredMeta {
            entry: self.replica.entry,
            replication: self.replica.checkpoint_meta.clone(),
            engine: changes.meta().to_vec(),
        };
        let batch = self.store.batch(&*changes).map_err(BackupError::target)?;
        self.store.tables.commit(batch, &meta.encode()).map_err(BackupError::target)?;
        self.engine.end_checkpoint().map_err(BackupError::target)?;
        Ok(())
    }
}

async fn save_hard_state(stream: &StreamHandle, bytes: &[u8]) -> io::Result<()> {
    let (sender, receiver) = oneshot::channel();
    stream.save_hard_state(bytes, Box::new(move |result| drop(sender.send(result))));
    receiver.await.map_err(|_| io::Error::other("the journal is closed"))?
}
