//! `zbchaos cluster`: shows and changes the topology of a running cluster.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use skep_rest_model::management::cluster::{Cluster, ClusterChange};
use skep_terminal::failure::Failure;

use super::context::Context;
use super::verify::readiness;
use crate::cluster::health::{self, Health};
use crate::cluster::layout::NodeKind;
use crate::cluster::state::ClusterState;
use crate::retry::{Attempt, retry};
use crate::target::Target;

/// Timeout for the remaining brokers to elect a leader; a successful election takes seconds at most.
const ELECTION_MAX: Duration = Duration::from_secs(10);

/// Timeout for a change, the same as in zbchaos.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);

/// Timeout for a scale-down, before the nodes are removed.
const SHRINK_MAX: Duration = Duration::from_secs(25 * 60);

/// Timeout for a new node to respond.
const ANSWER_MAX: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Grace period for stopping a drained node.
const GRACE: Duration = Duration::from_secs(10);

#[derive(Debug, Subcommand)]
pub(super) enum ClusterCommand {
    /// Print the cluster topology as JSON
    #[command(after_help = "Example:\n  skep zbchaos cluster status")]
    Status,
    /// Wait for a cluster change to complete
    Wait(WaitArgs),
    /// Scale brokers, partitions and the replication factor; starts and stops nodes as needed
    Scale(ScaleArgs),
    /// Force-remove the brokers of all lost regions
    #[command(name = "forceFailover")]
    ForceFailover(FailoverArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos cluster wait --changeId 3")]
pub(super) struct WaitArgs {
    /// Change id; 0 is the change in progress, or the last one
    #[arg(long = "changeId", value_name = "ID", default_value_t = 0)]
    change: u64,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep zbchaos cluster scale --brokers 5\n  skep zbchaos cluster scale --partitionCount 4 --brokers 5"
)]
pub(super) struct ScaleArgs {
    /// Number of brokers; 0 keeps the current number
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(super) brokers: u32,

    /// Replication factor
    #[arg(long = "replicationFactor", value_name = "N", default_value_t = -1, allow_negative_numbers = true)]
    replication_factor: i64,

    /// Partition count
    #[arg(long = "partitionCount", value_name = "N", default_value_t = -1, allow_negative_numbers = true)]
    partitions: i64,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  skep zbchaos cluster forceFailover --brokers 4 --regions 2 --regionId 0"
)]
pub(super) struct FailoverArgs {
    /// Number of brokers before the failover
    #[arg(long, value_name = "N")]
    brokers: u32,

    /// Number of regions before the failover
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    regions: u32,

    /// Id of the surviving region
    #[arg(long = "regionId", value_name = "N")]
    region: u32,
}

impl ClusterCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Status => {
                let status = context.target.request("GET", "/actuator/cluster", None)?;
                context.info(&format!("{status:#}"))
            }
            Self::Wait(args) => wait(context, args.change, WAIT_MAX).await,
            Self::Scale(args) => args.run(context).await,
            Self::ForceFailover(args) => args.run(context).await,
        }
    }
}

/// The progress of a cluster change.
#[derive(Debug, PartialEq, Eq)]
enum Progress {
    Done(String),
    Failed(String),
    Pending(String),
    Unknown,
}

/// A change's progress in a response of `GET /actuator/cluster`; id 0 matches any change.
fn progress(status: &Cluster, id: u64) -> Progress {
    let (last, pending) = (status.last_change.as_ref(), status.pending_change.as_ref());
    let Some(id) = Some(id).filter(|id| *id > 0).or(pending.or(last).map(|it| it.id)) else {
        return Progress::Done("There is no change.".to_owned());
    };
    if let Some(pending) = pending.filter(|it| it.id == id) {
        let (status, done) = (&pending.status, pending.completed.len());
        let all = done + pending.remaining().len();
        return Progress::Pending(format!(
            "Change {id} is {status} with {done}/{all} operations complete"
        ));
    }
    match last {
        Some(last) if last.id == id => match last.status.as_str() {
            "COMPLETED" => Progress::Done(format!("Change {id} completed successfully")),
            other => Progress::Failed(format!("Change {id} is {other}")),
        },
        Some(last) if last.id > id => Progress::Done(format!("Change {id} is OUTDATED")),
        _ => Progress::Unknown,
    }
}

pub(super) async fn wait(context: &Context, id: u64, timeout: Duration) -> Result<(), Failure> {
    let mut progress_text = String::new();
    retry(timeout, POLL_INTERVAL, async || {
        match context.target.status().map(|status| progress(&status, id)) {
            Ok(Progress::Done(text)) => return context.info(&text).map(Attempt::Done),
            Ok(Progress::Failed(text)) => {
                return Err(Failure::guided(5, text, "See `skep cluster changes`."));
            }
            Ok(Progress::Pending(text)) if text != progress_text => {
                context.info(&text)?;
                progress_text = text;
            }
            Ok(_) => {}
            Err(failure) => return Ok(Attempt::Retry(failure)),
        }
        let message = format!("change {id} is not done after {timeout:?}: {progress_text}");
        let advice = "It is still running. See `skep cluster changes`.";
        Ok(Attempt::Retry(Failure::guided(7, message, advice)))
    })
    .await
}

impl ScaleArgs {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let given = |number: i64| u32::try_from(number).ok();
        let (partitions, factor) = (given(self.partitions), given(self.replication_factor));
        if self.brokers == 0 && partitions.is_none() && factor.is_none() {
            return Err(Failure::Usage(
                "name at least one of --brokers, --replicationFactor, --partitionCount".to_owned(),
            ));
        }
        let status = context.target.status()?;
        if status.pending_change.is_some() {
            return Err(Failure::guided(
                5,
                "cluster is already scaling".to_owned(),
                "Wait with `skep zbchaos cluster wait`.",
            ));
        }
        let now = status.brokers.len();
        let wanted = self.brokers as usize;
        if wanted > now {
            add_brokers(context, wanted).await?;
        }
        let change =
            ClusterChange::scale(Some(self.brokers).filter(|it| *it > 0), partitions, factor);
        let planned = context.target.change(&change, false)?;
        let (id, steps) = (planned.change_id, planned.planned_changes.len());
        context.info(&format!("Change {id} was requested: {steps} operations"))?;
        if wanted > 0 && wanted < now {
            wait(context, id, SHRINK_MAX).await?;
            remove_brokers(context, wanted)?;
        }
        Ok(())
    }
}

/// Starts nodes until there are this many brokers, and waits until they respond.
async fn add_brokers(context: &Context, wanted: usize) -> Result<(), Failure> {
    let Target::Local(_) = context.target else { return Ok(()) };
    let mut admin = context.target.admin()?;
    let mut names = Vec::new();
    while admin.state.of_kind(NodeKind::Broker).count() < wanted {
        names.push(admin.add_node(NodeKind::Broker)?);
    }
    let (_, cluster) = admin.release();
    await_responses(context, &cluster, &names).await
}

/// Waits until these nodes respond, ready or not.
pub(super) async fn await_responses(
    context: &Context,
    cluster: &ClusterState,
    names: &[String],
) -> Result<(), Failure> {
    let began = Instant::now();
    for name in names {
        while health::health(cluster.node(name)?) == Health::Silent {
            if began.elapsed() > ANSWER_MAX {
                return Err(Failure::Unreachable(format!("{name} does not respond")));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        context.debug(&format!("Started {name}"))?;
    }
    Ok(())
}

/// Stops the nodes that are no longer members.
fn remove_brokers(context: &Context, wanted: usize) -> Result<(), Failure> {
    let Target::Local(_) = context.target else { return Ok(()) };
    let mut admin = context.target.admin()?;
    for name in surplus(&admin.state, wanted) {
        admin.remove_node(&name, GRACE)?;
        context.debug(&format!("Ended {name}"))?;
    }
    Ok(())
}

/// The most recently added brokers beyond the requested number.
fn surplus(cluster: &ClusterState, wanted: usize) -> Vec<String> {
    let brokers = cluster.of_kind(NodeKind::Broker).skip(wanted);
    brokers.filter(|node| node.joins).map(|node| node.name.clone()).collect()
}

/// Forces a change and returns its id. The remaining brokers may still be electing.
async fn force(context: &Context, change: &ClusterChange) -> Result<u64, Failure> {
    retry(ELECTION_MAX, POLL_INTERVAL, async || match context.target.change(change, true) {
        Err(it) if it.is_about("HTTP 501") || it.is_about("HTTP 503") => Ok(Attempt::Retry(it)),
        planned => Ok(Attempt::Done(planned?.change_id)),
    })
    .await
}

impl FailoverArgs {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let id = force(context, &self.change(&context.target.status()?)?).await?;
        wait(context, id, readiness::TIMEOUT).await
    }

    /// The change that keeps only the region's brokers, and caps the replication factor at their number.
    fn change(&self, status: &Cluster) -> Result<ClusterChange, Failure> {
        if self.region >= self.regions {
            return Err(Failure::Usage(format!(
                "there is no region {} of {}: they are counted from 0",
                self.region, self.regions
            )));
        }
        let known = status.brokers.len();
        if known != self.brokers as usize {
            return Err(Failure::guided(
                5,
                format!("the cluster has {known} brokers, not {}", self.brokers),
                "Nothing was changed.",
            ));
        }
        let (left, lost): (BTreeSet<u32>, _) =
            status.broker_ids().partition(|id| id % self.regions == self.region);
        let factor = u32::try_from(left.len()).ok().filter(|it| *it < status.replication_factor);
        Ok(ClusterChange::scale(None, None, factor).removing(lost))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::response::typed;

    fn progress(status: &Value, id: u64) -> Progress {
        super::progress(&typed(status).unwrap(), id)
    }

    #[test]
    fn a_change_is_pending_complete_outdated_or_unknown() {
        let status = json!({
            "lastChange": {"id": 3, "status": "COMPLETED"},
            "pendingChange": {"id": 4, "status": "IN_PROGRESS", "completed": [{}], "pending": [{}, {}]},
        });
        let text = "Change 4 is IN_PROGRESS with 1/3 operations complete".to_owned();
        assert_eq!(progress(&status, 4), Progress::Pending(text.clone()));
        assert_eq!(progress(&status, 0), Progress::Pending(text));
        assert_eq!(progress(&status, 3), Progress::Done("Change 3 completed successfully".into()));
        assert_eq!(progress(&status, 2), Progress::Done("Change 2 is OUTDATED".into()));
        assert_eq!(progress(&status, 9), Progress::Unknown);
        assert!(matches!(progress(&json!({}), 0), Progress::Done(_)));
        let failed = json!({"lastChange": {"id": 3, "status": "FAILED"}});
        assert!(matches!(progress(&failed, 3), Progress::Failed(_)));
    }

    #[test]
    fn a_failover_leaves_one_region_and_no_more_replicas_than_brokers() {
        let status = |brokers: u64| {
            let brokers: Vec<Value> = (0..brokers).map(|id| json!({ "id": id })).collect();
            typed::<Cluster>(&json!({"brokers": brokers, "replicationFactor": 3})).unwrap()
        };
        let args = |brokers, regions, region| FailoverArgs { brokers, regions, region };
        assert_eq!(
            json!(args(3, 2, 0).change(&status(3)).unwrap()),
            json!({"brokers": {"remove": [1]}, "partitions": {"replicationFactor": 2}})
        );
        assert_eq!(
            json!(args(6, 2, 1).change(&status(6)).unwrap()),
            json!({"brokers": {"remove": [0, 2, 4]}})
        );
        assert_eq!(args(3, 2, 2).change(&status(3)).unwrap_err().exit_code(), 2);
        assert_eq!(args(4, 2, 0).change(&status(3)).unwrap_err().exit_code(), 5);
    }
}
