//! `skep show KEY`: whatever has this key, and for a process instance everything that tells why it stands.

use std::collections::BTreeMap;

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_cut_table, rows_as_table};
use crate::search::{joins, named, search, search_history};

/// What may have the key: entity, field with its key, and what people call it.
const KINDS: [(&str, &str, &str); 7] = [
    ("process-instances", "processInstanceKey", "process instance"),
    ("element-instances", "elementInstanceKey", "element instance"),
    ("incidents", "incidentKey", "incident"),
    ("jobs", "jobKey", "job"),
    ("user-tasks", "userTaskKey", "user task"),
    ("variables", "variableKey", "variable"),
    ("process-definitions", "processDefinitionKey", "process definition"),
];

/// Elements, incidents and variables that are shown of an instance.
const PARTS_MAX: usize = 200;

#[derive(Debug, Args)]
#[command(after_help = "Example (find an order, see why it stands, repair it):
  skep list instances --where orderId=4711
  skep show 2251799813685251
  skep set variables 2251799813685251 '{\"total\": 30}'
  skep resolve incident 2251799813685251")]
pub(crate) struct ShowArgs {
    /// Key of a process instance, element instance, incident, job, user task, variable or process definition
    #[arg(value_name = "KEY")]
    key: i64,
}

impl ShowArgs {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let client = connection.connect().await?;
        let mut missing = Ok(());
        for (entity, field, name) in KINDS {
            let filter = json!({field: self.key.to_string()});
            let found = search_history(&client, entity, &filter, json!([]), 1).await?;
            missing = missing.and_then(|()| found.unless_missing(name));
            let Some(thing) = found.items.first() else { continue };
            if entity == "process-instances" {
                return Instance::read(&client, thing.clone()).await?.print(format);
            }
            if format == Format::Table {
                print_line(&format!("{name} {}\n", self.key))?;
            }
            return format.record(thing);
        }
        missing?;
        let reason = format!("nothing has the key {}, or its history is deleted", self.key);
        Err(Failure::guided(4, reason, "`skep list instances` shows what there is."))
    }
}

/// A process instance with its parts.
struct Instance {
    instance: Value,
    elements: Vec<Value>,
    joins: Vec<Value>,
    incidents: Vec<Value>,
    variables: Vec<Value>,
    called: Vec<Value>,
}

impl Instance {
    async fn read(client: &Client, instance: Value) -> Result<Self, Failure> {
        let filter = json!({"processInstanceKey": instance["processInstanceKey"]});
        let parts = async |entity: &str, filter: &Value| {
            Ok::<_, Failure>(
                search_history(client, entity, filter, json!([]), PARTS_MAX).await?.items,
            )
        };
        let mut elements = parts("element-instances", &filter).await?;
        let mut waits = waits(client, &filter).await;
        for element in &mut elements {
            let key = element["elementInstanceKey"].as_str().unwrap_or_default();
            element["waitsFor"] = waits.remove(key).unwrap_or_default();
        }
        let called = json!({"parentProcessInstanceKey": instance["processInstanceKey"]});
        Ok(Self {
            elements,
            joins: joins(client, &instance["processInstanceKey"], PARTS_MAX).await,
            incidents: parts("incidents", &filter).await?,
            variables: parts("variables", &filter).await?,
            called: parts("process-instances", &called).await?,
            instance,
        })
    }

    fn print(&self, format: Format) -> Result<(), Failure> {
        if format == Format::Json {
            let mut whole = self.instance.clone();
            whole["elements"] = self.elements.clone().into();
            whole["joins"] = self.joins.clone().into();
            whole["incidents"] = self.incidents.clone().into();
            whole["variables"] = self.variables.clone().into();
            whole["calledInstances"] = self.called.clone().into();
            return format.record(&whole);
        }
        print_line(&self.title())?;
        let elements: Vec<Value> =
            self.elements.iter().map(element_row).chain(self.joins.iter().map(join_row)).collect();
        print_line(&format!(
            "\n{}",
            rows_as_table(&["element", "type", "state", "waitsFor"], &elements)
        ))?;
        if !self.called.is_empty() {
            let columns = ["processInstanceKey", "processDefinitionId", "state", "hasIncident"];
            print_line(&format!("\ncalled:\n{}", rows_as_table(&columns, &self.called)))?;
        }
        if !self.variables.is_empty() {
            print_line(&format!("\n{}", rows_as_cut_table(&["name", "value"], &self.variables)))?;
        }
        let open = self.incidents.iter().filter(|incident| incident["state"] == "ACTIVE");
        for incident in open {
            let text = |name: &str| incident[name].as_str().unwrap_or_default();
            print_line(&format!(
                "\nincident {} at '{}', {}:\n{}\nWhen the cause is repaired: skep resolve incident {}",
                text("incidentKey"),
                text("elementId"),
                text("errorType"),
                text("errorMessage"),
                text("incidentKey"),
            ))?;
        }
        Ok(())
    }

    fn title(&self) -> String {
        let text = |name: &str| self.instance[name].as_str().unwrap_or_default();
        let mut title = format!(
            "process instance {} of {} version {}: {} since {}",
            text("processInstanceKey"),
            text("processDefinitionId"),
            self.instance["processDefinitionVersion"],
            text("state").to_lowercase(),
            if self.instance["endDate"].is_null() { text("startDate") } else { text("endDate") },
        );
        for (name, label) in
            [("businessId", "business id"), ("parentProcessInstanceKey", "called by instance")]
        {
            if !text(name).is_empty() {
                title.push_str(&format!("\n{label} {}", text(name)));
            }
        }
        title
    }
}

/// What elements wait for, by their keys; nobody knows while the partition is away.
async fn waits(client: &Client, filter: &Value) -> BTreeMap<String, Value> {
    let found = search(client, "element-instances", filter, "elementInstanceKey", PARTS_MAX).await;
    let items = found.map(|found| found.items).unwrap_or_default().into_iter();
    let waits = items.filter_map(|mut item| {
        Some((item["elementInstanceKey"].as_str()?.to_owned(), item["waitsFor"].take()))
    });
    waits.collect()
}

fn element_row(element: &Value) -> Value {
    let text = |name: &str| element[name].as_str().unwrap_or_default();
    let (id, name) = (text("elementId"), text("elementName"));
    let state = if element["hasIncident"] == true { "INCIDENT" } else { text("state") };
    let waits = element["waitsFor"].as_array().into_iter().flatten().map(wait);
    json!({
        "element": named(id, name),
        "type": text("type").to_lowercase().replace('_', " "),
        "state": state.to_lowercase(),
        "waitsFor": waits.collect::<Vec<_>>().join(", "),
    })
}

fn join_row(join: &Value) -> Value {
    json!({
        "element": join["elementId"],
        "type": join["elementType"].as_str().unwrap_or_default().to_lowercase().replace('_', " "),
        "state": "waiting",
        "waitsFor": join["details"]["expression"],
    })
}

/// Something that is waited for, in a few words.
fn wait(wait: &Value) -> String {
    let text = |name: &str| wait[name].as_str().unwrap_or_default();
    match text("waitStateType") {
        "JOB" => {
            format!("job {} '{}', retries {}", text("jobKey"), text("jobType"), wait["retries"])
        }
        "MESSAGE" => format!("message '{}' with '{}'", text("messageName"), text("correlationKey")),
        "USER_TASK" => format!("user task {}", text("taskKey")),
        "TIMER" => format!("time {}", text("dueDate")),
        "SIGNAL" => format!("signal '{}'", text("signalName")),
        "CONDITION" => format!("condition {}", text("expression")),
        "PROCESS" => format!("process instance {}", text("processInstanceKey")),
        other => other.to_lowercase(),
    }
}
