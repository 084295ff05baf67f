//! The interface of a broker, for the crates that use one without running it.
//!
//! | module | contents |
//! |---|---|
//! | `backend`, `jobs`, `error` | [`Backend`]: commands, queries and job delivery, as the gateway needs them |
//! | `topology`, `reports`, `inspection`, `clock_offset` | status of the cluster, a broker and a replica |
//! | `management`, `exporting`, `refusal` | management requests and their errors |
//! | `cluster_config` | [`ClusterConfig`], the replicated document with brokers, replicas and the change in progress |
//! | `recovery` | recovery mode, and the state and progress of an online restore |
//! | `backup` | [`BackupStore`], and the status of backups |
//! | `settings`, `timeouts`, `zone`, `environment` | what a node is started with |
//! | `folder`, `protection` | the files of a data folder that are read without opening it |
//!
//! It starts no task and opens no connection. Types that derive `Serialize` are stored or sent between nodes, so their
//! field and variant names are released formats.

mod backend;
mod backup;
mod clock_offset;
mod cluster_config;
mod environment;
mod error;
mod exporting;
mod folder;
mod inspection;
mod invariant;
mod jobs;
pub mod limits;
mod management;
pub mod metrics;
mod protection;
mod rebalance;
mod recovery;
mod refusal;
mod reports;
mod rpc_error;
mod settings;
mod timeouts;
mod topology;
mod zone;

pub use backend::{Backend, ClockControl};
pub use backup::{
    ARCHIVE, ArchiveStore, Archiving, BackupError, BackupId, BackupState, BackupStatus,
    BackupStore, DOCUMENTS, Gzip, Increment, Lineage, LinkStore, Listing, MANIFEST, NewFile, Part,
    PartStatus, Period, REQUEST, RemoteError, Restorability, RestoreRange, Retention, SUCCESSOR,
    Schedule, StoredFile, id_of,
};
pub use clock_offset::ClockOffset;
pub use cluster_config::{
    AbandonedData, BrokerEntry, Change, ChangeStatus, ClusterConfig, CompletedOperation,
    FinishedChange, METADATA_PARTITION, Member, MemberState, Operation, Placement,
    RESTORED_CONFIG_VERSION, SettingsChange, SharedSettings, active_members, check_counts,
    round_robin,
};
pub use environment::{Environment, NodeClock};
pub use error::{BrokerError, VIEW_OFF_REASON};
pub use exporting::{
    DesiredExporterState, ExporterChange, Exporting, ExportingState, exporter_state_json,
};
pub use folder::{
    CLUSTER_CONFIG_FILE, CLUSTER_FOLDER, INCOMING_FOLDER, Identity, IdentityError, PARTITIONS_NAME,
    RECOVERY_FILE, RESTORE_FOLDER, StandaloneConfig, StoredNodeIdentity, decode_config,
    keep_history_by_default, keeps_history_by_default, owning_folder, read_json, read_partitions,
    stored_config, write_partitions,
};
pub use inspection::{Inspection, StateSummary};
pub use invariant::{InvariantMonitor, InvariantViolation, check_invariants};
pub use jobs::{Activation, BoxFuture, Delivery, JobStream, JobSubscription, OpenStream};
pub use management::{
    BackupCall, BackupHalf, BrokerSelection, ManageRequest, ManageResult, ReplicaControl,
    TopologyChange, unknown_broker,
};
pub use protection::{PROTECTION_FILE, Protection};
pub use rebalance::{
    Balance, Leadership, Rebalance, RebalanceCall, RebalanceSettings, TransferProgress,
    TransferResult,
};
pub use recovery::{
    Mode, Recovery, RecoveryCall, RecoveryChange, RecoveryPlan, RecoveryReport, Restore,
    RestorePhase, RestoreSelection, RestoreSource, Staging,
};
pub use refusal::{Refusal, RefusalKind};
pub use reports::{
    BrokerHealth, BrokerReport, DataLoss, DiskSpace, Divergence, LossKind, NodeVersion,
    ReplicaReport, UpgradeStatus, ViewState,
};
pub use rpc_error::RpcError;
pub use settings::{
    CLUSTER_ID_DEFAULT, ClusterSettings, GatewayConfig, SettingsError, check_address,
};
pub use skep_engine::{ActivatedJob, Response, job_length, read};
pub use skep_feed::{DeadLetterAction, DeadLetterRequest};
pub use skep_protocol::FeatureLevel;
pub use timeouts::Timeouts;
pub use topology::{
    BrokerStatus, DistributionStatus, NodeName, NotReady, PartitionHealth, PartitionRole,
    PartitionStatus, Topology,
};
pub use zone::Zone;
