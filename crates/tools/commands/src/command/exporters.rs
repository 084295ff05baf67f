//! `skep exporters`: how exporters stand, and what they shall do, over the management port of any node.

mod dead_letters;

use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_rest_model::management::exporters::{Exporter, ExporterPartition};
use skep_terminal::http;

use crate::connection::GlobalConnection;
use crate::duration;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_cut_table};
use crate::rest::typed;

/// How long a node may take to answer: it asks the others.
const PATIENCE: Duration = Duration::from_secs(15);

#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  skep exporters\n  skep exporters --watch\n  skep exporters pause elasticsearch --for 10m\n  skep exporters skip elasticsearch --partition 2 --position 4711"
)]
pub(crate) struct ExportersArgs {
    #[command(subcommand)]
    command: Option<Steer>,

    #[command(flatten)]
    target: TargetArgs,

    /// Refresh every second until Ctrl-C
    #[arg(long)]
    watch: bool,
}

/// Whom to ask.
#[derive(Debug, Args)]
struct TargetArgs {
    /// Management address of any node [default: that of the node at --address, else 127.0.0.1:9600]
    #[arg(long, env = "SKEP_MANAGEMENT", value_name = "HOST:PORT")]
    management: Option<String>,

    #[command(flatten)]
    connection: GlobalConnection,
}

/// What an exporter shall do, on all brokers and until something else is wanted.
#[derive(Debug, Subcommand)]
enum Steer {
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
struct OneArgs {
    /// Exporter name
    #[arg(value_name = "EXPORTER")]
    exporter: String,

    #[command(flatten)]
    target: TargetArgs,
}

#[derive(Debug, Args)]
struct PauseArgs {
    #[command(flatten)]
    one: OneArgs,

    /// Resume automatically after this time
    #[arg(long = "for", value_name = "DURATION", value_parser = duration::parse)]
    length: Option<Duration>,
}

#[derive(Debug, Args)]
struct SkipArgs {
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
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        if let Some(command) = self.command {
            return command.run(format);
        }
        loop {
            let exporters = self.target.ask("GET", "/actuator/exporters")?;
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

/// Bytes for people.
fn size(bytes: u64) -> String {
    match bytes {
        0..1_024 => format!("{bytes} B"),
        1_024..1_048_576 => format!("{} KB", bytes >> 10),
        1_048_576..1_073_741_824 => format!("{} MB", bytes >> 20),
        _ => format!("{} GB", bytes >> 30),
    }
}

impl TargetArgs {
    fn ask(&self, method: &str, path: &str) -> Result<Value, Failure> {
        let addresses = self.connection.management_or_gateway(self.management.as_deref())?;
        http::ask(&addresses, (method, path), None, PATIENCE, advice)
    }
}

fn advice(status: u16) -> &'static str {
    match status {
        404 => "See `skep exporters`.",
        503 => "Retry in a moment.",
        _ => "Nothing was changed.",
    }
}

impl Steer {
    fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Pause(PauseArgs { one, length }) => {
                let query = length.map_or(String::new(), |it| format!("?forMs={}", it.as_millis()));
                one.change(
                    &format!("pause{query}"),
                    "is paused; the log is retained for it",
                    format,
                )
            }
            Self::DeadLetters(command) => command.run(format),
            Self::Resume(one) => one.change("resume", "is resumed", format),
            Self::Skip(SkipArgs { one, position, partition }) => {
                let query =
                    position.zip(partition).map_or(String::new(), |(position, partition)| {
                        format!("?partition={partition}&position={position}")
                    });
                one.change(&format!("skip{query}"), "skips these records", format)
            }
            Self::Reset(one) => {
                one.change("reset", "is reset and exports all retained records again", format)
            }
            Self::Enable(one) => {
                one.change("enable", "is enabled and starts with the next record", format)
            }
            Self::Disable(one) => {
                one.change("disable", "is disabled; the log is no longer retained for it", format)
            }
        }
    }
}

impl OneArgs {
    /// Sends a request to a path below the exporter's.
    fn ask(&self, method: &str, path: &str) -> Result<Value, Failure> {
        let name = &self.exporter;
        let is_name = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if name.is_empty() || !name.chars().all(is_name) {
            return Err(Failure::Usage(format!(
                "{name:?} is not a valid exporter name; see `skep exporters`"
            )));
        }
        self.target.ask(method, &format!("/actuator/exporters/{name}/{path}"))
    }

    fn change(&self, action: &str, outcome: &str, format: Format) -> Result<(), Failure> {
        let answer = self.ask("POST", action)?;
        format.done(&format!("Exporter {} {outcome}.", self.exporter), &answer)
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
