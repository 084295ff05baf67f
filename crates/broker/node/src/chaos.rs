//! Fault injection: wraps a node's disk and clock, and lists its crash points.

use std::sync::Arc;

use skep_broker_api::{Environment, NodeClock, NodeName};
use skep_cluster::{INTER_PARTITION_COMMANDS, fault_name};
use skep_env::fault::{
    ChaosClock, ChaosDisk, CrashPoint, FaultKind, FaultParts, FaultPoints, Targets,
};

/// The crash points of the broker crates.
const CRASH_POINTS: [CrashPoint; 7] = [
    CrashPoint {
        name: "partition.committed",
        place: "a round of commands is committed; no response or other effect has been sent",
    },
    CrashPoint {
        name: "partition.answered",
        place: "the responses and other effects of a committed round have been sent",
    },
    CrashPoint {
        name: "distribution.before-send",
        place: "a distributed command is committed and about to be sent to another partition",
    },
    CrashPoint {
        name: "distribution.before-acknowledge",
        place: "a distributed command was received and committed; its acknowledgement is about to \
                be sent",
    },
    CrashPoint { name: "checkpoint.begin", place: "a checkpoint is about to be written" },
    CrashPoint {
        name: "checkpoint.written",
        place: "a checkpoint is durable; the log before it has not been compacted yet",
    },
    CrashPoint {
        name: "snapshot.received",
        place: "a snapshot was received from the leader and is about to be installed",
    },
];

/// All crash points of a broker.
#[must_use]
pub fn crash_points() -> Vec<CrashPoint> {
    skep_storage::CRASH_POINTS.into_iter().chain(CRASH_POINTS).collect()
}

/// Wraps an environment's disk and clock for fault injection, and adds fault points for links and crashes. `node` is
/// `None` for a gateway; `has_disk` says whether the node keeps its data on disk.
#[must_use]
pub fn with_faults(
    machine: Environment,
    node: Option<u32>,
    has_disk: bool,
    end: Box<dyn Fn(&str) + Send + Sync>,
) -> Environment {
    let base = machine.clock.clock();
    let clock = match &machine.clock {
        NodeClock::Free(clock) => Some(Arc::new(ChaosClock::new(clock.clone()))),
        // A virtual clock is already under the test's control.
        NodeClock::Controlled(_) => None,
    };
    let own = node.map_or_else(|| "gateway".to_owned(), |id| fault_name(NodeName::Broker(id)));
    let points = FaultPoints::new(FaultParts {
        own,
        clock: clock.clone(),
        time: base,
        has_disk,
        crash_points: if node.is_some() { crash_points() } else { Vec::new() },
        commands: INTER_PARTITION_COMMANDS.iter().map(|command| command.name).collect(),
        end,
    });
    Environment {
        clock: clock.map_or(machine.clock, |clock| NodeClock::Free(clock)),
        disk: Arc::new(ChaosDisk::new(machine.disk, points.clone())),
        faults: Some(points),
        ..machine
    }
}

/// The targets that message faults can name in a cluster of these brokers. All gateways share one name.
#[must_use]
pub fn targets(
    own: Option<u32>,
    brokers: impl IntoIterator<Item = u32>,
    partitions: u32,
    readers: Vec<FaultKind>,
) -> Targets {
    let others = brokers.into_iter().filter(|id| own != Some(*id)).map(NodeName::Broker);
    let mut nodes: Vec<String> = others.map(fault_name).collect();
    if own.is_some() && !nodes.is_empty() {
        nodes.push("gateway".to_owned());
    }
    Targets { nodes, partitions, readers }
}
