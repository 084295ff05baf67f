//! `zbchaos lose`: drops or delays only one kind of message from one leader to another.
//!
//! Unlike a network partition, this can deliver a request and lose its acknowledgement.

use std::time::Duration;

use clap::Args;
use skep_env::fault::{FaultKind, FaultSpec, MessageKind};
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::network::different;
use super::select::{BrokerSelector, Role};
use crate::cluster::faults::{self, Which, named};

/// The fault's id, for clearing it.
const ID: &str = "zbchaos-lose";

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep zbchaos lose --message acknowledgement --fromPartitionId 3 --toPartitionId 1 --separate
  skep zbchaos lose --message acknowledgement --delay 20s --ttl 2m
  skep zbchaos lose --end")]
pub(super) struct LoseArgs {
    /// Message kind: request, acknowledgement, append, vote, snapshot, client, gossip or any
    #[arg(long, value_name = "KIND", default_value = "acknowledgement", value_parser = named::<MessageKind>)]
    message: MessageKind,

    /// Partition whose leader sends the messages
    #[arg(long = "fromPartitionId", value_name = "N", default_value_t = 3)]
    from: u32,

    /// Partition whose leader does not receive them
    #[arg(long = "toPartitionId", value_name = "N", default_value_t = 1)]
    to: u32,

    /// Rebalance leadership first if one broker leads both partitions
    #[arg(long)]
    separate: bool,

    /// Affect only this many messages
    #[arg(long, value_name = "N")]
    count: Option<u64>,

    /// Delay the messages instead of dropping them
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    delay: Option<Duration>,

    /// Time after which the fault expires
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    ttl: Duration,

    /// Clear the fault
    #[arg(long)]
    end: bool,
}

impl LoseArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let points = context.faults()?;
        if self.end {
            let ended = points.clear(&Which::Id(ID.to_owned()))?;
            if ended.is_empty() {
                return context.info("No message fault was armed.");
            }
            return ended.iter().try_for_each(|fault| {
                let hits = fault.hits.unwrap_or(0);
                context.info(&format!("Cleared: {} ({hits} messages)", fault.text))
            });
        }
        let from = BrokerSelector::Role(Role::Leader, self.from);
        let to = BrokerSelector::Role(Role::Leader, self.to);
        let (from, to) = different(context, from, to, self.separate).await?;
        let kind = if self.delay.is_some() { FaultKind::Delay } else { FaultKind::Drop };
        let spec = FaultSpec {
            id: Some(ID.to_owned()),
            from: Some(from),
            to: Some(to),
            message: Some(self.message),
            count: self.count,
            delay_ms: self.delay.map(faults::millis),
            ..FaultSpec::new(kind, faults::millis(self.ttl))
        };
        context.info(&points.add(None, &spec)?.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_the_names_of_faults() {
        assert_eq!(named::<MessageKind>("acknowledgement"), Ok(MessageKind::Acknowledgement));
        assert!(named::<MessageKind>("letters").is_err());
    }
}
