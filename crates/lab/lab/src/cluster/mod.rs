//! A whole cluster on this machine: processes of this binary, started, watched and troubled from the
//! command line.
//!
//! What there is stands in a folder: `cluster.json` names every process, and each node has its data
//! and its log below. Nothing here stays running: each command reads the folder, does one thing,
//! writes the folder and ends. The commands themselves are in `cli`.

pub mod admin;
pub mod faults;
pub mod health;
pub mod launch;
pub mod layout;
pub mod network;
pub mod plan;
pub mod routes;
pub mod state;
pub mod wire;

#[cfg(test)]
mod tests;
