//! Management requests between nodes, and their JSON encoding.

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use skep_broker_api::{BackupCall, ManageRequest, RpcError, SettingsChange, TopologyChange};
use skep_cluster::{Cluster, FolderHistory, Reconfiguration};
use skep_feed::DeadLetterRequest;
use skep_partition::Comparison;
use skep_protocol::{EntryId, PartitionId};

/// A request between nodes, as JSON in a `Manage` frame. The variant and field names are a wire format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum NodeRequest {
    /// For the coordinator; returns a `ManageResult`.
    Manage(ManageRequest),
    /// For a broker with a backup store; returns a `ManageResult`.
    Backups(BackupCall),
    /// For any broker; returns `PartFailures`. Earlier releases refuse it.
    BackupFailures {
        /// The backup's checkpoint id.
        id: u64,
        /// The coordinator's object storage, if it uses one.
        url: Option<String>,
    },
    /// For a broker that supports feature level 3; returns its wall clock, in epoch milliseconds.
    Clock,
    /// For a surviving broker; returns a `Forced`. Earlier releases refuse it.
    Force {
        /// The brokers that stay.
        wanted: TopologyChange,
        /// Only report what may be lost.
        dry_run: bool,
    },
    /// For any broker; returns its `BrokerLogs`. Earlier releases refuse it.
    Logs,
    /// For a survivor of a forced reconfiguration; returns its `Progress`.
    Takeover,
    /// For any broker; returns the members that it reaches. Earlier releases refuse it.
    Links,
    /// For any broker; returns nothing. Earlier releases refuse it.
    Progress {
        /// The sender.
        node: u32,
        /// How far its data folder has come.
        history: FolderHistory,
    },
    /// For any broker; returns the status of its exporters.
    Exporters,
    /// For any broker: the dead letters of the partitions that it leads.
    DeadLetters(DeadLetterRequest),
    /// For any broker; returns its `RetentionReport`. Earlier releases refuse it.
    Retention,
    /// For the coordinator; returns nothing. Earlier releases refuse it.
    ChangeSettings(SettingsChange),
    /// For the coordinator; returns the version of the configuration. Earlier releases refuse it.
    ConfigVersion,
    /// For any broker; returns the ids of its backup store, or null if they are unknown. Earlier releases refuse it.
    BackupStore,
    /// For any broker; returns its `BrokerReport`.
    Portrait,
    /// For the leader of a partition; returns a `GroupStatus`.
    Status {
        /// The partition.
        partition: PartitionId,
    },
    /// For the leader of a partition; returns an encoded `StateResult`.
    Read {
        /// The partition.
        partition: PartitionId,
        /// The encoded `StateQuery`.
        question: Vec<u8>,
    },
    /// For the leader of a partition; returns the committed position, once a quorum has confirmed the leader.
    Committed {
        /// The partition.
        partition: PartitionId,
    },
    /// For a replica of a partition; returns an encoded `ViewResponse`.
    Search {
        /// The partition.
        partition: PartitionId,
        /// The encoded `ViewRequest`.
        question: Vec<u8>,
    },
    /// For a replica of a partition; returns a `ReplicaDigest`. Earlier releases refuse it.
    Digest {
        /// The partition.
        partition: PartitionId,
        /// The committed entry as of which the digest is computed.
        entry: EntryId,
        /// The requester's `DIGEST_VERSION`.
        version: u32,
    },
    /// For a replica that sent a digest; returns nothing.
    Compared {
        /// The partition.
        partition: PartitionId,
        /// The digests of all replicas.
        comparison: Comparison,
    },
    /// For the leader of a partition; returns a `BacklogReport`. Earlier releases refuse it.
    Backlog {
        /// The partition.
        partition: PartitionId,
    },
    /// For a replica; returns a description of the data that it has yet to copy, or null. Earlier releases refuse it.
    MissingData {
        /// The partition.
        partition: PartitionId,
    },
    /// For the leader of a partition; returns nothing.
    Reconfigure {
        /// The version of the requesting configuration, as a fencing token.
        as_of: u64,
        /// The partition.
        partition: PartitionId,
        /// The change.
        change: Reconfiguration,
    },
}

/// Sends a request to a broker, and decodes its response.
pub(crate) async fn call<T: DeserializeOwned>(
    cluster: &Cluster,
    node: u32,
    request: &NodeRequest,
    timeout: Duration,
) -> Result<T, RpcError> {
    decode(&cluster.manage(node, encode(request)?, timeout).await?)
}

/// Sends a request to the connected brokers at once, and returns the responses that arrive, by broker.
pub(crate) async fn call_all<T: DeserializeOwned>(
    cluster: Option<&Cluster>,
    request: &NodeRequest,
    timeout: Duration,
) -> Vec<(u32, T)> {
    let Some((cluster, config)) = cluster.zip(cluster.and_then(Cluster::config)) else {
        return Vec::new();
    };
    let others = config.brokers.keys().copied().filter(|node| cluster.is_linked(*node));
    let calls =
        others.map(async |node| Some((node, call(cluster, node, request, timeout).await.ok()?)));
    join_all(calls).await.into_iter().flatten().collect()
}

pub(crate) fn encode(value: &impl Serialize) -> Result<Bytes, RpcError> {
    let encoded = serde_json::to_vec(value).map(Bytes::from);
    encoded.map_err(|error| RpcError::refused(error.to_string()))
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, RpcError> {
    serde_json::from_slice(bytes).map_err(|error| {
        let reason = format!("cannot decode a management message from another node: {error}");
        RpcError::refused(reason)
    })
}
