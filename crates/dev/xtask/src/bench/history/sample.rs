//! Keys of a filled server, for the requests that need one.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::oracle::Oracle;
use super::plan::Process;
use super::server::{Server, number};

/// Completed claims that the rounds of a measurement take in turn, so that a read by key does not always hit one page.
const CLAIMS: u64 = 10;

/// A completed claim, and the keys that belong to no instance.
#[derive(Clone)]
pub(super) struct Sample {
    pub(super) number: u64,
    pub(super) instance: String,
    pub(super) task: String,
    /// The instance that it has called.
    pub(super) called: String,
    /// The keys of the first page of running instances.
    pub(super) running: Vec<Value>,
    /// The cause of all incidents, if one is open.
    pub(super) cause: Option<Value>,
    definitions: BTreeMap<Process, String>,
}

impl Sample {
    /// Samples from all over the history, the oldest first. There is at least one.
    pub(super) fn take(server: &Server, oracle: &Oracle) -> Result<Vec<Self>, String> {
        let Oracle { plan, hour, .. } = *oracle;
        let mut definitions = BTreeMap::new();
        for process in [Process::Order, Process::Claim, Process::Recall] {
            let filter = json!({"processDefinitionId": process.id()});
            let key = server.key("process-definitions", filter, "processDefinitionKey")?;
            definitions.insert(process, key);
        }
        let open = json!({"filter": {"state": "ACTIVE", "processDefinitionId": "claim"}});
        let open = server.rest.post("/v2/process-instances/search", &open)?;
        number(&open, "/page/totalItems")?;
        let running = open["items"].as_array().into_iter().flatten();
        let running: Vec<_> = running.map(|it| it["processInstanceKey"].clone()).collect();
        let path = "/v2/incidents/statistics/process-instances-by-cause";
        let cause = server.rest.post(path, &json!({}))?.pointer("/items/0/causeHashCode").cloned();
        let completed_from = |first: u64| {
            let hours = (first..hour).map(|it| (it, plan.before(it)..plan.before(it + 1)));
            hours.flat_map(|(start, all)| all.map(move |it| (start, it))).find(|(start, it)| {
                let scenario = plan.scenario(*it);
                let has_ended = scenario.delay.is_some_and(|delay| start + delay < hour);
                scenario.process == Process::Claim && !scenario.is_canceled && has_ended
            })
        };
        let mut samples = Vec::new();
        for (_, number) in (0..CLAIMS).filter_map(|it| completed_from(it * hour / CLAIMS)) {
            let key = |filter| server.key("process-instances", filter, "processInstanceKey");
            let business_id = plan.business_id(number);
            let instance = key(json!({"businessId": business_id, "processDefinitionId": "claim"}))?;
            samples.push(Self {
                number,
                task: server.key(
                    "user-tasks",
                    json!({"processInstanceKey": instance}),
                    "userTaskKey",
                )?,
                called: key(json!({"parentProcessInstanceKey": instance}))?,
                instance,
                running: running.clone(),
                cause: cause.clone(),
                definitions: definitions.clone(),
            });
        }
        if samples.is_empty() {
            return Err("no claim has completed; raise --instances".to_owned());
        }
        Ok(samples)
    }

    /// The key of the definition of the order, the claim or the recall.
    pub(super) fn definition(&self, process: Process) -> &str {
        &self.definitions[&process]
    }
}
