//! Several nodes as one cluster: links, request routing, and the replicated cluster configuration.
//!
//! Nodes are connected by one link per pair, which multiplexes Raft messages, requests, jobs and status. The leader of a
//! partition is the broker that claims the highest term over a live link, so a broken link starts an election before any
//! timeout.
//!
//! A request is routed to the leader, whichever node received it. It is retried only when it provably was not accepted.
//! Commands between partitions may be lost, duplicated and reordered: the sender's engine retries, and the receiver
//! deduplicates.
//!
//! | module | contents |
//! |---|---|
//! | `network` | links, frames, handshakes, routing, status broadcasts |
//! | `incarnation` | fencing of nodes from before a restore or a forced reconfiguration (ADR 39) |
//! | `metadata` | the Raft group of the cluster configuration, its planner and coordinator (ADR 9) |
//! | `features` | the feature level, which gates new records during a rolling upgrade (ADR 32) |
//! | `protection` | the access control that the cluster has run with (ADR 29) |
//! | `clock_skew` | the offsets of the brokers' clocks |
//!
//! It never starts or stops a replica: `skep-node` does that, through [`ReplicaHost`] and [`LocalReplicas`].

mod clock_skew;
mod features;
mod incarnation;
pub mod limits;
mod metadata;
mod network;
mod progress;
mod protection;
mod timeouts;

pub use clock_skew::{ClockExchange, ClockFilter};
pub use features::{ConnectedNode, FeatureLevels, Features, upgrade_status};
pub use incarnation::{
    BackupRef, Claim, ClaimStatus, FENCE_NAME, FolderId, Incarnation, LocalIncarnation,
    PossibleLoss, StoredIncarnation, Takeover, TakeoverPlan, mark_restored, restart_at,
};
pub use metadata::{
    BacklogReport, ChangePlan, Coordinator, GroupStatus, HostError, KnownConfig, LocalReplicas,
    MetadataGroup, MetadataSettings, MetadataStore, Reconfiguration, RemovalObstacle,
    ReplicaHistory, ReplicaHost, ReplicaStart, ZoneSpread, Zones, assert_step, assert_successor,
    change_view, cluster_view, forced_config, plan, plan_purge, planned_view, reconcile_replicas,
    replica_start, replicas_of,
};
pub use network::{
    Cluster, ClusterParts, ClusterTransport, ClusterView, ConnectionPurpose, Hello,
    INTER_PARTITION_COMMANDS, InterPartitionCommand, Leader, LeaderWaitTimeout, Link, LinkPeers,
    ReplicaState, bind, fault_name, start_network,
};
pub use progress::{FolderHistory, PROGRESS_FILE, ProgressRecord};
pub use protection::ProtectionRecord;
pub use timeouts::raft_timeouts;
