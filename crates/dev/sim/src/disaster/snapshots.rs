//! Snapshots of all volumes are taken one after the other, as backup tools for Kubernetes do, and put back.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_random::Chance;
use tokio::time::{Instant, sleep, timeout};

use super::{Membership, STEP_MAX};
use crate::cluster::NodeId;
use crate::fault::{Fault, outdated_snapshot};
use crate::life::Crash;
use crate::run::Run;

/// Longest pause between two snapshots, and between two starts, in milliseconds.
const APART_MS_MAX: usize = 2_500;

/// Returns the broker with the newest snapshot, which is of this instant. It does nothing unless each broker has every
/// partition intact.
pub(super) async fn put_back(
    run: &Run<'_>,
    members: &Membership,
    chance: &mut Chance,
) -> Result<Option<u32>, String> {
    let is_flipped = run.scenario.faults.iter().any(|it| matches!(it.fault, Fault::FlipBit { .. }));
    if is_flipped || members.replicas.values().any(|it| *it != members.brokers) {
        return Ok(None);
    }
    let (cluster, mut left): (_, BTreeSet<_>) = (&run.cluster, members.brokers.clone());
    let mut snapshots = Vec::new();
    while let Some(id) = chance.pick_any(left.iter().copied()).filter(|_| left.len() > 1) {
        left.remove(&id);
        let later: Vec<_> = left.iter().copied().map(NodeId).collect();
        let snapshot = timeout(STEP_MAX, outdated_snapshot(cluster, NodeId(id), &later)).await;
        let snapshot = snapshot
            .ok()
            .flatten()
            .ok_or_else(|| format!("nobody sees broker {id} make progress"))?;
        snapshots.push((NodeId(id), snapshot));
        sleep(Duration::from_millis(chance.below(APART_MS_MAX) as u64)).await;
    }
    for id in members.brokers.iter().copied().map(NodeId) {
        let pause = Duration::from_millis(chance.below(2 * APART_MS_MAX) as u64);
        run.outages.keep_down(id, Instant::now() + pause);
        cluster.crash(id, Crash::Kill);
    }
    for (id, snapshot) in snapshots {
        cluster.node(id).replace_volume(snapshot);
    }
    Ok(left.pop_first())
}
