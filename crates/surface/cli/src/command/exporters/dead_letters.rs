//! `skep exporters dead-letters`: the records that an exporter's sink rejected.

use clap::{ArgGroup, Args, Subcommand};
use serde_json::Value;
use skep_env::rfc3339;

use super::OneArgs;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_cut_table};

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// List dead letters; with --position, show one with its record
    #[command(
        after_help = "Examples:\n  skep exporters dead-letters list audit\n  skep exporters dead-letters list audit --partition 1 --position 4711"
    )]
    List(ListArgs),
    /// Send dead letters again; those that the sink accepts are removed
    #[command(after_help = "Example:\n  skep exporters dead-letters retry audit")]
    Retry(Selection),
    /// Remove dead letters without exporting them
    #[command(
        after_help = "Examples:\n  skep exporters dead-letters discard audit --partition 1 --position 4711\n  skep exporters dead-letters discard audit --all"
    )]
    Discard(DiscardArgs),
}

#[derive(Debug, Args)]
pub(super) struct Selection {
    #[command(flatten)]
    one: OneArgs,

    /// Only the dead letters of this partition
    #[arg(long)]
    partition: Option<u64>,

    /// Only the dead letter at this position
    #[arg(long, requires = "partition")]
    position: Option<u64>,
}

#[derive(Debug, Args)]
pub(super) struct ListArgs {
    #[command(flatten)]
    selection: Selection,

    /// Only dead letters after this position
    #[arg(long, value_name = "POSITION", requires = "partition", conflicts_with = "position")]
    after: Option<u64>,

    /// Maximum number of dead letters [default: 100]
    #[arg(long)]
    limit: Option<u64>,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("scope").args(["all", "position"]).required(true)))]
pub(super) struct DiscardArgs {
    #[command(flatten)]
    selection: Selection,

    /// Discard all dead letters of the exporter, or of --partition
    #[arg(long)]
    all: bool,
}

impl Command {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let response = match self {
            Self::List(ListArgs { selection, after, limit }) => {
                let response = selection.ask("GET", "", &[("after", after), ("limit", limit)])?;
                show(&response, format)?;
                response
            }
            Self::Retry(selection) => {
                let response = selection.ask("POST", "/retry", &[])?;
                let (count, name) = (&response["count"], &selection.one.exporter);
                let sentence = format!(
                    "Dead letters queued for another attempt: {count}. \
                     `skep exporters dead-letters list {name}` shows those that remain."
                );
                format.done(&sentence, &response)?;
                response
            }
            Self::Discard(DiscardArgs { selection, .. }) => {
                let response = selection.ask("POST", "/discard", &[])?;
                format
                    .done(&format!("Dead letters discarded: {}.", response["count"]), &response)?;
                response
            }
        };
        let unavailable = &response["unavailablePartitions"];
        if unavailable.as_array().is_none_or(Vec::is_empty) {
            return Ok(());
        }
        Err(Failure::guided(
            UNAVAILABLE,
            format!("the leaders of partitions {unavailable} did not respond"),
            "Check `skep status`, and repeat the command for those partitions.",
        ))
    }
}

/// The exit code of a response with status 503.
const UNAVAILABLE: u8 = 7;

impl Selection {
    fn ask(
        &self,
        method: &str,
        action: &str,
        more: &[(&str, Option<u64>)],
    ) -> Result<Value, Failure> {
        let own = [("partition", self.partition), ("position", self.position)];
        let parameters = own.iter().chain(more);
        let query: Vec<_> =
            parameters.filter_map(|(name, value)| Some(format!("{name}={}", (*value)?))).collect();
        self.one.ask(method, &format!("dead-letters{action}?{}", query.join("&")))
    }
}

fn show(response: &Value, format: Format) -> Result<(), Failure> {
    if format == Format::Json {
        return format.record(response);
    }
    let mut rows = response["items"].as_array().cloned().unwrap_or_default();
    for row in &mut rows {
        row["partition"] = row["partitionId"].clone();
        row["rejectedAt"] = rfc3339(row["rejectedAt"].as_i64().unwrap_or(0)).into();
        if row["retrying"] == true {
            row["reason"] = "(retry pending)".into();
        } else if row["retryError"].is_string() {
            row["reason"] = row["retryError"].clone();
        }
    }
    let count = response["count"].as_u64().unwrap_or(0);
    if count == 0 {
        return print_line("No dead letters.");
    }
    let columns = ["partition", "position", "valueType", "intent", "rejectedAt", "reason"];
    print_line(&rows_as_cut_table(&columns, &rows))?;
    for row in rows.iter().filter(|row| !row["record"].is_null()) {
        let reason = row["reason"].as_str().unwrap_or_default();
        print_line(&format!("\n{reason}\n{:#}", row["record"]))?;
    }
    if count > rows.len() as u64 {
        let shown = rows.len();
        print_line(&format!("{shown} of {count}; --partition and --after select the next ones."))?;
    }
    Ok(())
}
