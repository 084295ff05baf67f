//! Flattens experiments for the BPMN processes: one zbchaos command per step.
//!
//! Experiment files may refer to steps (`ref`), use configuration values (`${settle}`) and call legacy scripts. The
//! processes support none of these.

use serde_json::{Value, json};
use skep_chaos::{ACTIVITY_LISTS, activities};

use crate::{experiments, glob};

/// Default length of the long pauses, seconds.
pub(crate) const SETTLE_SECONDS: u64 = 1;

/// The job type of a step.
pub(crate) const STEP_JOB: &str = "zbchaos";

/// The process variable that names the release under test, as `NAMESPACE/RELEASE`.
pub(crate) const RELEASE_VARIABLE: &str = "kubernetesRelease";

/// The process variable with the addresses of a remote cluster under test.
pub(crate) const CLUSTER_VARIABLE: &str = "existingCluster";

/// Selects experiments from a cluster plan.
pub(crate) struct Selection<'a> {
    pub(crate) plan: &'a str,
    /// The Zeebe version that the cluster is compatible with.
    pub(crate) version: &'a str,
    /// Glob patterns for experiment paths; empty selects all.
    pub(crate) only: &'a [String],
    pub(crate) settle_seconds: u64,
    /// Caps the timeout of every step.
    pub(crate) step_seconds_max: Option<u64>,
    /// Only experiments that can run against a remote cluster.
    pub(crate) is_remote: bool,
}

/// The experiments of a plan, with their paths.
pub(crate) fn of_plan(selection: &Selection<'_>) -> Vec<(String, Value)> {
    let mut found = experiments::documents_of(selection.plan, selection.version);
    found.retain(|(path, _)| glob::selects(selection.only, path));
    for (path, document) in &mut found {
        prepare(document, selection);
        // The path identifies an experiment, because titles are not unique.
        document["path"] = json!(path);
    }
    found.retain(|(_, document)| !selection.is_remote || !needs_folder(document));
    found
}

/// Commands that start, stop or stress the cluster's processes, or use its folder. Any legacy script may do that.
const LOCAL_ONLY: [&str; 11] = [
    "restart",
    "terminate",
    "stress",
    "dataloss",
    "backup",
    "verify fenced",
    "cluster scale",
    "deploy worker",
    "exporting setup",
    "exporting remove",
    "script",
];

/// Whether an experiment needs a local cluster.
fn needs_folder(document: &Value) -> bool {
    activities(document).any(|(_, step)| {
        experiments::is_one_of(&LOCAL_ONLY, &experiments::arguments(&step["provider"]))
    })
}

fn prepare(document: &mut Value, selection: &Selection<'_>) {
    let known = document.clone();
    for place in ACTIVITY_LISTS {
        let steps = document.pointer_mut(place).and_then(Value::as_array_mut);
        for step in steps.into_iter().flatten() {
            if let Some(named) = step["ref"].as_str().and_then(|name| named(&known, name)) {
                *step = named;
            }
            if step.pointer("/pauses/after").is_some_and(Value::is_string) {
                step["pauses"]["after"] = json!(selection.settle_seconds);
            }
            if let Some(longest) = selection.step_seconds_max {
                let own = step["provider"]["timeout"].as_u64().unwrap_or(longest);
                step["provider"]["timeout"] = json!(own.min(longest));
            }
            let path = step.pointer("/provider/path").and_then(Value::as_str).map(str::to_owned);
            if let Some(script) = path.filter(|path| path != STEP_JOB) {
                let mut words = vec![json!("script"), json!(script)];
                words.extend(step["provider"]["arguments"].as_array().cloned().unwrap_or_default());
                step["provider"]["arguments"] = Value::Array(words);
                step["provider"]["path"] = json!(STEP_JOB);
            }
        }
    }
}

/// The step with this name.
fn named(document: &Value, name: &str) -> Option<Value> {
    ["/steady-state-hypothesis/probes", "/method"]
        .iter()
        .filter_map(|place| document.pointer(place)?.as_array())
        .flatten()
        .find(|step| step["name"] == name)
        .cloned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_step_of_every_plan_is_a_verb_with_its_arguments() {
        for plan in ["production-s", "production-l"] {
            let selection = Selection {
                plan,
                version: "8.9.0",
                only: &[],
                settle_seconds: 3,
                step_seconds_max: Some(60),
                is_remote: false,
            };
            let found = of_plan(&selection);
            assert!(!found.is_empty(), "{plan}");
            for (path, document) in found {
                assert_eq!(document["path"], path);
                let steps = |place| document.pointer(place).and_then(Value::as_array).unwrap();
                let places = ["/steady-state-hypothesis/probes", "/method", "/rollbacks"];
                for step in places.into_iter().flat_map(steps) {
                    assert_eq!(step["provider"]["path"], STEP_JOB, "{path}: {step}");
                    let words = step["provider"]["arguments"].as_array().unwrap();
                    assert!(!words.is_empty(), "{path}: {step}");
                    assert!(step["provider"]["timeout"].as_u64() <= Some(60), "{path}: {step}");
                    let pause = &step["pauses"]["after"];
                    assert!(pause.is_null() || pause.is_u64(), "{path}: {pause}");
                }
            }
        }
    }

    #[test]
    fn only_those_that_are_asked_for() {
        let only = ["*/leader-*".to_owned()];
        let selection = Selection {
            plan: "Production - S",
            version: "8.9.0",
            only: &only,
            settle_seconds: 1,
            step_seconds_max: None,
            is_remote: false,
        };
        let paths: Vec<String> = of_plan(&selection).into_iter().map(|(path, _)| path).collect();
        assert_eq!(paths, ["production-s/leader-restart", "production-s/leader-terminate"]);
        let is_remote = of_plan(&Selection { only: &[], is_remote: true, ..selection });
        let paths: Vec<String> = is_remote.into_iter().map(|(path, _)| path).collect();
        assert!(
            paths.contains(&"production-s/zeebe-9877/acknowledgement-lost".to_owned()),
            "{paths:?}"
        );
        assert!(!paths.iter().any(|path| path.contains("restart")), "{paths:?}");
    }
}
