//! The building blocks of a soak round: faults, concurrent workloads and the final checks.

use skep_env::Random;

use crate::cluster::layout::NodeKind;
use crate::cluster::state::ClusterState;

/// The properties of a cluster that decide which faults are possible.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Shape {
    pub(super) brokers: u64,
    pub(super) partitions: u64,
    pub(super) has_fault_points: bool,
}

impl Shape {
    pub(super) fn of(cluster: &ClusterState) -> Self {
        Self {
            brokers: cluster.of_kind(NodeKind::Broker).count() as u64,
            partitions: u64::from(cluster.partitions_now()),
            has_fault_points: cluster.chaos_token.is_some(),
        }
    }
}

/// A step's name and its arguments for `skep`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) name: String,
    pub(super) words: Vec<String>,
}

pub(super) fn step(name: impl Into<String>, words: &str) -> Step {
    Step { name: name.into(), words: words.split_whitespace().map(str::to_owned).collect() }
}

fn verb(name: impl Into<String>, words: &str) -> Step {
    step(name, &format!("zbchaos {words}"))
}

/// A fault and the step that heals it, unless it ends by itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Fault {
    pub(super) begin: Step,
    pub(super) end: Option<Step>,
    /// How long it lasts, seconds.
    pub(super) lasts_s: u64,
}

/// The TTL after which the nodes heal a fault regardless.
const TTL: &str = "60s";

fn transient(begin: Step) -> Fault {
    Fault { begin, end: None, lasts_s: 0 }
}

/// A random fault for this cluster.
pub(super) fn fault(random: &dyn Random, shape: Shape) -> Fault {
    let partition = 1 + random.below(shape.partitions);
    let node = random.below(shape.brokers);
    let kinds = if shape.has_fault_points { 13 } else { 8 };
    // Network faults need a second broker.
    match random.below(if shape.brokers > 1 { kinds } else { 5 }) {
        0 => transient(verb(
            format!("Stop the leader of partition {partition}"),
            &format!("restart broker --role LEADER --partitionId {partition}"),
        )),
        1 => transient(verb(
            format!("Kill the leader of partition {partition}"),
            &format!("terminate broker --role LEADER --partitionId {partition}"),
        )),
        2 => transient(verb(
            format!("Kill broker {node}"),
            &format!("terminate broker --nodeId {node}"),
        )),
        3 => Fault {
            lasts_s: 10,
            ..transient(verb(
                format!("Put stress on broker {node}"),
                &format!("stress broker --nodeId {node} --timeout 10"),
            ))
        },
        4 => transient(verb("Kill a gateway", "terminate gateway")),
        5 => transient(verb(
            format!("Kill a follower of partition {partition}"),
            &format!("terminate broker --role FOLLOWER --partitionId {partition}"),
        )),
        6 | 7 => network_partition(random, shape, node),
        8 => message_fault(random, shape),
        other => node_fault(random, other, node),
    }
}

fn another(random: &dyn Random, shape: Shape, node: u64) -> u64 {
    (node + 1 + random.below(shape.brokers - 1)) % shape.brokers
}

fn network_partition(random: &dyn Random, shape: Shape, node: u64) -> Fault {
    let other = another(random, shape, node);
    let (one_way, how) = if random.below(2) == 0 {
        (" --one-direction", "in one direction")
    } else {
        ("", "in both directions")
    };
    Fault {
        begin: verb(
            format!("Disconnect broker {node} from broker {other}, {how}"),
            &format!(
                "disconnect brokers --broker1NodeId {node} --broker2NodeId {other} --ttl {TTL}{one_way}"
            ),
        ),
        end: Some(verb("Heal the network partition", "connect brokers")),
        lasts_s: 2 + random.below(9),
    }
}

/// A fault on one kind of message between two brokers.
fn message_fault(random: &dyn Random, shape: Shape) -> Fault {
    let node = random.below(shape.brokers);
    let other = another(random, shape, node);
    let kinds = ["request", "acknowledgement", "append", "vote", "any"];
    let kind = kinds[random.below(kinds.len() as u64) as usize];
    let what = ["drop", "delay --delay 200ms --jitter 100ms", "duplicate", "reorder"];
    let what = what[random.below(what.len() as u64) as usize];
    let share = 1 + random.below(9);
    let seed = random.below(1 << 32);
    Fault {
        begin: step(
            format!("Inject faults into {kind} messages from broker {node} to broker {other}"),
            &format!(
                "chaos faults add {what} --from broker-{node} --to broker-{other} \
                 --message {kind} --probability 0.{share} --seed {seed} --ttl {TTL}"
            ),
        ),
        end: Some(step("Clear the message faults", "chaos faults clear --all")),
        lasts_s: 2 + random.below(9),
    }
}

fn node_fault(random: &dyn Random, which: u64, node: u64) -> Fault {
    let (name, what) = match which {
        9 => ("Slow down the disk of", "slow-fsync --delay 20ms --jitter 30ms"),
        10 => ("Fill the disk of", "disk-full"),
        11 => ("Shift the clock of", "clock --offset-ms 5000"),
        _ => {
            let seconds = 2 + random.below(6);
            return Fault {
                lasts_s: seconds,
                ..transient(step(
                    format!("Pause broker {node} for {seconds} s"),
                    &format!("chaos faults add pause --node broker-{node} --ttl {seconds}s"),
                ))
            };
        }
    };
    Fault {
        begin: step(
            format!("{name} broker {node}"),
            &format!("chaos faults add {what} --node broker-{node} --ttl {TTL}"),
        ),
        end: Some(step("Clear the fault", "chaos faults clear --all")),
        lasts_s: 2 + random.below(9),
    }
}

/// A random workload to run during the faults, and its setup. It may fail with an error; whatever was acknowledged is
/// verified afterwards.
pub(super) fn work(random: &dyn Random) -> Vec<Step> {
    match random.below(3) {
        0 => vec![verb(
            "Start two thousand instances",
            "verify instance-count --instanceCount 2000 --timeoutInSec 60",
        )],
        1 => vec![
            verb("Start six hundred instances", "verify instance-count --instanceCount 600"),
            // Not all of them: a request whose response was lost may have completed one.
            verb(
                "Complete five hundred jobs",
                "verify job-completion --jobCount 500 --timeoutInSec 60",
            ),
        ],
        _ => vec![verb("Deploy forty versions", "deploy multi-version --versionCount 40")],
    }
}

/// Exit codes allowed for a workload during faults: success, or a reported failure. A usage error (2), an internal
/// engine error (1) or a crash is not allowed.
pub(super) const WORKLOAD_EXIT_CODES: [u8; 7] = [0, 3, 4, 5, 6, 7, 8];

/// Exit codes allowed for injecting a fault: success, or not found (4), as when an earlier fault has left a partition
/// without a leader.
pub(super) const FAULT_EXIT_CODES: [u8; 2] = [0, 4];

/// The steady state before and after the faults: acknowledged work exists and completes, deployments are distributed,
/// every partition works, nothing is in flight, and replicas are equal.
pub(super) fn steady_state(shape: Shape) -> Vec<Step> {
    let mut steps = vec![
        verb("All nodes should be ready", "verify readiness"),
        verb("A process should be deployed", "deploy process"),
        verb("Four versions should be deployed", "deploy multi-version --versionCount 4"),
    ];
    for partition in 1..=shape.partitions {
        steps.push(verb(
            format!("Partition {partition} should start an instance"),
            &format!("verify instance-creation --partitionId {partition} --timeoutInSec 60"),
        ));
    }
    steps.extend([
        verb(
            "Acknowledged instances should exist and complete",
            "verify acknowledged --timeoutInSec 120",
        ),
        verb(
            "No distribution should be pending, no incident new, and replicas equal",
            "verify readiness --settled --timeoutInSec 120",
        ),
    ]);
    steps
}
