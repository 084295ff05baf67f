//! `zbchaos verify distribution`, `duplicates`, `log-at-rest`: checks the distribution of deployments to the other
//! partitions.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use skep_rest_model::management::{Distributions, Replica};
use skep_terminal::failure::Failure;

use super::until_ok;
use crate::quiet::Quiet;
use crate::response::parse;
use crate::target::get_body;
use crate::zbchaos::capture;
use crate::zbchaos::context::Context;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos verify distribution --timeoutInSec 60")]
pub(crate) struct DistributionArgs {
    /// Timeout in seconds
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = 60)]
    timeout: u64,

    /// Expect pending distributions instead, as a fault should cause
    #[arg(long)]
    pending: bool,
}

impl DistributionArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let timeout = Duration::from_secs(self.timeout);
        if self.pending {
            until_ok("Expected pending distributions", timeout, async || {
                Ok(pending(context)?.is_none().then(|| "nothing is pending".to_owned()))
            })
            .await?;
            return context.info("Distributions are pending.");
        }
        until_ok("Expected no pending distributions", timeout, async || pending(context)).await?;
        context.info("Every partition has everything that was deployed.")
    }
}

/// The pending distributions.
pub(super) fn pending(context: &Context) -> Result<Option<String>, Failure> {
    let mut pending = Vec::new();
    // Only leaders report them.
    for address in context.target.brokers()? {
        let Some(text) = get_body(&address, "/actuator/distributions")? else {
            return Ok(Some(format!("{address} does not report its distributions")));
        };
        for one in parse::<Distributions>(&text)?.distributions {
            pending.push(format!(
                "{} from partition {} to {}",
                one.pending, one.partition_id, one.receiver
            ));
        }
    }
    pending.dedup();
    Ok((!pending.is_empty()).then(|| format!("pending: {}", pending.join(", "))))
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos verify duplicates --partitionId 3 --atLeast 1")]
pub(crate) struct DuplicatesArgs {
    /// Partition that received the duplicates
    #[arg(long = "partitionId", value_name = "N", default_value_t = 3)]
    partition: u32,

    /// Minimum number of duplicates
    #[arg(long = "atLeast", value_name = "N", default_value_t = 1)]
    at_least: u64,

    /// Timeout in seconds
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = 60)]
    timeout: u64,
}

impl DuplicatesArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let state = context.store()?.read();
        let before = state.captured.ok_or_else(|| {
            Failure::Usage(
                "duplicates are counted since `skep zbchaos capture`: run that first".to_owned(),
            )
        })?;
        let expected = state.deployments.saturating_sub(before.deployments_made);
        let mut duplicates = 0;
        let timeout = Duration::from_secs(self.timeout);
        let partition = self.partition;
        until_ok("Expected duplicate deployments", timeout, async || {
            let now = capture::deployments(context, capture::PROCESSED)?;
            let processed = since(&before.deployments, &now, partition);
            duplicates = processed.saturating_sub(expected);
            let known = capture::deployments(context, capture::REJECTED)?;
            let rejected = since(&before.rejected, &known, partition);
            let applied = processed.saturating_sub(rejected);
            if applied > expected {
                return Err(Failure::guided(
                    8,
                    format!("partition {partition} has applied {applied} deployments, but {expected} were made"),
                    "A duplicate deployment must be rejected.",
                ));
            }
            Ok((duplicates < self.at_least).then(|| {
                format!("partition {partition} has processed {processed} of {expected} deployments")
            }))
        })
        .await?;
        context.info(&format!("Partition {partition} received {duplicates} duplicate deployments."))
    }
}

/// Deployments that a partition's leaders have counted since the baseline. A restarted broker counts from zero.
fn since(before: &[(u32, u32, u64)], now: &[(u32, u32, u64)], partition: u32) -> u64 {
    let earlier = |broker: u32| {
        let found = before.iter().find(|(node, id, _)| (*node, *id) == (broker, partition));
        found.map_or(0, |(_, _, count)| *count)
    };
    let own = now.iter().filter(|(_, id, _)| *id == partition);
    own.map(|(broker, _, count)| count.checked_sub(earlier(*broker)).unwrap_or(*count)).sum()
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos verify log-at-rest --partitionId 3 --seconds 10")]
pub(crate) struct LogArgs {
    /// Partition id
    #[arg(long = "partitionId", value_name = "N", default_value_t = 3)]
    partition: u32,

    /// Observation period in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
}

impl LogArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let _quiet = Quiet::of_environment()?;
        let (mut before, mut after) = (BTreeMap::new(), positions(context, self.partition)?);
        // One retention rule may follow the last instance by seconds. A send that is repeated shows in both periods.
        for _ in 0..2 {
            tokio::time::sleep(Duration::from_secs(self.seconds)).await;
            before = std::mem::replace(&mut after, positions(context, self.partition)?);
            if before == after {
                break;
            }
        }
        if before.is_empty() || before != after {
            return Err(Failure::guided(
                8,
                format!(
                    "the log of partition {} went from {before:?} to {after:?} in {} s",
                    self.partition, self.seconds
                ),
                "The log of an idle partition must not grow.",
            ));
        }
        context.info(&format!("The log of partition {} is at rest.", self.partition))
    }
}

/// The last position of each replica of a partition, by its address.
fn positions(context: &Context, partition: u32) -> Result<BTreeMap<String, u64>, Failure> {
    let mut positions = BTreeMap::new();
    for address in context.target.brokers()? {
        let Some(text) = get_body(&address, "/actuator/partitions")? else { continue };
        let replicas: BTreeMap<String, Replica> = parse(&text)?;
        let replica = replicas.get(&partition.to_string());
        let position = replica.and_then(|it| u64::try_from(it.processed_position).ok());
        positions.extend(position.map(|position| (address.to_string(), position)));
    }
    Ok(positions)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deployments_are_counted_over_leaders_and_restarts() {
        let before = [(0, 3, 5), (2, 3, 20), (2, 1, 9)];
        // Broker 2 went on, broker 0 was restarted, broker 1 is new to it.
        let now = [(0, 3, 2), (1, 3, 1), (2, 3, 24), (2, 1, 90)];
        assert_eq!(since(&before, &now, 3), 2 + 1 + 4);
        assert_eq!(since(&before, &now, 2), 0);
    }
}
