//! `zbchaos disconnect view` and `connect view`: cuts a broker's view off from the log while the broker keeps running.

use std::time::Duration;

use clap::Args;
use skep_env::fault::{FaultKind, FaultSpec};
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::select::BrokerChoice;
use crate::cluster::faults::{Which, millis};

/// The fault's id, for clearing it.
const ID: &str = "zbchaos-view";

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  skep zbchaos disconnect view --role LEADER --partitionId 1 --ttl 2m"
)]
pub(super) struct DisconnectView {
    #[command(flatten)]
    broker: BrokerChoice,

    /// Time after which the fault expires
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    ttl: Duration,
}

impl DisconnectView {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let broker = self.broker.node(context).await?;
        let spec = FaultSpec {
            id: Some(ID.to_owned()),
            ..FaultSpec::new(FaultKind::ViewOutage, millis(self.ttl))
        };
        context.faults()?.add(Some(&broker), &spec)?;
        context.info(&format!("Disconnect the view of {broker} from its log"))
    }
}

pub(super) fn connect(context: &Context) -> Result<(), Failure> {
    let ended = context.faults()?.clear(&Which::Id(ID.to_owned()))?;
    if ended.is_empty() {
        return context.info("Every view was connected already.");
    }
    ended
        .iter()
        .try_for_each(|fault| context.info(&format!("Connected the view of {} again.", fault.node)))
}
