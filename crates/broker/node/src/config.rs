//! The configuration of a broker.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use skep_backup::{BackupSettings, FolderStore};
use skep_broker_api::limits::STATE_CHECK_INTERVAL;
use skep_broker_api::{BackupStore, ClusterSettings, Timeouts, Zone};
use skep_data_folder::{DataLocation, FolderConfig, OpenState};
use skep_engine::limits::RunawayLimits;
use skep_env::Disk;
use skep_feed::Readers;
use skep_protocol::FeatureLevel;
use skep_view::View;

use crate::limits;

/// Options of a node. The defaults are right for most.
#[derive(Clone, Debug)]
pub struct BrokerConfig {
    /// Where state and log are kept.
    pub data: DataLocation,
    /// Number of this node, from 0.
    pub node_id: u32,
    /// Number of partitions, from 1; fixed when the data folder is made.
    pub partitions: u32,
    /// Memory that the state of all partitions may take, in bytes. Beyond its share a partition
    /// writes a checkpoint at once, so that cold state can leave memory.
    pub memory_bytes: usize,
    /// Limits on runaway models.
    pub runaway: RunawayLimits,
    /// Size of a segment of the journal, in bytes; it is preallocated.
    pub journal_segment_bytes: u64,
    /// Log written since the last checkpoint that makes the next one due, in bytes per partition:
    /// it bounds how long a restart takes.
    pub checkpoint_log_bytes: u64,
    /// Longest time without a checkpoint while anything is new, in milliseconds.
    pub checkpoint_interval_ms: u64,
    /// The cluster that this node belongs to; without it the node is alone.
    pub cluster: Option<ClusterSettings>,
    /// The failure domain of this broker; replicas are spread across them.
    pub zone: Option<Zone>,
    /// When other brokers are given up.
    pub timeouts: Timeouts,
    /// Time between two comparisons of the replicas of each partition that this node leads; zero for none.
    pub state_check_interval: Duration,
    /// This broker keeps the feature level from rising above this one. It never lowers it.
    pub max_feature_level: FeatureLevel,
    /// Where clients reach this node, `host:port`: what topologies show.
    pub client_address: String,
    /// Folder that backups are written to, on a share that every broker of the cluster sees.
    pub backup_dir: Option<PathBuf>,
    /// Object storage, schedule and retention of backups.
    pub backups: BackupSettings,
    /// Whether this broker agrees to a purge, which deletes all data of the cluster.
    pub allows_purge: bool,
    /// For tests and simulation: stores that live in memory and outlive a simulated crash. Without
    /// it a data folder has stores of its own.
    pub state: Option<OpenState>,
    /// Who reads the committed logs of this node.
    pub readers: Readers,
    /// What can be searched in; it reads the logs, too.
    pub view: Option<View>,
}

impl Default for BrokerConfig {
    fn default() -> Self {
        let folder = FolderConfig::new(DataLocation::Memory);
        Self {
            data: folder.data,
            node_id: 0,
            partitions: 1,
            memory_bytes: folder.memory_bytes,
            runaway: RunawayLimits::default(),
            journal_segment_bytes: folder.journal_segment_bytes,
            checkpoint_log_bytes: limits::CHECKPOINT_LOG_BYTES,
            checkpoint_interval_ms: limits::CHECKPOINT_INTERVAL_MS,
            cluster: None,
            zone: None,
            timeouts: Timeouts::default(),
            state_check_interval: STATE_CHECK_INTERVAL,
            max_feature_level: FeatureLevel::LATEST,
            client_address: String::new(),
            backup_dir: None,
            backups: BackupSettings::default(),
            allows_purge: false,
            state: None,
            readers: Readers::new(),
            view: None,
        }
    }
}

impl BrokerConfig {
    /// The defaults, with the data in this folder.
    pub fn in_folder(folder: impl Into<PathBuf>) -> Self {
        Self { data: DataLocation::Folder(folder.into()), ..Self::default() }
    }

    pub(crate) fn folder(&self) -> FolderConfig {
        FolderConfig {
            data: self.data.clone(),
            journal_segment_bytes: self.journal_segment_bytes,
            max_feature_level: self.max_feature_level,
            memory_bytes: self.memory_bytes,
            partitions: self.partitions,
            state: self.state.clone(),
        }
    }
}

/// Where backups go, if anywhere. What is kept in memory is not backed up.
pub(crate) fn store_of(
    config: &BrokerConfig,
    disk: &Arc<dyn Disk>,
) -> Option<Arc<dyn BackupStore>> {
    let folder = || -> Option<Arc<dyn BackupStore>> {
        Some(Arc::new(FolderStore::new(disk.clone(), config.backup_dir.clone()?)))
    };
    match config.data {
        DataLocation::Memory => None,
        DataLocation::Folder(_) => config.backups.store.clone().or_else(folder),
    }
}
