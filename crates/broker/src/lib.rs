//! Partition runtime: consensus, stream processor, distribution, backpressure.
//!
//! A process of a cluster is a [`RunningNode`]: a broker, which opens the data folder and runs the partitions, each
//! on a thread of its own, or a standalone gateway, which has neither.
//!
//! A command goes into a partition's inbox; the stream processor hands it to the engine, puts
//! the records into the replicated log and, when they are committed, releases the effects: answers,
//! pushed jobs, commands to other partitions.
//!
//! Absent on purpose: HTTP and gRPC types, and any knowledge of BPMN.

pub mod backup;
pub mod chaos;
pub mod cluster;
mod config;
mod divergence;
mod error;
mod feed;
mod inspection;
mod jobs;
pub mod limits;
pub mod metadata;
pub mod metrics;
mod node;
mod partition;
pub mod replication;
mod timeouts;
mod topology;
mod transport;

pub use cluster::{CLUSTER_ID_DEFAULT, ClusterSettings, SettingsError};
pub use config::{BrokerConfig, DataLocation, Environment, GatewayConfig, NodeClock, OpenState};
pub use divergence::Divergence;
pub use error::BrokerError;
pub use inspection::{Inspection, StateSummary};
pub use jobs::{ActivatedJobs, JobStream, JobStreamSpec, JobStreamStatus, JobsAvailable};
pub use node::{
    DiskRoom, Portrait, Remembered, ReplicaControl, ReplicaReport, RunningNode, Steering,
    ViewState, keeps_history_by_default,
};
#[cfg(feature = "mutation")]
pub use skep_engine::mutation;
pub use skep_engine::{ActivatedJob, Response, read};
pub use timeouts::Timeouts;
pub use topology::{
    BrokerStatus, DistributionStatus, PartitionHealth, PartitionRole, PartitionStatus, Topology,
};
