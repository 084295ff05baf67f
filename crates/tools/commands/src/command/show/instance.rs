//! A process instance with its elements, wait states, incidents, variables, warnings and called instances.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use skep_client::Client;
use skep_rest_model::Key;
use skep_rest_model::connectors::Connector;
use skep_rest_model::search::{
    ElementInstance, Incident, ProcessInstance, Variable, Wait, WaitState,
};
use skep_terminal::http::typed;

use crate::failure::Failure;
use crate::hints::with_connection;
use crate::limits::SEARCH_PAGE_MAX;
use crate::models::connectors;
use crate::output::{
    Format, note, or_empty, print_line, printable, rows_as_cut_table, rows_as_table,
};
use crate::search::{Found, named, search, search_history, search_joins};

pub(in crate::command) struct Instance {
    instance: ProcessInstance,
    /// The instance as the server sent it.
    json: Value,
    elements: Found,
    joins: Found,
    incidents: Found,
    variables: Found,
    called: Found,
    decisions: Found,
    /// The jobs that wait for the end of their retry backoff.
    failed_jobs: Vec<Value>,
    /// The connectors that it waits for, and that nothing serves.
    unserved: Vec<(Connector, Value)>,
}

impl Instance {
    /// Reads at most `max` rows of each section.
    pub(in crate::command) async fn read(
        client: &Client,
        json: Value,
        max: usize,
    ) -> Result<Self, Failure> {
        let instance: ProcessInstance = typed(&json)?;
        let key = instance.process_instance_key;
        let own = json!({"processInstanceKey": key});
        let active = json!({"processInstanceKey": key, "state": "ACTIVE"});
        let global = json!({"processInstanceKey": key, "scopeKey": key});
        let called = json!({"parentProcessInstanceKey": key});
        let running = json!({"parentProcessInstanceKey": key, "endDate": {"$exists": false}});
        let read = async |entity, filters| section(client, entity, filters, max).await;
        let mut elements =
            read(("element-instances", "elementInstanceKey"), [&own, &active]).await?;
        let mut wait_states = wait_states(client, &own, max).await?;
        for element in &mut elements.items {
            let key = typed::<ElementInstance>(element)?.element_instance_key;
            element["waitsFor"] = wait_states.remove(&key).unwrap_or_default();
        }
        let mut variables = read(("variables", "variableKey"), [&own, &global]).await?;
        add_scopes(client, &mut variables).await?;
        let by_key = json!([{"field": "decisionEvaluationKey"}]);
        Ok(Self {
            decisions: search_history(client, "decision-instances", &own, by_key, max).await?,
            unserved: unserved(client, &instance, &elements.rows()?).await,
            failed_jobs: failed_jobs(client, &elements.rows()?).await,
            elements,
            variables,
            joins: search_joins(client, key, max).await,
            incidents: read(("incidents", "incidentKey"), [&own, &active]).await?,
            called: read(("process-instances", "processInstanceKey"), [&called, &running]).await?,
            instance,
            json,
        })
    }

    /// JSON field, description and rows of each section.
    fn sections(&self) -> [(&'static str, &'static str, &Found); 6] {
        [
            ("elements", "element instances", &self.elements),
            ("joins", "waiting joins", &self.joins),
            ("incidents", "incidents", &self.incidents),
            ("variables", "variables", &self.variables),
            ("calledInstances", "called instances", &self.called),
            ("decisions", "decision instances", &self.decisions),
        ]
    }

    pub(in crate::command) fn json(&self) -> Value {
        let mut json = self.json.clone();
        let mut truncated = Vec::new();
        for (field, _, found) in self.sections() {
            json[field] = found.items.clone().into();
            truncated.extend(found.is_truncated().then_some(field));
        }
        json["unservedConnectors"] = self.unserved.iter().map(|(_, json)| json.clone()).collect();
        json["failedJobs"] = self.failed_jobs.clone().into();
        json["truncated"] = truncated.into();
        json
    }

    pub(in crate::command) fn print_table(&self) -> Result<(), Failure> {
        print_line(&printable(&self.title()))?;
        let (elements, joins) = (self.elements.rows()?, self.joins.rows()?);
        let elements: Vec<Value> =
            elements.iter().map(element_row).chain(joins.iter().map(join_row)).collect();
        let columns = ["element", "type", "state", "waitsFor"];
        print_line(&format!("\n{}", rows_as_table(&columns, &elements)))?;
        if !self.called.items.is_empty() {
            let columns = ["processInstanceKey", "processDefinitionId", "state", "hasIncident"];
            let table = rows_as_table(&columns, &self.called.items);
            print_line(&format!("\ncalled instances:\n{table}"))?;
        }
        if !self.variables.items.is_empty() {
            let rows: Vec<Value> =
                self.variables.items.iter().map(variable_row).collect::<Result<_, _>>()?;
            print_line(&format!("\n{}", rows_as_cut_table(&["name", "scope", "value"], &rows)))?;
        }
        let rows =
            [&self.json].into_iter().chain(&self.elements.items).chain(&self.decisions.items);
        for paragraph in super::warnings::paragraphs(rows)? {
            print_line(&format!("\n{paragraph}"))?;
        }
        super::print_unserved(&self.unserved)?;
        for job in &self.failed_jobs {
            let [key, error] =
                ["jobKey", "errorMessage"].map(|it| job[it].as_str().unwrap_or_default());
            print_line(&format!("\njob {key} failed, and is retried:\n{}", printable(error)))?;
        }
        for incident in self.incidents.rows::<Incident>()?.iter().filter(|it| it.state == "ACTIVE")
        {
            let Incident { incident_key: key, element_id, error_type, error_message, .. } =
                incident;
            print_line(&format!(
                "\nincident {key} at '{element_id}', {error_type}:\n{error_message}"
            ))?;
            let retries = match incident.job_key {
                Some(job) if error_type.ends_with("NO_RETRIES") => {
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
    pub(in crate::command) fn report_omissions(&self) -> Result<(), Failure> {
        let truncated = self.sections().into_iter().filter(|(.., found)| found.is_truncated());
        let counts: Vec<String> = truncated
            .map(|(_, name, found)| {
                format!("{} of {} {name}", found.items.len(), found.total_text())
            })
            .collect();
        if !counts.is_empty() {
            let key = self.instance.process_instance_key;
            let hint = with_connection(&format!("`skep show {key} --all` prints every row"));
            note!("\nshowing {}; {hint}", counts.join(", "));
        }
        super::report_truncated_values(&self.variables.rows()?);
        self.sections().into_iter().try_for_each(|(_, name, found)| found.fail_if_missing(name))
    }

    fn title(&self) -> String {
        let instance = &self.instance;
        let since = instance.end_date.as_ref().or(instance.suspended_date.as_ref());
        let mut title = format!(
            "process instance {} of {} version {}: {} since {}",
            instance.process_instance_key,
            instance.process_definition_id,
            instance.process_definition_version,
            instance.state.to_lowercase(),
            since.unwrap_or(&instance.start_date).0,
        );
        title.extend(instance.business_id.as_ref().map(|id| format!("\nbusiness id {id}")));
        title.extend(
            instance.parent_process_instance_key.map(|key| format!("\ncalled by instance {key}")),
        );
        title
    }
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
            rows.entry(typed::<Key>(&row[key])?).or_insert(row);
        }
    }
    found.items = rows.into_values().collect();
    Ok(found.also_missing(preferred.missing))
}

async fn unserved(
    client: &Client,
    instance: &ProcessInstance,
    elements: &[ElementInstance<'_>],
) -> Vec<(Connector, Value)> {
    let mut ids: BTreeSet<&str> = BTreeSet::new();
    for element in elements.iter().filter(|it| it.state == "ACTIVE") {
        ids.insert(&element.element_id);
        // A boundary event is only a wait state of its activity.
        ids.extend(element.waits_for.iter().filter_map(|wait| wait.element_id.as_deref()));
    }
    let mut all = connectors::of_definition(client, instance.process_definition_key).await;
    all.retain(|(it, _)| !it.is_served && ids.contains(it.element_id.as_str()));
    all
}

/// The jobs that are in their retry backoff; empty if they cannot be read.
async fn failed_jobs(client: &Client, elements: &[ElementInstance<'_>]) -> Vec<Value> {
    let mut keys: Vec<Key> = Vec::new();
    for element in elements {
        keys.extend(
            element.waits_for.iter().filter(|it| it.due_date.is_some()).filter_map(|it| it.job_key),
        );
    }
    let mut jobs = Vec::new();
    for keys in keys.chunks(SEARCH_PAGE_MAX) {
        let filter = json!({"jobKey": {"$in": keys}});
        let found = search_history(client, "jobs", &filter, json!([]), keys.len()).await;
        jobs.extend(found.unwrap_or_default().items);
    }
    jobs
}

/// Wait states by element instance key; empty while the partition has no leader.
async fn wait_states(
    client: &Client,
    filter: &Value,
    max: usize,
) -> Result<BTreeMap<Key, Value>, Failure> {
    let found = search(client, "element-instances", filter, "elementInstanceKey", max).await;
    let found = found.unwrap_or_default();
    let keys = found.rows::<ElementInstance>()?.into_iter().map(|it| it.element_instance_key);
    Ok(keys.zip(found.items.into_iter().map(|mut item| item["waitsFor"].take())).collect())
}

/// Adds `scopeElementId` to each variable; it is null in the process scope.
async fn add_scopes(client: &Client, variables: &mut Found) -> Result<(), Failure> {
    let rows = variables.rows::<Variable>()?;
    let local = rows.iter().filter(|it| it.scope_key != it.process_instance_key);
    let keys: BTreeSet<Key> = local.map(|variable| variable.scope_key).collect();
    let mut ids = BTreeMap::new();
    for keys in Vec::from_iter(keys).chunks(SEARCH_PAGE_MAX) {
        let filter = json!({"elementInstanceKey": {"$in": keys}});
        let found = search_history(client, "element-instances", &filter, json!([]), keys.len());
        let scopes = found.await?.rows::<ElementInstance>()?.into_iter();
        ids.extend(scopes.map(|scope| (scope.element_instance_key, scope.element_id)));
    }
    for (json, variable) in variables.items.iter_mut().zip(rows) {
        json["scopeElementId"] = json!(ids.get(&variable.scope_key));
    }
    Ok(())
}

fn variable_row(json: &Value) -> Result<Value, Failure> {
    let variable: Variable = typed(json)?;
    let scope = if variable.scope_key == variable.process_instance_key {
        "process".to_owned()
    } else {
        format!("{} {}", json["scopeElementId"].as_str().unwrap_or_default(), variable.scope_key)
    };
    Ok(json!({"name": variable.name, "scope": scope, "value": variable.value}))
}

fn element_row(element: &ElementInstance) -> Value {
    let state = if element.has_incident { "INCIDENT" } else { &element.state };
    json!({
        "element": named(&element.element_id, &element.element_name),
        "type": element.r#type.to_lowercase().replace('_', " "),
        "state": state.to_lowercase(),
        "waitsFor": element.waits_for.iter().map(wait).collect::<Vec<_>>().join(", "),
    })
}

fn join_row(join: &WaitState) -> Value {
    json!({
        "element": join.element_id,
        "type": join.element_type.to_lowercase().replace('_', " "),
        "state": "waiting",
        "waitsFor": join.details.expression,
    })
}

/// A short description of a wait state.
fn wait(wait: &Wait) -> String {
    match &*wait.wait_state_type {
        "JOB" => format!(
            "job {} '{}', retries {}{}",
            or_empty(wait.job_key),
            or_empty(wait.job_type.as_ref()),
            or_empty(wait.retries),
            or_empty(wait.due_date.as_ref().map(|it| format!(", next at {}", it.0)))
        ),
        "MESSAGE" => format!(
            "message '{}', correlation key '{}'",
            or_empty(wait.message_name.as_ref()),
            or_empty(wait.correlation_key.as_ref())
        ),
        "USER_TASK" => format!("user task {}", or_empty(wait.task_key)),
        "TIMER" => format!("timer, due {}", or_empty(wait.due_date.as_ref().map(|it| &it.0))),
        "SIGNAL" => format!("signal '{}'", or_empty(wait.signal_name.as_ref())),
        "CONDITION" => format!("condition {}", or_empty(wait.expression.as_ref())),
        "PROCESS" => format!("process instance {}", or_empty(wait.process_instance_key)),
        other => other.to_lowercase(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_in_its_backoff_has_the_time_of_its_retry() {
        let job = json!({"waitStateType": "JOB", "jobKey": "7", "jobType": "pay", "retries": 2, "dueDate": "noon"});
        assert_eq!(wait(&typed::<Wait>(&job).unwrap()), "job 7 'pay', retries 2, next at noon");
    }
}
