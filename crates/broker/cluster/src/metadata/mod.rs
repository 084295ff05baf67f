//! Replicates and changes the cluster configuration.
//!
//! [`plan`] turns a requested change of the `ClusterConfig` into operations. The [`MetadataGroup`] replicates the
//! configuration as partition 0, and the [`Coordinator`] on its leader executes the operations. Every node then starts
//! and removes replicas to match the configuration ([`reconcile_replicas`]).
//!
//! See `docs/adr/0009-metadata-group.md` for the reasons.

mod coordinator;
#[cfg(test)]
mod fake;
mod forced;
mod group;
mod history;
mod host;
mod invariants;
mod known;
mod manage;
mod placement;
mod planner;
mod removal;
mod step;
mod store;
mod transition;
mod view;
mod zones;

pub use coordinator::Coordinator;
pub use forced::forced_config;
pub use group::{MetadataGroup, MetadataSettings};
pub use history::ReplicaHistory;
pub use host::{
    GroupStatus, HostError, LocalReplicas, Reconfiguration, ReplicaHost, ReplicaStart,
    reconcile_replicas, replica_start, replicas_of,
};
pub use invariants::{assert_step, assert_successor};
pub use known::KnownConfig;
pub use placement::ZoneSpread;
pub use planner::{ChangePlan, plan, plan_purge};
pub use removal::{BacklogReport, RemovalObstacle};
pub use store::MetadataStore;
pub use view::{change_view, cluster_view, planned_view};
pub use zones::Zones;
