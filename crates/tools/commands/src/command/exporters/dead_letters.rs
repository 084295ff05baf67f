//! `skep exporters dead-letters`: the records that an exporter's sink rejected.

use clap::{ArgGroup, Args, Subcommand};
use serde_json::{Value, json};
use skep_env::rfc3339;
use skep_rest_model::management::exporters::{DeadLetter, DeadLetters};
use skep_terminal::http::typed;

use super::OneArgs;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_cut_table};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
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
pub(crate) struct Selection {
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
pub(crate) struct ListArgs {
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
pub(crate) struct DiscardArgs {
    #[command(flatten)]
    selection: Selection,

    /// Discard all dead letters of the exporter, or of --partition
    #[arg(long)]
    all: bool,
}

impl Command {
    pub(super) fn run(self, format: Format) -> Result<(), Failure> {
        let response = match &self {
            Self::List(ListArgs { selection, after, limit }) => {
                selection.send("GET", "", &[("after", *after), ("limit", *limit)])?
            }
            Self::Retry(selection) => selection.send("POST", "/retry", &[])?,
            Self::Discard(args) => args.selection.send("POST", "/discard", &[])?,
        };
        let DeadLetters { count, unavailable_partitions, items } = typed(&response)?;
        match self {
            _ if format == Format::Json => format.record(&response)?,
            Self::List(_) => print_table(&items, count)?,
            Self::Retry(selection) => {
                let name = selection.one.exporter;
                let sentence = format!(
                    "Dead letters queued for another attempt: {count}. \
                     `skep exporters dead-letters list {name}` shows those that remain."
                );
                format.done(&sentence, &response)?;
            }
            Self::Discard(_) => print_line(&format!("Dead letters discarded: {count}."))?,
        }
        if unavailable_partitions.is_empty() {
            return Ok(());
        }
        Err(Failure::guided(
            UNAVAILABLE,
            format!("the leaders of partitions {} did not respond", json!(unavailable_partitions)),
            "Check `skep status`, and repeat the command for those partitions.",
        ))
    }
}

/// The exit code of a response with status 503.
const UNAVAILABLE: u8 = 7;

impl Selection {
    fn send(
        &self,
        method: &str,
        action: &str,
        more: &[(&str, Option<u64>)],
    ) -> Result<Value, Failure> {
        let own = [("partition", self.partition), ("position", self.position)];
        let parameters = own.iter().chain(more);
        let query: Vec<_> =
            parameters.filter_map(|(name, value)| Some(format!("{name}={}", (*value)?))).collect();
        self.one.send(method, &format!("dead-letters{action}?{}", query.join("&")))
    }
}

fn reason(letter: &DeadLetter) -> &str {
    match &letter.retry_error {
        _ if letter.retrying => "(retry pending)",
        Some(error) => error,
        None => &letter.reason,
    }
}

fn print_table(letters: &[DeadLetter], count: u64) -> Result<(), Failure> {
    if count == 0 {
        return print_line("No dead letters.");
    }
    let row = |it: &DeadLetter| {
        json!({
            "partition": it.partition_id, "position": it.position, "valueType": it.value_type, "intent": it.intent,
            "rejectedAt": rfc3339(it.rejected_at), "reason": reason(it),
        })
    };
    let rows: Vec<Value> = letters.iter().map(row).collect();
    let columns = ["partition", "position", "valueType", "intent", "rejectedAt", "reason"];
    print_line(&rows_as_cut_table(&columns, &rows))?;
    for letter in letters {
        if let Some(record) = &letter.record {
            print_line(&format!("\n{}\n{record:#}", reason(letter)))?;
        }
    }
    if count > rows.len() as u64 {
        let shown = rows.len();
        print_line(&format!("{shown} of {count}; --partition and --after select the next ones."))?;
    }
    Ok(())
}
