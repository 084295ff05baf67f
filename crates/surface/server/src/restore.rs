//! Switches a running broker to restored data (ADR 59).
//!
//! It is a restart within the process, so that caches, exporters, connectors and identity data start as they do after an
//! offline restore. The old gateway answers until the new one can.

use std::io;

use skep_config::ServerConfig;
use skep_env::OsDisk;
use skep_gateway::Gateway;
use skep_gateway::management::{LogControl, MetricsHandle};
use skep_gateway::server::{RunningServers, Sockets};
use skep_terminal::failure::Failure;

/// What a broker keeps in order to start again.
pub(crate) struct Restart {
    pub(crate) config: ServerConfig,
    pub(crate) logs: LogControl,
    pub(crate) sockets: Sockets,
}

/// What is left of the server that had the earlier data.
pub(crate) struct Predecessor {
    pub(crate) running: RunningServers,
    pub(crate) gateway: Gateway,
    pub(crate) metrics: MetricsHandle,
    pub(crate) sockets: Sockets,
}

/// Completes a switch that has begun, in this process or before a crash. Call it before anything reads the data folder.
pub(crate) fn finish_switch(config: &ServerConfig) -> Result<(), Failure> {
    if config.in_memory {
        return Ok(());
    }
    let folder = config.data_dir.display();
    let has_switched = skep_node::finish_switch(&OsDisk, &config.data_dir).map_err(|error| {
        Failure::Start(match error.kind() {
            io::ErrorKind::WouldBlock => {
                format!("the data folder {folder} is in use; stop that process first")
            }
            _ => format!(
                "cannot switch {folder} to the restored data: {error}; check the disk, and start again to continue. \
                 Neither the earlier nor the restored data was deleted"
            ),
        })
    })?;
    if has_switched {
        tracing::info!(%folder, "the data folder has the restored data");
    }
    Ok(())
}
