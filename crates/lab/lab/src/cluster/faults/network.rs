//! The network-namespace back-end of the fault driver.

use std::path::Path;
use std::time::Duration;

use serde_json::json;
use skep_terminal::failure::Failure;

use super::{Backend, ClusterFault, Which};
use crate::cluster::admin::Admin;
use crate::cluster::routes::{self, Fault, FaultKind};
use crate::cluster::state::ClusterState;

pub(super) fn block(
    folder: &Path,
    pairs: &[(String, String)],
    ttl: Duration,
) -> Result<Vec<ClusterFault>, Failure> {
    let mut admin = Admin::open(folder)?;
    let mut made = Vec::new();
    for (from, to) in pairs {
        let fault = routes::make(&admin.folder, &mut admin.state, from, to, FaultKind::Block, ttl);
        match fault {
            Ok(fault) => made.push(of(&fault)),
            Err(failure) => {
                // Report the first error.
                for (from, to) in pairs {
                    let _ = routes::undo(&admin.folder, &mut admin.state, from, to);
                }
                return Err(failure);
            }
        }
    }
    Ok(made)
}

pub(super) fn list(cluster: &ClusterState) -> Vec<ClusterFault> {
    cluster.faults.iter().map(of).collect()
}

pub(super) fn clear(
    folder: &Path,
    cluster: &ClusterState,
    which: &Which,
) -> Result<Vec<ClusterFault>, Failure> {
    if !cluster.faults.iter().any(|fault| which.matches(&of(fault))) {
        return Ok(Vec::new());
    }
    let mut admin = Admin::open(folder)?;
    let meant: Vec<Fault> =
        admin.state.faults.iter().filter(|fault| which.matches(&of(fault))).cloned().collect();
    let ended = routes::undo_all(&admin.folder, &mut admin.state, &meant)?;
    Ok(ended.iter().map(of).collect())
}

fn of(fault: &Fault) -> ClusterFault {
    ClusterFault {
        id: fault.id(),
        backend: Backend::Network,
        node: fault.from.clone(),
        fault: fault.name().to_owned(),
        text: fault.text(),
        remaining_ms: fault.remaining_ms(),
        hits: None,
        details: json!(fault),
    }
}
