//! `zbchaos verify readiness`: the steady state. More than that the processes are there: every
//! partition has one healthy leader and all its replicas, and none of them lags behind.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use skep_rest_model::management::Replica;
use skep_terminal::failure::Failure;

use super::{replicas, until_right};
use crate::cluster::health::{Health, health};
use crate::cluster::state::NodeState;
use crate::quiet::Quiet;
use crate::zbchaos::context::Context;
use crate::zbchaos::target::{Target, ask_each};

/// How long it may take, as in the original.
pub(crate) const PATIENCE: Duration = Duration::from_secs(300);

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep zbchaos verify readiness\n  skep zbchaos verify readiness --settled"
)]
pub(crate) struct ReadinessArgs {
    /// Also require no pending distributions, equal replicas and no new incidents since `capture`
    #[arg(long)]
    settled: bool,

    /// Timeout in seconds
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = PATIENCE.as_secs())]
    timeout: u64,
}

impl ReadinessArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let patience = Duration::from_secs(self.timeout);
        wait(context, patience).await?;
        if self.settled {
            let _quiet = Quiet::of_environment()?;
            until_right("Awaited a settled cluster", patience, async || unsettled(context)).await?;
        }
        context.say.line("All Zeebe nodes are running.")
    }
}

/// What is still under way.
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
pub(crate) async fn wait(context: &Context, patience: Duration) -> Result<(), Failure> {
    // A replica has to reach what was there when it was first asked for, not what comes meanwhile.
    let mut wanted = BTreeMap::new();
    until_right("Awaited readiness of the nodes", patience, async || {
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
        Target::Folder(_) => context.target.cluster()?,
        Target::Kubernetes(release) => return release.unready(),
        Target::Addresses(..) => return Ok(None),
    };
    let wrong = cluster.nodes.iter().find_map(|node| match node.state() {
        NodeState::Running => {
            let health = health(node);
            (health != Health::Ready).then(|| format!("{} is {}", node.name, health.text()))
        }
        other => Some(format!("{} is {}", node.name, other.text())),
    });
    Ok(wrong)
}

/// A replica that has not reached its leader's position of the first look.
fn lag(context: &Context, wanted: &mut BTreeMap<u64, u64>) -> Result<Option<String>, Failure> {
    let nodes: Vec<BTreeMap<String, Replica>> =
        ask_each(&context.target.brokers()?, "/actuator/partitions")?;
    let replicas = || nodes.iter().flatten();
    for (partition, replica) in replicas().filter(|(_, replica)| replica.role == "LEADER") {
        let Ok(partition) = partition.parse() else { continue };
        let position = u64::try_from(replica.processed_position).unwrap_or(0);
        wanted.entry(partition).or_insert(position);
    }
    for (partition, replica) in replicas() {
        let position = u64::try_from(replica.processed_position).unwrap_or(0);
        let wanted = partition.parse().ok().and_then(|id: u64| wanted.get(&id)).copied();
        if wanted.is_some_and(|wanted| position < wanted) {
            return Ok(Some(format!(
                "a replica of partition {partition} is at {position} of {}",
                wanted.unwrap_or(0)
            )));
        }
    }
    Ok(None)
}
