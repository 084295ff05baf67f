//! `skep list instances` and the other lists that search the history.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;

use super::display::Listing;
use super::filter::{FilterArgs, keys};
use super::kind::{Kind, Process};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::rows_as_cut_table;
use crate::search::{Found, parse_max, search_history};

/// Most process definitions that `--process` may match for entities that have only a definition key.
const DEFINITIONS_MAX: usize = 10_000;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep list instances --process order --where orderId=4711
  skep list instances --state incident --where 'total>=30' --where customer.id=C7
  skep list instances --business-id A-17
  skep list jobs --state failed --watch
  skep list variables --instance 2251799813685251 --csv
  skep list decisions --name discount --process order
  skep list messages --name paid --state created
  skep list definitions --process order
  skep show 2251799813685251")]
pub(crate) struct HistoryArgs {
    /// Filter by name, job type or decision ID; * matches any characters
    #[arg(long, value_name = "NAME")]
    name: Option<String>,

    #[command(flatten)]
    filters: FilterArgs,

    /// Maximum number of rows, newest first
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = parse_max)]
    max: usize,
}

impl HistoryArgs {
    pub(super) async fn run(self, kind: &Kind, cx: &Context) -> Result<(), Failure> {
        let filter = self.filter(kind)?;
        let client = cx.connect().await?;
        let headings: Vec<&str> = kind.columns.iter().map(|(heading, _)| *heading).collect();
        let row = |item: &Value| {
            let cell =
                |&(heading, field): &(&str, &str)| (heading.to_owned(), shown(field, &item[field]));
            Value::Object(kind.columns.iter().map(cell).collect())
        };
        let listing =
            Listing { render: rows_as_cut_table, ..Listing::new(kind.plural, &headings, row) };
        let find = async || self.find(&client, kind, filter.clone()).await;
        self.filters.display.run(cx.format, listing, find).await
    }

    async fn find(
        &self,
        client: &Client,
        kind: &Kind,
        mut filter: Value,
    ) -> Result<Found, Failure> {
        let mut missing = Vec::new();
        if let (Process::Key(field), Some(id)) = (kind.process, &self.filters.process) {
            let wanted =
                json!({"processDefinitionId": {"$like": id}, "tenantId": self.filters.tenant()});
            let sort = json!([{"field": "processDefinitionKey", "order": "DESC"}]);
            let found =
                search_history(client, "process-definitions", &wanted, sort, DEFINITIONS_MAX);
            let found = found.await?;
            filter[field] = keys(&found, "processDefinitionKey");
            missing.extend(found.missing);
        }
        if kind.variables.is_none() {
            missing.extend(self.filters.restrict_to_instances(client, &mut filter, None).await?);
        }
        let sort = json!([{"field": kind.newest, "order": "DESC"}]);
        let found = search_history(client, kind.entity, &filter, sort, self.max).await?;
        Ok(found.also_missing(missing))
    }

    fn filter(&self, kind: &Kind) -> Result<Value, Failure> {
        let mut filter = json!({"tenantId": self.filters.tenant()});
        let like = |pattern: &String| json!({ "$like": pattern });
        if let Some(key) = self.filters.instance
            && kind.is_of_instances
        {
            filter["processInstanceKey"] = key.to_string().into();
        }
        let process = match kind.process {
            Process::Id(field) | Process::Key(field) => Some(field),
            Process::Unknown => None,
        };
        for (option, given, field) in [
            ("--process", &self.filters.process, process),
            ("--element", &self.filters.element, kind.element),
            ("--name", &self.name, kind.name),
        ] {
            if let Some(given) = given {
                filter[field.ok_or_else(|| unknown(option, kind))?] = like(given);
            }
        }
        if let Some(state) = self.filters.state() {
            let field = kind.state.ok_or_else(|| unknown("--state", kind))?;
            if state == "INCIDENT" && kind.variables.is_some() {
                filter["hasIncident"] = true.into();
            } else {
                filter[field] = state;
            }
        }
        for (option, given, field) in [
            ("--business-id", self.filters.business_id(), kind.variables.and(Some("businessId"))),
            ("--where", self.filters.variables(), kind.variables),
        ] {
            let Some(given) = given else { continue };
            if !kind.is_of_instances {
                return Err(unknown(option, kind));
            }
            // Kinds without the field look up their process instances first.
            if let Some(field) = field {
                filter[field] = given;
            }
        }
        Ok(filter)
    }
}

fn unknown(option: &str, kind: &Kind) -> Failure {
    Failure::Usage(format!("{} cannot be filtered by {option}", kind.plural))
}

/// A table cell: `yes` for true, and empty for false and for the key -1.
fn shown(field: &str, value: &Value) -> Value {
    match value {
        Value::String(key) if key == "-1" && field.ends_with("InstanceKey") => Value::Null,
        Value::Bool(true) => "yes".into(),
        Value::Bool(false) => Value::Null,
        value => value.clone(),
    }
}
