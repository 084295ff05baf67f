//! `zbchaos restart` and `terminate`: nodes and workers that end, with or without warning, and come
//! back at once, as something that watches over them would let them.

use std::time::Duration;

use clap::{Args, Subcommand};
use skep_terminal::failure::Failure;

use super::context::Context;
use super::job_worker;
use super::select::BrokerChoice;
use super::target::Target;
use super::verify::readiness;
use crate::cluster::layout::NodeKind;
use crate::kubernetes::{Pod, Release};

/// How long a node may take to finish what is under way.
const GRACE: Duration = Duration::from_secs(30);

/// With warning or without.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum How {
    Restart,
    Terminate,
}

impl How {
    fn grace(self) -> Duration {
        if self == Self::Restart { GRACE } else { Duration::ZERO }
    }

    /// What is said of one node.
    fn past(self) -> &'static str {
        if self == Self::Restart { "Restarted" } else { "Terminated" }
    }

    /// What is said of each of all nodes.
    fn verb(self) -> &'static str {
        if self == Self::Restart { "restart" } else { "terminate" }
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
            Self::Broker(args) => args.run(context, How::Restart).await,
            Self::Gateway(args) => gateways(context, How::Restart, args.all),
            Self::Worker(args) => workers(context, How::Restart, args.all).await,
        }
    }
}

impl TerminateCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Broker(args) => args.run(context, How::Terminate).await,
            Self::Gateway(args) => gateways(context, How::Terminate, args.all),
            Self::Worker(args) => workers(context, How::Terminate, args.all).await,
        }
    }
}

impl BrokerArgs {
    async fn run(self, context: &Context, how: How) -> Result<(), Failure> {
        if let Target::Kubernetes(release) = &context.target {
            let (pods, said) = if self.all {
                (release.pods(NodeKind::Broker)?, how.verb())
            } else {
                (vec![release.broker(self.broker.id(context).await?)?], how.past())
            };
            return replace_pods(context, release, how, &pods, said);
        }
        let names = if self.all {
            context.target.admin()?.names(NodeKind::Broker)
        } else {
            vec![self.broker.node(context).await?]
        };
        again(context, how, &names, self.all, how.past())
    }
}

fn gateways(context: &Context, how: How, all: bool) -> Result<(), Failure> {
    if let Target::Kubernetes(release) = &context.target {
        let mut pods = release.gateway_pods()?;
        if !all {
            pods.truncate(1);
        }
        let said = if all { how.verb() } else { How::Restart.past() };
        return replace_pods(context, release, how, &pods, said);
    }
    let admin = context.target.admin()?;
    let mut names = admin.names(NodeKind::Gateway);
    drop(admin);
    if names.is_empty() {
        // Without standalone gateways the brokers have their own.
        names = context.target.admin()?.names(NodeKind::Broker);
    }
    if !all {
        names.truncate(1);
    }
    // The original says so of one gateway in both cases.
    again(context, how, &names, all, How::Restart.past())
}

/// Deletes the pods, and waits until their successors are running.
fn replace_pods(
    context: &Context,
    release: &Release,
    how: How,
    pods: &[Pod],
    said: &str,
) -> Result<(), Failure> {
    if pods.is_empty() {
        let message = format!("{release} has no such pod to {}", how.verb());
        return Err(Failure::guided(4, message, "See `kubectl get pods`."));
    }
    release.replace(pods, how == How::Restart)?;
    pods.iter().try_for_each(|pod| context.say.line(&format!("{said} {}", pod.name)))
}

/// Restarts the brokers one after the other, so that the cluster serves meanwhile.
pub(super) async fn restart_one_by_one(context: &Context) -> Result<(), Failure> {
    let brokers = context.target.admin()?.names(NodeKind::Broker);
    for name in brokers {
        let mut admin = context.target.admin()?;
        admin.stop_nodes(std::slice::from_ref(&name), GRACE)?;
        admin.start_node(&name)?;
        drop(admin);
        readiness::wait(context, readiness::PATIENCE).await?;
    }
    Ok(())
}

/// Ends the nodes and starts them again.
fn again(
    context: &Context,
    how: How,
    names: &[String],
    all: bool,
    past: &str,
) -> Result<(), Failure> {
    let mut admin = context.target.admin()?;
    let before: Vec<_> =
        names.iter().map(|name| admin.state.node(name).map(|n| n.process)).collect();
    let killed = admin.stop_nodes(names, how.grace())?;
    if how == How::Restart && !killed.is_empty() {
        context.say.verbose(&format!(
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
    for name in names {
        let said = if all { how.verb() } else { past };
        context.say.line(&format!("{said} {name}"))?;
    }
    Ok(())
}

async fn workers(context: &Context, how: How, all: bool) -> Result<(), Failure> {
    let names = job_worker::replace(context, how.grace(), all).await?;
    for name in names {
        let said = if all { how.verb() } else { how.past() };
        context.say.line(&format!("{said} {name}"))?;
    }
    Ok(())
}
