//! Management requests: scaling, exporters, backups and purges. They are also sent between nodes, as JSON.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use skep_feed::DeadLetterRequest;
use skep_protocol::PartitionId;

use crate::backup::BackupId;
use crate::cluster_config::{ClusterConfig, check_counts};
use crate::exporting::{ExporterChange, ExportingState};
use crate::refusal::Refusal;

/// A request about backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupCall {
    /// Begin one; the answer is null.
    Take {
        /// Its number.
        id: BackupId,
    },
    /// Begin one with an id of the node's choice; the answer is that id.
    TakeNext,
    /// The recovery windows: a list of [`crate::backup::RestoreRange`].
    Ranges,
    /// All of them: a list of [`crate::backup::BackupStatus`].
    List,
    /// One of them: a [`crate::backup::BackupStatus`].
    Get {
        /// Its number.
        id: BackupId,
    },
    /// Remove one; the answer is null.
    Delete {
        /// Its number.
        id: BackupId,
    },
}

/// A request for the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ManageRequest {
    /// The cluster as it is.
    Cluster,
    /// Another cluster.
    Change {
        /// What is wanted.
        wanted: TopologyChange,
        /// Only plan it.
        dry_run: bool,
        /// Do it without those that are lost, and give up data that cannot be copied.
        force: bool,
    },
    /// How far a change is.
    ShowChange {
        /// Its number.
        id: u64,
    },
    /// Drop what is not done yet of a change.
    CancelChange {
        /// Its number.
        id: u64,
    },
    /// Give every partition the leader that its priorities want.
    Rebalance,
    /// The zones of the brokers, and the quorums that depend on one; any node answers.
    Zones,
    /// What exporters do, on all nodes.
    Exporting {
        /// What they shall do; without it: what they do.
        state: Option<ExportingState>,
    },
    /// Let one exporter do something else, on all nodes.
    Exporter {
        /// What it is called.
        name: String,
        /// What it shall do.
        change: ExporterChange,
    },
    /// What all exporters tell; any node answers.
    Exporters,
    /// List, retry or discard dead letters; any node answers.
    DeadLetters(DeadLetterRequest),
    /// Delete all data. Earlier releases send a variant without fields, also for a dry run; that one is not read.
    Purge {
        /// Only plan it.
        dry_run: bool,
    },
    /// Something about backups; any node with a store answers.
    Backups(BackupCall),
}

/// The answer to a [`ManageRequest`].
pub type ManageResult = Result<Value, Refusal>;

/// What an operator wants of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum TopologyChange {
    /// Scaling: replicas are rebalanced with as few moves as possible.
    Shape {
        /// The brokers, when they change.
        brokers: Option<BrokerSelection>,
        /// The number of partitions, when it changes.
        partition_count: Option<u32>,
        /// The replicas of each partition, when they change.
        replication_factor: Option<u32>,
    },
    /// A broker more, without replicas yet.
    AddBroker(u32),
    /// A broker less; only what it holds is moved.
    RemoveBroker(u32),
    /// One more replica of a partition.
    Join {
        /// The broker that gets it.
        broker: u32,
        /// The partition.
        partition: PartitionId,
        /// Its priority.
        priority: u32,
    },
    /// One replica less.
    Leave {
        /// The broker that gives it up.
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

/// The brokers that are wanted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum BrokerSelection {
    /// These.
    Exactly(BTreeSet<u32>),
    /// So many: those with the lowest numbers stay, the lowest free numbers come.
    Count(u32),
    /// Others than now.
    Other {
        /// Come.
        add: BTreeSet<u32>,
        /// Go.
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
                    return Err(no_broker(*broker));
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
pub fn no_broker(broker: u32) -> Refusal {
    Refusal::not_found(format!("broker {broker} is not part of the cluster"))
}

/// What the replicas of this node shall do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaControl {
    /// Refuse commands and let due dates wait, or not. It survives a restart.
    PauseProcessing(bool),
    /// Let exporters stand still, or not. It survives a restart.
    PauseExporting(bool),
    /// Write a checkpoint of what is new.
    TakeSnapshot,
    /// Accept so many requests at a time; None: as many as are answered in time.
    LimitRequests(Option<u32>),
}
