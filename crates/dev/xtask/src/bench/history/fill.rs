//! Writes the planned history through the REST API, hour by hour.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Deserialize;
use serde_json::json;

use super::calendar::{self, HOUR_MS, HOURS};
use super::plan::{Plan, Process, Scenario};
use super::pool::{Pool, Post};
use super::server::{Server, wait_for};
use crate::shell::Outcome;

/// Jobs in one activation, which stays far below the size limit of a response.
const ACTIVATED_MAX: usize = 1_000;

/// User tasks in one search: the largest page.
const TASKS_MAX: usize = 10_000;

/// The path that creates an instance.
pub(super) const CREATE: &str = "/v2/process-instances";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Created {
    process_instance_key: String,
}

#[derive(Deserialize)]
struct Activated {
    jobs: Vec<Job>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Job {
    job_key: String,
    process_instance_key: String,
}

/// The work that ends slow instances in one hour.
#[derive(Default)]
struct Due {
    posts: Vec<Post>,
    /// The instances whose user task is completed.
    reviews: Vec<String>,
}

/// The client that starts and ends all instances of one server.
pub(super) struct Filler {
    plan: Plan,
    pool: Pool,
    due: BTreeMap<u64, Due>,
}

impl Filler {
    /// Deploys the models.
    pub(super) fn new(server: &Server, plan: Plan) -> Result<Self, String> {
        let files = [
            ("processes.bpmn", include_str!("processes.xml")),
            ("risk.dmn", include_str!("risk.xml")),
        ];
        server.rest.deploy(files.into_iter().map(|(name, text)| (name.into(), text.into())))?;
        Ok(Self { plan, pool: Pool::to(server.ports.rest), due: BTreeMap::new() })
    }

    /// Starts and ends the instances of an hour.
    pub(super) fn fill(&mut self, server: &Server, hour: u64) -> Outcome {
        let steps = self.plan.steps_per_hour();
        for step in 0..steps {
            server.set_clock(calendar::epoch_ms(hour) + step * HOUR_MS / steps)?;
            self.start(server, hour, self.plan.step(hour, step))?;
        }
        let Due { mut posts, reviews } = self.due.remove(&hour).unwrap_or_default();
        for instances in reviews.chunks(TASKS_MAX) {
            posts.extend(task_completions(server, instances)?);
        }
        self.pool.post_all(&posts)?;
        if server.now_ms()? >= calendar::epoch_ms(hour + 1) {
            return Err(format!("hour {hour} took so long that its dates are not as planned"));
        }
        Ok(())
    }

    fn start(&mut self, server: &Server, hour: u64, step: Range<u64>) -> Outcome {
        let scenarios: Vec<_> = step.clone().map(|it| self.plan.scenario(it)).collect();
        let create = |(number, scenario): (u64, &Scenario)| {
            (CREATE.to_owned(), self.plan.creation(number, scenario.process))
        };
        let responses =
            self.pool.post_all(&step.zip(&scenarios).map(create).collect::<Vec<_>>())?;
        let mut jobs =
            activate(server, scenarios.iter().filter(|it| it.process.has_job()).count())?;
        let mut posts = Vec::new();
        for (scenario, response) in scenarios.iter().zip(responses) {
            if scenario.process == Process::Notification {
                continue;
            }
            let instance = parse::<Created>(&response)?.process_instance_key;
            let job = jobs.remove(&instance);
            if job.is_some() != scenario.process.has_job() {
                return Err(format!(
                    "the jobs of instance {instance} are not those of {scenario:?}"
                ));
            }
            if let Some(job) = job.as_ref().filter(|_| scenario.has_incident) {
                let message = format!("Warehouse rejected order {instance}");
                let body = json!({"retries": 0, "errorMessage": message});
                posts.push((format!("/v2/jobs/{job}/failure"), body.to_string()));
            }
            let Some(delay) = scenario.delay else { continue };
            let path = match job {
                _ if scenario.is_canceled => format!("{CREATE}/{instance}/cancellation"),
                Some(job) => format!("/v2/jobs/{job}/completion"),
                None => {
                    self.due.entry(hour + delay).or_default().reviews.push(instance);
                    continue;
                }
            };
            let queue = match delay {
                0 => &mut posts,
                _ => &mut self.due.entry(hour + delay).or_default().posts,
            };
            queue.push((path, "{}".to_owned()));
        }
        self.pool.post_all(&posts).map(drop)
    }
}

/// Activates so many jobs for longer than the benchmark's clock runs, and returns their keys by instance.
fn activate(server: &Server, count: usize) -> Result<BTreeMap<String, String>, String> {
    let mut jobs = BTreeMap::new();
    while jobs.len() < count {
        let body = json!({
            "type": "work", "worker": "bench", "timeout": 10 * HOURS * HOUR_MS, "requestTimeout": -1,
            "maxJobsToActivate": ACTIVATED_MAX, "fetchVariable": ["amount"],
        });
        let response = server.rest.succeed("POST", "/v2/jobs/activation", &body.to_string())?;
        let activated = parse::<Activated>(&response)?.jobs;
        if activated.is_empty() {
            return Err(format!("only {} of {count} jobs can be activated", jobs.len()));
        }
        jobs.extend(activated.into_iter().map(|it| (it.process_instance_key, it.job_key)));
    }
    Ok(jobs)
}

/// The requests that complete the user tasks of these instances.
fn task_completions(server: &Server, instances: &[String]) -> Result<Vec<Post>, String> {
    let search =
        json!({"filter": {"processInstanceKey": {"$in": instances}}, "page": {"limit": TASKS_MAX}});
    let found = wait_for("the view to have the user tasks", || {
        match server.rest.post("/v2/user-tasks/search", &search) {
            // At full load the view can be too far behind for a search.
            Err(error) if error.contains(": 503 ") => Ok(None),
            found => found.map(Some),
        }
    })?;
    let keys = found["items"].as_array().into_iter().flatten();
    let keys = keys.filter_map(|it| it["userTaskKey"].as_str());
    let posts: Vec<_> =
        keys.map(|key| (format!("/v2/user-tasks/{key}/completion"), "{}".to_owned())).collect();
    if posts.len() != instances.len() {
        return Err(format!("{} claims have {} user tasks", instances.len(), posts.len()));
    }
    Ok(posts)
}

fn parse<'a, T: Deserialize<'a>>(response: &'a str) -> Result<T, String> {
    serde_json::from_str(response).map_err(|error| format!("{error} in {response}"))
}
