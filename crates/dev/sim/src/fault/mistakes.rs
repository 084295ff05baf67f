//! An operator's mistakes with settings and stores, each of which is corrected later (ADR 79).

use std::time::Duration;

use skep_broker_api::{Backend, SharedSettings};
use tokio::time::sleep;

use super::generate::{FAULT_MS_MAX, below};
use super::{Fault, Planned};
use crate::cluster::{NodeId, SimCluster};
use crate::scenario::Shape;
use crate::seeds::{Seeds, time_below};

/// Runs with an export, or with backups, in which the operator makes that mistake, in percent.
const MISTAKE_PERCENT: usize = 35;

/// How often a mistake looks whether the cluster has recorded what it is about.
const POLL: Duration = Duration::from_millis(50);

/// Makes the fault for one broker, or for all.
type Mistake = fn(Option<u32>) -> Fault;

/// Adds mistakes to the faults of a run. Half of them are made on every broker, as with a shared configuration file.
pub(super) fn add_mistakes(seed: u64, shape: &Shape, duration_ms: u64, faults: &mut Vec<Planned>) {
    let mut chance = Seeds::new(seed).part("mistakes").chance();
    let has_backups = faults.iter().any(|it| it.fault == Fault::Backup);
    let kinds: [(bool, Mistake); 2] = [
        (shape.export, |node| Fault::ForgetExporter { node }),
        (has_backups, |node| Fault::UnmountShare { node }),
    ];
    for (is_possible, mistake) in kinds {
        if is_possible && chance.percent(MISTAKE_PERCENT) {
            let node = chance.percent(50).then(|| below(&mut chance, shape.brokers));
            let at_ms = time_below(&mut chance, duration_ms);
            let for_ms = (500 + time_below(&mut chance, FAULT_MS_MAX)).min(duration_ms - at_ms);
            faults.push(Planned::at(at_ms, for_ms, mistake(node)));
        }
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

pub(super) async fn forget_exporter(cluster: &SimCluster, node: Option<u32>, lasting: Duration) {
    let brokers = brokers(cluster, node, |it| !it.exporters.is_empty()).await;
    brokers.iter().for_each(|it| cluster.node(*it).set_lacks_exporter(true));
    sleep(lasting).await;
    brokers.iter().for_each(|it| cluster.node(*it).set_lacks_exporter(false));
}

pub(super) async fn unmount_share(cluster: &SimCluster, node: Option<u32>, lasting: Duration) {
    let brokers = brokers(cluster, node, |it| !it.backup_folders.is_empty()).await;
    brokers.iter().for_each(|it| cluster.node(*it).set_unmounted(true));
    sleep(lasting).await;
    brokers.iter().for_each(|it| cluster.node(*it).set_unmounted(false));
}
