//! `zbchaos verify readiness`: the steady state. Beyond running processes, every partition has one healthy leader and
//! all its replicas, and no replica lags.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use skep_rest_model::management::Replica;
use skep_terminal::failure::Failure;

use super::{replicas, until_ok};
use crate::cluster::health;
use crate::cluster::state::NodeState;
use crate::quiet::Quiet;
use crate::target::{Target, get_each};
use crate::zbchaos::context::Context;

/// The timeout, the same as in zbchaos.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep zbchaos verify readiness\n  skep zbchaos verify readiness --settled"
)]
pub(crate) struct ReadinessArgs {
    /// Also require no pending distributions, equal replicas and no new incidents since `capture`
    #[arg(long)]
    settled: bool,

    /// Timeout in seconds
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = TIMEOUT.as_secs())]
    timeout: u64,
}

impl ReadinessArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let timeout = Duration::from_secs(self.timeout);
        wait(context, timeout).await?;
        if self.settled {
            let _quiet = Quiet::of_environment()?;
            until_ok("Awaited a settled cluster", timeout, async || unsettled(context)).await?;
        }
        context.info("All Zeebe nodes are running.")
    }
}

/// Work that is still in progress.
fn unsettled(context: &Context) -> Result<Option<String>, Failure> {
    if let Some(pending) = super::distribution::pending(context)? {
        return Ok(Some(pending));
    }
    if let Some(stuck) = replicas::stuck(context)? {
        return Ok(Some(stuck));
    }
    replicas::different(context)
}

/// Waits until the cluster is ready.
pub(crate) async fn wait(context: &Context, timeout: Duration) -> Result<(), Failure> {
    // A replica must reach the leader's position of the first poll, not a moving target.
    let mut wanted = BTreeMap::new();
    until_ok("Awaited readiness of the nodes", timeout, async || {
        if let Some(wrong) = nodes(context)? {
            return Ok(Some(wrong));
        }
        let topology = context.topology().await?;
        let wrong = topology.wrong();
        if !wrong.is_empty() {
            return Ok(Some(wrong.join("; ")));
        }
        lag(context, &mut wanted)
    })
    .await
}

/// The nodes that are not ready.
fn nodes(context: &Context) -> Result<Option<String>, Failure> {
    let cluster = match &context.target {
        Target::Local(_) => context.target.cluster()?,
        Target::Kubernetes(release) => return release.unready(),
        Target::Remote(..) => return Ok(None),
    };
    let wrong = cluster.nodes.iter().find_map(|node| match node.state() {
        NodeState::Running => health::unready(node),
        other => Some(format!("{} is {}", node.name, other.text())),
    });
    Ok(wrong)
}

/// A replica that has not reached its leader's position of the first poll.
fn lag(context: &Context, wanted: &mut BTreeMap<u64, u64>) -> Result<Option<String>, Failure> {
    let nodes: Vec<BTreeMap<String, Replica>> =
        get_each(&context.target.brokers()?, "/actuator/partitions")?;
    let replicas = || nodes.iter().flatten();
    for (partition, replica) in replicas().filter(|(_, replica)| replica.role == "LEADER") {
        let Ok(partition) = partition.parse() else { continue };
        let position = u64::try_from(replica.processed_position).unwrap_or(0);
        wanted.entry(partition).or_insert(position);
    }
    for (partition, replica) in replicas() {
        let position = u64::try_from(replica.processed_position).unwrap_or(0);
        let wanted = partition.parse().ok().and_then(|id: u64| wanted.get(&id)).copied();
        if let Some(wanted) = wanted.filter(|wanted| position < *wanted) {
            return Ok(Some(format!(
                "a replica of partition {partition} is at {position} of {wanted}"
            )));
        }
    }
    Ok(None)
}
