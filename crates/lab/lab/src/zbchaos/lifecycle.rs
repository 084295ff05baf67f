//! `zbchaos restart` and `terminate`: stops nodes and workers, gracefully or not, and restarts them at once as a
//! supervisor would.

use std::time::Duration;

use clap::{Args, Subcommand};
use skep_terminal::failure::Failure;

use super::context::Context;
use super::job_worker;
use super::select::BrokerChoice;
use super::verify::readiness;
use crate::cluster::layout::NodeKind;
use crate::kubernetes::{Pod, Release};
use crate::target::Target;

/// Grace period for stopping a node.
const GRACE: Duration = Duration::from_secs(30);

/// A graceful stop or a kill.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stop {
    Restart,
    Terminate,
}

impl Stop {
    fn grace(self) -> Duration {
        if self == Self::Restart { GRACE } else { Duration::ZERO }
    }

    /// The word before a node's name in the output. zbchaos prints the bare verb with `--all`.
    fn word(self, all: bool) -> &'static str {
        match (self, all) {
            (Self::Restart, false) => "Restarted",
            (Self::Terminate, false) => "Terminated",
            (Self::Restart, true) => "restart",
            (Self::Terminate, true) => "terminate",
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct BrokerArgs {
    #[command(flatten)]
    broker: BrokerChoice,

    /// All brokers
    #[arg(long, conflicts_with_all = ["node", "role", "partition"])]
    all: bool,
}

#[derive(Debug, Args)]
pub(super) struct AllArgs {
    /// All of them, not only the first
    #[arg(long)]
    all: bool,
}

#[derive(Debug, Subcommand)]
pub(super) enum RestartCommand {
    /// A broker, selected by partition and role or by node id
    #[command(
        after_help = "Example:\n  skep zbchaos restart broker --role FOLLOWER --partitionId 1"
    )]
    Broker(BrokerArgs),
    /// A gateway
    #[command(after_help = "Example:\n  skep zbchaos restart gateway --all")]
    Gateway(AllArgs),
    /// A job worker started by `deploy worker`
    #[command(after_help = "Example:\n  skep zbchaos restart worker")]
    Worker(AllArgs),
}

#[derive(Debug, Subcommand)]
pub(super) enum TerminateCommand {
    /// A broker, selected by partition and role or by node id
    #[command(
        after_help = "Example:\n  skep zbchaos terminate broker --role LEADER --partitionId 2"
    )]
    Broker(BrokerArgs),
    /// A gateway
    #[command(after_help = "Example:\n  skep zbchaos terminate gateway")]
    Gateway(AllArgs),
    /// A job worker started by `deploy worker`
    #[command(after_help = "Example:\n  skep zbchaos terminate worker --all")]
    Worker(AllArgs),
}

impl RestartCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Broker(args) => args.run(context, Stop::Restart).await,
            Self::Gateway(args) => gateways(context, Stop::Restart, args.all),
            Self::Worker(args) => workers(context, Stop::Restart, args.all).await,
        }
    }
}

impl TerminateCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Broker(args) => args.run(context, Stop::Terminate).await,
            Self::Gateway(args) => gateways(context, Stop::Terminate, args.all),
            Self::Worker(args) => workers(context, Stop::Terminate, args.all).await,
        }
    }
}

impl BrokerArgs {
    async fn run(self, context: &Context, how: Stop) -> Result<(), Failure> {
        if let Target::Kubernetes(release) = &context.target {
            let pods = if self.all {
                release.pods(NodeKind::Broker)?
            } else {
                vec![release.broker(self.broker.id(context).await?)?]
            };
            return replace_pods(context, release, how, &pods, how.word(self.all));
        }
        let names = if self.all {
            context.target.admin()?.state.names(NodeKind::Broker)
        } else {
            vec![self.broker.node(context).await?]
        };
        restart_nodes(context, how, &names, how.word(self.all))
    }
}

fn gateways(context: &Context, how: Stop, all: bool) -> Result<(), Failure> {
    // zbchaos reports a single gateway as restarted, also after `terminate`.
    let word = if all { how.word(all) } else { Stop::Restart.word(all) };
    if let Target::Kubernetes(release) = &context.target {
        let mut pods = release.gateway_pods()?;
        if !all {
            pods.truncate(1);
        }
        return replace_pods(context, release, how, &pods, word);
    }
    let (_, cluster) = context.target.admin()?.release();
    // Without standalone gateways, the brokers' embedded ones are meant.
    let mut names: Vec<_> = cluster.entrances().iter().map(|node| node.name.clone()).collect();
    if !all {
        names.truncate(1);
    }
    restart_nodes(context, how, &names, word)
}

/// Deletes the pods, and waits until their successors are running.
fn replace_pods(
    context: &Context,
    release: &Release,
    how: Stop,
    pods: &[Pod],
    word: &str,
) -> Result<(), Failure> {
    if pods.is_empty() {
        let message = format!("{release} has no such pod to {}", how.word(true));
        return Err(Failure::guided(4, message, "See `kubectl get pods`."));
    }
    release.replace(pods, how == Stop::Restart)?;
    pods.iter().try_for_each(|pod| context.info(&format!("{word} {}", pod.name)))
}

/// Restarts the brokers one at a time, so that the cluster stays available.
pub(super) async fn rolling_restart(context: &Context) -> Result<(), Failure> {
    let brokers = context.target.admin()?.state.names(NodeKind::Broker);
    for name in brokers {
        let mut admin = context.target.admin()?;
        admin.stop_nodes(std::slice::from_ref(&name), GRACE)?;
        admin.start_node(&name)?;
        drop(admin);
        readiness::wait(context, readiness::TIMEOUT).await?;
    }
    Ok(())
}

/// Stops the nodes and starts them again.
fn restart_nodes(
    context: &Context,
    how: Stop,
    names: &[String],
    word: &str,
) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let before: Vec<_> =
        names.iter().map(|name| admin.state.node(name).map(|n| n.process)).collect();
    let killed = admin.stop_nodes(names, how.grace())?;
    if how == Stop::Restart && !killed.is_empty() {
        context.debug(&format!(
            "Killed after the graceful shutdown timed out: {}",
            killed.join(", ")
        ))?;
    }
    for (name, before) in names.iter().zip(before) {
        admin.start_node(name)?;
        if admin.state.node(name)?.process == before? {
            return Err(Failure::Local(format!(
                "{name} was not restarted: it still has the same process"
            )));
        }
    }
    names.iter().try_for_each(|name| context.info(&format!("{word} {name}")))
}

async fn workers(context: &Context, how: Stop, all: bool) -> Result<(), Failure> {
    let names = job_worker::replace(context, how.grace(), all).await?;
    names.iter().try_for_each(|name| context.info(&format!("{} {name}", how.word(all))))
}
