//! The experiments that come with Skep, compiled in: `experiments/` of the repository.

use serde::Deserialize;
use serde_json::Value;
use skep_chaos::yaml::{self, Version};
use skep_terminal::failure::Failure;

const MANIFEST: &str = include_str!("../../../../experiments/manifest.yml");

macro_rules! experiments {
    ($($path:literal,)*) => {
        /// Path and text of every experiment.
        const EXPERIMENTS: &[(&str, &str)] = &[
            $(($path, include_str!(concat!("../../../../experiments/", $path, "/experiment.json"))),)*
        ];
    };
}

experiments! {
    "production-s/deployment-distribution",
    "production-s/deployment-distribution-bpmn",
    "production-l/deployment-distribution",
    "production-l/deployment-distribution-bpmn",
    "production-s/deployment-distribution-multi-version",
    "production-s/broker-dataloss",
    "production-s/follower-restart",
    "production-s/follower-terminate",
    "production-s/leader-restart",
    "production-s/leader-terminate",
    "production-s/multiple-leader-restart",
    "production-s/msg-correlation",
    "production-s/stress-cpu-on-broker",
    "production-s/worker-restart",
    "production-s/job-push/gateway-restart",
    "production-s/job-push/gateway-terminate",
    "production-s/job-push/cluster-restart",
    "production-s/job-push/cluster-terminate",
    "production-s/worker-resilience/gateway-restart",
    "production-s/worker-resilience/gateway-terminate",
    "production-s/scaling/broker-scaling",
    "production-s/scaling/broker-partition-scaling",
    "production-s/scaling/kills-under-load",
    "test/experiment",
    "test/version-experiment",
    "production-s/gateway-partition",
    "production-s/high-load",
    "production-s/process-continuation",
    "production-s/stress-cpu-on-gateway",
    "production-s/multiple-leader-restart-refs",
    "production-s/broker-outage",
    "production-s/zeebe-9877/acknowledgement-lost",
    "production-s/zeebe-9877/acknowledgement-delayed",
    "production-s/zeebe-9877/fail-over-after-delivery",
    "production-s/exporter-outage",
    "production-s/view-outage",
    "production-s/disaster/disk-replacement",
    "production-s/disaster/region-loss",
    "production-s/disaster/restore",
    "production-s/disaster/snapshot",
    "production-s/broken-link",
}

/// An experiment, as the manifest names it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Entry {
    pub(crate) path: String,
    #[serde(default)]
    pub(crate) cluster_plans: Vec<String>,
    /// Only for clusters that follow this version of Zeebe or a later one, `major.minor`.
    #[serde(default)]
    pub(crate) min_version: Option<String>,
    /// Only up to this version.
    #[serde(default)]
    pub(crate) max_version: Option<String>,
}

#[derive(Debug, Deserialize)]
struct Manifest {
    experiments: Vec<Entry>,
}

/// Reads a manifest.
pub(crate) fn parse(text: &str) -> Result<Vec<Entry>, Failure> {
    let wrong = |error: String| Failure::Usage(format!("the manifest cannot be read: {error}"));
    let parsed = yaml::read(text, Version::V1_2)
        .map_err(|(position, message)| wrong(format!("{position}: {message}")))?;
    let manifest: Manifest =
        serde_json::from_value(parsed.value).map_err(|error| wrong(error.to_string()))?;
    Ok(manifest.experiments)
}

/// Those that are built in.
pub(crate) fn built_in() -> Result<Vec<Entry>, Failure> {
    parse(MANIFEST)
}

/// The text of one that is built in.
pub(crate) fn text(path: &str) -> Option<&'static str> {
    EXPERIMENTS.iter().find(|(known, _)| *known == path).map(|(_, text)| *text)
}

/// `Production - S` as `production-s`.
pub(crate) fn plan_name(plan: &str) -> String {
    plan.to_lowercase().replace(' ', "")
}

impl Entry {
    /// Whether it is for this plan and for clusters that follow this version. Of an unknown version only those without
    /// bounds are.
    pub(crate) fn is_for(&self, plan: &str, version: &str) -> bool {
        let version = minor(version);
        let is_bounded = |bound: &Option<String>, holds: fn(Minor, Minor) -> bool| {
            let Some(bound) = bound else { return true };
            version.zip(minor(bound)).is_some_and(|(version, bound)| holds(version, bound))
        };
        self.cluster_plans.iter().any(|own| *own == plan_name(plan))
            && is_bounded(&self.min_version, |version, min| version >= min)
            && is_bounded(&self.max_version, |version, max| version <= max)
    }
}

/// Major and minor version.
type Minor = (u32, u32);

/// That of `8.9.0-alpha1`.
fn minor(version: &str) -> Option<Minor> {
    let mut parts = version.split(['.', '-']);
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// The documents of a plan with their paths, for processes that run them on a cluster that follows this version.
pub(crate) fn documents_of(plan: &str, version: &str) -> Vec<(String, Value)> {
    let entries = built_in().unwrap_or_default().into_iter();
    let entries = entries.filter(|entry| entry.is_for(plan, version));
    let read =
        |entry: Entry| Some((entry.path.clone(), serde_json::from_str(text(&entry.path)?).ok()?));
    entries.filter_map(read).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    #[test]
    fn the_manifest_the_folder_and_what_is_built_in_are_the_same() {
        let manifest: BTreeSet<String> =
            built_in().unwrap().into_iter().map(|entry| entry.path).collect();
        let compiled: BTreeSet<String> =
            EXPERIMENTS.iter().map(|(path, _)| (*path).to_owned()).collect();
        assert_eq!(manifest, compiled);
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../experiments");
        let mut found = BTreeSet::new();
        look(&root, &root, &mut found);
        assert_eq!(found, compiled);
    }

    fn look(root: &Path, folder: &Path, found: &mut BTreeSet<String>) {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                look(root, &path, found);
            } else if path.ends_with("experiment.json") {
                let path = path.parent().unwrap().strip_prefix(root).unwrap();
                found.insert(path.to_str().unwrap().to_owned());
            }
        }
    }

    #[test]
    fn versions_have_bounds_on_both_sides() {
        let entry = Entry {
            path: String::new(),
            cluster_plans: vec!["test".to_owned()],
            min_version: Some("8.3".to_owned()),
            max_version: Some("8.10".to_owned()),
        };
        let is_for = |version| entry.is_for("Test", version);
        assert!(is_for("8.3.0") && is_for("8.9.1-alpha2") && is_for("8.10.7"));
        assert!(!is_for("8.2.9") && !is_for("8.11.0") && !is_for("9.0.0") && !is_for("SNAPSHOT"));
        let unbounded = Entry { min_version: None, max_version: None, ..entry };
        assert!(unbounded.is_for("test", "SNAPSHOT") && !unbounded.is_for("other", "8.9.0"));
    }

    #[test]
    fn every_experiment_has_a_hypothesis_whose_probes_are_judged() {
        for (path, text) in EXPERIMENTS {
            let document: Value = serde_json::from_str(text).unwrap();
            let probes = document["steady-state-hypothesis"]["probes"].as_array().unwrap();
            assert!(!probes.is_empty(), "{path}");
            assert!(probes.iter().all(|probe| probe["tolerance"] == 0), "{path}");
        }
    }

    #[test]
    fn plans_have_the_names_of_the_field() {
        assert_eq!(plan_name("Production - S"), "production-s");
        assert!(!documents_of("Production - S", "8.9.0").is_empty());
        assert!(documents_of("nothing", "8.9.0").is_empty());
    }
}
