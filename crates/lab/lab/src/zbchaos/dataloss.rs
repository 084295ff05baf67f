//! `zbchaos dataloss`: a broker loses its disk, or a region loses its brokers.

use std::time::Duration;

use clap::{ArgAction, Args, Subcommand};
use skep_terminal::failure::Failure;

use super::context::Context;
use super::region::{self, OutageArgs};
use super::rollback::NodeArgs;
use super::select::broker_name;
use super::verify::{readiness, until_ok};
use crate::cluster::health;
use crate::cluster::layout::NodeKind;

/// Timeout for a broker to recover its data, the same as in zbchaos.
const RECOVERY_MAX: Duration = Duration::from_secs(600);

#[derive(Debug, Subcommand)]
pub(super) enum DatalossCommand {
    /// Keep brokers down after `delete` until `recover`
    #[command(after_help = "Example:\n  skep zbchaos dataloss prepare")]
    Prepare,
    /// Kill a broker and delete its data
    Delete(DeleteArgs),
    /// Restart a broker and wait until it has caught up
    Recover(RecoverArgs),
    /// Delete the data of each broker in turn, as soon as the one before is ready
    #[command(after_help = "Example:\n  skep zbchaos dataloss replace")]
    Replace,
    /// Kill the brokers of a region; they keep their data and stay down
    Outage(OutageArgs),
    /// Start all brokers; force-removed ones are emptied and added again
    #[command(after_help = "Example:\n  skep zbchaos dataloss failback")]
    Failback,
    /// Restart a broker, and keep a copy of its data
    #[command(after_help = "Example:\n  skep zbchaos dataloss snapshot --nodeId 1")]
    Snapshot(NodeArgs),
    /// Kill all brokers, put that copy back, and start first the brokers that lack the later data
    #[command(after_help = "Example:\n  skep zbchaos dataloss rollback --nodeId 1")]
    Rollback(NodeArgs),
}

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
            Self::Prepare => {
                context.target.cluster()?;
                context.store()?.change_shared(|shared| shared.dataloss_prepared = true)?;
                context.info("Prepared: a broker whose data is deleted stays down.")
            }
            Self::Delete(args) => delete(context, args.node, args.stay_down),
            Self::Replace => replace(context).await,
            Self::Outage(args) => args.run(context).await,
            Self::Failback => region::failback(context).await,
            Self::Snapshot(args) => args.snapshot(context).await,
            Self::Rollback(args) => args.roll_back(context).await,
            Self::Recover(args) => {
                let name = broker_name(args.node);
                context.target.admin()?.start_node(&name)?;
                if args.await_readiness {
                    readiness::wait(context, RECOVERY_MAX).await?;
                }
                context.info(&format!("Recovered {name}"))
            }
        }
    }
}

fn delete(context: &Context, node: u32, stay_down: bool) -> Result<(), Failure> {
    let name = broker_name(node);
    let stays_down = stay_down || context.store()?.shared().dataloss_prepared;
    let mut admin = context.target.admin()?;
    let folder = admin.state.node(&name)?.data_dir.clone();
    admin.kill_node(&name)?;
    admin.delete_data(&name)?;
    let left = folder.and_then(|folder| std::fs::read_dir(folder).ok()?.next());
    if left.is_some() {
        return Err(Failure::Local(format!("there is still data of {name}")));
    }
    if !stays_down {
        // A supervisor would restart it.
        admin.start_node(&name)?;
    }
    context.info(&format!("Deleted the data of {name}"))
}

/// Waits only for `/ready` between brokers, like a Kubernetes rolling update.
async fn replace(context: &Context) -> Result<(), Failure> {
    readiness::wait(context, readiness::TIMEOUT).await?;
    let cluster = context.target.cluster()?;
    if context.topology().await?.replication_factor < 2 {
        let message = "the partitions have one replica, so their data would be lost".to_owned();
        return Err(Failure::guided(5, message, "Nothing was changed."));
    }
    for node in cluster.of_kind(NodeKind::Broker) {
        delete(context, node.id.into(), true)?;
        context.target.admin()?.start_node(&node.name)?;
        until_ok("Awaited readiness of the emptied broker", RECOVERY_MAX, async || {
            Ok(health::unready(node))
        })
        .await?;
        context.info(&format!("{} is ready", node.name))?;
    }
    Ok(())
}
