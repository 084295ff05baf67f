//! The state, the history, the export and the logs of a cluster, checked from outside.

use super::sink::Sink;
use crate::cluster::nodes::Cluster;
use crate::cluster::{DRAIN_MAX, models};
use serde_json::{Value, json};
use skep_system_tests::poll;
use std::collections::BTreeMap;
use std::time::Duration;

/// Timeout of a request; a busy machine runs five servers without optimisation.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// What no node may log: a record, frame or database that it cannot read, or a state that differs.
const ALARMS: [&str; 7] = [
    "panicked",
    "newer version",
    "frame of another version",
    "unknown protocol version",
    "diverged",
    "the view has stopped",
    "is damaged",
];

pub(super) fn expect(holds: bool, problem: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(problem()) }
}

/// Repeats a check until it passes, because replicas, views and exporters lag. Returns its last outcome.
fn eventually<T>(mut check: impl FnMut() -> Result<T, String>) -> Result<T, String> {
    let mut problem = String::new();
    let passed =
        poll::until(DRAIN_MAX, 10 * poll::PAUSE, || Ok(check().map_err(|it| problem = it).ok()));
    passed?.ok_or(problem)
}

/// The REST and management ports of a node.
pub(super) struct Api {
    agent: ureq::Agent,
    rest: String,
    management: String,
}

impl Api {
    pub(super) fn of(cluster: &Cluster, node: &str) -> Result<Self, String> {
        let config = ureq::Agent::config_builder()
            .proxy(None)
            .http_status_as_error(false)
            .timeout_global(Some(REQUEST_TIMEOUT));
        let (rest, management) = (cluster.field(node, "rest")?, cluster.field(node, "management")?);
        Ok(Self { agent: config.build().into(), rest, management })
    }

    pub(super) fn actuator(&self, name: &str) -> Result<Value, String> {
        let url = format!("http://{}/actuator/{name}", self.management);
        ok(read(self.agent.get(&url).call(), &url)?)
    }

    /// Releases of level 1 do not have the endpoint.
    pub(super) fn supported_feature_level(&self) -> Result<u64, String> {
        let url = format!("http://{}/actuator/upgrade", self.management);
        match read(self.agent.get(&url).call(), &url)? {
            (404, _) => Ok(1),
            response => {
                let status = ok(response)?;
                status["supportedFeatureLevel"].as_u64().ok_or(format!("no level in {status}"))
            }
        }
    }

    pub(super) fn post(&self, path: &str, body: &Value) -> Result<(u16, Value), String> {
        let url = format!("http://{}{path}", self.rest);
        read(self.agent.post(&url).content_type("application/json").send(body.to_string()), &url)
    }

    /// The instances of the load's processes in this node's history, by key.
    fn instances(&self) -> Result<BTreeMap<i64, Value>, String> {
        let filter = json!({"processDefinitionId": {"$in": [models::TASK, models::WAIT]}});
        let (mut instances, mut page) = (BTreeMap::new(), json!({"limit": 1000}));
        loop {
            let query = json!({"filter": filter, "page": page});
            let result = ok(self.post("/v2/process-instances/search", &query)?)?;
            let items = result["items"].as_array().filter(|items| !items.is_empty());
            let Some(items) = items else { return Ok(instances) };
            for item in items {
                let key = item["processInstanceKey"].as_str().and_then(|key| key.parse().ok());
                let key = key.ok_or_else(|| format!("an instance has no key: {item}"))?;
                let is_new = instances.insert(key, item.clone()).is_none();
                expect(is_new, || format!("the history has instance {key} twice"))?;
            }
            page["after"] = result["page"]["endCursor"].clone();
        }
    }

    /// Completed instances of a definition by its analytics, which a rolled-back broker does not maintain.
    fn completed(&self, definition: &str) -> Result<u64, String> {
        let now = std::time::UNIX_EPOCH.elapsed().map_err(|error| error.to_string())?;
        // Within a year of the true one, which the range covers.
        let year = 1970 + now.as_secs() / (365 * 24 * 60 * 60);
        let range = format!("from={}-01-01T00:00:00Z&to={}-01-01T00:00:00Z", year - 1, year + 2);
        let path = format!("/v2/process-definitions/{definition}/statistics/analytics?{range}");
        let url = format!("http://{}{path}", self.rest);
        let analytics = ok(read(self.agent.get(&url).call(), &url)?)?;
        analytics["total"]["completed"].as_u64().ok_or_else(|| format!("no total in {analytics}"))
    }
}

fn read(
    response: Result<http::Response<ureq::Body>, ureq::Error>,
    url: &str,
) -> Result<(u16, Value), String> {
    let failed = |error| format!("{url}: {error}");
    let mut response = response.map_err(failed)?;
    let text = response.body_mut().read_to_string().map_err(failed)?;
    Ok((response.status().as_u16(), serde_json::from_str(&text).unwrap_or(Value::String(text))))
}

fn ok((status, body): (u16, Value)) -> Result<Value, String> {
    expect(status == 200, || format!("status {status}: {body}")).map(|()| body)
}

fn all_completed(history: &BTreeMap<i64, Value>, finished: &[i64]) -> Result<(), String> {
    let is_completed = |key: &&i64| history.get(*key).is_some_and(|it| it["state"] == "COMPLETED");
    let missing = finished.iter().find(|key| !is_completed(key));
    missing.map_or(Ok(()), |key| {
        Err(format!("the history has {:?} for instance {key}", history.get(key)))
    })
}

/// A node finds every instance that has finished.
pub(super) fn history_of(cluster: &Cluster, node: &str, finished: &[i64]) -> Result<(), String> {
    let api = Api::of(cluster, node)?;
    eventually(|| all_completed(&api.instances()?, finished))?;
    // A broker whose own view has stopped would have asked the others.
    logs_are_clean(cluster)
}

/// All replicas of each partition reach the same position, and have the same rows there.
pub(super) fn replicas_are_equal(cluster: &Cluster) -> Result<(), String> {
    let state = |broker: &String| Api::of(cluster, broker)?.actuator("partitions/state");
    eventually(|| {
        let states = cluster.brokers().iter().map(state).collect::<Result<Vec<_>, _>>()?;
        let is_whole =
            |it: &Value| (1..=cluster.partitions()).all(|id| it[id.to_string()].is_object());
        let are_equal = states.iter().all(|it| is_whole(it) && *it == states[0]);
        expect(are_equal, || format!("the replicas differ: {}", json!(states)))
    })
}

/// All brokers have the same history and analytics, and the export has each of its instances once.
pub(super) fn histories_and_export(
    cluster: &Cluster,
    finished: &[i64],
    sink: &Sink,
) -> Result<(), String> {
    expect(!finished.is_empty(), || "the load finished no instance".to_owned())?;
    let history = eventually(|| {
        let mut first = None;
        for broker in cluster.brokers() {
            let api = Api::of(cluster, &broker)?;
            let history = api.instances()?;
            all_completed(&history, finished)?;
            let mut completed = BTreeMap::new();
            for instance in history.values().filter(|it| it["state"] == "COMPLETED") {
                *completed.entry(instance["processDefinitionKey"].as_str()).or_insert(0) += 1;
            }
            for (definition, count) in completed {
                let counted = api.completed(definition.unwrap_or_default())?;
                expect(counted == count, || {
                    format!("{broker} counts {counted} of {count} instances")
                })?;
            }
            let is_equal = *first.get_or_insert_with(|| history.clone()) == history;
            expect(is_equal, || {
                format!("the history of {broker} differs from the first broker's")
            })?;
        }
        Ok(first.unwrap_or_default())
    })?;
    eventually(|| exported_once(&history, sink))?;
    let received = sink.received.lock();
    println!(
        "every broker has the same {} instances; {} records were exported, {} of them again",
        history.len(),
        received.records.len(),
        received.redelivered
    );
    expect(received.violations.is_empty(), || received.violations.join("\n"))
}

fn exported_once(history: &BTreeMap<i64, Value>, sink: &Sink) -> Result<(), String> {
    const KINDS: [&str; 4] = [
        "PROCESS_INSTANCE PROCESS ELEMENT_ACTIVATED",
        "JOB CREATED",
        "JOB COMPLETED",
        "PROCESS_INSTANCE PROCESS ELEMENT_COMPLETED",
    ];
    let received = sink.received.lock();
    let mut counts: BTreeMap<(i64, &str), u32> = BTreeMap::new();
    for record in received.records.values() {
        *counts.entry((record.instance, &record.kind)).or_default() += 1;
    }
    for (key, _) in history.iter().filter(|(_, it)| it["state"] == "COMPLETED") {
        for kind in KINDS {
            let count = counts.get(&(*key, kind)).copied().unwrap_or_default();
            expect(count == 1, || format!("the export has {count} of {kind} for instance {key}"))?;
        }
    }
    let mut jobs = received.records.values().filter(|it| it.kind == "JOB CREATED");
    let unknown = jobs.find(|it| !history.contains_key(&it.instance));
    unknown.map_or(Ok(()), |job| Err(format!("the history lacks the instance of job {}", job.key)))
}

pub(super) fn logs_are_clean(cluster: &Cluster) -> Result<(), String> {
    for path in [cluster.nodes("broker", "logFile"), cluster.nodes("gateway", "logFile")].concat() {
        let log = std::fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?;
        let alarm = log.lines().find(|line| ALARMS.iter().any(|words| line.contains(words)));
        alarm.map_or(Ok(()), |line| Err(format!("{path}: {line}")))?;
    }
    Ok(())
}
