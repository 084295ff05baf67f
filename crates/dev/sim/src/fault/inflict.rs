//! Makes a fault happen to a cluster, and ends it.

use std::time::Duration;

use skep_broker_api::PartitionRole;
use skep_env::DiskOperation;
use tokio::time::Instant;

use super::mistakes::make;
use super::rollback::roll_back;
use super::scaling::{manage, request_of};
use super::{Backups, Fault, Outages, Planned};
use crate::cluster::{NodeId, SHARE_NODE, SimCluster};
use crate::export::Sink;
use crate::life::Crash;
use crate::net::{Cut, Link};
use crate::probe::Hit;
use crate::tuning::Latency;

/// How long a node that is stopped in an orderly way may take.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// Everything that faults act on.
#[derive(Clone)]
pub(crate) struct Injector {
    pub(crate) cluster: SimCluster,
    pub(crate) outages: Outages,
    pub(crate) backups: Backups,
    pub(crate) sink: Sink,
    /// The baseline that links and disks return to after a fault.
    pub(crate) latency: Latency,
}

impl Injector {
    /// Gives links, disks and the sink their baseline latency.
    pub(crate) fn begin(&self) {
        if self.latency.link_ms > 0 {
            self.cluster.network().set_default(self.latency.link());
        }
        self.cluster.brokers().into_iter().for_each(|node| self.reset_disk(node));
        self.sink.set_latency(Duration::from_millis(self.latency.sink_ms));
    }

    fn reset_disk(&self, node: NodeId) {
        let (shortest, longest) = self.latency.sync();
        self.cluster.disk(node).slow(shortest, longest);
    }
}

/// Injects a fault, waits until it is over, and ends it. The healing phase repairs what it leaves
/// behind.
pub(crate) async fn inflict(injector: &Injector, planned: Planned) {
    let Injector { cluster, outages, backups, .. } = injector;
    let lasting = Duration::from_millis(planned.for_ms);
    let end = Instant::now() + lasting;
    let hooks = cluster.world().hooks();
    hooks.overlaps().fault(&planned.fault, lasting);
    let network = cluster.network();
    match planned.fault {
        Fault::Kill { node } => crash(cluster, outages, NodeId(node), Crash::Kill, end),
        Fault::PowerLoss { node } => crash(cluster, outages, NodeId(node), Crash::PowerLoss, end),
        Fault::Blackout => {
            for node in cluster.nodes() {
                crash(cluster, outages, node, Crash::PowerLoss, end);
            }
            cluster.disk(SHARE_NODE).end(Some(Crash::PowerLoss));
        }
        Fault::CrashAtStep { node, steps, power } => {
            outages.keep_down(NodeId(node), end);
            cluster.crash_after_steps(NodeId(node), steps, crash_kind(power));
        }
        Fault::CrashAtProbe { probe, steps, power } => {
            let (cluster, outages) = (cluster.clone(), outages.clone());
            let crash = move |hit: Hit| {
                outages.keep_down(hit.node, Instant::now() + lasting);
                cluster.crash_after_steps(hit.node, steps, crash_kind(power));
            };
            hooks.next(probe, crash).await;
        }
        Fault::Pause { node } => {
            cluster.pause(NodeId(node));
            tokio::time::sleep(lasting).await;
            cluster.resume(NodeId(node));
        }
        Fault::CutOneWay { from, to, lose } => {
            network.cut(from, to, how(lose));
            tokio::time::sleep(lasting).await;
            network.heal(from, to);
        }
        Fault::Cut { one, other, lose } => between(cluster, &[(one, other)], lose, lasting).await,
        Fault::Isolate { node, lose } => {
            let others = cluster.nodes().into_iter().filter(|other| other.0 != node);
            let pairs: Vec<_> = others.map(|other| (node, other.0)).collect();
            between(cluster, &pairs, lose, lasting).await;
        }
        Fault::CutLeaders { from_partition, to_partition } => {
            let (from, to) = (leader(cluster, from_partition), leader(cluster, to_partition));
            if let (Some(from), Some(to)) = (from, to)
                && from != to
            {
                network.cut(from.0, to.0, Cut::Lose);
                tokio::time::sleep(lasting).await;
                network.heal(from.0, to.0);
            }
        }
        fault @ (Fault::BadNetwork { .. } | Fault::SlowLink { .. } | Fault::Reset { .. }) => {
            links(injector, &fault, lasting).await;
        }
        fault @ (Fault::SlowDisk { .. }
        | Fault::FullDisk { .. }
        | Fault::FailDisk { .. }
        | Fault::FlipBit { .. }
        | Fault::DamageView { .. }
        | Fault::FailView { .. }
        | Fault::Wipe { .. }) => disks(injector, &fault, lasting).await,
        Fault::Rollback { node } => roll_back(cluster, outages, NodeId(node), lasting).await,
        Fault::ClockJump { node, by_ms } => {
            cluster.clock(NodeId(node)).jump(by_ms);
            tokio::time::sleep(lasting).await;
            cluster.clock(NodeId(node)).jump(-by_ms);
        }
        Fault::ClockDrift { node, ppm } => {
            cluster.clock(NodeId(node)).set_drift(ppm);
            tokio::time::sleep(lasting).await;
            cluster.clock(NodeId(node)).set_drift(0);
        }
        Fault::RollingRestart => {
            for node in cluster.brokers() {
                if cluster.is_up(node) {
                    cluster.stop(node, STOP_TIMEOUT).await;
                    tokio::time::sleep(lasting / 4).await;
                }
            }
        }
        fault @ (Fault::ForgetExporter { .. }
        | Fault::UnmountShare { .. }
        | Fault::ForgetVolume { .. }
        | Fault::ForgetVolumes { .. }
        | Fault::ConfuseVolumes { .. }
        | Fault::Clone { .. }) => make(cluster, outages, fault, lasting).await,
        Fault::Backup => backups.take(cluster).await,
        Fault::ExportOutage => injector.sink.fail_until(end),
        fault @ (Fault::Rebalance
        | Fault::Replace { .. }
        | Fault::RemoveBroker { .. }
        | Fault::AddPartitions { .. }
        | Fault::AddCopies { .. }
        | Fault::RemoveCopies { .. }) => {
            if let Fault::Replace { add, .. } = fault {
                cluster.add(NodeId(add));
                injector.reset_disk(NodeId(add));
                // The operator starts it; until then nobody lets it in.
                tokio::time::sleep(lasting).await;
            }
            if let Some(request) = request_of(&fault) {
                manage(cluster, outages, request).await;
            }
        }
    }
}

fn crash_kind(power: bool) -> Crash {
    if power { Crash::PowerLoss } else { Crash::Kill }
}

fn crash(cluster: &SimCluster, outages: &Outages, node: NodeId, how: Crash, end: Instant) {
    outages.keep_down(node, end);
    cluster.crash(node, how);
}

fn how(lose: bool) -> Cut {
    if lose { Cut::Lose } else { Cut::Hold }
}

async fn between(cluster: &SimCluster, pairs: &[(u32, u32)], lose: bool, lasting: Duration) {
    let network = cluster.network();
    for (one, other) in pairs {
        network.cut(*one, *other, how(lose));
        network.cut(*other, *one, how(lose));
    }
    tokio::time::sleep(lasting).await;
    for (one, other) in pairs {
        network.heal(*one, *other);
        network.heal(*other, *one);
    }
}

async fn links(injector: &Injector, fault: &Fault, lasting: Duration) {
    let (network, baseline) = (injector.cluster.network(), injector.latency.link());
    match fault {
        Fault::BadNetwork { lose_ppm, repeat_ppm, reorder_ppm, spike_ppm, spike_ms } => {
            network.set_default(Link {
                lose_ppm: *lose_ppm,
                repeat_ppm: *repeat_ppm,
                reorder_ppm: *reorder_ppm,
                spike_ppm: *spike_ppm,
                spike_us: spike_ms * 1_000,
                ..baseline
            });
            tokio::time::sleep(lasting).await;
            network.set_default(baseline);
        }
        Fault::SlowLink { from, to, extra_ms } => {
            let slow = baseline.clone().slower(Duration::from_millis(*extra_ms));
            network.set_link(*from, *to, slow);
            tokio::time::sleep(lasting).await;
            network.set_link(*from, *to, baseline);
        }
        Fault::Reset { one, other } => network.reset(*one, *other),
        _ => {}
    }
}

async fn disks(injector: &Injector, fault: &Fault, lasting: Duration) {
    let Injector { cluster, outages, .. } = injector;
    match fault {
        Fault::SlowDisk { node, sync_ms } => {
            let slow = Duration::from_millis(*sync_ms);
            cluster.disk(NodeId(*node)).slow(slow / 2, slow);
            tokio::time::sleep(lasting).await;
            injector.reset_disk(NodeId(*node));
        }
        Fault::FullDisk { node, room } => {
            cluster.disk(NodeId(*node)).set_room(Some(*room));
            tokio::time::sleep(lasting).await;
            cluster.disk(NodeId(*node)).set_room(None);
        }
        Fault::FailDisk { node, nth, sync } => {
            let operation = if *sync { DiskOperation::SyncData } else { DiskOperation::Write };
            cluster.disk(NodeId(*node)).fail(operation, *nth);
        }
        Fault::FlipBit { node } => {
            outages.damage(NodeId(*node));
            cluster.disk(NodeId(*node)).flip_bit("journal");
        }
        Fault::DamageView { node } => {
            crash(cluster, outages, NodeId(*node), Crash::Kill, Instant::now() + lasting);
            cluster.node(NodeId(*node)).view.damage();
        }
        Fault::FailView { node, after, count, write } => {
            let hooks = cluster.world().hooks();
            let failpoint = if *write { "view.write" } else { "view.read" };
            hooks.fail(NodeId(*node), failpoint, *after..after.saturating_add(*count));
            tokio::time::sleep(lasting).await;
            hooks.fail(NodeId(*node), failpoint, 0..0);
        }
        Fault::Wipe { node } => {
            outages.damage(NodeId(*node));
            outages.keep_down(NodeId(*node), Instant::now() + lasting);
            cluster.wipe(NodeId(*node));
        }
        _ => {}
    }
}

/// The node that leads a partition, by its own word.
pub(crate) fn leader(cluster: &SimCluster, partition: u32) -> Option<NodeId> {
    cluster.brokers().into_iter().find(|node| {
        cluster.broker(*node).is_some_and(|broker| {
            broker.topology().local().iter().any(|status| {
                status.id == partition && matches!(status.role, PartitionRole::Leader)
            })
        })
    })
}
