//! `zbchaos disconnect view` and `connect view`: the view of a broker gets nothing from the log for a while, and the
//! broker goes on.

use std::time::Duration;

use clap::Args;
use skep_env::fault::{FaultKind, FaultSpec};
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use super::context::Context;
use super::faults::Faults;
use super::select::BrokerChoice;
use crate::cluster::faults::millis;

/// What the fault is called, so that it can be ended.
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
        Faults::of(context)?.add_at(&broker, &spec)?;
        context.say.line(&format!("Disconnect the view of {broker} from its log"))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos connect view")]
pub(super) struct ConnectView {}

impl ConnectView {
    pub(super) fn run(&self, context: &Context) -> Result<(), Failure> {
        let ended = Faults::of(context)?.clear(ID)?;
        if ended.is_empty() {
            return context.say.line("Every view was connected already.");
        }
        ended.iter().try_for_each(|fault| {
            context.say.line(&format!("Connected the view of {} again.", fault.node))
        })
    }
}
