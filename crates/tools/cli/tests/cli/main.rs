//! End-to-end tests of the `skep` binary. They share one test binary, because each takes long to link.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod backup;
#[cfg(all(feature = "lab", target_os = "linux"))]
mod cluster;
#[cfg(all(feature = "lab", target_os = "linux"))]
mod cluster_tls;
mod connecting;
#[cfg(target_os = "linux")]
mod container;
mod corrections;
mod documents;
mod exporters;
mod health;
mod identity;
mod imports;
mod instances;
mod job_limits;
#[cfg(all(feature = "kubernetes", target_os = "linux"))]
mod kubernetes;
mod models;
mod one_address;
mod protection;
mod proxy;
mod repeated_imports;
mod restore;
mod server;
mod systemd;
mod test_kit;
mod test_server;
#[cfg(all(feature = "lab", target_os = "linux"))]
mod testbench;
mod traces;
mod upgrade;
mod version;
mod waits;
mod zbctl;
