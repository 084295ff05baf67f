//! Replicates and changes the cluster configuration.
//!
//! [`ClusterConfig`] is the document; [`plan`] makes operations of a wish; the metadata group
//! ([`MetadataGroup`]) replicates the document as partition 0; the [`Coordinator`] on its leader
//! carries the operations out; every node makes its replicas what the document says ([`follow`]).
//!
//! Why it is so: `docs/adr/0009-metadata-group.md`.

mod coordinator;
#[cfg(test)]
mod fake;
mod forced;
mod group;
mod history;
mod host;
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
    GroupStatus, HostError, LocalReplicas, Reconfiguration, ReplicaHost, ReplicaStart, follow,
    replicas_of, start_of,
};
pub use known::KnownConfig;
pub use placement::Spread;
pub use planner::{Plan, plan, plan_purge};
pub use removal::{BacklogReport, Obstacle};
pub use store::MetadataStore;
pub use view::{change_view, cluster_view, planned_view};
pub use zones::Zones;
