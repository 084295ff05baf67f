//! `skep cluster scale`, `rebalance` and `changes`: reconfigure a running cluster through its management API.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use skep_rest_model::management::cluster::{
    AbandonedData, ChangeStatus, Cluster, ClusterChange, LeaderTransfer, Operation, PlannedChange,
    Rebalance,
};
use skep_terminal::http::{ApiClient, usual_advice};
use skep_terminal::server::Server;

use crate::connection::{FolderArgs, GlobalConnection};
use crate::duration;
use crate::failure::Failure;
use crate::output::{Format, note, print_line};

/// Request timeout: a node may forward the request to the coordinator, which may wait for a decision.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Poll interval of a change, which takes seconds.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
struct TargetArgs {
    /// Management address of any node [default: that of the node at --address, else a node of the local cluster in --dir]
    #[arg(long, env = "SKEP_MANAGEMENT", value_name = "ADDRESS")]
    management: Option<String>,

    #[command(flatten)]
    folder: FolderArgs,

    #[command(flatten)]
    connection: GlobalConnection,
}

impl TargetArgs {
    fn client(&self) -> Result<ApiClient, Failure> {
        let nodes = if self.management.is_some() || self.connection.address_flag().is_some() {
            self.connection.management_or_gateway(self.management.as_deref())?
        } else {
            local_nodes(&self.folder.dir)?
        };
        Ok(ApiClient::management(nodes, TIMEOUT, advice))
    }
}

#[cfg(all(feature = "lab", target_os = "linux"))]
fn local_nodes(folder: &Path) -> Result<Vec<Server>, Failure> {
    use skep_lab::cluster::admin::{existing, full_path, management_ports};
    Ok(management_ports(&existing(&full_path(folder)?)?))
}

#[cfg(not(all(feature = "lab", target_os = "linux")))]
fn local_nodes(folder: &Path) -> Result<Vec<Server>, Failure> {
    let message =
        format!("this build cannot use a local cluster, such as one in {}", folder.display());
    Err(Failure::guided(4, message, "Name a node of the cluster with --management or --address."))
}

fn advice(status: u16) -> &'static str {
    if status == 409 { "See `skep cluster changes`." } else { usual_advice(status) }
}

/// An unexpected response has exit code 3 here, on which the chart's scaling Job fails without a retry.
fn typed<T: DeserializeOwned>(json: &Value) -> Result<T, Failure> {
    skep_rest_model::read(json)
        .map_err(|error| Failure::Answer(format!("unexpected response: {error}")))
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep cluster scale --brokers 4 --dry-run\n  skep cluster scale --partitions 6\n  skep cluster scale --brokers 5 --replication-factor 3 --management 10.0.0.1:9600"
)]
pub(crate) struct ScaleArgs {
    #[command(flatten)]
    target: TargetArgs,

    /// Number of brokers; start new ones with --join first
    #[arg(long, value_name = "N", required_unless_present_any = ["partitions", "replication_factor", "remove_from"])]
    brokers: Option<u32>,

    /// Remove the brokers with this ID or a higher one, as before a StatefulSet shrinks; without any, change nothing
    #[arg(long, value_name = "ID", conflicts_with_all = ["brokers", "partitions"])]
    remove_from: Option<u64>,

    /// Number of partitions; it can only increase
    #[arg(long, value_name = "N")]
    partitions: Option<u32>,

    /// Number of replicas of each partition
    #[arg(long, value_name = "N")]
    replication_factor: Option<u32>,

    /// Print the planned operations without applying them
    #[arg(long)]
    dry_run: bool,

    /// Remove replicas even if they may have the only copy of history or unexported records; also forces the same change if it is pending
    #[arg(long)]
    force: bool,

    /// Return as soon as the change is accepted
    #[arg(long)]
    no_wait: bool,

    /// How long to wait for completion; the change continues after the timeout
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    timeout: Duration,
}

impl ScaleArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut change =
            ClusterChange::scale(self.brokers, self.partitions, self.replication_factor);
        if let Some(first) = self.remove_from {
            let cluster = self.target.client()?.get("/actuator/cluster")?;
            let surplus = brokers_from(&typed(&cluster)?, first, self.force)?;
            if surplus.is_empty() {
                let sentence = format!("Nothing to do: no broker has the ID {first} or higher.");
                return format.done(&sentence, &cluster);
            }
            change = change.removing(surplus);
        }
        let response = self.target.client()?.send("PATCH", &self.path(), Some(&json!(change)))?;
        let planned: PlannedChange = typed(&response)?;
        if let Some(warning) = &planned.warning {
            note!("{warning}");
        }
        if self.dry_run || self.no_wait {
            return if format == Format::Json {
                format.record(&response)
            } else {
                print_plan(&planned)
            };
        }
        let (id, steps) = (planned.change_id, planned.planned_changes.len());
        let ended = wait_for(&self.target, id, self.timeout)?;
        let ChangeStatus { status, given_up, .. } = typed(&ended)?;
        for data in &given_up {
            note!("{}", abandoned(data));
        }
        let status = status.to_lowercase();
        let sentence = format!("Change {id} is {status}: {steps} operations.");
        // The caller may stop brokers next, so only a completed change is a success.
        if status == "cancelled" || (status == "outdated" && self.remove_from.is_some()) {
            let cause = format!("change {id} is {status}, and may be incomplete");
            let remedy = "Stop no broker yet. See `skep cluster changes`, and scale again.";
            return Err(Failure::guided(5, cause, remedy));
        }
        format.done(&sentence, &ended)
    }

    fn path(&self) -> String {
        let force = if self.force { "&force=true" } else { "" };
        format!("/actuator/cluster?dryRun={}{force}", self.dry_run)
    }
}

/// The members with this ID or a higher one. A pending change may still add some, so it is a conflict,
/// unless it removes some of them and is to be forced: the coordinator then checks that it is the same change.
fn brokers_from(cluster: &Cluster, first: u64, force: bool) -> Result<BTreeSet<u32>, Failure> {
    let is_surplus = |id: u32| u64::from(id) >= first;
    let removes =
        |it: &Operation| it.operation == "BROKER_REMOVE" && it.broker_id.is_some_and(is_surplus);
    if let Some(change @ ChangeStatus { id, .. }) = &cluster.pending_change
        && !(force && change.remaining().iter().any(removes))
    {
        let remedy = "Wait for it, or cancel it with `skep cluster changes --cancel`.";
        return Err(Failure::guided(5, format!("cluster change {id} is in progress"), remedy));
    }
    if cluster.brokers.is_empty() {
        return Err(Failure::guided(7, "the node knows no broker yet".to_owned(), advice(503)));
    }
    Ok(cluster.broker_ids().filter(|id| is_surplus(*id)).collect())
}

/// Polls a change until it ends, and reports its progress.
fn wait_for(target: &TargetArgs, id: u64, timeout: Duration) -> Result<Value, Failure> {
    let began = Instant::now();
    let mut last = String::new();
    loop {
        // Errors are retried: the node may be restarting.
        let change =
            target.client().and_then(|it| it.get(&format!("/actuator/cluster/changes/{id}")));
        if let Ok(change) = &change {
            let status: ChangeStatus = typed(change)?;
            if status.pending.is_none() {
                return Ok(change.clone());
            }
            let text = progress(&status);
            if text != last {
                note!("{text}");
                last = text;
            }
        }
        if began.elapsed() > timeout {
            change?;
            return Err(Failure::guided(
                7,
                format!("change {id} is not complete after {} s: {last}", timeout.as_secs()),
                "The change continues. See `skep cluster changes`, or cancel it with `skep cluster changes --cancel`.",
            ));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn abandoned(data: &AbandonedData) -> String {
    let AbandonedData { change_id: id, broker_id: broker, partition_id: partition, reason } = data;
    format!("Change {id} gave up partition {partition} on broker {broker}, although: {reason}")
}

fn progress(change: &ChangeStatus) -> String {
    let (completed, pending) = (change.completed.len(), change.remaining());
    let next = pending.first().map(operation).unwrap_or_default();
    let waiting = change.waiting_for.as_ref().map(|it| format!(" ({it})")).unwrap_or_default();
    format!("{completed} of {} done, next {next}{waiting}", completed + pending.len())
}

/// An operation as one line.
fn operation(step: &Operation) -> String {
    let mut text = step.operation.clone();
    for (word, number) in [
        ("broker", step.broker_id),
        ("partition", step.partition_id),
        ("priority", step.priority),
        ("partitions", step.desired_partition_count),
        ("replicas", step.replication_factor),
    ] {
        text.extend(number.map(|number| format!(" {word} {number}")));
    }
    text
}

fn print_operations(steps: &[Operation]) -> Result<(), Failure> {
    steps.iter().try_for_each(|step| print_line(&format!("  {}", operation(step))))
}

fn print_plan(planned: &PlannedChange) -> Result<(), Failure> {
    if planned.planned_changes.is_empty() {
        return print_line("Nothing to do: the cluster already has this configuration.");
    }
    print_line(&format!("Change {}:", planned.change_id))?;
    print_operations(&planned.planned_changes)
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  skep cluster rebalance")]
pub(crate) struct RebalanceArgs {
    #[command(flatten)]
    target: TargetArgs,
}

impl RebalanceArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let response = self.target.client()?.send("POST", "/actuator/rebalance", None)?;
        if format == Format::Json {
            return format.record(&response);
        }
        let Rebalance { partitions } = typed(&response)?;
        for LeaderTransfer { partition_id, from, to, error } in partitions {
            let outcome = match error {
                Some(error) => error,
                None if from == to => format!("broker {to} is already the preferred leader"),
                None => format!("leadership moved from broker {from} to {to}"),
            };
            print_line(&format!("Partition {partition_id}: {outcome}"))?;
        }
        Ok(())
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  skep cluster changes\n  skep cluster changes --cancel")]
pub(crate) struct ChangesArgs {
    #[command(flatten)]
    target: TargetArgs,

    /// Cancel the pending change: the current operation is finished or rolled back, the rest is dropped
    #[arg(long)]
    cancel: bool,
}

impl ChangesArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut cluster = self.target.client()?.get("/actuator/cluster")?;
        if self.cancel {
            let Some(ChangeStatus { id, .. }) = typed::<Cluster>(&cluster)?.pending_change else {
                return format.done("No change is in progress.", &cluster);
            };
            cluster = self.target.client()?.send(
                "DELETE",
                &format!("/actuator/cluster/changes/{id}"),
                None,
            )?;
        }
        if format == Format::Json {
            return format.record(&cluster);
        }
        let Cluster { last_change, given_up, pending_change, .. } = typed(&cluster)?;
        if let Some(ChangeStatus { id, status, completed_at, .. }) = last_change {
            print_line(&format!("Change {id}: {} at {}", status.to_lowercase(), completed_at.0))?;
        }
        given_up.iter().try_for_each(|data| print_line(&abandoned(data)))?;
        let Some(pending) = pending_change else { return print_line("No change is in progress.") };
        print_line(&format!("Change {}: {}", pending.id, progress(&pending)))?;
        print_operations(pending.remaining())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn brokers_from(cluster: &Value, first: u64, force: bool) -> Result<Vec<u32>, Failure> {
        super::brokers_from(&typed(cluster).unwrap(), first, force).map(Vec::from_iter)
    }

    #[test]
    fn brokers_are_removed_by_id_and_only_from_a_settled_cluster() {
        let mut cluster = json!({"brokers": [{"id": 0}, {"id": 2}, {"id": 4}]});
        assert_eq!(brokers_from(&cluster, 2, false).ok(), Some(vec![2, 4]));
        assert_eq!(brokers_from(&cluster, 5, false).ok(), Some(vec![]));
        cluster["pendingChange"] = json!({"id": 7});
        assert!(brokers_from(&cluster, 5, false).is_err());
        assert!(brokers_from(&cluster, 4, true).is_err());
        cluster["pendingChange"]["pending"] =
            json!([{"operation": "BROKER_REMOVE", "brokerId": 4}]);
        assert_eq!(brokers_from(&cluster, 4, true).ok(), Some(vec![4]));
        assert!(brokers_from(&json!({}), 5, false).is_err());
    }

    #[test]
    fn operations_and_progress_are_lines() {
        let join = json!({
            "operation": "PARTITION_JOIN", "brokerId": 3, "partitionId": 2, "priority": 1
        });
        assert_eq!(
            operation(&typed(&join).unwrap()),
            "PARTITION_JOIN broker 3 partition 2 priority 1"
        );
        let change = json!({
            "completed": [join.clone()], "pending": [join.clone(), join], "waitingFor": "its lag"
        });
        let text = progress(&typed(&change).unwrap());
        assert!(text.starts_with("1 of 3 done, next PARTITION_JOIN broker 3"), "{text}");
        assert!(text.ends_with("(its lag)"), "{text}");
    }
}
