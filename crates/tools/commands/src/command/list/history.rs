//! `skep list instances` and its siblings: all that happened, narrowed down as people type it.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;

use super::kind::{Kind, Process};
use super::narrow::{NarrowArgs, keys};
use super::place::PlaceArgs;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_cut_table};
use crate::search::{Found, most, search_history};

/// Versions of processes that `--process` may stand for where only their keys are known.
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
    #[command(flatten)]
    place: PlaceArgs,

    /// Filter by name, job type or decision ID; * matches any characters
    #[arg(long, value_name = "NAME")]
    name: Option<String>,

    #[command(flatten)]
    narrow: NarrowArgs,

    /// Maximum number of rows, newest first
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = most)]
    max: usize,
}

impl HistoryArgs {
    pub(super) async fn run(
        self,
        kind: &Kind,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let filter = self.filter(kind)?;
        let client = connection.connect().await?;
        loop {
            let found = self.find(&client, kind, filter.clone()).await?;
            self.print(kind, format, &found)?;
            if !self.narrow.display.again().await {
                return found.unless_missing(kind.plural);
            }
        }
    }

    async fn find(
        &self,
        client: &Client,
        kind: &Kind,
        mut filter: Value,
    ) -> Result<Found, Failure> {
        let mut missing = Vec::new();
        if let (Process::Key(field), Some(id)) = (kind.process, &self.place.process) {
            let wanted =
                json!({"processDefinitionId": {"$like": id}, "tenantId": self.place.tenant()});
            let sort = json!([{"field": "processDefinitionKey", "order": "DESC"}]);
            let found =
                search_history(client, "process-definitions", &wanted, sort, DEFINITIONS_MAX);
            let found = found.await?;
            filter[field] = keys(&found, "processDefinitionKey");
            missing.extend(found.missing);
        }
        if kind.variables.is_none()
            && let Some(found) = self.narrow.instances(client, &self.place, None).await?
        {
            filter["processInstanceKey"] = keys(&found, "processInstanceKey");
            missing.extend(found.missing);
        }
        let sort = json!([{"field": kind.newest, "order": "DESC"}]);
        let found = search_history(client, kind.entity, &filter, sort, self.max).await?;
        Ok(found.also_missing(missing))
    }

    fn filter(&self, kind: &Kind) -> Result<Value, Failure> {
        let mut filter = json!({"tenantId": self.place.tenant()});
        let like = |pattern: &String| json!({ "$like": pattern });
        if let Some(key) = self.place.instance
            && kind.is_of_instances
        {
            filter["processInstanceKey"] = key.to_string().into();
        }
        let process = match kind.process {
            Process::Id(field) | Process::Key(field) => Some(field),
            Process::Unknown => None,
        };
        for (option, given, field) in [
            ("--process", &self.place.process, process),
            ("--element", &self.place.element, kind.element),
            ("--name", &self.name, kind.name),
        ] {
            if let Some(given) = given {
                filter[field.ok_or_else(|| unknown(option, kind))?] = like(given);
            }
        }
        if let Some(state) = self.narrow.state() {
            let field = kind.state.ok_or_else(|| unknown("--state", kind))?;
            if state == "INCIDENT" && kind.variables.is_some() {
                filter["hasIncident"] = true.into();
            } else {
                filter[field] = state;
            }
        }
        if let Some(business_id) = self.narrow.business_id() {
            if !kind.is_of_instances {
                return Err(unknown("--business-id", kind));
            }
            // Other kinds look up their process instances first.
            if kind.variables.is_some() {
                filter["businessId"] = business_id;
            }
        }
        if let Some(variables) = self.narrow.variables() {
            if !kind.is_of_instances {
                return Err(unknown("--where", kind));
            }
            if let Some(field) = kind.variables {
                filter[field] = variables;
            }
        }
        Ok(filter)
    }

    fn print(&self, kind: &Kind, format: Format, found: &Found) -> Result<(), Failure> {
        let headings: Vec<&str> = kind.columns.iter().map(|(heading, _)| *heading).collect();
        let row = |item: &Value| {
            let cells = kind
                .columns
                .iter()
                .map(|(heading, field)| ((*heading).to_owned(), shown(field, &item[*field])));
            Value::Object(cells.collect())
        };
        self.narrow.display.print(format, found, &headings, row, |headings, rows| {
            if rows.is_empty() {
                return if found.missing.is_empty() {
                    print_line(&format!("no {}", kind.plural))
                } else {
                    Ok(())
                };
            }
            print_line(&rows_as_cut_table(headings, rows))?;
            found.rest().map_or(Ok(()), |rest| print_line(&rest))
        })
    }
}

fn unknown(option: &str, kind: &Kind) -> Failure {
    Failure::Usage(format!("{} cannot be filtered by {option}", kind.plural))
}

/// A value for people: a mark instead of true, and nothing instead of false or the key -1.
fn shown(field: &str, value: &Value) -> Value {
    match value {
        Value::String(key) if key == "-1" && field.ends_with("InstanceKey") => Value::Null,
        Value::Bool(true) => "yes".into(),
        Value::Bool(false) => Value::Null,
        value => value.clone(),
    }
}
