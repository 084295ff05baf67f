//! Management requests: scaling, exporters, backups and purges. They are also sent between nodes, as JSON.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use skep_feed::DeadLetterRequest;
use skep_protocol::PartitionId;

use crate::backup::BackupId;
use crate::cluster_config::{ClusterConfig, check_counts};
use crate::exporting::{ExporterChange, ExportingState};
use crate::rebalance::RebalanceCall;
use crate::recovery::RecoveryCall;
use crate::refusal::Refusal;

/// A request about backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupCall {
    /// Starts a backup; returns null.
    Take {
        /// Its id.
        id: BackupId,
    },
    /// Starts a backup with an id of the node's choice, and returns that id.
    TakeNext,
    /// The recovery windows: a list of [`crate::backup::RestoreRange`].
    Ranges,
    /// Lists all backups, as [`crate::backup::BackupStatus`].
    List,
    /// Returns the [`crate::backup::BackupStatus`] of one backup.
    Get {
        /// Its id.
        id: BackupId,
    },
    /// Deletes a backup; returns null.
    Delete {
        /// Its id.
        id: BackupId,
    },
    /// Starts a backup, or joins the one that a request for the other half has started; returns its id. Forwarding this
    /// and the following calls needs feature level 3.
    TakeHalf {
        /// Its id; by default the node chooses one.
        id: Option<BackupId>,
        /// The half that the client asks for.
        half: BackupHalf,
    },
    /// Lists the cluster's completed backups since the last reset, oldest first.
    SinceReset,
    /// Removes the present backups from that list, but not from the store; returns null.
    Reset,
}

/// Camunda backs up runtime data and history with two requests. A backup of Skep has both.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupHalf {
    /// The state and the log.
    Runtime,
    /// The view.
    History,
}

/// A management request. The coordinator serves it, unless the variant says otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ManageRequest {
    /// Returns the cluster configuration.
    Cluster,
    /// Changes the topology.
    Change {
        /// The requested change.
        wanted: TopologyChange,
        /// Only plan it.
        dry_run: bool,
        /// Proceed without lost brokers, and give up data that cannot be copied.
        force: bool,
    },
    /// Returns the progress of a change.
    ShowChange {
        /// Its id.
        id: u64,
    },
    /// Cancels the remaining operations of a change.
    CancelChange {
        /// Its id.
        id: u64,
    },
    /// Transfers each partition to its preferred leader.
    Rebalance,
    /// Starts, watches or stops a rebalance that runs in the background. In a cluster it needs feature level 3.
    CoordinatedRebalance(RebalanceCall),
    /// Changes the mode, or starts an online restore. It needs feature level 3.
    Recovery(RecoveryCall),
    /// The zones of the brokers, and the quorums that depend on one; any node serves it.
    Zones,
    /// Gets or sets the cluster-wide exporting state.
    Exporting {
        /// The new state; `None` only reads it.
        state: Option<ExportingState>,
    },
    /// Changes the desired state of one exporter.
    Exporter {
        /// The exporter's name.
        name: String,
        /// The change.
        change: ExporterChange,
    },
    /// Returns the status of all exporters; any node serves it.
    Exporters,
    /// Lists, retries or discards dead letters; any node serves it.
    DeadLetters(DeadLetterRequest),
    /// Deletes all data. Earlier releases send a variant without fields, even for a dry run, so that one is rejected.
    Purge {
        /// Only plan it.
        dry_run: bool,
    },
    /// A backup request; any node with a store serves it.
    Backups(BackupCall),
}

/// The response to a [`ManageRequest`].
pub type ManageResult = Result<Value, Refusal>;

/// A requested change of the cluster's topology.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum TopologyChange {
    /// Scaling: replicas are rebalanced with as few moves as possible.
    Shape {
        /// The brokers, if they change.
        brokers: Option<BrokerSelection>,
        /// The partition count, if it changes.
        partition_count: Option<u32>,
        /// The replication factor, if it changes.
        replication_factor: Option<u32>,
    },
    /// Adds a broker, without replicas.
    AddBroker(u32),
    /// Removes a broker, and moves only its replicas.
    RemoveBroker(u32),
    /// Adds a replica of a partition.
    Join {
        /// The broker that gets it.
        broker: u32,
        /// The partition.
        partition: PartitionId,
        /// Its priority.
        priority: u32,
    },
    /// Removes a replica of a partition.
    Leave {
        /// The broker that has it.
        broker: u32,
        /// The partition.
        partition: PartitionId,
    },
}

impl TopologyChange {
    /// The same sizes: replicas move only to be spread across zones, or balanced.
    pub const SAME_SHAPE: Self =
        Self::Shape { brokers: None, partition_count: None, replication_factor: None };
}

/// The requested set of brokers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum BrokerSelection {
    /// Exactly these brokers.
    Exactly(BTreeSet<u32>),
    /// This many brokers. Those with the lowest ids stay, and new ones get the lowest free ids.
    Count(u32),
    /// The current brokers, with additions and removals.
    Other {
        /// The brokers to add.
        add: BTreeSet<u32>,
        /// The brokers to remove.
        remove: BTreeSet<u32>,
    },
}

impl BrokerSelection {
    /// The brokers that it selects in this cluster.
    ///
    /// # Errors
    /// When it removes an unknown broker, contradicts itself or has an impossible count.
    pub fn resolve(&self, config: &ClusterConfig) -> Result<BTreeSet<u32>, Refusal> {
        let current = config.brokers.keys().copied();
        match self {
            Self::Exactly(brokers) => Ok(brokers.clone()),
            Self::Count(count) => {
                let count = *count as usize;
                check_counts(count, config.partition_count, 1)?;
                let mut brokers: BTreeSet<u32> = current.take(count).collect();
                let mut number = 0;
                while brokers.len() < count {
                    brokers.insert(number);
                    number += 1;
                }
                Ok(brokers)
            }
            Self::Other { add, remove } => {
                if let Some(broker) = remove.iter().find(|it| !config.brokers.contains_key(it)) {
                    return Err(unknown_broker(*broker));
                }
                if let Some(broker) = add.intersection(remove).next() {
                    return Err(Refusal::invalid(format!(
                        "broker {broker} cannot be added and removed at once"
                    )));
                }
                Ok(current.chain(add.iter().copied()).filter(|it| !remove.contains(it)).collect())
            }
        }
    }
}

/// The error for a broker that is not in the cluster.
pub fn unknown_broker(broker: u32) -> Refusal {
    Refusal::not_found(format!("broker {broker} is not part of the cluster"))
}

/// A control command for this node's replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaControl {
    /// Pauses or resumes commands and due work. It survives a restart.
    PauseProcessing(bool),
    /// Pauses or resumes the exporters. It survives a restart.
    PauseExporting(bool),
    /// Writes a checkpoint, if the state has changed.
    TakeSnapshot,
    /// Fixes the limit of requests in flight; `None` makes it adaptive.
    LimitRequests(Option<u32>),
}
