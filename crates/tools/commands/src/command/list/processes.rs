//! `skep list processes`: one row for each process ID, with its latest version and instance counts.

use clap::Args;
use futures::{StreamExt, TryStreamExt, stream};
use serde_json::{Value, json};
use skep_client::{AccessProblem, Client};
use skep_rest_model::search::ProcessDefinition;

use super::csv::print_csv;
use crate::context::Context;
use crate::failure::Failure;
use crate::limits::PROCESSES_COUNTED_CONCURRENTLY;
use crate::output::{Format, note, print_line, rows_as_table, with_tenant_column};
use crate::search::{Found, parse_max, search_history};

const COLUMNS: &[&str] = &[
    "process",
    "name",
    "version",
    "processDefinitionKey",
    "active",
    "incidents",
    "suspended",
    "completed",
];

#[derive(Debug, Args)]
#[command(after_help = "\
Counts cover all versions of a process; incidents is the number of instances that have an incident.
The server stops counting at 10000: the table then shows 10000+, and JSON names the count in
cappedCounts. Exit code 7: a partition did not respond, so the counts are too low.

Examples:
  skep list processes
  skep list processes --process 'order*' --max 20 --offset 20
  skep --output json list processes")]
pub(crate) struct ProcessesArgs {
    /// Filter by process ID; * matches any characters
    #[arg(long, value_name = "PROCESS_ID")]
    process: Option<String>,

    /// Maximum number of processes, ordered by ID
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = parse_max)]
    max: usize,

    /// Skip this many processes
    #[arg(long, value_name = "N", default_value_t = 0)]
    offset: usize,

    /// Print CSV
    #[arg(long)]
    csv: bool,
}

impl ProcessesArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let client = cx.connect().await?;
        let filter = json!({
            "isLatestVersion": true,
            "tenantId": cx.connection.tenant(),
            "processDefinitionId": self.process.as_ref().map(|id| json!({"$like": id})),
        });
        let sort = json!([{"field": "processDefinitionId"}]);
        let end = self.offset.saturating_add(self.max);
        let mut found = search_history(&client, "process-definitions", &filter, sort, end).await?;
        let definitions = found.rows::<ProcessDefinition>()?;
        let page = definitions.iter().skip(self.offset).map(|latest| process(&client, latest));
        let page: Vec<_> =
            stream::iter(page).buffered(PROCESSES_COUNTED_CONCURRENTLY).try_collect().await?;
        let mut processes = Vec::new();
        for (process, counted) in page {
            processes.push(process);
            found = found.also_missing(counted.missing);
        }
        let rows: Vec<Value> = processes.iter().map(row).collect();
        let columns = with_tenant_column(COLUMNS, &processes, "tenant");
        match cx.format {
            _ if self.csv => print_csv(&columns, &rows)?,
            Format::Json => cx.format.list(&[], &processes)?,
            Format::Table if rows.is_empty() => print_line("no processes")?,
            Format::Table => print_line(&rows_as_table(&columns, &rows))?,
        }
        if found.is_truncated() && found.items.len() == end {
            note!(
                "\nshowing {} to {end} of {} processes; add --offset {end} for the next page",
                self.offset + 1,
                found.total_text()
            );
        }
        found.fail_if_missing("process instances")
    }
}

/// A process with its counts, and the partitions that could not be counted.
///
/// Terminated instances are left out: counting a rare final state scans the whole history of the process.
async fn process(client: &Client, latest: &ProcessDefinition) -> Result<(Value, Found), Failure> {
    let id = &latest.process_definition_id;
    let mut process = json!({
        "processDefinitionId": id,
        "name": latest.name,
        "version": latest.version,
        "versionTag": latest.version_tag,
        "processDefinitionKey": latest.process_definition_key,
        "tenantId": latest.tenant_id,
    });
    let (mut capped, mut counted) = (Vec::new(), Found::default());
    for (name, mut filter) in [
        ("active", json!({"state": "ACTIVE"})),
        ("incidents", json!({"hasIncident": true})),
        ("suspended", json!({"state": "SUSPENDED"})),
        ("completed", json!({"state": "COMPLETED"})),
    ] {
        filter["processDefinitionId"] = json!({"$eq": id});
        filter["tenantId"] = json!(latest.tenant_id);
        let found = match search_history(client, "process-instances", &filter, json!([]), 0).await {
            Err(failure) if failure.is(AccessProblem::PermissionDenied) => {
                process[name] = Value::Null;
                continue;
            }
            found => found?,
        };
        process[name] = found.total.into();
        capped.extend(found.has_more.then_some(name));
        counted = counted.also_missing(found.missing);
    }
    process["cappedCounts"] = capped.into();
    Ok((process, counted))
}

fn row(process: &Value) -> Value {
    let mut row = process.clone();
    row["process"] = process["processDefinitionId"].clone();
    row["tenant"] = process["tenantId"].clone();
    for name in process["cappedCounts"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        row[name] = format!("{}+", process[name]).into();
    }
    row
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_capped_count_is_marked() {
        let row = row(&json!({"active": 10_000, "completed": 3, "cappedCounts": ["active"]}));
        assert_eq!((&row["active"], &row["completed"]), (&json!("10000+"), &json!(3)));
    }
}
