//! `skep cluster scale`, `rebalance`, `changes`: a cluster changed while it works, here or elsewhere.

use std::time::{Duration, Instant};

use clap::Args;
use serde_json::{Value, json};
use skep_terminal::connection::GlobalConnection;
use skep_terminal::duration;
use skep_terminal::failure::Failure;
use skep_terminal::http;
use skep_terminal::output::Format;
use skep_terminal::print::{note, print_line};
use skep_terminal::server::Server;

use super::FolderArgs;
use crate::cluster::state::{ClusterState, NodeState};
use crate::cluster::{admin, state};

/// How long a node may take to answer: it may have to ask the coordinator, which may have to wait
/// for a decision.
const PATIENCE: Duration = Duration::from_secs(15);

/// Pause between two looks at a change: it takes seconds.
const LOOK_PAUSE: Duration = Duration::from_millis(200);

/// Whom to ask.
#[derive(Debug, Args)]
struct TargetArgs {
    /// Management address of any node [default: a node of the cluster in --dir]
    #[arg(long, env = "SKEP_MANAGEMENT", value_name = "ADDRESS")]
    management: Option<String>,

    #[command(flatten)]
    folder: FolderArgs,

    #[command(flatten)]
    connection: GlobalConnection,
}

impl TargetArgs {
    /// The addresses that may be asked, in this order.
    fn addresses(&self) -> Result<Vec<Server>, Failure> {
        if let Some(text) = &self.management {
            return self.connection.management(text);
        }
        let folder = admin::full_path(&self.folder.dir)?;
        let cluster: ClusterState = admin::existing(&folder)?;
        let running = |node: &&state::Node| node.state() == NodeState::Running;
        Ok(cluster
            .nodes
            .iter()
            .filter(running)
            .map(|node| node.addresses.management.into())
            .collect())
    }

    fn ask(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        http::ask(&self.addresses()?, (method, path), body, PATIENCE, advice)
    }

    fn cluster(&self) -> Result<Value, Failure> {
        self.ask("GET", "/actuator/cluster", None)
    }
}

fn advice(status: u16) -> &'static str {
    match status {
        409 => "See `skep cluster changes`.",
        503 => "Retry in a moment.",
        _ => "Nothing was changed.",
    }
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
        let mut body = self.body();
        if let Some(first) = self.remove_from {
            let cluster = self.target.cluster()?;
            let surplus = brokers_from(&cluster, first, self.force)?;
            if surplus.is_empty() {
                let sentence = format!("Nothing to do: no broker has the ID {first} or higher.");
                return format.done(&sentence, &cluster);
            }
            body["brokers"] = json!({ "remove": surplus });
        }
        let planned = self.target.ask("PATCH", &self.path(), Some(&body))?;
        if let Some(warning) = planned["warning"].as_str() {
            note!("{warning}");
        }
        if self.dry_run || self.no_wait {
            return show_plan(format, &planned);
        }
        let id = planned["changeId"].as_u64().unwrap_or(0);
        let steps = planned["plannedChanges"].as_array().map_or(0, Vec::len);
        let ended = wait_for(&self.target, id, self.timeout)?;
        for line in given_up(&ended) {
            note!("{line}");
        }
        let status = ended["status"].as_str().unwrap_or("").to_lowercase();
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

    fn body(&self) -> Value {
        let mut body = json!({});
        if let Some(count) = self.brokers {
            body["brokers"] = json!({ "count": count });
        }
        if self.partitions.is_some() || self.replication_factor.is_some() {
            body["partitions"] = json!({
                "count": self.partitions,
                "replicationFactor": self.replication_factor,
            });
        }
        body
    }
}

/// The members with this ID or a higher one. A pending change may still add some, so it is a conflict,
/// unless it removes some of them and is to be forced: the coordinator then checks that it is the same change.
fn brokers_from(cluster: &Value, first: u64, force: bool) -> Result<Vec<u64>, Failure> {
    let mut pending = cluster["pendingChange"]["pending"].as_array().into_iter().flatten();
    let removes =
        |it: &Value| it["operation"] == "BROKER_REMOVE" && it["brokerId"].as_u64() >= Some(first);
    if let Some(id) = cluster["pendingChange"]["id"].as_u64()
        && !(force && pending.any(removes))
    {
        let remedy = "Wait for it, or cancel it with `skep cluster changes --cancel`.";
        return Err(Failure::guided(5, format!("cluster change {id} is in progress"), remedy));
    }
    let members = cluster["brokers"].as_array().into_iter().flatten();
    let ids: Vec<u64> = members.filter_map(|broker| broker["id"].as_u64()).collect();
    if ids.is_empty() {
        return Err(Failure::guided(7, "the node knows no broker yet".to_owned(), advice(503)));
    }
    Ok(ids.into_iter().filter(|id| *id >= first).collect())
}

/// Waits for the end of a change, and says now and then what it waits for.
fn wait_for(target: &TargetArgs, id: u64, patience: Duration) -> Result<Value, Failure> {
    let began = Instant::now();
    let mut last = String::new();
    loop {
        // A node that is restarted meanwhile is no reason to give up.
        let change = target.ask("GET", &format!("/actuator/cluster/changes/{id}"), None);
        if let Ok(change) = &change {
            if change["pending"].is_null() {
                return Ok(change.clone());
            }
            let text = progress(change);
            if text != last {
                note!("{text}");
                last = text;
            }
        }
        if began.elapsed() > patience {
            change?;
            return Err(Failure::guided(
                7,
                format!("change {id} is not complete after {} s: {last}", patience.as_secs()),
                "The change continues. See `skep cluster changes`, or cancel it with `skep cluster changes --cancel`.",
            ));
        }
        std::thread::sleep(LOOK_PAUSE);
    }
}

/// The data that forced changes have given up, a line for each replica.
fn given_up(json: &Value) -> impl Iterator<Item = String> {
    json["givenUp"].as_array().into_iter().flatten().map(|it| {
        let reason = it["reason"].as_str().unwrap_or("");
        let (change, broker, partition) = (&it["changeId"], &it["brokerId"], &it["partitionId"]);
        format!(
            "Change {change} gave up partition {partition} on broker {broker}, although: {reason}"
        )
    })
}

fn progress(change: &Value) -> String {
    let count = |name: &str| change[name].as_array().map_or(0, Vec::len);
    let (completed, pending) = (count("completed"), count("pending"));
    let next = operation(&change["pending"][0]);
    let waiting = change["waitingFor"].as_str().map(|it| format!(" ({it})")).unwrap_or_default();
    format!("{completed} of {} done, next {next}{waiting}", completed + pending)
}

/// An operation on a line.
fn operation(json: &Value) -> String {
    let mut text = json["operation"].as_str().unwrap_or("").to_owned();
    for (name, word) in [
        ("brokerId", "broker"),
        ("partitionId", "partition"),
        ("priority", "priority"),
        ("desiredPartitionCount", "partitions"),
        ("replicationFactor", "replicas"),
    ] {
        if let Some(number) = json[name].as_u64() {
            text.push_str(&format!(" {word} {number}"));
        }
    }
    text
}

fn show_plan(format: Format, planned: &Value) -> Result<(), Failure> {
    if format == Format::Json {
        return format.record(planned);
    }
    let operations = planned["plannedChanges"].as_array().cloned().unwrap_or_default();
    if operations.is_empty() {
        return print_line("Nothing to do: the cluster already has this configuration.");
    }
    print_line(&format!("Change {}:", planned["changeId"]))?;
    for json in &operations {
        print_line(&format!("  {}", operation(json)))?;
    }
    Ok(())
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  skep cluster rebalance")]
pub(crate) struct RebalanceArgs {
    #[command(flatten)]
    target: TargetArgs,
}

impl RebalanceArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let answer = self.target.ask("POST", "/actuator/rebalance", None)?;
        if format == Format::Json {
            return format.record(&answer);
        }
        for partition in answer["partitions"].as_array().into_iter().flatten() {
            let id = &partition["partitionId"];
            let line = match partition["error"].as_str() {
                Some(error) => format!("Partition {id}: {error}"),
                None if partition["from"] == partition["to"] => {
                    format!(
                        "Partition {id}: broker {} is already the preferred leader",
                        partition["to"]
                    )
                }
                None => {
                    format!(
                        "Partition {id}: leadership moved from broker {} to {}",
                        partition["from"], partition["to"]
                    )
                }
            };
            print_line(&line)?;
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
        let mut cluster = self.target.cluster()?;
        if self.cancel {
            let Some(id) = cluster["pendingChange"]["id"].as_u64() else {
                return format.done("No change is in progress.", &cluster);
            };
            cluster =
                self.target.ask("DELETE", &format!("/actuator/cluster/changes/{id}"), None)?;
        }
        if format == Format::Json {
            return format.record(&cluster);
        }
        if let Some(last) = cluster["lastChange"].as_object() {
            let text = |name: &str| last.get(name).and_then(Value::as_str).unwrap_or("");
            print_line(&format!(
                "Change {}: {} at {}",
                last.get("id").unwrap_or(&Value::Null),
                text("status").to_lowercase(),
                text("completedAt")
            ))?;
        }
        given_up(&cluster).try_for_each(|line| print_line(&line))?;
        if cluster["pendingChange"].is_null() {
            return print_line("No change is in progress.");
        }
        let pending = &cluster["pendingChange"];
        print_line(&format!("Change {}: {}", pending["id"], progress(pending)))?;
        for json in pending["pending"].as_array().into_iter().flatten() {
            print_line(&format!("  {}", operation(json)))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        assert_eq!(operation(&join), "PARTITION_JOIN broker 3 partition 2 priority 1");
        let change = json!({
            "completed": [join.clone()], "pending": [join.clone(), join], "waitingFor": "its lag"
        });
        let text = progress(&change);
        assert!(text.starts_with("1 of 3 done, next PARTITION_JOIN broker 3"), "{text}");
        assert!(text.ends_with("(its lag)"), "{text}");
    }
}
