//! Management requests between nodes, and their JSON encoding.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use skep_broker_api::{BackupCall, ManageRequest, RpcError, TopologyChange};
use skep_cluster::Reconfiguration;
use skep_feed::DeadLetterRequest;
use skep_partition::Comparison;
use skep_protocol::{EntryId, PartitionId};

/// A question, as JSON in a Manage frame.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum NodeRequest {
    /// For the coordinator; answered with a `Managed`.
    Manage(ManageRequest),
    /// For a broker with a store of backups; answered with a `Managed`.
    Backups(BackupCall),
    /// For any broker; answered with `PartFailures`. Earlier releases refuse it.
    BackupFailures {
        /// The backup.
        id: u64,
        /// The coordinator's object storage, if it uses one.
        url: Option<String>,
    },
    /// For a broker that supports feature level 3; answered with its wall clock, in epoch milliseconds.
    Clock,
    /// For a broker that stays; answered with a `Forced`. Earlier releases refuse it.
    Force {
        /// The brokers that stay.
        wanted: TopologyChange,
        /// Only report what may be lost.
        dry_run: bool,
    },
    /// For any broker; answered with its `BrokerLogs`. Earlier releases refuse it.
    Logs,
    /// For a survivor of a forced reconfiguration; answered with its `Progress`.
    Takeover,
    /// For any broker: what its exporters tell.
    Exporters,
    /// For any broker: the dead letters of the partitions that it leads.
    DeadLetters(DeadLetterRequest),
    /// For any broker; answered with its `Portrait`.
    Portrait,
    /// For the leader of a partition; answered with a `GroupStatus`.
    Status {
        /// The partition.
        partition: PartitionId,
    },
    /// For the leader of a partition: a question about its state, answered with the bytes of a finding.
    Read {
        /// The partition.
        partition: PartitionId,
        /// The bytes of the question.
        question: Vec<u8>,
    },
    /// For the leader of a partition: the last position that is committed, a number.
    Committed {
        /// The partition.
        partition: PartitionId,
    },
    /// For a replica of a partition: a question to its view, answered with the bytes of an answer.
    Search {
        /// The partition.
        partition: PartitionId,
        /// The bytes of the question.
        question: Vec<u8>,
    },
    /// For a replica of a partition; answered with a `ReplicaDigest`. Earlier releases refuse it.
    Digest {
        /// The partition.
        partition: PartitionId,
        /// The committed entry as of which the state is meant.
        entry: EntryId,
        /// The requester's `DIGEST_VERSION`.
        version: u32,
    },
    /// For a replica that gave a digest; answered with nothing.
    Compared {
        /// The partition.
        partition: PartitionId,
        /// The digests of all.
        comparison: Comparison,
    },
    /// For the leader of a partition; answered with a `BacklogReport`. Earlier releases refuse it.
    Backlog {
        /// The partition.
        partition: PartitionId,
    },
    /// For a replica; answered with what it has yet to copy, a text or null. Earlier releases refuse it.
    MissingData {
        /// The partition.
        partition: PartitionId,
    },
    /// For the leader of a partition; answered with nothing.
    Reconfigure {
        /// Version of the configuration that asks for it.
        as_of: u64,
        /// The partition.
        partition: PartitionId,
        /// What is to be done.
        change: Reconfiguration,
    },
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
