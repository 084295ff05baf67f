//! Waiting until a cluster serves: one changing line on a terminal, plain lines elsewhere.

use std::io::IsTerminal;
use std::path::Path;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use crate::cluster::admin;
use crate::cluster::health::{self, Health, Readiness};
use crate::cluster::layout::NodeKind;
use crate::cluster::state::{ClusterState, Node, NodeState};

/// Poll interval of the nodes' readiness.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Lines of a log that are shown with a failure.
const LOG_LINES: usize = 15;

/// The node that a command has just started again.
#[derive(Clone, Copy)]
pub(super) struct Restarted<'a> {
    pub(super) name: &'a str,
    /// A broker that lost its data does not vote until it has caught up.
    pub(super) is_wiped: bool,
}

/// Waits until every node is ready and every partition has a leader, and describes the outcome.
///
/// After a restart, other nodes that are down or paused are left out. Without a certain quorum the restarted node may
/// never become ready, so it only has to respond.
///
/// # Errors
/// When a node that is waited for exits, or on timeout; the nodes are left as they are.
pub(super) fn until_ready(
    folder: &Path,
    restarted: Option<Restarted<'_>>,
    timeout: Duration,
) -> Result<String, Failure> {
    let began = Instant::now();
    let mut progress = Progress::new();
    loop {
        // Reloaded each time: another command may restart or kill a node meanwhile.
        let mut cluster = admin::existing(folder)?;
        let absent = restarted.map(|it| take_absent(&mut cluster, it.name)).unwrap_or_default();
        if let Some(node) = cluster.nodes.iter().find(|node| has_ended(node)) {
            return Err(ended(&cluster, node));
        }
        let mut readiness = Readiness::of(&cluster);
        // A pending change may be waiting for an absent broker.
        readiness.changing &= absent.is_empty();
        let outcome = match restarted {
            _ if readiness.is_complete() => {
                Some(format!("the cluster is ready after {} ms", began.elapsed().as_millis()))
            }
            Some(it)
                if may_lack_quorum(&cluster, &absent, it)
                    && health::health(cluster.node(it.name)?) != Health::Silent =>
            {
                Some("partitions may lack a quorum".to_owned())
            }
            _ => None,
        };
        if let Some(mut outcome) = outcome {
            progress.clear();
            for node in &absent {
                outcome.push_str(&format!("; {} is {}", node.name, node.state().text()));
            }
            return Ok(outcome);
        }
        progress.show(&readiness.text());
        if began.elapsed() > timeout {
            return Err(Failure::guided(
                7,
                format!(
                    "the cluster is not ready after {} s: {}",
                    timeout.as_secs(),
                    readiness.text()
                ),
                &format!(
                    "The nodes keep running. See `skep cluster status` and `skep cluster logs {}`; \
                     `skep cluster stop` stops them.",
                    cluster.nodes.first().map_or("broker-0", |node| node.name.as_str())
                ),
            ));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Removes and returns the other nodes that are down or paused.
fn take_absent(cluster: &mut ClusterState, restarted: &str) -> Vec<Node> {
    let is_absent = |node: &mut Node| node.name != restarted && node.state() != NodeState::Running;
    cluster.nodes.extract_if(.., is_absent).collect()
}

/// Whether enough brokers are absent to deprive a partition of its quorum.
fn may_lack_quorum(cluster: &ClusterState, absent: &[Node], restarted: Restarted<'_>) -> bool {
    let brokers = absent.iter().filter(|node| node.kind == NodeKind::Broker).count() as u64;
    if brokers == 0 {
        return false;
    }
    let current = health::any_topology(cluster).map(|topology| topology.replication_factor);
    let replicas = current.filter(|it| *it > 0).unwrap_or(cluster.replication_factor.into());
    2 * (brokers + u64::from(restarted.is_wiped)) >= replicas
}

fn has_ended(node: &Node) -> bool {
    !node.starting && node.state() == NodeState::Down
}

fn ended(cluster: &ClusterState, node: &Node) -> Failure {
    let text = std::fs::read_to_string(&node.log_file).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    let tail = lines.get(lines.len().saturating_sub(LOG_LINES)..).unwrap_or_default().join("\n");
    let others = cluster.nodes.iter().filter(|node| node.state() != NodeState::Down).count();
    Failure::guided(
        7,
        format!("{} has exited. Last lines of {}:\n{tail}", node.name, node.log_file.display()),
        &format!(
            "{others} other node(s) are still up: `skep cluster restart {}` tries again, `skep \
             cluster stop` stops them all.",
            node.name
        ),
    )
}

/// The progress line.
struct Progress {
    bar: Option<ProgressBar>,
    last: String,
}

impl Progress {
    fn new() -> Self {
        Self {
            bar: std::io::stderr().is_terminal().then(ProgressBar::new_spinner),
            last: String::new(),
        }
    }

    fn show(&mut self, text: &str) {
        match &self.bar {
            Some(bar) => {
                bar.set_message(text.to_owned());
                bar.tick();
            }
            None if self.last != text => note!("{text}"),
            None => {}
        }
        text.clone_into(&mut self.last);
    }

    fn clear(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}
