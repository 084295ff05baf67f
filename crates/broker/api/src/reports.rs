//! Status reports of brokers and replicas, for the management API and the console.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;

use crate::exporting::ExportingState;
use crate::recovery::RecoveryReport;
use crate::topology::PartitionStatus;

/// The last divergence of a replica since its node started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// What differs, and what is being done or has to be done.
    pub reason: String,
    /// The replica has the state of the majority again.
    pub is_repaired: bool,
}

/// A rolling upgrade, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct UpgradeStatus {
    /// The level that this node works at.
    pub feature_level: u8,
    /// The highest level that this node's release supports.
    pub supported_feature_level: u8,
    /// Why the level does not rise; empty at the supported level.
    pub waiting_for: Vec<String>,
    /// All brokers, and the gateways that are connected to this node.
    pub nodes: Vec<NodeVersion>,
}

/// The release of a node. The optional fields are unknown while it is not connected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeVersion {
    /// `node 2` or `gateway 1f…`.
    pub node: String,
    /// Where clients reach it.
    pub address: Option<String>,
    /// Its version.
    pub version: Option<String>,
    /// The highest level that its release supports.
    pub supported_feature_level: Option<u8>,
    /// Its `--max-feature-level`.
    pub max_feature_level: Option<u8>,
}

/// The kind of data in a [`DataLoss`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LossKind {
    /// Ended instances, and other rows of the view.
    History,
    /// Records that an exporter has not sent.
    Export,
}

impl LossKind {
    /// Its name in health components and metrics.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::History => "history",
            Self::Export => "export",
        }
    }
}

/// Acknowledged data of a partition that this broker neither has nor can fetch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataLoss {
    /// The partition.
    pub partition: PartitionId,
    /// What is missing.
    pub kind: LossKind,
    /// The details, and the remedy.
    pub reason: String,
    /// An operator has chosen the loss, or has restarted the broker since.
    pub is_accepted: bool,
}

/// A replica of this node, for operators.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaReport {
    /// Role, health and position.
    pub status: PartitionStatus,
    /// Its last divergence from the other replicas.
    pub divergence: Option<Divergence>,
    /// Commands are refused.
    pub processing_paused: bool,
    /// Exporters are paused.
    pub exporting_paused: bool,
    /// Requests that were accepted and are not committed yet.
    pub requests: usize,
    /// The limit of those requests.
    pub requests_limit: usize,
}

/// A broker's local status. Fields that an older release does not send have their defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BrokerReport {
    /// The disk with its data; `None` if that is in memory.
    pub disk: Option<DiskSpace>,
    /// Descriptions of its armed faults.
    pub faults: Vec<String>,
    /// The status of its views.
    pub views: Vec<ViewState>,
    /// It runs with `--view off`. `views` is also empty while its partitions start.
    pub is_view_off: bool,
    /// The number of workers that poll it or have streams, by job type and name.
    pub workers: BTreeMap<String, BTreeMap<String, u32>>,
    /// By job type, the workers that lack the right to get any job. They are not among `workers`.
    pub unauthorized_workers: BTreeMap<String, BTreeSet<String>>,
    /// It can purge, and its settings allow that.
    pub allows_purge: bool,
    /// The exporting state in effect on it, which includes a pause of this broker alone.
    pub exporting: Option<ExportingState>,
    /// One of its exporters is running, which it may still do just after a pause.
    pub is_exporting: bool,
    /// What the topology does not show of its health.
    pub health: Option<BrokerHealth>,
    /// Its mode, and its progress in a restore.
    pub recovery: Option<RecoveryReport>,
    /// What it has verified of the backups, if it leads partition 1.
    pub restorability: Option<crate::backup::Restorability>,
}

/// The conditions of a broker that only it knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BrokerHealth {
    /// Its replicas accept no commands.
    pub is_paused: bool,
    /// It has an outage, a fatal error, a diverged replica, or a loss that nobody has accepted.
    pub has_fault: bool,
}

/// The size and free space of a disk, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskSpace {
    /// The space that is available to the broker.
    pub free: u64,
    /// The total size.
    pub total: u64,
}

/// The status of a partition's view.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ViewState {
    /// The partition.
    pub partition: PartitionId,
    /// `searchable`, `seeding` or `stopped`.
    pub state: String,
    /// Its lag, in records.
    pub lag_records: u64,
    /// Its lag, in milliseconds.
    pub lag_ms: u64,
}
