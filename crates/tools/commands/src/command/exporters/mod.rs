//! `skep exporters`: lists and controls exporters through the management port of any node.

mod dead_letters;

use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_rest_model::management::exporters::{Exporter, ExporterPartition};
use skep_terminal::http::{ApiClient, typed, usual_advice};

use crate::connection::ManagementArgs;
use crate::duration;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_cut_table};

/// Request timeout: the node queries all others.
const TIMEOUT: Duration = Duration::from_secs(15);

// Without a subcommand, it is a hidden alias of `list`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, mut_args(|arg| arg.hide(true)))]
pub(crate) struct ExportersArgs {
    #[command(subcommand)]
    command: Option<ExportersCommand>,

    #[command(flatten)]
    list: ListArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    target: ManagementArgs,

    /// Refresh every second until Ctrl-C
    #[arg(long)]
    watch: bool,
}

// A change applies to all brokers, until the next one.
#[derive(Debug, Subcommand)]
pub(crate) enum ExportersCommand {
    /// List the exporters with their phase, lag and last error
    #[command(after_help = "Examples:\n  skep exporters list\n  skep exporters list --watch")]
    List(ListArgs),
    /// Pause an exporter; the log is retained until it resumes
    #[command(after_help = "Example:\n  skep exporters pause audit --for 10m")]
    Pause(PauseArgs),
    /// Resume a paused exporter
    #[command(after_help = "Example:\n  skep exporters resume audit")]
    Resume(OneArgs),
    /// Skip records that an exporter cannot send
    #[command(
        after_help = "Example:\n  skep exporters skip audit\n  skep exporters skip audit --partition 2 --position 4711"
    )]
    Skip(SkipArgs),
    /// Export all retained records again
    #[command(after_help = "Example:\n  skep exporters reset audit")]
    Reset(OneArgs),
    /// Enable an exporter, starting with the next record
    #[command(after_help = "Example:\n  skep exporters enable audit")]
    Enable(OneArgs),
    /// Disable an exporter; the log is no longer retained for it
    #[command(after_help = "Example:\n  skep exporters disable audit")]
    Disable(OneArgs),
    /// List, retry or discard the records that an exporter's sink rejected
    #[command(
        subcommand,
        after_help = "Examples:\n  skep exporters dead-letters list audit\n  skep exporters dead-letters retry audit"
    )]
    DeadLetters(dead_letters::Command),
}

#[derive(Debug, Args)]
pub(crate) struct OneArgs {
    /// Exporter name
    #[arg(value_name = "EXPORTER")]
    exporter: String,

    #[command(flatten)]
    target: ManagementArgs,
}

#[derive(Debug, Args)]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    one: OneArgs,

    /// Resume automatically after this time
    #[arg(long = "for", value_name = "DURATION", value_parser = duration::parse)]
    length: Option<Duration>,
}

#[derive(Debug, Args)]
pub(crate) struct SkipArgs {
    #[command(flatten)]
    one: OneArgs,

    /// Skip all records up to this position [default: the records that currently fail]
    #[arg(long, requires = "partition")]
    position: Option<u64>,

    /// Partition that --position refers to
    #[arg(long, requires = "position")]
    partition: Option<u32>,
}

impl ExportersArgs {
    pub(crate) fn command(self) -> ExportersCommand {
        self.command.unwrap_or(ExportersCommand::List(self.list))
    }
}

impl ListArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        loop {
            let exporters = client(&self.target)?.get("/actuator/exporters")?;
            if self.watch && format == Format::Table {
                console::Term::stdout()
                    .clear_screen()
                    .map_err(|error| Failure::Local(error.to_string()))?;
            }
            show(&exporters, format)?;
            if !self.watch {
                return Ok(());
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }
}

fn show(exporters: &Value, format: Format) -> Result<(), Failure> {
    if format == Format::Json {
        return format.record(exporters);
    }
    let rows: Vec<Value> = typed::<Vec<Exporter>>(exporters)?.iter().flat_map(rows).collect();
    if rows.is_empty() {
        return print_line("No exporter is configured. See docs/operating/exporters.md.");
    }
    let columns = [
        "exporter",
        "partition",
        "phase",
        "position",
        "lag",
        "behind",
        "log",
        "skipped",
        "deadLetters",
        "lastError",
    ];
    print_line(&rows_as_cut_table(&columns, &rows))
}

/// A row for each partition.
fn rows(exporter: &Exporter) -> Vec<Value> {
    let row = |partition: &ExporterPartition| {
        json!({
            "exporter": exporter.exporter_id,
            "partition": partition.partition_id,
            "phase": partition.phase.to_lowercase(),
            "position": partition.position,
            "lag": partition.lag_records,
            "behind": format!("{} s", partition.lag_ms / 1_000),
            "log": size(partition.log_bytes),
            "skipped": partition.skipped,
            "deadLetters": partition.dead_letters,
            "lastError": partition.last_error.as_deref().unwrap_or(""),
        })
    };
    exporter.partitions.iter().map(row).collect()
}

/// A size with its unit, rounded down.
fn size(bytes: u64) -> String {
    match bytes {
        0..1_024 => format!("{bytes} B"),
        1_024..1_048_576 => format!("{} KB", bytes >> 10),
        1_048_576..1_073_741_824 => format!("{} MB", bytes >> 20),
        _ => format!("{} GB", bytes >> 30),
    }
}

fn client(target: &ManagementArgs) -> Result<ApiClient, Failure> {
    target.client(TIMEOUT, |status| {
        if status == 404 { "See `skep exporters list`." } else { usual_advice(status) }
    })
}

impl ExportersCommand {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let mut query = String::new();
        let (one, action, outcome) = match self {
            Self::List(args) => return args.run(format),
            Self::DeadLetters(command) => return command.run(format),
            Self::Pause(PauseArgs { one, length }) => {
                query.extend(length.map(|it| format!("?forMs={}", it.as_millis())));
                (one, "pause", "is paused; the log is retained for it")
            }
            Self::Skip(SkipArgs { one, position, partition }) => {
                if let (Some(partition), Some(position)) = (partition, position) {
                    query = format!("?partition={partition}&position={position}");
                }
                (one, "skip", "skips these records")
            }
            Self::Resume(one) => (one, "resume", "is resumed"),
            Self::Reset(one) => (one, "reset", "is reset and exports all retained records again"),
            Self::Enable(one) => (one, "enable", "is enabled and starts with the next record"),
            Self::Disable(one) => {
                (one, "disable", "is disabled; the log is no longer retained for it")
            }
        };
        let response = one.send("POST", &format!("{action}{query}"))?;
        format.done(&format!("Exporter {} {outcome}.", one.exporter), &response)
    }
}

impl OneArgs {
    /// Sends a request to a path below the exporter's.
    fn send(&self, method: &str, path: &str) -> Result<Value, Failure> {
        let name = &self.exporter;
        let is_name = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if name.is_empty() || !name.chars().all(is_name) {
            return Err(Failure::Usage(format!(
                "{name:?} is not a valid exporter name; see `skep exporters list`"
            )));
        }
        client(&self.target)?.send(method, &format!("/actuator/exporters/{name}/{path}"), None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_has_a_row() {
        let exporter = json!({"exporterId": "audit", "partitions": [
            {"partitionId": 1, "phase": "RETRYING", "lagMs": 61_000, "logBytes": 3_000_000, "lastError": "away"},
            {"partitionId": 2, "phase": "EXPORTING", "lastError": null},
        ]});
        let rows = rows(&typed(&exporter).unwrap());
        assert_eq!(rows.len(), 2);
        assert_eq!((&rows[0]["behind"], &rows[0]["log"]), (&json!("61 s"), &json!("2 MB")));
        assert_eq!((&rows[1]["phase"], &rows[1]["lastError"]), (&json!("exporting"), &json!("")));
    }
}
