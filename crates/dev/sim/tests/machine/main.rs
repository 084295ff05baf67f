//! The simulated machine and the cluster on it.

mod cluster;
mod crash;
mod degraded;
mod empty_broker;
mod first_start;
mod idle;
mod node;
mod retention;
mod support;
mod zones;
