//! The configuration of a broker.

use std::path::PathBuf;
use std::time::Duration;

use skep_backup::BackupSettings;
use skep_broker_api::limits::{ERASE_WITHIN, STATE_CHECK_INTERVAL};
use skep_broker_api::{ClusterSettings, Timeouts, Zone};
use skep_data_folder::{DataLocation, FolderConfig, OpenState};
use skep_documents::Documents;
use skep_engine::limits::RunawayLimits;
use skep_feed::Readers;
use skep_protocol::FeatureLevel;
use skep_view::View;

use crate::limits;

/// The settings of a broker.
#[derive(Clone, Debug)]
pub struct BrokerConfig {
    /// Where state and log are kept.
    pub data: DataLocation,
    /// The node id, from 0.
    pub node_id: u32,
    /// The number of partitions; fixed when the data folder is created.
    pub partitions: u32,
    /// The memory budget for the state of all partitions, in bytes. A partition that exceeds its share writes a
    /// checkpoint at once, so that cold state can be evicted.
    pub memory_bytes: usize,
    /// Limits on runaway models.
    pub runaway: RunawayLimits,
    /// See [`skep_engine::Engine::set_business_id_uniqueness`].
    pub business_id_uniqueness: Option<bool>,
    /// Size of a segment of the journal, in bytes; it is preallocated.
    pub journal_segment_bytes: u64,
    /// Bytes of log per partition after which a checkpoint is due. It bounds the replay time of a restart.
    pub checkpoint_log_bytes: u64,
    /// The longest time that changed state waits for a checkpoint, in milliseconds.
    pub checkpoint_interval_ms: u64,
    /// The cluster that this node belongs to; `None` for a standalone broker.
    pub cluster: Option<ClusterSettings>,
    /// The failure domain of this broker; replicas are spread across them.
    pub zone: Option<Zone>,
    /// Heartbeat, election and flush timeouts.
    pub timeouts: Timeouts,
    /// The interval at which the replicas of each led partition are compared; zero disables it.
    pub state_check_interval: Duration,
    /// The time in which deleted and expired data leaves this broker's files.
    pub erase_within: Duration,
    /// The document store, which has to be the cluster's.
    pub documents: Option<Documents>,
    /// The store from which the documents of that data are erased too. The view has to keep track of deletions for it.
    pub erased_documents: Option<Documents>,
    /// This broker keeps the feature level from rising above this one. It never lowers it.
    pub max_feature_level: FeatureLevel,
    /// The `host:port` that the topology advertises to clients.
    pub client_address: String,
    /// Folder that backups are written to, on a share that every broker of the cluster sees.
    pub backup_dir: Option<PathBuf>,
    /// Object storage, schedule and retention of backups.
    pub backups: BackupSettings,
    /// Whether this broker agrees to a purge, which deletes all data of the cluster.
    pub allows_purge: bool,
    /// Replaces the state stores, in tests and in the simulation, with ones in memory that survive a simulated crash.
    pub state: Option<OpenState>,
    /// The log readers of each replica, such as exporters.
    pub readers: Readers,
    /// The searchable view, which is a log reader too.
    pub view: Option<View>,
    /// Other brokers may have a view although this one has none, so it keeps its log for them.
    pub peers_may_have_views: bool,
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
            business_id_uniqueness: None,
            journal_segment_bytes: folder.journal_segment_bytes,
            checkpoint_log_bytes: limits::CHECKPOINT_LOG_BYTES,
            checkpoint_interval_ms: limits::CHECKPOINT_INTERVAL_MS,
            cluster: None,
            zone: None,
            timeouts: Timeouts::default(),
            state_check_interval: STATE_CHECK_INTERVAL,
            erase_within: ERASE_WITHIN,
            documents: None,
            erased_documents: None,
            max_feature_level: FeatureLevel::LATEST,
            client_address: String::new(),
            backup_dir: None,
            backups: BackupSettings::default(),
            allows_purge: false,
            state: None,
            readers: Readers::new(),
            view: None,
            peers_may_have_views: false,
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
