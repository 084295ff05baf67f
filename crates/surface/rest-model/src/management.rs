//! The management port. The OpenAPI document does not cover it.

pub mod cluster;
pub mod exporters;
pub mod faults;

use std::collections::BTreeMap;

use crate::{Key, OrderedMap, Time};

requests! {
    pub struct Take {
        pub backup_id: u64,
    }

    pub struct Pin {
        pub epoch_milli: i64,
    }

    pub struct Add {
        pub offset_milli: i64,
        /// The clock does not stop at due dates, and does not wait for job workers.
        #[serde(default)]
        pub jump: bool,
    }

    #[derive(Default)]
    pub struct Change {
        pub configured_level: Option<String>,
    }

    pub struct Flow {
        pub request: RequestFlow,
    }

    pub struct RequestFlow {
        pub limit: Option<u32>,
    }
}

responses! {
    pub struct Health {
        /// `UP` or `DOWN`.
        pub status: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub components: Option<OrderedMap<String, HealthComponent>>,
    }

    pub struct HealthComponent {
        pub status: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub reason: Option<String>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub offsets: Vec<ClockOffset>,
    }

    pub struct ClockOffset {
        pub node_id: i64,
        pub offset_ms: i64,
        pub uncertainty_ms: i64,
    }

    pub struct Clock {
        pub epoch_milli: i64,
        pub instant: Time,
        /// Where the clock did not wait for a job, or did not stop at a due date.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub warnings: Vec<String>,
    }

    pub struct Loggers {
        pub levels: Vec<String>,
        pub loggers: BTreeMap<String, Logger>,
    }

    pub struct Logger {
        #[serde(skip_serializing_if = "Option::is_none")]
        pub configured_level: Option<String>,
        pub effective_level: String,
    }

    /// A member of `GET /actuator/partitions`.
    pub struct Replica {
        pub role: String,
        pub health: String,
        pub reason: Option<String>,
        pub processed_position: i64,
        pub stream_processor_phase: String,
        pub exporter_phase: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub divergence: Option<String>,
    }

    /// A member of `GET /actuator/partitions/state`.
    pub struct ReplicaState {
        pub position: u64,
        pub rows: usize,
        pub digest: String,
        /// The number of rows by table.
        pub tables: BTreeMap<String, usize>,
    }

    /// A member of `GET /actuator/flowControl`.
    pub struct FlowControl {
        pub request: RequestLimit,
    }

    pub struct RequestLimit {
        pub inflight: i64,
        pub limit: i64,
    }

    pub struct Views {
        pub view: Vec<ViewStatus>,
    }

    pub struct ViewStatus {
        pub partition_id: i64,
        pub state: String,
        pub reason: Option<String>,
        pub position: Option<i64>,
        pub lag_records: i64,
        pub lag_ms: i64,
        pub history_since: Option<Time>,
        pub history_complete: bool,
        pub bytes: i64,
    }

    pub struct Distributions {
        pub distributions: Vec<Distribution>,
    }

    pub struct Distribution {
        pub partition_id: i64,
        pub receiver: i64,
        pub pending: i64,
        pub value_type: String,
        pub intent: String,
        pub oldest_key: Key,
        pub oldest_since: i64,
        pub oldest_age_ms: i64,
        pub attempts: i64,
        pub away: bool,
        pub late: bool,
    }

    pub struct JobStreams {
        /// The streams of this node's clients.
        pub client: Vec<JobStream>,
        /// The streams of other nodes' clients that this node serves.
        pub remote: Vec<JobStream>,
    }

    pub struct JobStream {
        pub job_type: String,
        pub worker: String,
        pub timeout_ms: i64,
        pub jobs_in_flight: i64,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub caller: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub is_authorized: Option<bool>,
    }

    /// An item of `GET /actuator/jobstreams/client`.
    pub struct ClientStream {
        pub job_type: String,
        pub id: String,
        pub metadata: StreamMetadata,
        pub connected_to: Vec<String>,
    }

    /// An item of `GET /actuator/jobstreams/remote`.
    pub struct RemoteStream {
        pub job_type: String,
        pub metadata: StreamMetadata,
        pub consumers: Vec<StreamConsumer>,
    }

    pub struct StreamMetadata {
        pub worker: String,
        /// An ISO 8601 duration.
        pub timeout: String,
        pub fetch_variables: Vec<String>,
        pub tenant_ids: Vec<String>,
    }

    pub struct StreamConsumer {
        pub id: String,
        pub receiver: String,
    }

    pub struct ScheduledBackup {
        /// Present if the server chose the id.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub backup_id: Option<u64>,
        pub message: String,
    }

    pub struct Backup {
        pub backup_id: u64,
        pub state: String,
        pub failure_reason: Option<String>,
        pub created_at: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub backup_dir: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub backup_url: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub document_bytes: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub cluster_id: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub lineage: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub own: Option<bool>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub base_backup_id: Option<u64>,
        pub details: Vec<PartitionBackup>,
    }

    pub struct PartitionBackup {
        pub partition_id: i64,
        pub state: String,
        pub failure_reason: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub created_at: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub last_updated_at: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub checkpoint_position: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub broker_id: Option<i64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub bytes: Option<u64>,
        pub broker_version: String,
    }

    /// A period to which a cluster can be restored.
    pub struct RecoveryWindow {
        pub cluster_id: String,
        pub lineage: u64,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub own: Option<bool>,
        pub from: Time,
        pub to: Time,
        pub restore_points: u64,
        pub longest_gap_ms: i64,
    }
}
