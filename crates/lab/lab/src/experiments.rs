//! The built-in experiments, compiled in from the repository's `experiments/`.

use serde::Deserialize;
use serde_json::Value;
use skep_chaos::yaml::{self, Version};
use skep_terminal::failure::Failure;

const MANIFEST: &str = include_str!("../../../../experiments/manifest.yml");

macro_rules! experiment {
    ($path:literal) => {
        (
            $path,
            include_str!(concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/../../../experiments/",
                $path,
                "/experiment.json"
            )),
        )
    };
}

/// Path and text of every experiment. `build.rs` generates the list from the manifest.
const EXPERIMENTS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/experiments.rs"));

/// An experiment's entry in the manifest.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Entry {
    pub(crate) path: String,
    #[serde(default)]
    pub(crate) cluster_plans: Vec<String>,
    /// The lowest Zeebe version that it applies to, `major.minor`.
    pub(crate) min_version: Option<String>,
    /// The highest version that it applies to.
    pub(crate) max_version: Option<String>,
}

#[derive(Debug, Deserialize)]
struct Manifest {
    experiments: Vec<Entry>,
}

pub(crate) fn parse(text: &str) -> Result<Vec<Entry>, Failure> {
    let wrong = |error: String| Failure::Usage(format!("the manifest cannot be read: {error}"));
    let parsed = yaml::read(text, Version::V1_2)
        .map_err(|(position, message)| wrong(format!("{position}: {message}")))?;
    let manifest: Manifest =
        serde_json::from_value(parsed.value).map_err(|error| wrong(error.to_string()))?;
    Ok(manifest.experiments)
}

/// The entries of the built-in manifest.
pub(crate) fn built_in() -> Result<Vec<Entry>, Failure> {
    parse(MANIFEST)
}

/// The text of a built-in experiment.
pub(crate) fn text(path: &str) -> Option<&'static str> {
    EXPERIMENTS.iter().find(|(known, _)| *known == path).map(|(_, text)| *text)
}

/// `Production - S` as `production-s`.
pub(crate) fn plan_name(plan: &str) -> String {
    plan.to_lowercase().replace(' ', "")
}

impl Entry {
    /// Whether it applies to this plan and Zeebe version. If the version is unknown, only entries without bounds apply.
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

/// Parses a version such as `8.9.0-alpha1`.
fn minor(version: &str) -> Option<Minor> {
    let mut parts = version.split(['.', '-']);
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// The paths and documents of the experiments for a plan and a Zeebe version.
pub(crate) fn documents_of(plan: &str, version: &str) -> Vec<(String, Value)> {
    let entries = built_in().unwrap_or_default().into_iter();
    let entries = entries.filter(|entry| entry.is_for(plan, version));
    let read =
        |entry: Entry| Some((entry.path.clone(), serde_json::from_str(text(&entry.path)?).ok()?));
    entries.filter_map(read).collect()
}

/// The arguments of an activity's provider. Values that are not strings are written as JSON.
pub(crate) fn arguments(provider: &Value) -> Vec<String> {
    let word = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    provider["arguments"].as_array().into_iter().flatten().map(word).collect()
}

/// Whether a command line starts with one of these commands.
pub(crate) fn is_one_of(commands: &[&str], arguments: &[String]) -> bool {
    commands.iter().any(|command| {
        command.split(' ').eq(arguments.iter().take(command.split(' ').count()).map(String::as_str))
    })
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
