//! Clusters of builds under test. The build starts its own cluster, so that any release can be tested.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use skep_terminal::failure::Failure;
use tokio::process::Command;

use crate::cluster::admin;
use crate::cluster::state::{ClusterState, NodeState};

/// Grace period for stopping the nodes.
const GRACE: Duration = Duration::from_secs(10);

/// Starts a cluster, replacing one left by a dead worker.
pub(super) async fn create(
    binary: &Path,
    folder: &Path,
    plan: &str,
    has_namespaces: bool,
) -> Result<(), String> {
    if let Ok(Some(state)) = ClusterState::load(folder) {
        if state.nodes.iter().all(|node| node.state() == NodeState::Running) {
            return Ok(());
        }
        destroy(folder).await.map_err(|failure| failure.text())?;
    }
    let mut command = Command::new(binary);
    command
        .args(["cluster", "start", "--chaos", "--wait", "0", "--plan", plan, "--dir"])
        .arg(folder);
    if has_namespaces {
        command.arg("--netns");
    }
    let started = command.stdin(Stdio::null()).output().await;
    let output = started.map_err(|error| format!("the build cannot be started: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let reason = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    // Clean up the partly started cluster.
    let _ = destroy(folder).await;
    Err(format!("the cluster does not start: {reason}"))
}

/// Stops and removes a cluster, if it exists.
pub(super) async fn destroy(folder: &Path) -> Result<(), Failure> {
    let folder = folder.to_owned();
    tokio::task::spawn_blocking(move || admin::destroy(&folder, GRACE))
        .await
        .unwrap_or_else(|error| Err(Failure::Local(format!("cannot destroy a cluster: {error}"))))
}
