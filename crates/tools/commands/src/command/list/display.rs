//! How a list is printed: once or repeatedly, as a table, JSON or CSV.

use std::time::Duration;

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::csv::print_csv;
use crate::failure::Failure;
use crate::output::{Format, note, print_line, rows_as_table, with_tenant_column};
use crate::rest::typed;
use crate::search::Found;

/// Pause between two looks of `--watch`.
const WATCH_PAUSE: Duration = Duration::from_secs(2);

/// Clears the screen and goes to its beginning.
const CLEAR: &str = "\u{1b}[2J\u{1b}[H";

// A doc comment would become that of the command.
#[derive(Debug, Args)]
pub(super) struct DisplayArgs {
    /// Refresh every two seconds until Ctrl-C
    #[arg(long)]
    watch: bool,

    /// Print CSV
    #[arg(long, conflicts_with = "watch")]
    csv: bool,
}

impl DisplayArgs {
    /// Whether to go on after a look.
    pub(super) async fn again(&self) -> bool {
        if self.watch {
            tokio::time::sleep(WATCH_PAUSE).await;
        }
        self.watch
    }

    /// Prints what was found: CSV or JSON as asked for, else as `table` does. `row` has what the headings name.
    pub(super) fn print<T: DeserializeOwned>(
        &self,
        format: Format,
        found: &Found,
        headings: &[&str],
        row: impl Fn(&T) -> Value,
        table: impl FnOnce(&[&str], &[Value]) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let headings = &with_tenant_column(headings, &found.items, "tenant");
        let with_tenant = |item: &Value| {
            let mut row = row(&typed(item)?);
            row["tenant"] = item["tenantId"].clone();
            Ok(row)
        };
        let rows = || found.items.iter().map(with_tenant).collect::<Result<Vec<_>, Failure>>();
        if self.csv || format == Format::Json {
            if self.csv {
                print_csv(headings, &rows()?)?;
            } else {
                format.list(&[], &found.items)?;
            }
            // On stderr, so that stdout stays machine-readable.
            if let Some(rest) = found.rest() {
                note!("{}", rest.trim_start());
            }
            return Ok(());
        }
        if self.watch {
            print_line(CLEAR)?;
        }
        table(headings, &rows()?)
    }
}

/// Prints a table with the footer of a truncated list, or that there are no rows.
pub(super) fn print_table(
    found: &Found,
    plural: &str,
    headings: &[&str],
    rows: &[Value],
) -> Result<(), Failure> {
    if rows.is_empty() {
        return if found.missing.is_empty() { print_line(&format!("no {plural}")) } else { Ok(()) };
    }
    print_line(&rows_as_table(headings, rows))?;
    found.rest().map_or(Ok(()), |rest| print_line(&rest))
}
