//! `zbchaos dataloss`: a broker loses its disk, or a region its brokers.

use std::time::Duration;

use clap::{ArgAction, Args, Subcommand};
use skep_terminal::failure::Failure;

use super::context::Context;
use super::region::{FailbackArgs, OutageArgs};
use super::rollback::{RollbackArgs, SnapshotArgs};
use super::select::broker_name;
use super::verify::{readiness, until_right};
use crate::cluster::health::{Health, health};
use crate::cluster::layout::NodeKind;

/// How long a broker may take until it has everything again, as in the original.
const RECOVERY_MAX: Duration = Duration::from_secs(600);

#[derive(Debug, Subcommand)]
pub(super) enum DatalossCommand {
    /// Keep brokers down after `delete` until `recover`
    Prepare(PrepareArgs),
    /// Kill a broker and delete its data
    Delete(DeleteArgs),
    /// Restart a broker and wait until it has caught up
    Recover(RecoverArgs),
    /// Delete the data of each broker in turn, as soon as the one before is ready
    Replace(ReplaceArgs),
    /// Kill the brokers of a region; they keep their data and stay down
    Outage(OutageArgs),
    /// Start all brokers; force-removed ones are emptied and added again
    Failback(FailbackArgs),
    /// Restart a broker, and keep a copy of its data
    Snapshot(SnapshotArgs),
    /// Kill all brokers, put that copy back, and start first the brokers that lack the later data
    Rollback(RollbackArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos dataloss replace")]
pub(super) struct ReplaceArgs {}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos dataloss prepare")]
pub(super) struct PrepareArgs {}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos dataloss delete --nodeId 1")]
pub(super) struct DeleteArgs {
    /// Node id of the broker
    #[arg(long = "nodeId", value_name = "N", default_value_t = 1)]
    node: u32,

    /// Keep the broker down until `recover`, even without `prepare`
    #[arg(long = "stayDown")]
    stay_down: bool,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos dataloss recover --nodeId 1")]
pub(super) struct RecoverArgs {
    /// Node id of the broker
    #[arg(long = "nodeId", value_name = "N", default_value_t = 1)]
    node: u32,

    /// Wait until the cluster is ready again
    #[arg(
        long = "awaitReadiness",
        default_value_t = true,
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        action = ArgAction::Set
    )]
    await_readiness: bool,
}

impl DatalossCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Prepare(_) => {
                context.target.cluster()?;
                context.memory()?.share(|shared| shared.dataloss_prepared = true)?;
                context.say.line("Prepared: a broker whose data is deleted stays down.")
            }
            Self::Delete(args) => delete(context, args.node, args.stay_down),
            Self::Replace(_) => replace(context).await,
            Self::Outage(args) => args.run(context).await,
            Self::Failback(args) => args.run(context).await,
            Self::Snapshot(args) => args.run(context).await,
            Self::Rollback(args) => args.run(context).await,
            Self::Recover(args) => {
                let name = broker_name(args.node);
                context.target.admin()?.start_node(&name)?;
                if args.await_readiness {
                    readiness::wait(context, RECOVERY_MAX).await?;
                }
                context.say.line(&format!("Recovered {name}"))
            }
        }
    }
}

fn delete(context: &Context, node: u32, stay_down: bool) -> Result<(), Failure> {
    let name = broker_name(node);
    let stays_down = stay_down || context.memory()?.shared().dataloss_prepared;
    let mut admin = context.target.admin()?;
    let folder = admin.state.node(&name)?.data_dir.clone();
    admin.kill_node(&name)?;
    admin.delete_data(&name)?;
    let left = folder.and_then(|folder| std::fs::read_dir(folder).ok()?.next());
    if left.is_some() {
        return Err(Failure::Local(format!("there is still data of {name}")));
    }
    if !stays_down {
        // What watches over it would start it again.
        admin.start_node(&name)?;
    }
    context.say.line(&format!("Deleted the data of {name}"))
}

/// Between two brokers it waits for `/ready` and nothing else, as a rolling update of Kubernetes does.
async fn replace(context: &Context) -> Result<(), Failure> {
    readiness::wait(context, readiness::PATIENCE).await?;
    let cluster = context.target.cluster()?;
    if context.topology().await?.replication_factor < 2 {
        let message = "the partitions have one replica, so their data would be lost".to_owned();
        return Err(Failure::guided(5, message, "Nothing was changed."));
    }
    for node in cluster.of_kind(NodeKind::Broker) {
        delete(context, node.id.into(), true)?;
        context.target.admin()?.start_node(&node.name)?;
        until_right("Awaited readiness of the emptied broker", RECOVERY_MAX, async || {
            let health = health(node);
            Ok((health != Health::Ready).then(|| format!("{} is {}", node.name, health.text())))
        })
        .await?;
        context.say.line(&format!("{} is ready", node.name))?;
    }
    Ok(())
}
