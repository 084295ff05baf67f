//! Puts a broker's disk back to an earlier snapshot, at the worst time: the only others with the later data are down.

use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use skep_env::{MemoryDisk, read_file};
use tokio::time::{Instant, sleep};

use super::Outages;
use crate::cluster::{NodeId, SimCluster};
use crate::life::Crash;

/// How often the peers' disks are read.
const POLL: Duration = Duration::from_millis(200);

/// How long the brokers with the later data stay down: more than an election among the others.
const HEAD_START: Duration = Duration::from_secs(2);

/// The last tick that a disk has recorded of a folder; 0 if there is none.
fn last_tick(disk: &MemoryDisk, pointer: &str) -> u64 {
    let bytes = read_file(disk, Path::new("/data/progress.json")).ok().flatten();
    let stored: Value = bytes.and_then(|it| serde_json::from_slice(&it).ok()).unwrap_or_default();
    stored.pointer(pointer).and_then(|it| it["runs"].as_array()?.last()?[1].as_u64()).unwrap_or(0)
}

/// It waits until every peer has seen the broker go on. A rollback that only some can witness needs an operator (ADR 69).
pub(super) async fn roll_back(
    cluster: &SimCluster,
    outages: &Outages,
    id: NodeId,
    lasting: Duration,
) {
    let node = cluster.node(id);
    let (disk, stores, view) = (node.disk.copy(), node.stores.fork(), node.view.copy());
    let (tick, pointer) = (last_tick(&disk, "/own"), format!("/peers/{}", id.0));
    let peers: Vec<_> = cluster.brokers().into_iter().filter(|it| *it != id).collect();
    let Some((absent, present)) = peers.split_first().filter(|_| tick > 0) else { return };
    while peers.iter().any(|it| last_tick(&cluster.disk(*it).copy(), &pointer) <= tick) {
        sleep(POLL).await;
    }
    outages.keep_down(*absent, Instant::now() + lasting);
    cluster.crash(*absent, Crash::Kill);
    sleep(lasting).await;
    for peer in present {
        outages.keep_down(*peer, Instant::now() + HEAD_START);
        cluster.crash(*peer, Crash::Kill);
    }
    outages.damage(id);
    cluster.crash(id, Crash::Kill);
    node.disk.put_back(disk);
    node.stores.put_back(&stores);
    node.view.put_back(view);
}
