//! The cluster configuration and who decides about it.
//!
//! [`ClusterConfig`] is the document; [`plan`] makes operations of a wish; the metadata group
//! ([`MetadataGroup`]) replicates the document as partition 0; the [`Coordinator`] on its leader
//! carries the operations out; every node makes its replicas what the document says ([`follow`]).
//!
//! Why it is so: `docs/adr/0009-metadata-group.md`.

mod config;
mod coordinator;
mod exporting;
#[cfg(test)]
mod fake;
mod forced;
mod group;
mod history;
mod host;
mod identity;
mod known;
mod manage;
mod operation;
pub mod placement;
mod planner;
mod refusal;
mod removal;
mod step;
mod store;
mod transition;
mod view;
mod zones;

pub use config::{
    BrokerEntry, CONFIG_FORMAT, ClusterConfig, ExportingState, METADATA_PARTITION, Member,
    MemberState,
};
pub use coordinator::Coordinator;
pub use exporting::{ExporterChange, ExporterWish, Exporting};
pub(crate) use forced::forced_config;
pub use group::{MetadataGroup, MetadataSettings, ProposeError};
pub use history::ReplicaHistory;
pub use host::{
    GroupStatus, HostError, LocalReplicas, Reconfiguration, ReplicaHost, ReplicaStart, follow,
    replicas_of, start_of,
};
pub use identity::{Identity, IdentityError};
pub use known::KnownConfig;
pub use manage::{ManageRequest, Managed};
pub use operation::{Change, ChangeStatus, CompletedOperation, FinishedChange, Operation};
pub(crate) use planner::plan_purge;
pub use planner::{Plan, Wanted, WantedBrokers, plan};
pub use refusal::{Refusal, RefusalKind};
pub use removal::{BacklogReport, GivenUp, Obstacle};
pub use skep_feed::{DeadLetterAction, DeadLetterRequest};
pub use store::MetadataStore;
pub(crate) use store::learned;
pub(crate) use view::{change as change_view, cluster as cluster_view, planned as planned_view};
pub use zones::{Zone, Zones};
