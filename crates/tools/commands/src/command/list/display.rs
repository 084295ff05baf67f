//! How a list is printed: once or repeatedly, as a table, JSON or CSV.

use std::time::Duration;

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_terminal::http::typed;

use super::csv::print_csv;
use crate::failure::Failure;
use crate::output::{Format, note, print_line, rows_as_table, with_tenant_column};
use crate::search::Found;

/// Refresh interval of `--watch`.
const WATCH_INTERVAL: Duration = Duration::from_secs(2);

/// Clears the screen and moves the cursor to the top.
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

/// How the items of a search are printed as a table or as CSV.
pub(super) struct Listing<'a, R> {
    pub(super) plural: &'a str,
    pub(super) columns: &'a [&'a str],
    /// The cells of an item, by column.
    pub(super) row: R,
    pub(super) render: fn(&[&str], &[Value]) -> String,
    /// Runs after a table that has rows.
    pub(super) footer: fn(&Found) -> Result<(), Failure>,
}

impl<'a, R> Listing<'a, R> {
    pub(super) fn new(plural: &'a str, columns: &'a [&'a str], row: R) -> Self {
        Self { plural, columns, row, render: rows_as_table, footer: |_| Ok(()) }
    }
}

impl DisplayArgs {
    /// Searches and prints, repeatedly with `--watch`. Fails afterwards if a partition did not respond.
    pub(super) async fn run<T: DeserializeOwned>(
        &self,
        format: Format,
        listing: Listing<'_, impl Fn(&T) -> Value>,
        find: impl AsyncFn() -> Result<Found, Failure>,
    ) -> Result<(), Failure> {
        loop {
            let found = find().await?;
            self.print(format, &listing, &found)?;
            if !self.watch {
                return found.fail_if_missing(listing.plural);
            }
            tokio::time::sleep(WATCH_INTERVAL).await;
        }
    }

    fn print<T: DeserializeOwned>(
        &self,
        format: Format,
        listing: &Listing<'_, impl Fn(&T) -> Value>,
        found: &Found,
    ) -> Result<(), Failure> {
        let columns = &with_tenant_column(listing.columns, &found.items, "tenant");
        let with_tenant = |item: &Value| {
            let mut row = (listing.row)(&typed(item)?);
            row["tenant"] = item["tenantId"].clone();
            Ok(row)
        };
        let rows = || found.items.iter().map(with_tenant).collect::<Result<Vec<_>, Failure>>();
        if self.csv || format == Format::Json {
            if self.csv {
                print_csv(columns, &rows()?)?;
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
        if found.items.is_empty() {
            let none = format!("no {}", listing.plural);
            return if found.missing.is_empty() { print_line(&none) } else { Ok(()) };
        }
        print_line(&(listing.render)(columns, &rows()?))?;
        found.rest().map_or(Ok(()), |rest| print_line(&rest))?;
        (listing.footer)(found)
    }
}
