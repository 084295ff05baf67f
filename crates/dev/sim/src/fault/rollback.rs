//! Puts a broker's disk back to an earlier snapshot, at the worst time: the only others with the later data are down.

use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use skep_env::{MemoryDisk, read_file};
use tokio::time::{Instant, sleep};

use super::Outages;
use crate::cluster::{NodeId, SimCluster};
use crate::life::Crash;
use crate::volume::Volume;

/// How often the peers' disks are read.
pub(super) const POLL: Duration = Duration::from_millis(200);

/// How long the brokers with the later data stay down: more than an election among the others.
const HEAD_START: Duration = Duration::from_secs(2);

/// What a disk has recorded of the brokers' folders; null if nothing.
pub(super) fn progress_of(disk: &MemoryDisk) -> Value {
    let bytes = read_file(disk, Path::new("/data/progress.json")).ok().flatten();
    bytes.and_then(|it| serde_json::from_slice(&it).ok()).unwrap_or_default()
}

/// The last tick that a disk has recorded of a folder; 0 if there is none.
fn last_tick(disk: &MemoryDisk, pointer: &str) -> u64 {
    progress_of(disk)
        .pointer(pointer)
        .and_then(|it| it["runs"].as_array()?.last()?[1].as_u64())
        .unwrap_or(0)
}

/// Takes a snapshot of a broker, and waits until these peers have seen it go on. `None` if it has made no progress yet.
pub(crate) async fn outdated_snapshot(
    cluster: &SimCluster,
    id: NodeId,
    peers: &[NodeId],
) -> Option<Volume> {
    let snapshot = cluster.node(id).snapshot();
    let (tick, pointer) = (last_tick(&snapshot.disk, "/own"), format!("/peers/{}", id.0));
    if tick == 0 {
        return None;
    }
    while peers.iter().any(|it| last_tick(&cluster.disk(*it).copy(), &pointer) <= tick) {
        sleep(POLL).await;
    }
    Some(snapshot)
}

/// It waits until every peer has seen the broker go on. A rollback that only some can witness needs an operator (ADR 69).
pub(super) async fn roll_back(
    cluster: &SimCluster,
    outages: &Outages,
    id: NodeId,
    lasting: Duration,
) {
    let peers: Vec<_> = cluster.brokers().into_iter().filter(|it| *it != id).collect();
    let Some((absent, present)) = peers.split_first() else { return };
    let Some(snapshot) = outdated_snapshot(cluster, id, &peers).await else { return };
    outages.keep_down(*absent, Instant::now() + lasting);
    cluster.crash(*absent, Crash::Kill);
    sleep(lasting).await;
    for peer in present {
        outages.keep_down(*peer, Instant::now() + HEAD_START);
        cluster.crash(*peer, Crash::Kill);
    }
    outages.damage(id);
    cluster.node(id).replace_volume(snapshot);
}
