//! Which cluster a backup belongs to. Clusters may share a store, and a restored copy may have the original's cluster id.

use std::fmt;
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, MutexGuard};
use skep_broker_api::{BackupStatus, Lineage, Protection};
use skep_protocol::FeatureLevel;
use tokio::time::Instant;

/// A cluster id and a lineage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The cluster id.
    pub cluster_id: String,
    /// The lineage that it belongs to.
    pub lineage: Lineage,
}

impl Owner {
    /// The cluster that took a backup, if the backup names it.
    pub(crate) fn of(backup: &BackupStatus) -> Option<Self> {
        let lineage = backup.lineage.unwrap_or_default();
        Some(Self { cluster_id: backup.cluster_id.clone()?, lineage })
    }

    /// Whether a backup with this cluster id and lineage belongs to it. Earlier releases wrote no lineage, and a
    /// cluster id only on completion.
    pub(crate) fn owns(&self, cluster_id: Option<&str>, lineage: Option<Lineage>) -> bool {
        cluster_id.is_none_or(|it| it == self.cluster_id)
            && lineage.unwrap_or_default().id == self.lineage.id
    }
}

/// The properties of the cluster that backups depend on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterFacts {
    /// Its id and lineage.
    pub owner: Owner,
    /// It was restored or reconfigured by force.
    pub follows_loss: bool,
    /// Its feature level.
    pub level: FeatureLevel,
    /// The access control that the cluster has run with.
    pub protection: Protection,
    /// The number of partitions.
    pub partition_count: u32,
    /// The number of partitions over which correlation keys are hashed.
    pub message_partitions: u32,
    /// The replication factor.
    pub replication_factor: u32,
    /// How this broker's stores differ from the cluster's.
    pub mismatches: StoreMismatches,
    /// The fencing tokens that it may have written to the backup store.
    pub writer_tokens: Vec<u64>,
}

/// Why a broker's stores are not the cluster's, each with the remedy (ADR 79).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreMismatches {
    /// It writes nothing to its backup store.
    pub backups: Option<String>,
    /// Its backups would lack documents, so it coordinates none, and deletes none.
    pub documents: Option<String>,
}

/// What one process knows about the writer of its lineage.
#[derive(Default)]
pub(crate) struct WriterState {
    /// The store was found to have no later checkpoint than the log.
    pub(crate) is_compared: bool,
    /// The fencing token of a bucket, and when it was read.
    pub(crate) cached: Option<(u64, Instant)>,
}

type Read = Box<dyn Fn() -> Option<ClusterFacts> + Send + Sync>;

/// A late-bound source of [`ClusterFacts`], for components that start before the node does. The node connects it.
#[derive(Clone, Default)]
pub struct ClusterSource {
    read: Arc<OnceLock<Read>>,
    writer: Arc<Mutex<WriterState>>,
}

impl ClusterSource {
    /// Sets the source, once the node runs.
    pub fn connect(&self, read: Read) {
        self.read.get_or_init(|| read);
    }

    pub(crate) fn writer(&self) -> MutexGuard<'_, WriterState> {
        self.writer.lock()
    }

    /// `None` until the cluster has formed.
    pub(crate) fn facts(&self) -> Option<ClusterFacts> {
        self.read.get()?()
    }
}

impl fmt::Debug for ClusterSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterSource")
    }
}
