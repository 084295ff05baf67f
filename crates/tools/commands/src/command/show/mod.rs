//! `skep show KEY|BUSINESS_ID`: looks up an entity by key, or a process instance by business ID.

mod instance;
mod warnings;

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;
use skep_rest_model::connectors::Connector;
use skep_rest_model::search::Variable;
use skep_terminal::http::typed;

pub(super) use self::instance::Instance;
use crate::context::Context;
use crate::failure::Failure;
use crate::hints::quoted;
use crate::limits::SHOW_ROWS_DEFAULT;
use crate::output::{Format, note, print_line, rows_as_table};
use crate::search::{Found, parse_max, search, search_history};

/// Entities that have a key: search name, key field and display name.
const KINDS: [(&str, &str, &str); 7] = [
    ("process-instances", "processInstanceKey", "process instance"),
    ("element-instances", "elementInstanceKey", "element instance"),
    ("incidents", "incidentKey", "incident"),
    ("jobs", "jobKey", "job"),
    ("user-tasks", "userTaskKey", "user task"),
    ("variables", "variableKey", "variable"),
    ("process-definitions", "processDefinitionKey", "process definition"),
];

/// The same for those that only the state has.
const PENDING_KINDS: [(&str, &str, &str); 2] =
    [("buffered-messages", "messageKey", "buffered message"), ("timers", "timerKey", "timer")];

#[derive(Debug, Args)]
#[command(after_help = "\
A number is looked up as a key first, then as a business ID. If several instances share the business
ID, the newest running root instance is shown (else the newest root instance) and all are listed
below it; JSON has them in matchingInstances.

A section that exceeds --max keeps active elements, open incidents and process variables first.
The omission is reported on stderr, and JSON names the section in truncated.

Exit codes: 4 nothing has this key or business ID; 7 a partition did not respond.

Examples:
  skep show 2251799813685251
  skep show A-17
  skep show --business-id 4711 --all
  skep --output json show A-17 | jq -r .state")]
pub(crate) struct ShowArgs {
    /// Key of a process instance, element instance, incident, job, user task, variable, process definition, timer or
    /// buffered message, or the business ID of a process instance
    #[arg(value_name = "KEY|BUSINESS_ID", required_unless_present = "business_id")]
    target: Option<String>,

    /// Look up this business ID only, even if it is also a key
    #[arg(long, value_name = "ID", conflicts_with = "target", allow_hyphen_values = true)]
    business_id: Option<String>,

    /// Maximum number of rows in each section of a process instance
    #[arg(long, value_name = "N", default_value_t = SHOW_ROWS_DEFAULT, value_parser = parse_max)]
    max: usize,

    /// Print every row
    #[arg(long, conflicts_with = "max")]
    all: bool,
}

impl ShowArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let client = cx.connect().await?;
        let max = if self.all { usize::MAX } else { self.max };
        let id = self.target.as_deref().or(self.business_id.as_deref()).unwrap_or_default();
        let key = self.target.as_ref().and_then(|target| target.parse::<i64>().ok());
        if let Some(key) = key
            && let Some((name, entity)) = by_key(&client, key).await?
        {
            if name == "process instance" {
                let instance = Instance::read(&client, entity, max).await?;
                match cx.format {
                    Format::Json => cx.format.record(&instance.json())?,
                    Format::Table => instance.print_table()?,
                }
                return instance.report_omissions();
            }
            if cx.format == Format::Table {
                print_line(&format!("{name} {key}\n"))?;
            }
            cx.format.record(&entity)?;
            if cx.format == Format::Table
                && ["process definition", "job"].contains(&name)
                && entity["endTime"].is_null()
            {
                let mut all = crate::models::connectors::of_definition(
                    &client,
                    &entity["processDefinitionKey"],
                )
                .await;
                all.retain(|(it, _)| {
                    !it.is_served && (name != "job" || entity["elementId"] == it.element_id)
                });
                print_unserved(&all)?;
            }
            if name == "variable" {
                report_truncated_values(&[typed(&entity)?]);
            }
            return Ok(());
        }
        let filter = json!({"businessId": {"$eq": id}, "tenantId": cx.connection.tenant()});
        let matching = newest(&client, filter.clone(), max).await?;
        let Some(chosen) = choose(&client, filter, &matching).await? else {
            matching.fail_if_missing("process instances")?;
            let what = if key.is_some() { "key or business ID" } else { "business ID" };
            return Err(Failure::guided(
                4,
                format!("nothing has the {what} {}, or its history was deleted", quoted(id)),
                "Find process instances with `skep list instances`.",
            ));
        };
        let instance = Instance::read(&client, chosen, max).await?;
        print_with_matches(&instance, &matching, cx.format)?;
        instance.report_omissions()?;
        matching.fail_if_missing("process instances")
    }
}

fn print_unserved(connectors: &[(Connector, Value)]) -> Result<(), Failure> {
    connectors.iter().try_for_each(|(Connector { element_id: id, advice, .. }, _)| {
        print_line(&format!("\n'{id}' needs a connector that is not connected. {advice}"))
    })
}

/// The entity with this key, and its display name.
async fn by_key(client: &Client, key: i64) -> Result<Option<(&'static str, Value)>, Failure> {
    let mut searched = Found::default();
    for (entity, field, name) in KINDS {
        let filter = json!({field: key.to_string()});
        let mut found = search_history(client, entity, &filter, json!([]), 1).await?;
        if let Some(item) = found.items.pop() {
            return Ok(Some((name, item)));
        }
        searched = searched.also_missing(found.missing);
    }
    for (entity, field, name) in PENDING_KINDS {
        let mut found =
            match search(client, entity, &json!({field: key.to_string()}), field, 1).await {
                // An earlier release rejects the entity as invalid.
                Err(failure) if failure.kind() == "invalid" => break,
                found => found?,
            };
        if let Some(item) = found.items.pop() {
            return Ok(Some((name, item)));
        }
        searched = searched.also_missing(found.missing);
    }
    // Only the partition that a key encodes can have it; a short number is no key of any partition.
    let partition = i64::from(skep_protocol::key::partition_of(key.cast_unsigned()));
    searched.missing.retain(|missing| i64::from(missing.partition_id) == partition);
    searched.fail_if_missing("entities").map(|()| None)
}

async fn newest(client: &Client, filter: Value, max: usize) -> Result<Found, Failure> {
    let sort = json!([{"field": "startDate", "order": "DESC"}]);
    search_history(client, "process-instances", &filter, sort, max).await
}

/// The instance that a business ID most likely means. Called instances inherit the ID of their root, and an ID can be
/// reused by another process or after its instance has ended.
async fn choose(
    client: &Client,
    mut root: Value,
    matching: &Found,
) -> Result<Option<Value>, Failure> {
    if matching.total > 1 {
        root["parentProcessInstanceKey"] = json!({"$exists": false});
        let mut running = root.clone();
        running["endDate"] = json!({"$exists": false});
        for filter in [running, root] {
            if let Some(instance) = newest(client, filter, 1).await?.items.pop() {
                return Ok(Some(instance));
            }
        }
    }
    Ok(matching.items.first().cloned())
}

fn print_with_matches(
    instance: &Instance,
    matching: &Found,
    format: Format,
) -> Result<(), Failure> {
    if format == Format::Json {
        let mut json = instance.json();
        json["matchingInstances"] = matching.items.clone().into();
        if let (true, Some(truncated)) = (matching.is_truncated(), json["truncated"].as_array_mut())
        {
            truncated.push("matchingInstances".into());
        }
        format.record(&json)?;
    } else {
        instance.print_table()?;
        if matching.total > 1 {
            let columns =
                ["processInstanceKey", "processDefinitionId", "state", "startDate", "endDate"];
            print_line(&format!(
                "\n{} process instances have this business ID; select one by its key:\n{}",
                matching.total_text(),
                rows_as_table(&columns, &matching.items)
            ))?;
        }
    }
    if matching.is_truncated() {
        let (shown, total) = (matching.items.len(), matching.total_text());
        note!("\nshowing {shown} of {total} instances with this business ID; --all lists them all");
    }
    Ok(())
}

/// Searches return only the beginning of a long variable value.
fn report_truncated_values(variables: &[Variable]) {
    for variable in variables.iter().filter(|variable| variable.is_truncated) {
        note!(
            "the value of {} is truncated; GET /v2/variables/{} of the REST API returns all of it",
            json!(variable.name),
            variable.variable_key
        );
    }
}
