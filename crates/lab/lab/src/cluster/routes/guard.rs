//! The guard process, which heals network faults when they expire.
//!
//! The command that injects a fault may be killed at any time, so it cannot be responsible for healing it. Each cluster
//! has at most one `skep cluster guard`: it starts before the first fault, heals each on expiry, and exits when none is
//! left. If the guard is killed, the next command on the cluster heals overdue faults.

use std::fs;
use std::path::Path;
use std::time::Duration;

use skep_env::process::ProcessIdentity;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use super::{Fault, end_process, undo_all};
use crate::cluster::admin::Admin;
use crate::cluster::launch;
use crate::cluster::state::ClusterState;

/// The guard's log, in the cluster's folder.
pub const GUARD_LOG: &str = "guard.log";

/// Interval between reads of the folder, and so the most by which a fault outlasts its TTL.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Milliseconds past its TTL after which a fault counts as unguarded; allows for a guard on a busy machine.
const OVERDUE_MS: u64 = 5_000;

/// Milliseconds since boot, including suspend. Unlike the wall clock, it cannot be set.
pub fn up_ms() -> u64 {
    let text = fs::read_to_string("/proc/uptime").unwrap_or_default();
    let seconds = text.split(' ').next().and_then(|first| first.parse::<f64>().ok());
    seconds.map_or(0, |seconds| (seconds * 1_000.0) as u64)
}

/// Starts the guard unless it is running. The caller holds the cluster's lock.
pub(super) fn start(folder: &Path, cluster: &mut ClusterState) -> Result<(), Failure> {
    if is_running(cluster) {
        return Ok(());
    }
    let dir = format!("--dir={}", folder.display());
    let arguments = ["cluster".to_owned(), "guard".to_owned(), dir];
    let command = launch::in_namespace(None, &cluster.binary, &arguments);
    cluster.guard = Some(launch::detached(command, &folder.join(GUARD_LOG))?);
    Ok(())
}

fn is_running(cluster: &ClusterState) -> bool {
    cluster.guard.is_some_and(|guard| !guard.has_ended())
}

/// Stops the guard, once all faults are gone.
pub fn end(cluster: &mut ClusterState) -> Result<(), Failure> {
    cluster.guard.take().map_or(Ok(()), end_process)
}

/// Heals overdue faults that have lost their guard, on a best-effort basis.
pub fn catch_up(folder: &Path, cluster: &mut ClusterState) {
    let overdue = overdue(cluster, OVERDUE_MS);
    if let Err(failure) = undo_all(folder, cluster, &overdue) {
        // The current command continues regardless, which matters most for `stop`.
        note!("an expired fault cannot be undone: {failure:?}");
    }
}

fn overdue(cluster: &ClusterState, by_ms: u64) -> Vec<Fault> {
    let now = up_ms();
    let is_overdue =
        |fault: &&Fault| fault.expires_up_ms.is_some_and(|at| at.saturating_add(by_ms) <= now);
    cluster.faults.iter().filter(is_overdue).cloned().collect()
}

/// The guard's main loop: heals faults as they expire, until none is left.
pub fn run(folder: &Path) -> Result<(), Failure> {
    loop {
        let Some(cluster) = ClusterState::load(folder)? else { return Ok(()) };
        let is_due = !overdue(&cluster, 0).is_empty();
        if (is_due || !has_expiring_faults(&cluster)) && !expire(folder)? {
            return Ok(());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn has_expiring_faults(cluster: &ClusterState) -> bool {
    cluster.faults.iter().any(|fault| fault.expires_up_ms.is_some())
}

/// Clears the expired faults. Returns whether this guard is still needed: faults remain, and no other guard runs.
fn expire(folder: &Path) -> Result<bool, Failure> {
    // Another command holds the lock, or the cluster is gone: the next poll will show which.
    let Ok(mut admin) = Admin::open(folder) else { return Ok(true) };
    for fault in overdue(&admin.state, 0) {
        match undo_all(&admin.folder, &mut admin.state, std::slice::from_ref(&fault)) {
            Ok(_) => note!("fault expired: {}", fault.text()),
            Err(failure) => note!("a fault cannot be undone, retrying: {failure:?}"),
        }
    }
    let own = ProcessIdentity::of(std::process::id());
    let is_own = admin.state.guard.map(|guard| guard.identity()) == own;
    if has_expiring_faults(&admin.state) && (is_own || !is_running(&admin.state)) {
        admin.state.guard = own.map(Into::into);
        admin.save()?;
        return Ok(true);
    }
    if is_own {
        admin.state.guard = None;
        admin.save()?;
    }
    Ok(false)
}
