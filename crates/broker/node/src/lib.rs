//! A running node: it wires the data folder, the replicas, the cluster and the backups.
//!
//! A broker opens its data folder and runs each partition replica on a dedicated thread. A standalone gateway has only
//! the links. Both are a [`RunningNode`], which implements [`skep_broker_api::Backend`].
//!
//! | module | contents |
//! |---|---|
//! | `node` | start and stop, readiness, management requests, forced reconfiguration, and the control plane that makes the replicas follow the cluster configuration |
//! | `replica` | starts one replica: state store, Raft, log readers, stream processor |
//! | `rpc`, `remote_views` | management requests and view queries between nodes |
//! | [`chaos`] | fault injection |
//!
//! Clock, disk, network, tasks and randomness come from `skep-env`, so all of this runs unchanged in the deterministic
//! simulation (`skep-sim`). The crate contains no HTTP or gRPC types.

mod backend;
pub mod chaos;
mod config;
pub mod limits;
mod local_transport;
mod node;
mod remote_views;
mod replica;
mod rpc;

pub use config::BrokerConfig;
pub use node::{ExporterControl, RunningNode};
pub use skep_backup::BackupSettings;
pub use skep_data_folder::{DataLocation, OpenState};
#[cfg(feature = "mutation")]
pub use skep_engine::mutation;
pub use skep_partition::JobStreamSpec;
