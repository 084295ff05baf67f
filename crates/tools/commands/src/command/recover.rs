//! `skep recover`: a forced reconfiguration, with a report of what it may lose.

use std::time::Instant;

use clap::Args;
use serde_json::{Value, json};
use skep_rest_model::Time;
use skep_rest_model::management::RecoveryWindow;
use skep_rest_model::management::cluster::{
    Cluster, ClusterChange, PartitionRecovery, PlannedChange, Recovery,
};
use skep_terminal::http::typed;

use crate::connection::ManagementArgs;
use crate::failure::Failure;
use crate::limits::{RECOVER_POLL, RECOVER_REQUEST_TIMEOUT, RECOVER_WAIT_MAX};
use crate::output::{Format, print_line};

#[derive(Debug, Args)]
#[command(
    after_help = "--management or --address must name a surviving node.\n\nExamples:\n  skep recover --remove 1,3 --dry-run\n  skep recover --remove 1,3\n  skep recover --accept-data-loss   # all brokers run, but most have lost their disks"
)]
pub(crate) struct RecoverArgs {
    /// Brokers that are lost for good; all others must be running
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    remove: Vec<u32>,

    /// Only report, per partition, what may be lost
    #[arg(long)]
    dry_run: bool,

    /// Continue even if acknowledged commands may be lost
    #[arg(long)]
    accept_data_loss: bool,

    #[command(flatten)]
    target: ManagementArgs,
}

impl RecoverArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let planned = self.force(true)?;
        let Some(Recovery { partitions }) = typed::<PlannedChange>(&planned)?.forced else {
            let message = "every partition has a quorum, so there is nothing to force".to_owned();
            let advice =
                "Remove or replace brokers with an ordinary change: see docs/operating/cluster.md.";
            return Err(Failure::guided(5, message, advice));
        };
        let has = |loss: &str| partitions.iter().any(|partition| partition.data_loss == loss);
        let is_refused = has("TOTAL") || has("POSSIBLE") && !self.accept_data_loss;
        if format != Format::Json {
            partitions.iter().try_for_each(|partition| print_line(&describe(partition)))?;
            if let Some(at) = self.later_restore_point(&partitions) {
                print_line(&format!(
                    "The backup store has a later state: `skep restore --at {at}` may lose less."
                ))?;
            }
        } else if self.dry_run || is_refused {
            format.record(&planned)?;
        }
        if self.dry_run {
            return if format == Format::Json {
                Ok(())
            } else {
                print_line("Nothing was changed.")
            };
        }
        if is_refused {
            let (message, advice) = if has("TOTAL") {
                (
                    "a partition has no surviving data",
                    "Bring back a broker that has it, or run `skep restore`.",
                )
            } else {
                (
                    "acknowledged commands may be lost",
                    "Bring back a lost broker, or pass --accept-data-loss.",
                )
            };
            return Err(Failure::guided(5, format!("{message}; nothing was changed"), advice));
        }
        let forced = self.force(false)?;
        self.wait_for_leaders(typed::<PlannedChange>(&forced)?.change_id)?;
        if format == Format::Json {
            return format.record(&forced);
        }
        let next = match self.remove.as_slice() {
            [] => "",
            _ => ", then add brokers and raise the replication factor",
        };
        print_line(&format!("Every partition has a leader again. Take a backup{next}."))
    }

    /// The cluster's last restore point, if it is later than the end of a log that may be incomplete.
    fn later_restore_point(&self, partitions: &[PartitionRecovery]) -> Option<jiff::Timestamp> {
        let time = |time: &Time| time.0.parse::<jiff::Timestamp>().ok();
        let lossy = partitions.iter().filter(|it| it.data_loss != "NONE");
        let end = lossy.map(|it| it.last_record_at.as_ref().and_then(time)).min()?;
        let ranges = self.request("GET", "/actuator/backups/ranges", None).ok()?;
        let ranges: Vec<RecoveryWindow> = typed(&ranges).ok()?;
        let own = ranges.iter().filter(|it| it.own == Some(true));
        own.map(|it| time(&it.to)).max().filter(|last| *last > end)?
    }

    fn force(&self, dry_run: bool) -> Result<Value, Failure> {
        let path = format!("/actuator/cluster?force=true&dryRun={dry_run}");
        let change = ClusterChange::default().removing(self.remove.iter().copied().collect());
        self.request("PATCH", &path, Some(&json!(change)))
    }

    fn request(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        let advice = |status| match status {
            503 => "Check /health on the surviving brokers, then retry.",
            _ => "Nothing was changed.",
        };
        self.target.client(RECOVER_REQUEST_TIMEOUT, advice)?.send(method, path, body)
    }

    fn wait_for_leaders(&self, change: u64) -> Result<(), Failure> {
        let (started, mut state) = (Instant::now(), "the node does not respond".to_owned());
        while started.elapsed() < RECOVER_WAIT_MAX {
            if let Ok(cluster) = self.request("GET", "/actuator/cluster", None) {
                let Cluster { last_change, pending_change, outages, .. } = typed(&cluster)?;
                let is_known = last_change.iter().chain(&pending_change).any(|it| it.id >= change);
                if is_known && outages.as_ref().is_some_and(Vec::is_empty) {
                    return Ok(());
                }
                state = json!(outages).to_string();
            }
            std::thread::sleep(RECOVER_POLL);
        }
        let message = format!("the reconfiguration has begun, but has not finished: {state}");
        Err(Failure::guided(
            7,
            message,
            "It continues by itself. Check /health on the surviving brokers.",
        ))
    }
}

fn describe(partition: &PartitionRecovery) -> String {
    let PartitionRecovery { partition_id: id, intact_replicas, replicas, detail, .. } = partition;
    let loss = match partition.data_loss.as_str() {
        "NONE" => "nothing is lost",
        "POSSIBLE" => "data may be lost",
        _ => "all data is lost",
    };
    format!("Partition {id}, {intact_replicas} of {replicas} replicas intact: {loss}; {detail}.")
}
