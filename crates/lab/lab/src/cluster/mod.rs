//! A local cluster: processes of this binary that are started, inspected and given faults from the command line.
//!
//! All state is in a folder: `cluster.json` lists every process, and each node has its data and log below it. There is
//! no daemon: each command reads the folder, does one thing, writes the folder and exits. The commands themselves are
//! in `command`.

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
