//! Reads the names of mutations, scenarios, experiments and long tests from their sources.
//!
//! `--status` needs them without a build. An entry that is not understood is an error, so none is left out silently.

use std::path::{Path, PathBuf};

use crate::package::files;
use crate::workspace;

const MUTATIONS: &str = "crates/dev/sim/src/mutation.rs";
const CLUSTER: &str = "crates/dev/system-tests/tests/system/cluster/scenario.rs";
const KUBERNETES: &str = "crates/dev/system-tests/tests/system/kube/scenario/mod.rs";
const RUNTIMES: &str = "tests/runtimes/main.py";
const EXPERIMENTS: &str = "experiments/manifest.yml";

/// The attribute of a test that only the step `long` runs.
const LONG: &str = "#[ignore = \"long\"]";

type Names = Result<Vec<String>, String>;

pub(super) fn mutations(root: &Path) -> Names {
    filters(root, MUTATIONS, |source| entries(source, "const ALL:", "Mutation {"))
}

pub(super) fn cluster_scenarios(root: &Path) -> Names {
    filters(root, CLUSTER, |source| entries(source, "const SCENARIOS:", "Scenario {"))
}

pub(super) fn kubernetes_scenarios(root: &Path) -> Names {
    filters(root, KUBERNETES, |source| entries(source, "const SCENARIOS:", "("))
}

pub(super) fn runtime_scenarios(root: &Path) -> Names {
    filters(root, RUNTIMES, |source| {
        let list = source.lines().find_map(|line| line.strip_prefix("SCENARIOS = "))?;
        serde_json::from_str(list).ok()
    })
}

/// The paths of the experiments of the plan Production-S.
pub(super) fn experiments(root: &Path) -> Names {
    filters(root, EXPERIMENTS, |manifest| {
        let entries = manifest.split("- path:").skip(1).map(str::split_whitespace);
        let planned = entries.filter(|words| words.clone().any(|word| word == "production-s"));
        planned.map(|mut words| words.next().map(str::to_owned)).collect()
    })
}

pub(super) fn fuzz_targets(root: &Path) -> Names {
    crate::fuzz::targets(&root.join("fuzz")).map(without_supersets)
}

/// The file and the function name of each long test.
pub(super) fn long_tests(root: &Path) -> Result<Vec<(PathBuf, String)>, String> {
    let crates = root.join("crates");
    let mut tests = Vec::new();
    for path in workspace::files(&crates)?.iter().map(|path| crates.join(path)) {
        if path.extension().is_some_and(|it| it == "rs") {
            let names = long_tests_in(&files::read(&path)?)
                .ok_or_else(|| format!("{}: no function follows {LONG}", path.display()))?;
            tests.extend(names.into_iter().map(|name| (path.clone(), name)));
        }
    }
    Ok(tests)
}

fn long_tests_in(source: &str) -> Option<Vec<String>> {
    let lines: Vec<_> = source.lines().map(str::trim).collect();
    let name = |at: usize| {
        let item = lines[at..].iter().find(|line| !line.starts_with(['#', '/']))?;
        Some(item.split_once("fn ")?.1.split_once('(')?.0.to_owned())
    };
    (0..lines.len()).filter(|at| lines[*at].starts_with(LONG)).map(name).collect()
}

fn filters(root: &Path, path: &str, parse: fn(&str) -> Option<Vec<String>>) -> Names {
    let names = parse(&files::read(&root.join(path))?).filter(|names| !names.is_empty());
    let names = names.map(without_supersets);
    names.ok_or_else(|| format!("cannot read the names in {path}; adapt {}", file!()))
}

/// `--only` matches substrings, so the piece `scaling` already runs `scaling-kills`.
fn without_supersets(names: Vec<String>) -> Vec<String> {
    let is_run_by_other = |name: &String| names.iter().any(|it| it != name && name.contains(it));
    names.iter().filter(|name| !is_run_by_other(name)).cloned().collect()
}

/// The first field of each element of a constant array, as rustfmt lays it out: a string, or a constant of the file.
fn entries(source: &str, constant: &str, opening: &str) -> Option<Vec<String>> {
    let array = source.split_once(constant)?.1.split_once("[\n")?.1.split_once("\n];")?.0;
    let mut lines = array.lines().filter(|line| !line.trim().starts_with("//"));
    let mut names = Vec::new();
    while let Some(line) = lines.next() {
        let line = line.strip_prefix("    ")?;
        if line.starts_with([' ', '}', ')']) {
            continue;
        }
        let rest = line.strip_prefix(opening)?;
        let field = if rest.is_empty() { lines.next()? } else { rest };
        let mut value = field.trim().trim_start_matches("name: ");
        if !value.starts_with('"') {
            let definition = format!("const {}: &str =", value.split(',').next()?);
            value = source.split_once(&definition)?.1.trim_start();
        }
        names.push(value.strip_prefix('"')?.split_once('"')?.0.to_owned());
    }
    Some(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_literals_and_constants_and_rejects_other_elements() {
        let source = "const ALL: &[M] = &[\n    M {\n        name: B,\n        seeds: 1,\n    },\n    \
                      // Why.\n    M { name: \"a, c\", seeds: 2 },\n];\nconst B: &str = \"b\";\n";
        assert_eq!(entries(source, "const ALL:", "M {").unwrap(), ["b", "a, c"]);
        assert_eq!(entries(&source.replace("// Why.", "OTHER,"), "const ALL:", "M {"), None);
        assert_eq!(entries(&source.replace("const B", "const C"), "const ALL:", "M {"), None);
    }

    #[test]
    fn finds_every_long_test() {
        let source = format!(
            "#[test]\n{LONG}\nfn a() {{}}\n#[ignore]\nfn b() {{}}\n  {LONG}\n  #[tokio::test]\n  async fn c() {{}}"
        );
        assert_eq!(long_tests_in(&source).unwrap(), ["a", "c"]);
        assert_eq!(long_tests_in(&format!("{LONG}\nmod m;")), None);
    }

    #[test]
    fn reads_the_lists_of_this_repository() {
        let root = workspace::root();
        let source = files::read(&root.join(MUTATIONS)).unwrap();
        assert_eq!(mutations(&root).unwrap().len(), source.matches("    Mutation {").count());
        let has = |names: Names, name: &str| names.unwrap().iter().any(|it| it == name);
        assert!(has(mutations(&root), "fsync is forgotten"));
        assert!(has(cluster_scenarios(&root), "scaling"));
        assert!(!has(cluster_scenarios(&root), "scaling-kills"));
        assert!(has(kubernetes_scenarios(&root), "restore"));
        assert!(has(runtime_scenarios(&root), "kubelet"));
        assert!(has(experiments(&root), "production-s/disaster/restore"));
        assert!(!has(experiments(&root), "production-l/deployment-distribution"));
    }
}
