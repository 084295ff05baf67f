//! `zbchaos disconnect` and `connect`: cuts between leaders, brokers and gateways, and their end.
//!
//! A cut is there when the verb answers, and gone when `connect` answers; it also goes by itself after
//! its time. Between a node and itself there is nothing to cut: that is an error.

use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use serde_json::Value;
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use super::context::{Context, LOOK_PAUSE};
use super::faults::Faults;
use super::select::{BrokerChoice, Role, Wanted};
use super::verify;
use super::view::{ConnectView, DisconnectView};
use crate::cluster::faults::Backend;

/// How long leadership may take to move away.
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
    Brokers(ConnectBrokers),
    /// Reconnect all gateways and brokers
    Gateway(ConnectGateway),
    /// Reconnect every view to the log
    View(ConnectView),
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
        let first = Wanted::new(self.broker1_node, self.broker1_role, self.broker1_partition);
        let second = Wanted::new(self.broker2_node, self.broker2_role, self.broker2_partition);
        let (one, other) = different(context, first, second, self.separate).await?;
        cut(context, &one, &other, &self.cut)
    }
}

/// The two nodes, which have to be two.
pub(super) async fn different(
    context: &Context,
    first: Wanted,
    second: Wanted,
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
    context.say.verbose(&format!("{} leads both partitions: rebalancing first.", pair.0))?;
    context.target.ask("POST", "/actuator/rebalance", None)?;
    let began = Instant::now();
    loop {
        let pair = (first.node(context).await?, second.node(context).await?);
        if pair.0 != pair.1 {
            return Ok(pair);
        }
        if began.elapsed() > SEPARATE_MAX {
            return Err(Failure::guided(
                5,
                format!("{} is on both sides, even after rebalancing", pair.0),
                "Nothing was disconnected. Name other partitions, or nodes by --broker1NodeId and \
                 --broker2NodeId.",
            ));
        }
        tokio::time::sleep(LOOK_PAUSE).await;
    }
}

/// Cuts, and says what was cut.
fn cut(context: &Context, from: &str, to: &str, how: &CutArgs) -> Result<(), Failure> {
    let made = Faults::of(context)?.block(from, to, !how.one_direction, how.ttl)?;
    for fault in &made {
        let end = |side: &str| fault.details[side].as_str().unwrap_or("?").to_owned();
        context.say.line(&format!("Disconnect {} from {}", end("from"), end("to")))?;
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
        verify::readiness::wait(context, verify::readiness::PATIENCE).await?;
        let faults = Faults::of(context)?;
        let gateway = faults.gateway()?;
        let brokers =
            if self.all { faults.brokers()? } else { vec![self.broker.node(context).await?] };
        brokers.iter().try_for_each(|broker| cut(context, &gateway, broker, &self.cut))
    }
}

/// Whether the network of this cluster can be cut.
pub(super) fn check(context: &Context) -> Result<(), Failure> {
    let how = match Faults::of(context)?.backend()? {
        Backend::Network => "network namespaces",
        Backend::Node => "fault points of the nodes",
    };
    context.say.line(&format!("Network partitions are injected with {how}."))
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos connect brokers")]
pub(super) struct ConnectBrokers {}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos connect gateway")]
pub(super) struct ConnectGateway {}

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
            Self::Brokers(_) => {
                heal(context, true)?;
                Faults::of(context)?.brokers()?.iter().try_for_each(|name| {
                    context
                        .say
                        .line(&format!("Connected {name} again, removed unreachable routes."))
                })
            }
            Self::View(args) => args.run(context),
            Self::Gateway(_) => heal(context, false)?.iter().try_for_each(|(one, other)| {
                context.say.line(&format!(
                    "Connected {one} again with {other}, removed unreachable routes."
                ))
            }),
        }
    }
}

/// Heals the cuts between brokers, or those that have a gateway on a side; answers them.
fn heal(context: &Context, between_brokers: bool) -> Result<Vec<(String, String)>, Failure> {
    let ended = Faults::of(context)?.heal(between_brokers)?;
    for fault in &ended {
        context.say.verbose(&format!("Cleared: {}", fault.text))?;
    }
    let end = |details: &Value, side: &str| details[side].as_str().unwrap_or("?").to_owned();
    Ok(ended.iter().map(|one| (end(&one.details, "from"), end(&one.details, "to"))).collect())
}
