//! Deterministic simulation: a whole cluster on one thread under one seed.
//!
//! [`simulate`] runs a scenario in a [`World`] with simulated time. A [`SimCluster`] runs the
//! production code of brokers and gateways in it, on simulated clocks, disks, network and tasks.
//! Two runs of the same seed are identical. `docs/reliability.md` describes the method.
//!
//! | module | contents |
//! |---|---|
//! | [`scenario`], [`tuning`] | generate a run from a seed: cluster shape, knobs, latencies |
//! | [`workload`], [`fault`] | clients and bursts; swarm-tested faults, scaling and backups |
//! | `hooks`, [`probe`] | serve `knob!` and receive probes from `skep_env::simulation` |
//! | [`coverage`] | counts the pairs of operations and faults that overlap with uncommitted rounds |
//! | `view_folder`, `export` | views in real temporary folders; an export sink that de-duplicates |
//! | `truth` | checks views and exports against the log; the other invariants are in `skep-check` |
//! | `restored` | restores the last backup into a new cluster and checks the same invariants |
//! | [`minimise`] | shrinks a failing seed to a small scenario |
//! | [`mutation`] | mutation testing of the invariants |
//!
//! Production code never depends on this crate.

pub mod clock;
pub mod cluster;
pub mod coverage;
pub mod disaster;
pub mod disk;
pub mod evidence;
mod export;
pub mod fault;
mod healing;
mod hooks;
mod life;
pub mod minimise;
pub mod mutation;
pub mod net;
mod node;
mod node_id;
mod port;
pub mod probe;
mod restored;
pub mod run;
pub mod scenario;
mod seeds;
mod share;
mod store;
pub mod sweep;
pub mod trace;
mod truth;
pub mod tuning;
mod view_folder;
mod volume;
pub mod workload;
mod world;

pub use clock::SimClock;
pub use cluster::{ClusterConfig, NodeId, SimCluster};
pub use disk::SimDisk;
pub use life::Crash;
pub use net::{Cut, Link, SimNetwork};
pub use port::{Lost, Port};
pub use seeds::Seeds;
pub use skep_check::{check, history};
pub use trace::Trace;
pub use world::{Options, Simulated, World, simulate, whereabouts};
