//! A running node: it wires the data folder, the replicas, the cluster and the backups.
//!
//! A broker opens its data folder and runs each partition replica on a dedicated thread. A standalone gateway has only
//! the links. Both are a [`RunningNode`], which implements [`skep_broker_api::Backend`].
//!
//! | module | contents |
//! |---|---|
//! | `node` | [`RunningNode`] and its shared state; see below |
//! | `replica` | starts one replica: state store, Raft, log readers, stream processor |
//! | `rpc`, `remote_views` | management requests and view queries between nodes |
//! | [`chaos`] | fault injection |
//!
//! The parts of `node` are methods on one shared `NodeState`, and call each other through it:
//!
//! | part | contents |
//! |---|---|
//! | `backend` | the implementation of `Backend` |
//! | `start` | opens the data folder, joins the cluster and starts the replicas |
//! | `control` | the control plane: runs the metadata group, reconciles the replicas, and serves other nodes' requests |
//! | `force` | forced reconfiguration after the loss of a quorum (ADR 40) |
//! | `recovery` | recovery mode and the online restore (ADR 59) |
//! | `state_check`, `resync` | compares the replicas' states, and repairs a diverged one (ADR 22) |
//! | `upgrade`, `protection` | raises the feature level, and the recorded access control |
//! | `read`, `search` | routes state queries and view queries |
//! | `manage` | dispatches management requests to `backups`, `exporting`, `purge`, `force` or the coordinator |
//! | `operate`, `pause`, `time` | operator commands for this node's replicas, and virtual time |
//! | `readiness`, `outage`, `losses` | readiness and health (ADR 42) |
//! | `retention` | proposes the rules by which history expires |
//! | `erasure` | removes deleted data from all files, and its documents |
//! | `report`, `gauges`, `inspection` | status reports, sampled metrics and state dumps |
//! | `history`, `first_partition` | the views of removed replicas, and commands for partition 1 |
//!
//! Clock, disk, network, tasks and randomness come from `skep-env`, so all of this runs unchanged in the deterministic
//! simulation (`skep-sim`). The crate contains no HTTP or gRPC types.

mod absent_exporters;
pub mod chaos;
mod config;
pub mod limits;
mod local_transport;
mod node;
mod remote_views;
mod replica;
mod rpc;

pub use config::BrokerConfig;
pub use node::{ErasureStatus, ExporterControl, RunningNode};
pub use skep_backup::{BackupSettings, LocalDocuments};
pub use skep_data_folder::{DataLocation, OpenState, finish_switch};
#[cfg(feature = "mutation")]
pub use skep_engine::mutation;
pub use skep_partition::JobStreamSpec;
