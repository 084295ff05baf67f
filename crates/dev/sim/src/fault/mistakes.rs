//! An operator's mistakes with settings, stores, volumes and copies, each of which is corrected later (ADR 79).

use std::time::Duration;

use skep_broker_api::{Backend, SharedSettings};
use skep_random::Chance;
use tokio::time::sleep;

use super::clones::run_clones;
use super::generate::{FAULT_MS_MAX, below};
use super::volumes::{confuse_volumes, forget_volume, forget_volumes};
use super::{Fault, Outages, Planned, WrongShare};
use crate::cluster::{NodeId, SimCluster};
use crate::scenario::Shape;
use crate::seeds::{Seeds, time_below};

/// Runs in which the operator makes a mistake with the exporter, the share or the volumes, if possible, in percent.
const MISTAKE_PERCENT: usize = 35;

/// Runs with a clone, in percent. A clone doubles the cost of a run.
const CLONE_PERCENT: usize = 8;

/// How often a mistake looks whether the cluster has recorded what it is about.
const POLL: Duration = Duration::from_millis(50);

/// Adds mistakes to the faults of a run.
pub(super) fn add_mistakes(seed: u64, shape: &Shape, duration_ms: u64, faults: &mut Vec<Planned>) {
    let chance = &mut Seeds::new(seed).part("mistakes").chance();
    // Half of them are made on every broker, as with a shared configuration file.
    let one_or_all = |chance: &mut Chance| chance.percent(50).then(|| below(chance, shape.brokers));
    let mut mistakes = Vec::new();
    if shape.export && chance.percent(MISTAKE_PERCENT) {
        mistakes.push(Fault::ForgetExporter { node: one_or_all(chance) });
    }
    if faults.iter().any(|it| it.fault == Fault::Backup) && chance.percent(2 * MISTAKE_PERCENT) {
        let instead = chance.pick(&[WrongShare::Empty, WrongShare::Foreign, WrongShare::Hanging]);
        mistakes.push(Fault::UnmountShare { node: one_or_all(chance), instead });
    }
    if !faults.iter().any(|it| it.fault.scales()) {
        if chance.percent(CLONE_PERCENT) {
            mistakes.push(Fault::Clone { node: one_or_all(chance) });
        }
        // They need all other disks intact.
        if faults.iter().all(|it| it.fault.damages().is_none()) && chance.percent(MISTAKE_PERCENT) {
            mistakes.extend(volume_mistake(chance, shape));
        }
    }
    for mistake in mistakes {
        let at_ms = time_below(chance, duration_ms);
        let for_ms = (500 + time_below(chance, FAULT_MS_MAX)).min(duration_ms - at_ms);
        faults.push(Planned::at(at_ms, for_ms, mistake));
    }
}

fn volume_mistake(chance: &mut Chance, shape: &Shape) -> Option<Fault> {
    let node = below(chance, shape.brokers);
    match chance.below(5) {
        0 | 1 => (shape.replication_factor >= 2).then_some(Fault::ForgetVolume { node }),
        // A group of two refills its empty replica.
        2 | 3 => (shape.replication_factor >= 3).then_some(Fault::ForgetVolumes { but: node }),
        _ => (shape.brokers >= 2)
            .then(|| Fault::ConfuseVolumes { node, of: (node + 1) % shape.brokers }),
    }
}

/// Makes a mistake, and corrects it.
pub(super) async fn make(
    cluster: &SimCluster,
    outages: &Outages,
    mistake: Fault,
    lasting: Duration,
) {
    match mistake {
        Fault::ForgetExporter { node } => forget_exporter(cluster, node, lasting).await,
        Fault::UnmountShare { node, instead } => {
            unmount_share(cluster, node, instead, lasting).await
        }
        Fault::ForgetVolume { node } => forget_volume(cluster, NodeId(node), lasting).await,
        Fault::ForgetVolumes { but } => forget_volumes(cluster, NodeId(but), lasting).await,
        Fault::ConfuseVolumes { node, of } => {
            confuse_volumes(cluster, outages, (NodeId(node), NodeId(of)), lasting).await
        }
        Fault::Clone { node } => {
            run_clones(cluster, brokers(cluster, node, |_| true).await, lasting).await
        }
        other => unreachable!("{other:?} is no mistake"),
    }
}

/// The brokers that a mistake is made on, once each has a configuration that records its subject.
async fn brokers(
    cluster: &SimCluster,
    node: Option<u32>,
    is_recorded: fn(&SharedSettings) -> bool,
) -> Vec<NodeId> {
    let brokers = node.map_or_else(|| cluster.brokers(), |it| vec![NodeId(it)]);
    let knows = |id: &NodeId| {
        cluster
            .broker(*id)
            .and_then(|it| it.cluster_config())
            .is_some_and(|it| is_recorded(&it.settings))
    };
    while !brokers.iter().all(knows) {
        sleep(POLL).await;
    }
    brokers
}

async fn forget_exporter(cluster: &SimCluster, node: Option<u32>, lasting: Duration) {
    let brokers = brokers(cluster, node, |it| !it.exporters.is_empty()).await;
    brokers.iter().for_each(|it| cluster.node(*it).set_lacks_exporter(true));
    sleep(lasting).await;
    brokers.iter().for_each(|it| cluster.node(*it).set_lacks_exporter(false));
}

async fn unmount_share(
    cluster: &SimCluster,
    node: Option<u32>,
    instead: WrongShare,
    lasting: Duration,
) {
    let brokers = brokers(cluster, node, |it| !it.backup_folders.is_empty()).await;
    brokers.iter().for_each(|it| *cluster.node(*it).mount_point.wrong.lock() = Some(instead));
    sleep(lasting).await;
    brokers.iter().for_each(|it| *cluster.node(*it).mount_point.wrong.lock() = None);
}
