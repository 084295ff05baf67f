//! `zbchaos disconnect` and `connect`: creates and heals network partitions between leaders, brokers and gateways.
//!
//! Both commands return once they have taken effect. A partition also expires after its TTL. Disconnecting a node from
//! itself is an error.

use std::time::Duration;

use clap::{Args, Subcommand};
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use super::context::{Context, POLL_INTERVAL};
use super::select::{BrokerChoice, BrokerSelector, Role};
use super::verify;
use super::view::{self, DisconnectView};
use crate::cluster::faults::{Backend, ClusterFault};
use crate::retry::{Attempt, retry};

/// Timeout for moving leadership to another broker.
const SEPARATE_MAX: Duration = Duration::from_secs(60);

#[derive(Debug, Subcommand)]
pub(super) enum DisconnectCommand {
    /// Disconnect two brokers from each other
    Brokers(DisconnectBrokers),
    /// Disconnect a gateway from one broker or all
    Gateway(DisconnectGateway),
    /// Disconnect a broker's view, which serves lists and searches, from the log
    View(DisconnectView),
}

#[derive(Debug, Subcommand)]
pub(super) enum ConnectCommand {
    /// Reconnect all brokers
    #[command(after_help = "Example:\n  skep zbchaos connect brokers")]
    Brokers,
    /// Reconnect all gateways and brokers
    #[command(after_help = "Example:\n  skep zbchaos connect gateway")]
    Gateway,
    /// Reconnect every view to the log
    #[command(after_help = "Example:\n  skep zbchaos connect view")]
    View,
}

/// Options of a network partition.
#[derive(Debug, Args)]
struct CutArgs {
    /// Drop only the traffic from the first node to the second
    #[arg(long = "one-direction")]
    one_direction: bool,

    /// Time after which the network partition heals
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    ttl: Duration,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep zbchaos disconnect brokers --broker1PartitionId 1 --broker2PartitionId 3 --one-direction --separate
  skep zbchaos disconnect brokers --broker1NodeId 0 --broker2NodeId 2")]
pub(super) struct DisconnectBrokers {
    /// Role of the first broker in its partition
    #[arg(long = "broker1Role", value_enum, ignore_case = true, default_value_t = Role::Leader)]
    broker1_role: Role,

    /// Partition of the first broker
    #[arg(long = "broker1PartitionId", value_name = "N", default_value_t = 1)]
    broker1_partition: u32,

    /// Node id of the first broker
    #[arg(
        long = "broker1NodeId",
        value_name = "N",
        default_value_t = -1,
        allow_negative_numbers = true,
        conflicts_with = "broker1_partition"
    )]
    broker1_node: i64,

    /// Role of the second broker in its partition
    #[arg(long = "broker2Role", value_enum, ignore_case = true, default_value_t = Role::Leader)]
    broker2_role: Role,

    /// Partition of the second broker
    #[arg(long = "broker2PartitionId", value_name = "N", default_value_t = 2)]
    broker2_partition: u32,

    /// Node id of the second broker
    #[arg(
        long = "broker2NodeId",
        value_name = "N",
        default_value_t = -1,
        allow_negative_numbers = true,
        conflicts_with = "broker2_partition"
    )]
    broker2_node: i64,

    /// Rebalance leadership first if both selections are the same broker
    #[arg(long)]
    separate: bool,

    #[command(flatten)]
    cut: CutArgs,
}

impl DisconnectBrokers {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let first =
            BrokerSelector::new(self.broker1_node, self.broker1_role, self.broker1_partition);
        let second =
            BrokerSelector::new(self.broker2_node, self.broker2_role, self.broker2_partition);
        let (one, other) = different(context, first, second, self.separate).await?;
        cut(context, &one, &other, &self.cut)
    }
}

/// The two nodes, which must differ.
pub(super) async fn different(
    context: &Context,
    first: BrokerSelector,
    second: BrokerSelector,
    separate: bool,
) -> Result<(String, String), Failure> {
    let pair = (first.node(context).await?, second.node(context).await?);
    if pair.0 != pair.1 {
        return Ok(pair);
    }
    if !separate {
        return Err(Failure::guided(
            2,
            format!(
                "Expected to disconnect two DIFFERENT brokers {} and {}, but they are the same.",
                pair.0, pair.1
            ),
            "Nothing was disconnected. --separate rebalances leadership first, as does `skep \
             cluster rebalance`.",
        ));
    }
    context.debug(&format!("{} leads both partitions: rebalancing first.", pair.0))?;
    context.target.request("POST", "/actuator/rebalance", None)?;
    retry(SEPARATE_MAX, POLL_INTERVAL, async || {
        let pair = (first.node(context).await?, second.node(context).await?);
        if pair.0 != pair.1 {
            return Ok(Attempt::Done(pair));
        }
        Ok(Attempt::Retry(Failure::guided(
            5,
            format!("{} is on both sides, even after rebalancing", pair.0),
            "Nothing was disconnected. Name other partitions, or nodes by --broker1NodeId and \
             --broker2NodeId.",
        )))
    })
    .await
}

/// Blocks the traffic and prints what was blocked.
fn cut(context: &Context, from: &str, to: &str, how: &CutArgs) -> Result<(), Failure> {
    let (from, to) = ([from.to_owned()], [to.to_owned()]);
    for fault in context.faults()?.block(&from, &to, !how.one_direction, how.ttl)? {
        let [from, to] = fault.ends();
        context.info(&format!("Disconnect {from} from {to}"))?;
    }
    Ok(())
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep zbchaos disconnect gateway --all
  skep zbchaos disconnect gateway --role LEADER --partitionId 2 --one-direction")]
pub(super) struct DisconnectGateway {
    #[command(flatten)]
    broker: BrokerChoice,

    /// Disconnect from all brokers
    #[arg(long, conflicts_with_all = ["node", "partition"])]
    all: bool,

    #[command(flatten)]
    cut: CutArgs,
}

impl DisconnectGateway {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        verify::readiness::wait(context, verify::readiness::TIMEOUT).await?;
        let faults = context.faults()?;
        let gateway = faults.gateway()?;
        let brokers =
            if self.all { faults.brokers()? } else { vec![self.broker.node(context).await?] };
        brokers.iter().try_for_each(|broker| cut(context, &gateway, broker, &self.cut))
    }
}

/// Checks that this cluster supports network faults.
pub(super) fn check(context: &Context) -> Result<(), Failure> {
    let how = match context.faults()?.backend()? {
        Backend::Network => "network namespaces",
        Backend::Node => "fault points of the nodes",
    };
    context.info(&format!("Network partitions are injected with {how}."))
}

impl DisconnectCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Brokers(args) => args.run(context).await,
            Self::Gateway(args) => args.run(context).await,
            Self::View(args) => args.run(context).await,
        }
    }
}

impl ConnectCommand {
    pub(super) fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Brokers => {
                heal(context, true)?;
                context.faults()?.brokers()?.iter().try_for_each(|name| {
                    context.info(&format!("Connected {name} again, removed unreachable routes."))
                })
            }
            Self::View => view::connect(context),
            Self::Gateway => heal(context, false)?.iter().try_for_each(|fault| {
                let [one, other] = fault.ends();
                context.info(&format!(
                    "Connected {one} again with {other}, removed unreachable routes."
                ))
            }),
        }
    }
}

/// Heals and returns the blocks between brokers, or those that involve a gateway.
fn heal(context: &Context, between_brokers: bool) -> Result<Vec<ClusterFault>, Failure> {
    let ended = context.faults()?.heal(between_brokers)?;
    for fault in &ended {
        context.debug(&format!("Cleared: {}", fault.text))?;
    }
    Ok(ended)
}
