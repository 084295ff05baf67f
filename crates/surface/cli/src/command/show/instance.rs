//! A process instance with its elements, wait states, incidents, variables and called instances.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use skep_client::Client;

use crate::failure::Failure;
use crate::hints::placed;
use crate::limits::SEARCH_PAGE_MAX;
use crate::models::connectors;
use crate::output::{Format, note, print_line, rows_as_cut_table, rows_as_table};
use crate::search::{Found, named, search, search_history, search_joins};

pub(super) struct Instance {
    instance: Value,
    elements: Found,
    joins: Found,
    incidents: Found,
    variables: Found,
    called: Found,
    /// The connectors that it waits for, and that nothing serves.
    unserved: Vec<Value>,
}

impl Instance {
    /// Reads at most `max` rows of each section.
    pub(super) async fn read(
        client: &Client,
        instance: Value,
        max: usize,
    ) -> Result<Self, Failure> {
        let key = &instance["processInstanceKey"];
        let own = json!({"processInstanceKey": key});
        let active = json!({"processInstanceKey": key, "state": "ACTIVE"});
        let global = json!({"processInstanceKey": key, "scopeKey": key});
        let called = json!({"parentProcessInstanceKey": key});
        let running = json!({"parentProcessInstanceKey": key, "endDate": {"$exists": false}});
        let read = async |entity, filters| section(client, entity, filters, max).await;
        let mut elements =
            read(("element-instances", "elementInstanceKey"), [&own, &active]).await?;
        let mut wait_states = wait_states(client, &own, max).await;
        for element in &mut elements.items {
            let key = text(element, "elementInstanceKey");
            element["waitsFor"] = wait_states.remove(key).unwrap_or_default();
        }
        let mut variables = read(("variables", "variableKey"), [&own, &global]).await?;
        add_scopes(client, &mut variables.items).await?;
        Ok(Self {
            unserved: unserved(client, &instance, &elements.items).await,
            elements,
            variables,
            joins: search_joins(client, key, max).await,
            incidents: read(("incidents", "incidentKey"), [&own, &active]).await?,
            called: read(("process-instances", "processInstanceKey"), [&called, &running]).await?,
            instance,
        })
    }

    /// JSON field, description and rows of each section.
    fn sections(&self) -> [(&'static str, &'static str, &Found); 5] {
        [
            ("elements", "element instances", &self.elements),
            ("joins", "waiting joins", &self.joins),
            ("incidents", "incidents", &self.incidents),
            ("variables", "variables", &self.variables),
            ("calledInstances", "called instances", &self.called),
        ]
    }

    pub(super) fn json(&self) -> Value {
        let mut json = self.instance.clone();
        let mut truncated = Vec::new();
        for (field, _, found) in self.sections() {
            json[field] = found.items.clone().into();
            truncated.extend(found.is_truncated().then_some(field));
        }
        json["unservedConnectors"] = self.unserved.clone().into();
        json["truncated"] = truncated.into();
        json
    }

    pub(super) fn print_table(&self) -> Result<(), Failure> {
        print_line(&self.title())?;
        let elements = self.elements.items.iter().map(element_row);
        let elements: Vec<Value> = elements.chain(self.joins.items.iter().map(join_row)).collect();
        let columns = ["element", "type", "state", "waitsFor"];
        print_line(&format!("\n{}", rows_as_table(&columns, &elements)))?;
        if !self.called.items.is_empty() {
            let columns = ["processInstanceKey", "processDefinitionId", "state", "hasIncident"];
            let table = rows_as_table(&columns, &self.called.items);
            print_line(&format!("\ncalled instances:\n{table}"))?;
        }
        if !self.variables.items.is_empty() {
            let rows: Vec<Value> = self.variables.items.iter().map(variable_row).collect();
            print_line(&format!("\n{}", rows_as_cut_table(&["name", "scope", "value"], &rows)))?;
        }
        super::print_unserved(&self.unserved)?;
        for incident in self.incidents.items.iter().filter(|it| it["state"] == "ACTIVE") {
            let key = text(incident, "incidentKey");
            print_line(&format!(
                "\nincident {key} at '{}', {}:\n{}",
                text(incident, "elementId"),
                text(incident, "errorType"),
                text(incident, "errorMessage"),
            ))?;
            let retries = match incident["jobKey"].as_str() {
                Some(job) if text(incident, "errorType").ends_with("NO_RETRIES") => {
                    format!("`skep update retries {job} 1` and ")
                }
                _ => String::new(),
            };
            let hint = format!("Fix the cause, then run {retries}`skep resolve incident {key}`.");
            Format::Table.done(&hint, &Value::Null)?;
        }
        Ok(())
    }

    /// Reports on stderr what the output lacks and how to get it; fails if a partition did not respond.
    pub(super) fn report_omissions(&self) -> Result<(), Failure> {
        let truncated = self.sections().into_iter().filter(|(.., found)| found.is_truncated());
        let counts: Vec<String> = truncated
            .map(|(_, name, found)| {
                format!("{} of {} {name}", found.items.len(), found.total_text())
            })
            .collect();
        if !counts.is_empty() {
            let key = text(&self.instance, "processInstanceKey");
            let hint = placed(&format!("`skep show {key} --all` prints every row"));
            note!("\nshowing {}; {hint}", counts.join(", "));
        }
        super::report_truncated_values(&self.variables.items);
        self.sections().into_iter().try_for_each(|(_, name, found)| found.unless_missing(name))
    }

    fn title(&self) -> String {
        let text = |name| text(&self.instance, name);
        let dates = ["endDate", "suspendedDate", "startDate"].map(text);
        let mut title = format!(
            "process instance {} of {} version {}: {} since {}",
            text("processInstanceKey"),
            text("processDefinitionId"),
            self.instance["processDefinitionVersion"],
            text("state").to_lowercase(),
            dates.into_iter().find(|date| !date.is_empty()).unwrap_or_default(),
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

fn text<'a>(item: &'a Value, field: &str) -> &'a str {
    item[field].as_str().unwrap_or_default()
}

/// At most `max` rows in key order. If there are more, those that match `preferred` are kept first, so that a long
/// history does not hide the current state.
async fn section(
    client: &Client,
    (entity, key): (&str, &str),
    [all, preferred]: [&Value; 2],
    max: usize,
) -> Result<Found, Failure> {
    let sort = json!([{"field": key}]);
    let mut found = search_history(client, entity, all, sort.clone(), max).await?;
    if !found.is_truncated() {
        return Ok(found);
    }
    let preferred = search_history(client, entity, preferred, sort, max).await?;
    let mut rows = BTreeMap::new();
    for row in preferred.items.into_iter().chain(found.items) {
        if rows.len() < max {
            rows.entry(text(&row, key).parse::<i64>().unwrap_or_default()).or_insert(row);
        }
    }
    found.items = rows.into_values().collect();
    Ok(found.also_missing(preferred.missing))
}

async fn unserved(client: &Client, instance: &Value, elements: &[Value]) -> Vec<Value> {
    let active = elements.iter().filter(|it| it["state"] == "ACTIVE");
    // A boundary event is only a wait state of its activity.
    let places = active.flat_map(|it| it["waitsFor"].as_array().into_iter().flatten().chain([it]));
    let ids: BTreeSet<&str> = places.map(|it| text(it, "elementId")).collect();
    let mut all = connectors::of_definition(client, &instance["processDefinitionKey"]).await;
    all.retain(|it| it["isServed"] == false && ids.contains(text(it, "elementId")));
    all
}

/// Wait states by element instance key; empty while the partition has no leader.
async fn wait_states(client: &Client, filter: &Value, max: usize) -> BTreeMap<String, Value> {
    let found = search(client, "element-instances", filter, "elementInstanceKey", max).await;
    let items = found.map(|found| found.items).unwrap_or_default().into_iter();
    items
        .map(|mut item| (text(&item, "elementInstanceKey").to_owned(), item["waitsFor"].take()))
        .collect()
}

/// Adds `scopeElementId` to each variable; it is null in the process scope.
async fn add_scopes(client: &Client, variables: &mut [Value]) -> Result<(), Failure> {
    let local = variables.iter().filter(|it| it["scopeKey"] != it["processInstanceKey"]);
    let keys: BTreeSet<&str> = local.map(|variable| text(variable, "scopeKey")).collect();
    let mut ids = BTreeMap::new();
    for keys in Vec::from_iter(keys).chunks(SEARCH_PAGE_MAX) {
        let filter = json!({"elementInstanceKey": {"$in": keys}});
        let found = search_history(client, "element-instances", &filter, json!([]), keys.len());
        for mut scope in found.await?.items {
            ids.insert(text(&scope, "elementInstanceKey").to_owned(), scope["elementId"].take());
        }
    }
    for variable in variables {
        variable["scopeElementId"] =
            ids.get(text(variable, "scopeKey")).cloned().unwrap_or_default();
    }
    Ok(())
}

fn variable_row(variable: &Value) -> Value {
    let scope = if variable["scopeKey"] == variable["processInstanceKey"] {
        "process".to_owned()
    } else {
        format!("{} {}", text(variable, "scopeElementId"), text(variable, "scopeKey"))
    };
    json!({"name": variable["name"], "scope": scope, "value": variable["value"]})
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

/// A short description of a wait state.
fn wait(wait: &Value) -> String {
    let text = |name: &str| wait[name].as_str().unwrap_or_default();
    match text("waitStateType") {
        "JOB" => {
            format!("job {} '{}', retries {}", text("jobKey"), text("jobType"), wait["retries"])
        }
        "MESSAGE" => format!(
            "message '{}', correlation key '{}'",
            text("messageName"),
            text("correlationKey")
        ),
        "USER_TASK" => format!("user task {}", text("taskKey")),
        "TIMER" => format!("timer, due {}", text("dueDate")),
        "SIGNAL" => format!("signal '{}'", text("signalName")),
        "CONDITION" => format!("condition {}", text("expression")),
        "PROCESS" => format!("process instance {}", text("processInstanceKey")),
        other => other.to_lowercase(),
    }
}
