//! `zbchaos verify`: checks of a healthy cluster.

mod acknowledged;
mod distribution;
mod exporting;
mod fenced;
mod history;
mod instances;
mod jobs;
pub(super) mod readiness;
mod replicas;
mod search;
mod unchanged;

use std::time::Duration;

use clap::{Args, Subcommand};
use skep_terminal::failure::Failure;

use super::context::{Context, POLL_INTERVAL};
use crate::kubernetes::is_denied;
use crate::retry::{Attempt, retry};

#[derive(Debug, Subcommand)]
pub(super) enum VerifyCommand {
    /// Every node is ready, and every partition has a leader and all its replicas, up to date
    Readiness(readiness::ReadinessArgs),
    /// A process can be deployed and started on a partition
    SteadyState(instances::SteadyStateArgs),
    /// An instance can be started on a partition, and ends as expected
    InstanceCreation(instances::InstanceArgs),
    /// A given number of instances can be started
    InstanceCount(instances::CountArgs),
    /// A given number of jobs can be completed
    JobCompletion(jobs::JobsArgs),
    /// Every instance acknowledged to `instance-count` exists and completes
    #[command(after_help = "Example:\n  skep zbchaos verify acknowledged --timeoutInSec 120")]
    Acknowledged(TimeoutArgs),
    /// A decision has the expected version and output on a partition
    Decision(instances::DecisionArgs),
    /// Every deployment has been distributed to every partition
    Distribution(distribution::DistributionArgs),
    /// A partition received duplicate deployments and rejected them
    Duplicates(distribution::DuplicatesArgs),
    /// The log of an idle partition does not grow
    LogAtRest(distribution::LogArgs),
    /// The replicas of each partition are equal, byte for byte
    Replicas(replicas::ReplicasArgs),
    /// There are no new incidents
    Incidents(replicas::IncidentsArgs),
    /// A new instance is found through every gateway (read-your-writes)
    Search(search::SearchArgs),
    /// Every view has caught up with the log
    #[command(after_help = "Example:\n  skep zbchaos verify view --timeoutInSec 60")]
    View(TimeoutArgs),
    /// The exporter of `exporting setup` has exported every instance acknowledged to
    /// `instance-count`
    #[command(after_help = "Example:\n  skep zbchaos verify exporting --timeoutInSec 120")]
    Exporting(TimeoutArgs),
    /// Every node finds every instance acknowledged to `instance-count`, and none that a restore discarded
    #[command(after_help = "Example:\n  skep zbchaos verify history")]
    History(TimeoutArgs),
    /// Force-removed brokers exit when they are started with their old data
    #[command(after_help = "Example:\n  skep zbchaos verify fenced")]
    Fenced(TimeoutArgs),
    /// No partition leader has changed since `capture`
    #[command(after_help = "Example:\n  skep zbchaos verify unchanged")]
    Unchanged,
}

#[derive(Debug, Args)]
pub(super) struct TimeoutArgs {
    /// Timeout in seconds
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = 60)]
    timeout: u64,
}

impl TimeoutArgs {
    fn duration(&self) -> Duration {
        Duration::from_secs(self.timeout)
    }
}

impl VerifyCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Readiness(args) => args.run(context).await,
            Self::SteadyState(args) => args.run(context).await,
            Self::InstanceCreation(args) => args.run(context).await,
            Self::InstanceCount(args) => args.run(context).await,
            Self::JobCompletion(args) => args.run(context).await,
            Self::Acknowledged(args) => acknowledged::run(context, args.duration()).await,
            Self::Decision(args) => args.run(context).await,
            Self::Distribution(args) => args.run(context).await,
            Self::Duplicates(args) => args.run(context).await,
            Self::LogAtRest(args) => args.run(context).await,
            Self::Replicas(args) => args.run(context).await,
            Self::Incidents(args) => args.run(context).await,
            Self::Search(args) => args.run(context).await,
            Self::View(args) => search::view(context, args.duration()).await,
            Self::Exporting(args) => exporting::run(context, args.duration()).await,
            Self::History(args) => history::run(context, args.duration()).await,
            Self::Fenced(args) => fenced::run(context, args.duration()).await,
            Self::Unchanged => unchanged::run(context).await,
        }
    }
}

/// Polls until the check passes. The error has the last problem and the time waited.
pub(super) async fn until_ok(
    what: &str,
    timeout: Duration,
    mut wrong: impl AsyncFnMut() -> Result<Option<String>, Failure>,
) -> Result<(), Failure> {
    retry(timeout, POLL_INTERVAL, async || {
        let last = match wrong().await {
            Ok(None) => return Ok(Attempt::Done(())),
            Ok(Some(wrong)) => wrong,
            // An unavailable node may respond later; an invalid request never succeeds.
            Err(failure)
                if failure.exit_code() == 2 || failure.is_access_error() || is_denied(&failure) =>
            {
                return Err(failure);
            }
            Err(failure) => failure.text(),
        };
        Ok(Attempt::Retry(Failure::guided(
            8,
            format!("{what}, but timed out after {timeout:?}: {last}"),
            "See `skep zbchaos topology`, `skep chaos faults list` and the logs of the nodes.",
        )))
    })
    .await
}
