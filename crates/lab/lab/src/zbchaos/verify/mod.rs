//! `zbchaos verify`: what has to be true of a cluster that is well.

mod acknowledged;
mod distribution;
mod exporting;
mod fenced;
mod history;
mod instances;
mod jobs;
mod kept;
pub(super) mod readiness;
mod replicas;
mod unchanged;

use std::time::{Duration, Instant};

use clap::Subcommand;
use skep_terminal::failure::Failure;

use super::context::{Context, LOOK_PAUSE};
use crate::kubernetes::is_denied;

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
    Acknowledged(acknowledged::AcknowledgedArgs),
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
    Search(history::SearchArgs),
    /// Every view has caught up with the log
    View(history::ViewArgs),
    /// The exporter of `exporting setup` has exported every instance acknowledged to
    /// `instance-count`
    Exporting(exporting::ExportingArgs),
    /// Every node finds every instance acknowledged to `instance-count`, and none that a restore discarded
    History(kept::HistoryArgs),
    /// Force-removed brokers exit when they are started with their old data
    Fenced(fenced::FencedArgs),
    /// No partition leader has changed since `capture`
    Unchanged(unchanged::UnchangedArgs),
}

impl VerifyCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Readiness(args) => args.run(context).await,
            Self::SteadyState(args) => args.run(context).await,
            Self::InstanceCreation(args) => args.run(context).await,
            Self::InstanceCount(args) => args.run(context).await,
            Self::JobCompletion(args) => args.run(context).await,
            Self::Acknowledged(args) => args.run(context).await,
            Self::Decision(args) => args.run(context).await,
            Self::Distribution(args) => args.run(context).await,
            Self::Duplicates(args) => args.run(context).await,
            Self::LogAtRest(args) => args.run(context).await,
            Self::Replicas(args) => args.run(context).await,
            Self::Incidents(args) => args.run(context).await,
            Self::Search(args) => args.run(context).await,
            Self::View(args) => args.run(context).await,
            Self::Exporting(args) => args.run(context).await,
            Self::History(args) => args.run(context).await,
            Self::Fenced(args) => args.run(context).await,
            Self::Unchanged(args) => args.run(context).await,
        }
    }
}

/// Looks until there is nothing wrong; an error says what was wrong last, and after how long.
pub(super) async fn until_right(
    what: &str,
    patience: Duration,
    mut wrong: impl AsyncFnMut() -> Result<Option<String>, Failure>,
) -> Result<(), Failure> {
    let began = Instant::now();
    loop {
        let last = match wrong().await {
            Ok(None) => return Ok(()),
            Ok(Some(wrong)) => wrong,
            // What cannot be asked now may answer in a moment; what is asked wrongly never will.
            Err(failure)
                if failure.exit_code() == 2 || failure.is_access_error() || is_denied(&failure) =>
            {
                return Err(failure);
            }
            Err(failure) => failure.text(),
        };
        if began.elapsed() > patience {
            return Err(Failure::guided(
                8,
                format!("{what}, but timed out after {patience:?}: {last}"),
                "See `skep zbchaos topology`, `skep chaos faults list` and the logs of the nodes.",
            ));
        }
        tokio::time::sleep(LOOK_PAUSE).await;
    }
}
