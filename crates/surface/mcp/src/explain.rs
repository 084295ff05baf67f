//! Describes what a process instance waits for, from the data of its page in the console.

use std::collections::VecDeque;

use jiff::Timestamp;
use serde_json::{Value, json};
use skep_rest_model::Key;
use skep_rest_model::console::InstancePage;
use skep_rest_model::search::{ProcessInstance, SearchResult};

use crate::api::{Api, Failure};
use crate::limits::EXPLAINED_INSTANCES_MAX;
use crate::output::{excerpt, note};

/// The job type of user tasks that a job worker or a task list completes.
const USER_TASK_JOB: &str = "io.camunda.zeebe:userTask";

#[derive(Default)]
struct Explanation {
    waits: Vec<Value>,
    /// Sentences on what is missing.
    gaps: Vec<String>,
    /// Called instances that are not inspected yet.
    called: VecDeque<Key>,
}

pub(crate) async fn explain(api: Api<'_>, key: Key) -> Result<Value, Failure> {
    let root = page(api, key).await?;
    // The page has the incidents of called instances too, the open ones first.
    let open = root.incidents.items.iter().filter(|it| it["state"] != "RESOLVED");
    let incidents: Vec<Value> = open.map(incident).collect();
    let mut found = Explanation::default();
    if is_partial(&root.incidents) && incidents.len() == root.incidents.items.len() {
        found.gaps.push("There may be more incidents: use searchIncidents.".to_owned());
    }
    if root.instance["endDate"].is_null() {
        found.inspect(api, &root).await?;
    }
    for _ in 1..EXPLAINED_INSTANCES_MAX {
        let Some(called) = found.called.pop_front() else { break };
        found.inspect(api, &page(api, called).await?).await?;
    }
    if !found.called.is_empty() {
        found.gaps.push(format!(
            "Only {EXPLAINED_INSTANCES_MAX} instances were inspected: explain the other called ones by their keys."
        ));
    }
    let mut result = json!({
        "processInstanceKey": key,
        "processDefinitionId": root.instance["processDefinitionId"],
        "state": root.instance["state"],
        "summary": summary(&root.instance, incidents.len(), &found),
        "incidents": incidents,
        "waits": found.waits,
    });
    found.gaps.iter().for_each(|gap| note(&mut result, gap));
    Ok(result)
}

async fn page(api: Api<'_>, key: Key) -> Result<InstancePage, Failure> {
    api.get(&format!("/console/api/instances/{key}")).await
}

fn is_partial<T>(list: &SearchResult<T>) -> bool {
    list.page.total_items > i64::try_from(list.items.len()).unwrap_or(i64::MAX)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn summary(instance: &Value, incidents: usize, found: &Explanation) -> String {
    let end = text(&instance["endDate"]);
    let is_terminating = found.waits.iter().any(|it| {
        it["listenerEventType"] == "CANCEL"
            && it["processInstanceKey"] == instance["processInstanceKey"]
    });
    match (text(&instance["state"]), incidents) {
        ("COMPLETED", _) => format!("The instance completed at {end}."),
        ("TERMINATED", _) => format!("The instance was terminated at {end}."),
        (_, 1..) if is_terminating => {
            "The instance is terminating, but an incident stops it. Fix its cause, then resolve it.".to_owned()
        }
        ("SUSPENDED", _) if !is_terminating => {
            "The instance is suspended: nothing continues until it is resumed.".to_owned()
        }
        (_, 1) => "An incident stops the instance. Fix its cause, then resolve it.".to_owned(),
        (_, 2..) => "Incidents stop the instance. Fix their causes, then resolve them.".to_owned(),
        _ => match &found.waits[..] {
            [] if found.gaps.is_empty() => {
                "The instance has no incident and no visible wait: it is executing, or waits in a called instance that \
                 you may not read."
                    .to_owned()
            }
            [] => "The instance has no incident. What it waits for could not be read.".to_owned(),
            [only] => format!("The instance has no incident. {}", text(&only["reason"])),
            _ => "The instance has no incident, and has several waits.".to_owned(),
        },
    }
}

fn incident(row: &Value) -> Value {
    let fields = [
        "incidentKey",
        "processInstanceKey",
        "elementId",
        "errorType",
        "errorMessage",
        "jobKey",
        "creationTime",
    ];
    fields.into_iter().map(|name| (name, row[name].clone())).collect()
}

impl Explanation {
    /// Adds the waits of one running instance.
    async fn inspect(&mut self, api: Api<'_>, page: &InstancePage) -> Result<(), Failure> {
        let (key, states) = (text(&page.instance["processInstanceKey"]), &page.wait_states);
        if let Some(problem) = &states.problem {
            self.gaps
                .push(format!("The waits of instance {key} are unknown: {}.", excerpt(problem)));
        } else if is_partial(&states.found) {
            let (shown, total) = (states.found.items.len(), states.found.page.total_items);
            self.gaps.push(format!("Of the {total} waits of instance {key}, {shown} are listed."));
        }
        self.waits.extend(states.found.items.iter().map(|state| wait(state, page)));
        if page.called.items.is_empty() {
            return Ok(());
        }
        // The page lists only the latest called instances, which may all have ended.
        let request = json!({
            "filter": {"parentProcessInstanceKey": key, "state": {"$in": ["ACTIVE", "SUSPENDED"]}},
            "page": {"limit": EXPLAINED_INSTANCES_MAX},
        });
        let running: SearchResult<ProcessInstance> =
            api.post("/v2/process-instances/search", &request).await?;
        if is_partial(&running) {
            let total = running.page.total_items;
            self.gaps.push(format!(
                "Instance {key} has {total} running called instances; not all are listed."
            ));
        }
        for called in running.items {
            let (called_key, id) = (called.process_instance_key, called.process_definition_id);
            let state = if called.state == "SUSPENDED" { ", which is suspended" } else { "" };
            let element = element(page, &json!(called.parent_element_instance_key));
            self.waits.push(json!({
                "processInstanceKey": key,
                "elementId": element["elementId"],
                "elementName": element["elementName"],
                "since": called.start_date,
                "reason": format!("It waits for the called instance {called_key} of the process '{id}'{state}."),
                "waitStateType": "PROCESS",
                "calledProcessInstanceKey": called_key,
            }));
            self.called.push_back(called_key);
        }
        Ok(())
    }
}

/// An element instance; null if it is not among the latest ones, which the page has.
fn element<'a>(page: &'a InstancePage, key: &Value) -> &'a Value {
    let mut elements = page.element_instances.items.iter();
    elements.find(|it| it["elementInstanceKey"] == *key).unwrap_or(&Value::Null)
}

fn wait(state: &Value, page: &InstancePage) -> Value {
    let mut details = state["details"].as_object().cloned().unwrap_or_default();
    if let Some(due) = details.get_mut("dueDate")
        && let Some(time) = due.as_i64().and_then(|ms| Timestamp::from_millisecond(ms).ok())
    {
        *due = time.to_string().into();
    }
    let details = Value::Object(details);
    let element = element(page, &state["elementInstanceKey"]);
    // A boundary event waits in the element instance of its activity.
    let is_own = element["elementId"] == state["elementId"];
    // The process, at which its listeners wait, is not among the element instances.
    let since = element.get("startDate").unwrap_or(&job_row(&details, page)["creationTime"]);
    let mut wait = json!({
        "processInstanceKey": state["processInstanceKey"],
        "elementId": state["elementId"],
        "elementName": is_own.then_some(&element["elementName"]),
        "since": since,
        "reason": reason(&details, page),
    });
    for (name, value) in details.as_object().into_iter().flatten() {
        wait[name] = value.clone();
    }
    wait
}

fn reason(details: &Value, page: &InstancePage) -> String {
    let field = |name: &str| text(&details[name]);
    match field("waitStateType") {
        "JOB" if field("listenerEventType") == "CANCEL" => format!(
            "It is terminating, and ends after its cancel listeners. {}",
            job_reason(details, page)
        ),
        "JOB" => job_reason(details, page),
        "USER_TASK" => {
            let mut tasks = page.user_tasks.items.iter();
            let task = tasks.find(|it| it["userTaskKey"] == details["taskKey"]);
            let assignment = match task.map(|it| it["assignee"].as_str()) {
                Some(Some(assignee)) => format!(", which is assigned to '{assignee}'"),
                Some(None) => ", which is unassigned".to_owned(),
                None => String::new(),
            };
            format!("It waits for a person to complete user task {}{assignment}.", field("taskKey"))
        }
        "MESSAGE" => format!(
            "It waits for the message '{}' with the correlation key '{}'.",
            field("messageName"),
            field("correlationKey")
        ),
        "TIMER" => format!("It waits for a timer that is due at {}.", field("dueDate")),
        "SIGNAL" => format!("It waits for the signal '{}'.", field("signalName")),
        "CONDITION" => match details["missingSequenceFlowIds"].as_array() {
            Some(flows) => format!(
                "It waits at a joining gateway, which has no token yet from these sequence flows: {}.",
                flows.iter().map(text).collect::<Vec<_>>().join(", ")
            ),
            None => format!("It waits for the condition `{}` to become true.", field("expression")),
        },
        other => format!("It is in the wait state {other}."),
    }
}

/// The job of a wait state; null if it is not among the latest ones, which the page has.
fn job_row<'a>(details: &Value, page: &'a InstancePage) -> &'a Value {
    page.jobs.items.iter().find(|it| it["jobKey"] == details["jobKey"]).unwrap_or(&Value::Null)
}

fn job_reason(details: &Value, page: &InstancePage) -> String {
    let (job, job_type) = (text(&details["jobKey"]), text(&details["jobType"]));
    if details["retries"] == 0 {
        return format!("Job {job} of type '{job_type}' has no retries left; see its incident.");
    }
    if let Some(due) = details["dueDate"].as_str() {
        let error = job_row(details, page)["errorMessage"].as_str();
        let error = error.map(|it| format!(" Its error: {it}")).unwrap_or_default();
        return format!(
            "Job {job} of type '{job_type}' has failed, and is retried at {due}.{error}"
        );
    }
    if job_type == USER_TASK_JOB {
        return format!(
            "It waits for a person to complete the job-based user task with job {job}."
        );
    }
    let workers = match page.workers.get(job_type).map(|it| it.connected) {
        Some(0) => " No worker is asking for jobs of this type now.",
        Some(_) => " A worker for this type is connected.",
        None => "",
    };
    format!("It waits for a job worker to complete job {job} of type '{job_type}'.{workers}")
}
