//! `skep test await`: assertions on a process instance that wait.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::{ArgGroup, Args};
use serde_json::{Map, Value, json};
use skep_client::Client;
use skep_rest_model::Key;
use skep_rest_model::management::Clock;
use skep_rest_model::search::{ElementInstance, Incident, ProcessInstance, UserTask, Variable};
use skep_terminal::connection::ManagementArgs;
use skep_terminal::http::{typed, usual_advice};

use super::report;
use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::limits::{AWAIT_IDLE_TIMEOUT, AWAIT_POLL_INTERVAL};
use crate::output::Format;
use crate::search::{Found, search_history};
use crate::{duration, variables};

#[derive(Debug, Args)]
#[command(
    group(ArgGroup::new("conditions").required(true).multiple(true)),
    after_help = "\
All conditions have to hold at once. If they do not within the timeout, or the instance ends without
them, it prints the instance and those that it called, and exits with 8. On success, JSON has
processInstanceKey, and userTask for --user-task.

Examples:
  skep test await 2251799813685251 --completed --variables '{\"paid\": true}'
  skep test await order --passed charge --active ship --no-incident
  skep --output json test await expense --user-task approve | jq -r .userTask.userTaskKey"
)]
pub(crate) struct AwaitArgs {
    /// Process instance key, or a process ID for its newest instance
    #[arg(value_name = "KEY|PROCESS_ID")]
    instance: String,

    /// The instance has completed
    #[arg(long, group = "conditions")]
    completed: bool,

    /// This element is active; repeatable
    #[arg(long, value_name = "ELEMENT_ID", group = "conditions")]
    active: Vec<String>,

    /// This element has completed, with all its iterations; repeatable
    #[arg(long, value_name = "ELEMENT_ID", group = "conditions")]
    passed: Vec<String>,

    /// These process variables have these values: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-", group = "conditions")]
    variables: Option<String>,

    /// This user task is open
    #[arg(long, value_name = "ELEMENT_ID", group = "conditions")]
    user_task: Option<String>,

    /// The instance, or one that it called, has an open incident
    #[arg(long, group = "conditions")]
    incident: bool,

    /// It has none once the engine and the job workers are idle; needs --virtual-time on the server
    #[arg(long, group = "conditions", conflicts_with = "incident")]
    no_incident: bool,

    /// How long to wait
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    timeout: Duration,

    #[command(flatten)]
    management: ManagementArgs,

    #[command(flatten)]
    rest: RestArgs,
}

/// One evaluation of the conditions.
struct Check<'a> {
    client: &'a Client,
    instance: &'a ProcessInstance,
    /// One sentence for each condition that does not hold.
    unmet: Vec<String>,
}

impl AwaitArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let expected = self.expected_variables()?;
        let client = cx.connect().await?;
        let deadline = Instant::now() + self.timeout;
        let (instance, message) = loop {
            let is_last = Instant::now() >= deadline;
            let is_idle = !self.no_incident || self.await_idle()?;
            match self.find(&client, cx).await? {
                Some(json) => {
                    let instance: ProcessInstance = typed(&json)?;
                    let mut check =
                        Check { client: &client, instance: &instance, unmet: Vec::new() };
                    let task = self.check(&mut check, &expected, cx).await?;
                    let key = instance.process_instance_key;
                    if check.unmet.is_empty() && !is_idle && instance.end_date.is_none() {
                        let busy = "may still get an incident, because job workers are busy";
                        check.unmet.push(busy.to_owned());
                    }
                    if check.unmet.is_empty() {
                        return met(key, task, cx.format);
                    }
                    // A process ID may still get a newer instance.
                    if is_last || instance.end_date.is_some() && self.key().is_some() {
                        break (
                            json,
                            format!("process instance {key} {}", check.unmet.join(", and ")),
                        );
                    }
                }
                None if is_last => {
                    report::note_unseen_tenants(&cx.rest(&self.rest)?);
                    let message = format!("'{}' has no process instance", self.instance);
                    return Err(Failure::guided(
                        8,
                        message,
                        "Check the key or the process ID, and that the process is deployed and started.",
                    ));
                }
                None => {}
            }
            tokio::time::sleep(AWAIT_POLL_INTERVAL).await;
        };
        if cx.format == Format::Table {
            report::hierarchy(&client, instance).await?;
        }
        Err(Failure::guided(8, message, ""))
    }

    fn key(&self) -> Option<i64> {
        self.instance.parse().ok()
    }

    fn expected_variables(&self) -> Result<Map<String, Value>, Failure> {
        let Some(argument) = &self.variables else { return Ok(Map::new()) };
        match serde_json::from_str::<Map<_, _>>(&variables::read(Some(argument))?) {
            Ok(expected) if !expected.is_empty() => Ok(expected),
            _ => Err(Failure::Usage("--variables needs a JSON object with a member".to_owned())),
        }
    }

    /// Waits for the engine and the job workers, with an advance by nothing. Returns whether they became idle.
    fn await_idle(&self) -> Result<bool, Failure> {
        let management = self.management.client(AWAIT_IDLE_TIMEOUT, usual_advice)?;
        let request = json!({"offsetMilli": 0});
        let clock = management.send("POST", "/actuator/clock/add", Some(&request))?;
        typed::<Clock>(&clock).map(|it| it.warnings.is_empty())
    }

    async fn find(&self, client: &Client, cx: &Context) -> Result<Option<Value>, Failure> {
        let filter = match self.key() {
            Some(key) => json!({"processInstanceKey": Key(key)}),
            None => {
                json!({"processDefinitionId": {"$eq": self.instance}, "tenantId": cx.connection.tenant()})
            }
        };
        let sort = json!([
            {"field": "startDate", "order": "DESC"},
            {"field": "processInstanceKey", "order": "DESC"},
        ]);
        let mut found = search_history(client, "process-instances", &filter, sort, 1).await?;
        found.fail_if_missing("process instances").map(|()| found.items.pop())
    }

    /// Returns the open user task, if one is expected.
    async fn check(
        &self,
        check: &mut Check<'_>,
        expected: &Map<String, Value>,
        cx: &Context,
    ) -> Result<Option<Value>, Failure> {
        let state = check.instance.state.to_lowercase();
        if self.completed && state != "completed" {
            check.unmet.push(format!("should be completed, but is {state}"));
        }
        check.elements(&self.active, "ACTIVE").await?;
        check.elements(&self.passed, "COMPLETED").await?;
        for (name, value) in expected {
            let read_whole = |key: Key| cx.rest(&self.rest)?.get(&format!("/v2/variables/{key}"));
            check.variable(name, value, read_whole).await?;
        }
        if self.incident || self.no_incident {
            check.incidents(self.incident).await?;
        }
        if self.no_incident && check.instance.end_date.is_none() {
            check.idle_workers().await?;
        }
        match &self.user_task {
            Some(element_id) => check.user_task(element_id).await,
            None => Ok(None),
        }
    }
}

fn met(key: Key, task: Option<Value>, format: Format) -> Result<(), Failure> {
    let mut sentence = format!("process instance {key} is as expected");
    if let Some(task) = &task {
        sentence += &format!("; user task {} is open", typed::<UserTask>(task)?.user_task_key);
    }
    format.done(&sentence, &json!({"processInstanceKey": key, "userTask": task}))
}

impl Check<'_> {
    async fn search(&self, entity: &str, filter: Value, max: usize) -> Result<Found, Failure> {
        let found = search_history(self.client, entity, &filter, json!([]), max).await?;
        found.fail_if_missing(entity).map(|()| found)
    }

    fn key(&self) -> Key {
        self.instance.process_instance_key
    }

    async fn elements(&mut self, ids: &[String], state: &str) -> Result<(), Failure> {
        if ids.is_empty() {
            return Ok(());
        }
        let filter = json!({"processInstanceKey": self.key(), "elementId": {"$in": ids}});
        let found = self.search("element-instances", filter, usize::MAX).await?;
        let rows = found.rows::<ElementInstance>()?;
        // The iterations of a multi-instance activity have its ID, but only its body stands for it.
        let is_body = |it: &ElementInstance| it.r#type == "MULTI_INSTANCE_BODY";
        let looped: BTreeSet<&str> =
            rows.iter().filter(|it| is_body(it)).map(|it| &*it.element_id).collect();
        let whole = rows.iter().filter(|it| is_body(it) || !looped.contains(&*it.element_id));
        let present: BTreeSet<&str> =
            whole.filter(|it| it.state == state).map(|it| &*it.element_id).collect();
        let missing = ids.iter().filter(|id| !present.contains(id.as_str()));
        let state = state.to_lowercase();
        self.unmet.extend(missing.map(|id| format!("should have the {state} element '{id}'")));
        Ok(())
    }

    async fn variable(
        &mut self,
        name: &str,
        expected: &Value,
        read_whole: impl Fn(Key) -> Result<Value, Failure>,
    ) -> Result<(), Failure> {
        let key = self.key();
        let filter = json!({"processInstanceKey": key, "scopeKey": key, "name": {"$eq": name}});
        let actual = match self.search("variables", filter, 1).await?.rows::<Variable>()?.pop() {
            Some(it) if it.is_truncated => Some(typed::<Variable>(&read_whole(it.variable_key)?)?),
            variable => variable,
        };
        let is_equal = |it: &Variable| {
            serde_json::from_str(&it.value).is_ok_and(|actual| are_equal(&actual, expected))
        };
        if !actual.as_ref().is_some_and(is_equal) {
            let actual = actual.map_or_else(|| "not set".to_owned(), |it| it.value);
            self.unmet.push(format!("should have {name} = {expected}, but that is {actual}"));
        }
        Ok(())
    }

    async fn incidents(&mut self, is_expected: bool) -> Result<(), Failure> {
        if self.instance.has_incident == is_expected {
            return Ok(());
        }
        let filter = json!({"processInstanceKey": self.key(), "state": "ACTIVE"});
        self.unmet.push(
            match self.search("incidents", filter, 1).await?.rows::<Incident>()?.pop() {
                _ if is_expected => "should have an incident".to_owned(),
                Some(it) => format!("should have no incident, but has one at '{}'", it.element_id),
                None => "should have no incident, but a called instance has one".to_owned(),
            },
        );
        Ok(())
    }

    /// The clock gives up on a job that a worker holds, but that job may still fail.
    async fn idle_workers(&mut self) -> Result<(), Failure> {
        let filter = json!({"deadline": {"$exists": true}, "endTime": {"$exists": false}});
        if let Some(job) = self.search("jobs", filter, 1).await?.items.pop() {
            let [job_type, worker] = ["type", "worker"].map(|it| &job[it]);
            self.unmet.push(format!(
                "may still get an incident, because the worker {worker} holds a job of type {job_type}"
            ));
        }
        Ok(())
    }

    async fn user_task(&mut self, element_id: &str) -> Result<Option<Value>, Failure> {
        let filter =
            json!({"processInstanceKey": self.key(), "elementId": element_id, "state": "CREATED"});
        let task = self.search("user-tasks", filter, 1).await?.items.pop();
        if task.is_none() {
            self.unmet.push(format!("should have the open user task '{element_id}'"));
        }
        Ok(task)
    }
}

/// JSON equality in which 1 equals 1.0, as in FEEL.
fn are_equal(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::Number(left), Value::Number(right)) if left.is_f64() != right.is_f64() => {
            left.as_f64() == right.as_f64()
        }
        (Value::Array(left), Value::Array(right)) => {
            left.len() == right.len() && left.iter().zip(right).all(|(a, b)| are_equal(a, b))
        }
        (Value::Object(left), Value::Object(right)) => {
            left.len() == right.len()
                && left.iter().all(|(name, a)| right.get(name).is_some_and(|b| are_equal(a, b)))
        }
        _ => left == right,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_compared_by_value_and_containers_as_a_whole() {
        assert!(are_equal(
            &json!({"a": [1, 2.5], "b": null}),
            &json!({"b": null, "a": [1.0, 2.5]})
        ));
        for (left, right) in [
            (json!(1), json!("1")),
            (json!(1), json!(true)),
            (json!([1]), json!([1, 1])),
            (json!({"a": 1}), json!({"a": 1, "b": null})),
            (json!(9_007_199_254_740_993_u64), json!(9_007_199_254_740_992_u64)),
        ] {
            assert!(!are_equal(&left, &right), "{left} {right}");
        }
    }
}
