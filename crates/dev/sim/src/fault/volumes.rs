//! Brokers that start without their volumes, or with another broker's, until the operator notices.

use std::time::Duration;

use tokio::time::sleep;

use super::Outages;
use super::rollback::{POLL, progress_of};
use crate::check::Violation;
use crate::cluster::{NodeId, SimCluster};
use crate::life::Crash;
use crate::truth::MISTAKES;
use crate::volume::Volume;

/// After a power failure only one broker has its volume. So no partition has a quorum, and nothing is acknowledged.
pub(super) async fn forget_volumes(cluster: &SimCluster, but: NodeId, lasting: Duration) {
    let brokers = cluster.brokers();
    brokers.iter().for_each(|it| cluster.crash(*it, Crash::PowerLoss));
    let emptied: Vec<_> =
        brokers.into_iter().filter(|it| *it != but).map(|it| cluster.node(it)).collect();
    emptied.iter().for_each(|it| it.mount_wrong_volume(Volume::default()));
    sleep(lasting).await;
    emptied.iter().for_each(|it| it.mount_own_volume());
}

/// One broker starts empty beside a quorum, and may acknowledge commands there. Its volume is then an older copy, which
/// is safe to mount once every peer has seen the other folder (ADR 69). If that never happens, it is a lost disk.
pub(super) async fn forget_volume(cluster: &SimCluster, id: NodeId, lasting: Duration) {
    let node = cluster.node(id);
    let own = node.replace_volume(Volume::default());
    sleep(lasting).await;
    let is_safe = || {
        let (own, peers) =
            (progress_of(&node.disk.copy()), cluster.brokers().into_iter().filter(|it| *it != id));
        let mut seen =
            peers.map(|it| progress_of(&cluster.disk(it).copy())["peers"][id.0.to_string()].take());
        own.is_null()
            || own["isWithheld"] == true
            || seen.all(|it| it["folder"] == own["own"]["folder"])
    };
    while !is_safe() {
        sleep(POLL).await;
    }
    node.replace_volume(own);
}

/// A broker gets a snapshot of another one's volume, and must not start on it.
pub(super) async fn confuse_volumes(
    cluster: &SimCluster,
    outages: &Outages,
    (id, of): (NodeId, NodeId),
    lasting: Duration,
) {
    let node = cluster.node(id);
    node.mount_wrong_volume(cluster.node(of).snapshot());
    if cluster.wait_until(lasting, |it| it.broker(id).is_some()).await {
        outages.note(Violation {
            checker: MISTAKES,
            what: format!("{id:?} runs on the volume of {of:?}"),
        });
    }
    node.mount_own_volume();
}
