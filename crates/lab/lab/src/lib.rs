//! The chaos laboratory: local clusters of real processes, fault injection and verification.
//! Linux only (`docs/adr/0017-a-laboratory-beside-the-commands.md`).
//!
//! | module | contents |
//! |---|---|
//! | [`command`] | arguments and output of `skep chaos`, `zbchaos` and `testbench`, and of `skep cluster` for local clusters |
//! | [`cluster`] | starts the nodes of a local cluster, one process each; injects and heals faults |
//! | [`kubernetes`] | finds, reaches and replaces the pods of a Helm release |
//! | `target` | the cluster under test, wherever it runs: its ports, gateways, readiness and faults |
//! | `runner` | runs an experiment or one of its steps as a child process |
//! | [`zbchaos`] | zbchaos-compatible commands and arguments |
//! | [`suite`], [`soak`] | run the experiments of a plan, or random ones, against a cluster |
//! | `witness` | a client beside each experiment, which tracks every acknowledged request |
//! | [`testbench`], `automation` | job workers of the processes that test builds |
//! | [`evidence`] | checks what brokers recorded against the invariants of `skep-check` |
//!
//! This crate never contains anything that a serving node needs, or any part of `skep-cli`.
// Experiments take real time, start real processes and read the settings that they hand to each other from the
// environment.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]
// Processes, network namespaces and signals are those of Linux.
#![cfg(target_os = "linux")]

mod automation;
mod chart;
pub mod cluster;
pub mod command;
pub mod evidence;
mod experiments;
mod files;
mod glob;
#[cfg(feature = "kubernetes")]
pub mod kubernetes;
#[cfg(not(feature = "kubernetes"))]
#[path = "kubernetes/disabled.rs"]
pub mod kubernetes;
pub mod lock_file;
mod quiet;
mod response;
mod retry;
mod runner;
pub mod soak;
pub mod suite;
mod target;
pub mod testbench;
mod witness;
pub mod zbchaos;
