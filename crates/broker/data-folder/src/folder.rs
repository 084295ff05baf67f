//! The data folder of a node, which is opened once, before any replica starts.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use skep_broker_api::{
    BrokerError, CLUSTER_FOLDER, Environment, Identity, METADATA_PARTITION, PARTITIONS_NAME,
    keep_history_by_default, read_partitions, write_partitions,
};
use skep_cluster::{Features, LocalIncarnation, MetadataStore, ProtectionRecord};
use skep_env::{Clock, Disk, MemoryDisk};
use skep_partition::Store;
use skep_protocol::PartitionId;
use skep_storage::journal::MarkOptions;
use skep_storage::limits::STATE_CACHE_BYTES_DEFAULT;
use skep_storage::state::DiskStoreOptions;
use skep_storage::{DataDir, Journal, JournalOptions, MemoryStore, StateStore, StreamHandle};

use crate::config::{DataLocation, FolderConfig};
use crate::limits;
use crate::slots::Slots;

/// Name of the folder, inside the data folder, that keeps the state of diverged replicas.
pub(crate) const DIVERGED_FOLDER: &str = "diverged";

/// An open, locked data folder.
pub struct DataFolder {
    /// The disk that it is on.
    pub disk: Arc<dyn Disk>,
    /// Its path.
    pub folder: PathBuf,
    /// Its lock and its format version.
    pub dir: Arc<DataDir>,
    /// The logs of all replicas.
    pub journal: Arc<Journal>,
    /// This node's copy of the feature level.
    pub features: Arc<Features>,
    /// The access control that the cluster has run with.
    pub protection: Arc<ProtectionRecord>,
    /// The incarnation that it belongs to.
    pub incarnation: Arc<LocalIncarnation>,
    /// No replica had run on it before it was opened.
    pub is_new: bool,
    config: FolderConfig,
    pub(crate) slots: Slots,
    /// The state files that are in use, by slot. Opening one twice would corrupt it, and a backup may outlive its replica.
    states: Mutex<BTreeMap<u32, Weak<dyn StateStore>>>,
    /// The folders of removed replicas that could not be deleted yet.
    pub(crate) undeleted: Mutex<Vec<PathBuf>>,
}

/// The name of this process in the folder's lock, which another process shows in its error.
fn holder() -> String {
    format!("process {}", std::process::id())
}

/// A unique name for a new journal.
pub fn journal_name(identity: &Identity, clock: &dyn Clock) -> String {
    format!("journal of node {}, made at {}", identity.node_id, clock.now_ms())
}

fn failed(error: &dyn std::fmt::Display) -> BrokerError {
    BrokerError::internal(error.to_string())
}

impl DataFolder {
    /// Opens and locks the folder, and checks that it belongs to this node.
    pub fn open(
        config: FolderConfig,
        env: &Environment,
        identity: &Identity,
    ) -> Result<Self, BrokerError> {
        let clock = env.clock.clock();
        let mut options = JournalOptions {
            segment_bytes: u32::try_from(config.journal_segment_bytes).unwrap_or(u32::MAX),
            clock: clock.clone(),
            tasks: env.tasks.clone(),
            ..JournalOptions::default()
        };
        let (disk, folder): (Arc<dyn Disk>, _) = match &config.data {
            DataLocation::Memory => {
                // Space that is reserved on this disk would take memory.
                options.ballast_bytes = 0;
                options.segment_bytes = options.segment_bytes.min(limits::SMALL_SEGMENT_BYTES);
                (Arc::new(MemoryDisk::new()), PathBuf::from("/memory"))
            }
            DataLocation::Folder(folder) => (env.disk.clone(), folder.clone()),
        };
        let dir = DataDir::open(&*disk, &folder, &holder()).map_err(|error| failed(&error))?;
        let dir = Arc::new(dir);
        let features = Features::open(&disk, &dir, config.max_feature_level)?;
        let protection = ProtectionRecord::open(&disk, &folder).map_err(|error| failed(&error))?;
        let protection = Arc::new(protection);
        let has_partitions = dir.has_partitions(&*disk).map_err(|error| failed(&error))?;
        let incarnation = LocalIncarnation::open(&disk, &folder, has_partitions, &*env.random)
            .map_err(|error| failed(&error))?;
        identity.claim(&*disk, &folder).map_err(|error| failed(&error))?;
        if disk.free_bytes(&folder).is_ok_and(|free| free < limits::SMALL_DISK_BYTES) {
            options.segment_bytes = options.segment_bytes.min(limits::SMALL_SEGMENT_BYTES);
        }
        if !has_partitions {
            keep_history_by_default(&*disk, &folder).map_err(|error| failed(&error))?;
        }
        options.mark = Some(MarkOptions {
            path: dir.journal_mark(),
            name: journal_name(identity, &*clock),
            is_expected: has_partitions,
        });
        let started_us = clock.monotonic_us();
        let (journal, report) =
            Journal::open(disk.clone(), &dir.journal(), options).map_err(|error| failed(&error))?;
        let journal_us = clock.monotonic_us() - started_us;
        if let Some(torn) = report.torn_tail {
            tracing::warn!(
                ?torn,
                "truncated a torn write at the end of the journal; no durable data was lost"
            );
        }
        tracing::info!(folder = %folder.display(), journal_us, "opened the data folder");
        let slots = Slots::open(disk.clone(), folder.clone()).map_err(|error| failed(&error))?;
        let (journal, states) = (Arc::new(journal), Mutex::default());
        Ok(Self {
            disk,
            folder,
            dir,
            journal,
            features,
            protection,
            incarnation,
            is_new: !has_partitions,
            config,
            slots,
            states,
            undeleted: Mutex::default(),
        })
    }

    /// Opens the state store of a replica.
    pub fn store(&self, partition: PartitionId) -> Result<Store, BrokerError> {
        let config = &self.config;
        let slot = self.slots.slot(partition);
        let slot_folder = self.slots.folder(slot);
        let (state, snapshots) = match &slot_folder {
            Some(folder) => (folder.join("state"), folder.join("snapshots")),
            None => (self.dir.state(partition), self.dir.snapshots(partition)),
        };
        let tables: Arc<dyn StateStore> = match (&config.data, &config.state) {
            (DataLocation::Folder(_), None) => {
                let mut states = self.states.lock();
                if let Some(open) = states.get(&slot).and_then(Weak::upgrade) {
                    return Ok(Store::new(open, self.disk.clone(), snapshots));
                }
                let share = config.memory_bytes / limits::STATE_CACHE_SHARE;
                let cache_bytes = (share / config.partitions.max(1) as usize)
                    .clamp(limits::STATE_CACHE_BYTES_MIN, STATE_CACHE_BYTES_DEFAULT);
                let options = DiskStoreOptions { cache_bytes };
                let store = self.dir.open_state(&*self.disk, &state, &options);
                let store: Arc<dyn StateStore> = Arc::new(store.map_err(|error| failed(&error))?);
                states.insert(slot, Arc::downgrade(&store));
                store
            }
            (_, Some(open_state)) => open_state.0(slot),
            (DataLocation::Memory, None) => Arc::new(MemoryStore::new()),
        };
        Ok(Store::new(tables, self.disk.clone(), snapshots))
    }

    /// The slot of a replica, which distinguishes it from earlier ones of the same partition.
    pub fn slot(&self, partition: PartitionId) -> u32 {
        self.slots.slot(partition)
    }

    /// The log of a replica.
    pub fn stream(&self, partition: PartitionId) -> StreamHandle {
        self.journal.stream(self.slots.slot(partition))
    }

    /// The store of the cluster configuration, and of this node's replica of the metadata group.
    pub fn metadata_store(&self) -> std::io::Result<MetadataStore> {
        let folder = self.folder.join(CLUSTER_FOLDER);
        let slot = self.slots.slot(METADATA_PARTITION);
        MetadataStore::open(self.disk.clone(), folder, slot)
    }

    /// The folder of a replica.
    pub(crate) fn home(&self, partition: PartitionId) -> PathBuf {
        self.home_of_slot(self.slots.slot(partition))
    }

    pub(crate) fn home_of_slot(&self, slot: u32) -> PathBuf {
        self.slots.folder(slot).unwrap_or_else(|| self.folder.join(format!("partition-{slot}")))
    }

    /// The stored partition count. At the first start it stores this one.
    pub fn partitions_or(&self, first: u32) -> Result<u32, BrokerError> {
        let partitions = read_partitions(&*self.disk, &self.folder).ok().flatten().unwrap_or(first);
        self.keep_partitions(partitions).map(|()| partitions)
    }

    /// Stores the partition count at the first start, and checks it at later ones: keys and correlation keys depend on
    /// it.
    pub fn keep_partitions(&self, partitions: u32) -> Result<(), BrokerError> {
        keep_partitions(&*self.disk, &self.folder, partitions)
    }
}

fn keep_partitions(disk: &dyn Disk, folder: &Path, partitions: u32) -> Result<(), BrokerError> {
    let failed = |error: std::io::Error| {
        let path = folder.join(PARTITIONS_NAME);
        BrokerError::internal(format!("cannot use {}: {error}; check the disk", path.display()))
    };
    match read_partitions(disk, folder).map_err(failed)? {
        None => write_partitions(disk, folder, partitions).map_err(failed),
        Some(known) if known == partitions => Ok(()),
        Some(known) => Err(BrokerError::internal(format!(
            "the data folder {} has {known} partitions, but {partitions} are configured; omit \
             --partitions (SKEP_PARTITIONS) to use the stored count",
            folder.display()
        ))),
    }
}

#[cfg(test)]
mod tests {
    use skep_env::MemoryDisk;

    use super::*;
    use skep_broker_api::ClusterConfig;
    use skep_broker_api::StoredNodeIdentity;
    use skep_broker_api::write_partitions;
    use skep_cluster::MetadataStore;

    #[test]
    fn a_folder_knows_its_node_and_its_cluster() {
        let disk = MemoryDisk::new();
        let folder = Path::new("/data");
        disk.create_dir(folder).unwrap();
        assert_eq!(StoredNodeIdentity::read(&disk, folder).unwrap(), None);

        let identity = Identity { cluster_id: "bees".to_owned(), node_id: 1 };
        identity.claim(&disk, folder).unwrap();
        assert_eq!(
            StoredNodeIdentity::read(&disk, folder).unwrap(),
            None,
            "it may still wait to be added"
        );

        write_partitions(&disk, folder, 2).unwrap();
        let alone = StoredNodeIdentity::read(&disk, folder).unwrap().unwrap();
        assert_eq!((alone.node_id, alone.partitions, alone.brokers.len()), (1, 2, 0));

        let brokers = BTreeMap::from([(0, "a:1".to_owned()), (1, "b:1".to_owned())]);
        let config = ClusterConfig::initial("bees", &brokers, 4, 2).unwrap();
        let disk: Arc<dyn Disk> = Arc::new(disk);
        let store = MetadataStore::open(disk.clone(), folder.join(CLUSTER_FOLDER), 0).unwrap();
        store.remember(&config).unwrap();
        let member = StoredNodeIdentity::read(&*disk, folder).unwrap().unwrap();
        assert_eq!((member.partitions, member.replication_factor), (4, 2));
        assert_eq!(member.brokers, brokers);
    }
}
