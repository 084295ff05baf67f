//! System tests: real `skep` processes, alone and in clusters. One binary, so that they are linked once.
#![allow(
    clippy::disallowed_methods,
    reason = "starts processes, reads its settings from the environment and waits for real time to pass"
)]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod answers;
mod architectures;
mod backup;
mod chaos_day;
mod cluster;
mod crash;
mod disaster_recovery;
mod erasure;
mod faults;
mod kube;
mod manual;
mod monitoring;
mod packages;
mod zbchaos;
