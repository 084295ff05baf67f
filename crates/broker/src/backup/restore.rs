//! A data folder from a backup, before the first start of a node.
//!
//! Everything is checked before anything is written, and the folder is a data folder only when it
//! is complete: whatever interrupts a restore, nothing can be started that is half restored. The
//! log is replayed onto the snapshot, up to CHECKPOINT CREATED exactly, and the outcome is stored as
//! one checkpoint, so the node starts as a normal member; replication begins a new life behind it.
//! Every replica of a partition is restored from the same part, so all of them are equal.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_engine::{Engine, Settings};
use skep_env::OpenMode;
use skep_protocol::{FeatureLevel, PartitionId, codec, fnv};
use skep_storage::journal::MarkOptions;
use skep_storage::state::DiskStoreOptions;
use skep_storage::{
    DiskStore, FolderLevel, Journal, JournalOptions, StateStore, StreamHandle, UnfinishedDataDir,
    WriteBatch,
};
use skep_view::{
    HistoryReplay, RestoredHistory, VIEW_FOLDER, ViewError, adopt_restored, database_name,
};
use tokio::sync::oneshot;

use crate::backup::archive::{Archive, PartLog, is_broken};
use crate::backup::documents::{self, DocumentTarget};
use crate::backup::manifest::verify_file;
use crate::backup::retained_log::retain;
use crate::backup::{
    BackupError, BackupId, BackupStore, Manifest, Part, RemoteError, read_manifest,
};
use crate::cluster::CLUSTER_ID_DEFAULT;
use crate::config::{Environment, OpenState};
use crate::feed::mark_restored;
use crate::incarnation::{self, BackupRef};
use crate::limits;
use crate::metadata::{ClusterConfig, Identity, METADATA_PARTITION, MetadataStore};
use crate::node::{CLUSTER_FOLDER, journal_name, keep_history_by_default, write_partitions};
use crate::partition::{Store, StoredMeta};
use crate::replication::{RestoredReplica, SnapshotStore, restored_replica};

/// What is restored, and where to.
#[derive(Clone, Debug)]
pub struct RestoreSettings {
    /// The backup.
    pub backup_id: BackupId,
    /// The data folder: missing or empty.
    pub data_dir: PathBuf,
    /// The node that it will be the data folder of.
    pub node_id: u32,
    /// All brokers of the new cluster, and where they are dialled (`host:port`), as its first start
    /// will say it; none for a node without others.
    pub brokers: BTreeMap<u32, String>,
    /// Copies of each partition in the new cluster; that of the backup unless it says otherwise.
    pub replication_factor: Option<u32>,
    /// Refuses a backup with another number of partitions.
    pub partitions: Option<u32>,
    /// Name of the new cluster; that of the backup unless it says otherwise.
    pub cluster_id: Option<String>,
    /// The new cluster may have another name: without it the backup of another cluster is refused.
    pub rename_cluster: bool,
    /// Size of a segment of the journal, in bytes.
    pub journal_segment_bytes: u64,
    /// As [`crate::BrokerConfig::state`].
    pub state: Option<OpenState>,
    /// Leaves out what the view had: it is made anew from the state, without what has ended.
    pub without_history: bool,
    /// Where the documents go.
    pub documents: DocumentTarget,
}

/// A data folder that is complete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// The backup.
    pub manifest: Manifest,
    /// Copies of each partition in the new cluster.
    pub replication_factor: u32,
    /// The partitions that the node has, and the position of each.
    pub partitions: BTreeMap<PartitionId, u64>,
    /// Those of them that have a history.
    pub histories: BTreeMap<PartitionId, RestoredHistory>,
    /// The number of documents.
    pub documents: u64,
}

/// Makes a data folder from a backup.
///
/// # Errors
/// When the backup is missing, incomplete, damaged or of another shape, or the folder is not empty
/// or cannot be written: then the folder is as it was before.
pub async fn restore(
    store: &dyn BackupStore,
    settings: &RestoreSettings,
    env: &Environment,
) -> Result<Restored, BackupError> {
    restore_manifest(store, read_manifest(store, settings.backup_id)?, settings, env).await
}

/// The same for a manifest that was read before, such as a restore point's; `settings.backup_id` is not used.
///
/// # Errors
/// Those of [`restore`].
pub async fn restore_manifest(
    store: &dyn BackupStore,
    manifest: Manifest,
    settings: &RestoreSettings,
    env: &Environment,
) -> Result<Restored, BackupError> {
    let shape = shape_of(&manifest, settings)?;
    let archive = documents::plan(store, &manifest, settings)?;
    for part in &manifest.partitions {
        let history = part.history.iter().filter(|_| !settings.without_history);
        for file in part.snapshot.iter().chain([&part.log]).chain(history) {
            verify_file(store, manifest.full_backup_id(), file)?;
        }
        if part.increment.is_some() {
            let verified =
                Archive::of(store, &manifest.owner()).and_then(|it| it.verify_segments(part));
            verified.map_err(|error| archive_error(&manifest, &error))?;
        }
    }
    let holder = format!("a restore, process {}", std::process::id());
    let folder = UnfinishedDataDir::begin(&*env.disk, &settings.data_dir, &holder)
        .map_err(BackupError::target)?;
    let replication_factor = shape.replication_factor();
    let target = Target { store, settings, env, manifest, shape };
    let filled = target.fill(&folder).await.and_then(|partitions| {
        let histories = target.adopt_views(folder.path(), &partitions)?;
        let documents = archive.map_or(Ok(0), |it| it.restore(store, &target.manifest))?;
        Ok((histories, partitions, documents))
    });
    match filled {
        Ok((histories, partitions, documents)) => {
            // Earlier releases would reuse keys, and accept the nodes of the previous incarnation.
            let level = FolderLevel::Level(FeatureLevel::V3.number());
            folder.finish(&*env.disk, level).map_err(BackupError::target)?;
            Ok(Restored {
                manifest: target.manifest,
                replication_factor,
                partitions,
                histories,
                documents,
            })
        }
        Err(error) => {
            folder.abandon(&*env.disk);
            Err(error)
        }
    }
}

/// The error of a read from the log archive.
pub(super) fn archive_error(manifest: &Manifest, error: &io::Error) -> BackupError {
    if is_broken(error) {
        BackupError::Unusable { id: manifest.backup_id, reason: error.to_string() }
    } else {
        BackupError::store(error)
    }
}

/// The shape of the cluster that is restored.
enum Shape {
    /// A node without others.
    Alone,
    /// A cluster, with the first version of its configuration.
    Cluster(Box<ClusterConfig>),
}

impl Shape {
    /// The members of a partition.
    fn members(&self, node_id: u32, partition: PartitionId) -> BTreeSet<u64> {
        match self {
            Self::Alone => BTreeSet::from([u64::from(node_id)]),
            Self::Cluster(config) => {
                config.members(partition).iter().map(|member| u64::from(member.node)).collect()
            }
        }
    }

    fn replication_factor(&self) -> u32 {
        match self {
            Self::Alone => 1,
            Self::Cluster(config) => config.replication_factor,
        }
    }
}

/// The cluster that is asked for, if it can take the backup.
fn shape_of(manifest: &Manifest, settings: &RestoreSettings) -> Result<Shape, BackupError> {
    let refuse = |reason: String| Err(BackupError::Target { reason });
    let partitions = settings.partitions.unwrap_or(manifest.partition_count);
    if partitions != manifest.partition_count {
        return refuse(format!(
            "backup {} has {} partitions, but {partitions} were requested; keys encode their \
             partition, so a restore cannot change the partition count: use {}",
            manifest.backup_id, manifest.partition_count, manifest.partition_count
        ));
    }
    let other = settings.cluster_id.as_ref().filter(|it| **it != manifest.cluster_id);
    if let Some(cluster_id) = other.filter(|_| !settings.rename_cluster) {
        return refuse(format!(
            "backup {} belongs to cluster '{}', but '{cluster_id}' was requested; pass \
             --rename-cluster to restore it under another cluster id",
            manifest.backup_id, manifest.cluster_id
        ));
    }
    let replication_factor = settings.replication_factor;
    if settings.brokers.is_empty() {
        return alone(manifest, settings);
    }
    if !settings.brokers.contains_key(&settings.node_id) {
        return refuse(format!(
            "node {} is not one of the brokers; add it to --peers, or correct --node-id",
            settings.node_id
        ));
    }
    let config = ClusterConfig::initial(
        settings.cluster_id.as_ref().unwrap_or(&manifest.cluster_id),
        &settings.brokers,
        partitions,
        replication_factor.unwrap_or(manifest.replication_factor),
    );
    let config = config.map_err(|refusal| BackupError::Target { reason: refusal.reason })?;
    let message_partitions = manifest.message_partitions;
    Ok(Shape::Cluster(Box::new(ClusterConfig { message_partitions, ..config })))
}

fn alone(manifest: &Manifest, settings: &RestoreSettings) -> Result<Shape, BackupError> {
    let refuse = |reason: String| Err(BackupError::Target { reason });
    let name = settings.cluster_id.as_ref().unwrap_or(&manifest.cluster_id);
    if name != CLUSTER_ID_DEFAULT && !settings.rename_cluster {
        return refuse(format!(
            "a standalone broker has the cluster id '{CLUSTER_ID_DEFAULT}', not '{name}'; pass \
             --rename-cluster, or keep the id in a one-broker cluster (--peers 0=host:port)"
        ));
    }
    if let Some(factor) = settings.replication_factor.filter(|factor| *factor != 1) {
        return refuse(format!(
            "a standalone broker cannot have a replication factor of {factor}; list the brokers \
             with --peers"
        ));
    }
    if manifest.message_partitions != manifest.partition_count {
        return refuse(format!(
            "the cluster of backup {} was scaled to more partitions, which a standalone broker \
             does not support; restore it as a one-broker cluster (--peers 0=host:port)",
            manifest.backup_id
        ));
    }
    Ok(Shape::Alone)
}

struct Target<'a> {
    store: &'a dyn BackupStore,
    settings: &'a RestoreSettings,
    env: &'a Environment,
    manifest: Manifest,
    shape: Shape,
}

impl Target<'_> {
    async fn fill(
        &self,
        folder: &UnfinishedDataDir,
    ) -> Result<BTreeMap<PartitionId, u64>, BackupError> {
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
        let mut restored = BTreeMap::new();
        for part in &self.manifest.partitions {
            let members = self.shape.members(self.settings.node_id, part.partition_id);
            if !members.contains(&u64::from(self.settings.node_id)) {
                continue;
            }
            let purged = retain(self.log(part)?, part, &journal).await.map_err(not_copied)?;
            let replica = restored_replica(part.entry_index, purged, &members)
                .map_err(BackupError::target)?;
            self.fill_view(folder.path(), part)?;
            let position = self.fill_partition(folder, part, &replica).await?;
            let stream = journal.stream(part.partition_id);
            save_hard_state(&stream, &replica.hard_state).await.map_err(BackupError::target)?;
            restored.insert(part.partition_id, position);
        }
        drop(journal);
        self.write_identity(folder.path()).map_err(BackupError::target)?;
        Ok(restored)
    }

    /// Whose folder it will be.
    fn identity(&self) -> Identity {
        let cluster_id = match &self.shape {
            Shape::Alone => CLUSTER_ID_DEFAULT.to_owned(),
            Shape::Cluster(config) => config.cluster_id.clone(),
        };
        Identity { cluster_id, node_id: self.settings.node_id }
    }

    /// Whose folder it is, and of which cluster.
    fn write_identity(&self, folder: &Path) -> io::Result<()> {
        let disk = &self.env.disk;
        self.identity().claim(&**disk, folder).map_err(io::Error::other)?;
        if let Shape::Cluster(config) = &self.shape {
            let cluster = folder.join(CLUSTER_FOLDER);
            MetadataStore::open(disk.clone(), cluster, METADATA_PARTITION)?.remember(config)?;
        }
        incarnation::mark_restored(&**disk, folder, backup_ref(&self.manifest), &*self.env.random)?;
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
            let mut bytes =
                self.store.open(id, &file.name).map_err(|it| BackupError::store(&it))?;
            import(&store, &mut *bytes).map_err(|error| self.unreadable(part, &error))?;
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
        self.check_stored(&replay, part)?;
        Ok(position)
    }

    fn log(&self, part: &Part) -> Result<PartLog<'_>, BackupError> {
        PartLog::open(self.store, &self.manifest, part)
            .map_err(|error| self.unreadable(part, &error))
    }

    /// The copied database, if it is older than the cut.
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
        let replay = HistoryReplay::open(&path, part.checkpoint_position);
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

    /// Verifies the databases that were copied, and points each to the entry behind the cut.
    fn adopt_views(
        &self,
        folder: &Path,
        restored: &BTreeMap<PartitionId, u64>,
    ) -> Result<BTreeMap<PartitionId, RestoredHistory>, BackupError> {
        // SQLite cannot read a simulated disk.
        if self.settings.without_history || skep_env::simulation::is_active() {
            return Ok(BTreeMap::new());
        }
        let adopt = |part: &Part| {
            let path = folder.join(VIEW_FOLDER).join(database_name(part.partition_id));
            let cut =
                skep_feed::Place { next: part.entry_index + 1, position: part.checkpoint_position };
            let history =
                adopt_restored(&path, cut).map_err(|error| self.view_error(part, error))?;
            Ok((part.partition_id, history))
        };
        let parts = self.manifest.partitions.iter();
        parts
            .filter(|it| it.history.is_some() && restored.contains_key(&it.partition_id))
            .map(adopt)
            .collect()
    }

    /// Copies the database of the view.
    fn fill_view(&self, folder: &Path, part: &Part) -> Result<(), BackupError> {
        let history = part.history.as_ref().filter(|_| !self.settings.without_history);
        let Some(file) = history else { return Ok(()) };
        let mut bytes = self
            .store
            .open(self.manifest.full_backup_id(), &file.name)
            .map_err(|error| BackupError::store(&error))?;
        let (disk, view) = (&self.env.disk, folder.join(VIEW_FOLDER));
        let copied = disk.create_dir(&view).and_then(|()| {
            let path = view.join(database_name(part.partition_id));
            let target = disk.open(&path, OpenMode::CreateNew)?;
            let mut piece = vec![0; limits::SNAPSHOT_PIECE_BYTES];
            let mut offset = 0;
            loop {
                match bytes.read(&mut piece)? {
                    0 => break,
                    length => {
                        target.write_at(offset, &piece[..length])?;
                        offset += length as u64;
                    }
                }
            }
            target.sync_data()?;
            disk.sync_dir(&view)
        });
        copied.map_err(not_copied)
    }

    /// What was stored is what was replayed, row by row.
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

/// What all brokers of a restored cluster must have in common.
fn backup_ref(manifest: &Manifest) -> BackupRef {
    let cuts = manifest.partitions.iter().map(|part| part.checkpoint_position);
    let fingerprint = cuts
        .chain([manifest.created_at_ms.cast_unsigned()])
        .fold(fnv::EMPTY, |hash, number| fnv::add(hash, &number.to_le_bytes()));
    let started_ms = manifest.lineage.unwrap_or_default().started_ms;
    BackupRef { id: manifest.backup_id, fingerprint, started_ms }
}

/// The error of a copy from the store into the data folder.
fn not_copied(error: io::Error) -> BackupError {
    if RemoteError::caused(&error) {
        BackupError::store(&error)
    } else {
        BackupError::target(error)
    }
}

/// Takes a snapshot over into an empty store; it is checked as a whole before.
fn import(store: &Store, bytes: &mut dyn Read) -> io::Result<()> {
    let mut sink = store.receive()?;
    let mut piece = vec![0; limits::SNAPSHOT_PIECE_BYTES];
    loop {
        match bytes.read(&mut piece)? {
            0 => break,
            length => sink.push(&piece[..length])?,
        }
    }
    sink.finish()?;
    store.install()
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
        let Some(engine) = mark_restored(&meta.engine, self.engine.reader_values()) else {
            return Ok(());
        };
        let meta = StoredMeta { engine, ..meta }.encode();
        self.store.tables.commit(WriteBatch::new(), &meta).map_err(BackupError::target)
    }

    /// Moves what is in memory to the store.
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
