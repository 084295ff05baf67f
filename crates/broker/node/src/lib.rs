//! The partition runtime: Raft replication, stream processing, distribution and backpressure.
//!
//! A node is one process of a cluster, and a [`RunningNode`]. A broker opens the data folder and
//! runs each of its partition replicas on a dedicated thread. A standalone gateway has neither.
//!
//! # The path of a request
//!
//! 1. The gateway (`skep-gateway`) validates the request, converts JSON to MessagePack and selects
//!    the partition: from the key, by the hash of the correlation key, or round-robin for new
//!    instances.
//! 2. It submits a command to the inbox of that partition's leader. Backpressure may reject it
//!    here, with a reason.
//! 3. The stream processor drains the inbox in rounds, bounded by a number of commands and by time.
//!    It passes each command to the engine (`skep-engine`), a pure function that reads state and
//!    writes records (the command, events or a rejection) and effects (the response, job
//!    notifications, commands for other partitions). Each event is applied to the state as it is
//!    written.
//! 4. The records of a round are proposed as one Raft entry, which the leader and the followers
//!    append to their journals (`skep-storage`). Rounds are pipelined: the next one does not wait
//!    for the commit. One writer thread group-commits the queued rounds of all partitions with one
//!    write and one `fdatasync`.
//! 5. When a quorum has the entry on disk, it is committed and its effects are released in order:
//!    responses are sent and jobs are pushed. Nothing leaves a partition before that.
//!
//! The leader's state is therefore ahead of the committed log by the rounds in flight. If they
//! fail (a full disk, lost leadership), the partition discards its engine and rebuilds it from the
//! last checkpoint and the committed log. No client has seen the discarded state.
//!
//! # The cluster
//!
//! Nodes are connected by one link per pair, which multiplexes Raft appends and votes, requests,
//! jobs and status. Each broker broadcasts its roles whenever they change. The leader of a
//! partition is the broker that claims the highest term over a live link, so a broken link is
//! noticed at once and starts an election before any timeout.
//!
//! A request is routed to the leader, whichever node received it. It is retried only when it
//! provably was not accepted; otherwise the caller is told that it may have taken effect.
//! Inter-partition commands (distributions, subscriptions, correlations) may be lost, duplicated
//! and reordered: the sender's engine retries until they are acknowledged, and the receiver
//! de-duplicates.
//!
//! The cluster configuration is one document with the brokers, the replica placement and the
//! change in progress. A separate Raft group, the metadata group, replicates it (ADR 9). That
//! group's leader coordinates changes step by step, and every node converges to the document.
//!
//! Clock, disk, network, tasks and randomness come from `skep-env`, so all of this runs unchanged
//! in the deterministic simulation (`skep-sim`).
//!
//! # Modules
//!
//! | module | contents |
//! |---|---|
//! | `partition` | inbox, rounds, release of effects, checkpoints, replay, backpressure |
//! | [`replication`] | the replication trait, and openraft over the journal and the links |
//! | [`cluster`] | links, frames, request routing, status |
//! | [`metadata`] | the cluster configuration, its Raft group, planner and coordinator |
//! | `jobs` | job streams and long-polling notifications |
//! | `feed` | readers of the committed log, and log retention for them |
//! | `divergence` | comparison of the replicas' state digests (ADR 22) |
//! | `clock_skew` | the offsets of the brokers' clocks, with their uncertainty |
//! | `features` | the feature level, which keeps new records off during a rolling upgrade (ADR 32) |
//! | `protection` | the access control that the cluster has run with (ADR 29) |
//! | [`backup`] | a consistent cut through all partitions, and its restore |
//! | `node` | the process and its replicas, which follow the configuration |
//!
//! The ADRs are in `docs/adr/`. This crate never contains HTTP or gRPC types, or knowledge of BPMN.

pub mod backup;
pub mod chaos;
mod clock_skew;
pub mod cluster;
mod config;
mod divergence;
mod error;
mod features;
mod feed;
mod incarnation;
mod inspection;
mod jobs;
pub mod limits;
pub mod metadata;
pub mod metrics;
mod node;
mod partition;
mod protection;
pub mod replication;
mod timeouts;
mod topology;
mod transport;

pub use clock_skew::ClockOffset;
pub use cluster::{CLUSTER_ID_DEFAULT, ClusterSettings, SettingsError};
pub use config::{BrokerConfig, DataLocation, Environment, GatewayConfig, NodeClock, OpenState};
pub use divergence::Divergence;
pub use error::BrokerError;
pub use features::{NodeVersion, UpgradeStatus};
pub use incarnation::Lineage;
pub use inspection::{Inspection, StateSummary};
pub use jobs::{ActivatedJobs, JobStream, JobStreamSpec, JobStreamStatus, JobsAvailable};
pub use node::{
    DataLoss, DiskRoom, LossKind, NotReady, Portrait, Remembered, ReplicaControl, ReplicaReport,
    RunningNode, Steering, ViewState, keeps_history_by_default,
};
pub use protection::Protection;
#[cfg(feature = "mutation")]
pub use skep_engine::mutation;
pub use skep_engine::{ActivatedJob, Response, read};
pub use skep_protocol::FeatureLevel;
pub use timeouts::Timeouts;
pub use topology::{
    BrokerStatus, DistributionStatus, PartitionHealth, PartitionRole, PartitionStatus, Topology,
};
