//! Experiments as the processes run them: each step one verb, nothing left to look up.
//!
//! Files may name a step by the name of another one (`ref`), take values from their configuration (`${settle}`) and call
//! the scripts of the older tool. The processes know none of that.

use serde_json::{Value, json};

use crate::experiments;

/// Seconds of the long pauses, where nobody says otherwise.
pub(crate) const SETTLE_SECONDS: u64 = 1;

/// What the processes call the job of each step.
pub(crate) const STEP_JOB: &str = "zbchaos";

/// The process variable that names the release under test, as `NAMESPACE/RELEASE`.
pub(crate) const RELEASE_VARIABLE: &str = "kubernetesRelease";

/// What is wanted of a plan.
pub(crate) struct Wanted<'a> {
    pub(crate) plan: &'a str,
    /// The version of Zeebe that the cluster follows.
    pub(crate) version: &'a str,
    /// Only experiments whose path is like one of these, if there are any.
    pub(crate) only: &'a [String],
    pub(crate) settle_seconds: u64,
    /// Longest time of a step, whatever the experiment says.
    pub(crate) step_seconds_max: Option<u64>,
    /// Only what can be done to a cluster that is known by its addresses.
    pub(crate) by_address: bool,
}

/// The experiments of a plan, with their paths.
pub(crate) fn of_plan(wanted: &Wanted<'_>) -> Vec<(String, Value)> {
    let mut found = experiments::documents_of(wanted.plan, wanted.version);
    found.retain(|(path, _)| {
        wanted.only.is_empty() || wanted.only.iter().any(|like| crate::suite::is_like(like, path))
    });
    for (path, document) in &mut found {
        prepare(document, wanted);
        // Titles are not unique.
        document["path"] = json!(path);
    }
    found.retain(|(_, document)| !wanted.by_address || !needs_folder(document));
    found
}

/// Verbs that start, end or load processes of the cluster, or reach into its folder.
const OF_FOLDERS: [&[&str]; 11] = [
    &["restart"],
    &["terminate"],
    &["stress"],
    &["dataloss"],
    &["backup"],
    &["verify", "fenced"],
    &["cluster", "scale"],
    &["deploy", "worker"],
    &["exporting", "setup"],
    &["exporting", "remove"],
    // Whatever the older tool did there.
    &["script"],
];

/// Whether an experiment needs a cluster that was started on this machine.
fn needs_folder(document: &Value) -> bool {
    let steps = |place| document.pointer(place).and_then(Value::as_array).into_iter().flatten();
    let places = ["/steady-state-hypothesis/probes", "/method", "/rollbacks"];
    places.into_iter().flat_map(steps).any(|step| {
        let words = step.pointer("/provider/arguments").and_then(Value::as_array);
        let words: Vec<&str> = words.into_iter().flatten().filter_map(Value::as_str).collect();
        OF_FOLDERS.iter().any(|verb| words.starts_with(verb))
    })
}

fn prepare(document: &mut Value, wanted: &Wanted<'_>) {
    let known = document.clone();
    for place in ["/steady-state-hypothesis/probes", "/method", "/rollbacks"] {
        let steps = document.pointer_mut(place).and_then(Value::as_array_mut);
        for step in steps.into_iter().flatten() {
            if let Some(named) = step["ref"].as_str().and_then(|name| named(&known, name)) {
                *step = named;
            }
            if step.pointer("/pauses/after").is_some_and(Value::is_string) {
                step["pauses"]["after"] = json!(wanted.settle_seconds);
            }
            if let Some(longest) = wanted.step_seconds_max {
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
            let wanted = Wanted {
                plan,
                version: "8.9.0",
                only: &[],
                settle_seconds: 3,
                step_seconds_max: Some(60),
                by_address: false,
            };
            let found = of_plan(&wanted);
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
        let wanted = Wanted {
            plan: "Production - S",
            version: "8.9.0",
            only: &only,
            settle_seconds: 1,
            step_seconds_max: None,
            by_address: false,
        };
        let paths: Vec<String> = of_plan(&wanted).into_iter().map(|(path, _)| path).collect();
        assert_eq!(paths, ["production-s/leader-restart", "production-s/leader-terminate"]);
        let by_address = of_plan(&Wanted { only: &[], by_address: true, ..wanted });
        let paths: Vec<String> = by_address.into_iter().map(|(path, _)| path).collect();
        assert!(
            paths.contains(&"production-s/zeebe-9877/acknowledgement-lost".to_owned()),
            "{paths:?}"
        );
        assert!(!paths.iter().any(|path| path.contains("restart")), "{paths:?}");
    }
}
