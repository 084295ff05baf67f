//! No cycle joins the top-level modules of a broker crate, so that each can be reviewed after those that it uses.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::Tree;
use super::source::lines_without_tests;

const LAYER: &str = "crates/broker";

/// The modules that each module uses, with the first place where it does.
type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, String>>;

pub(super) fn check(tree: &Tree, offences: &mut Vec<String>) {
    let mut crates: BTreeMap<&str, Graph<'_>> = BTreeMap::new();
    for source in tree.sources.iter().filter(|it| it.is_rust() && !it.is_test()) {
        let Some((name, module)) = locate(&source.path) else { continue };
        let uses = crates.entry(name).or_default().entry(module[0]).or_default();
        for (number, line) in lines_without_tests(source.text().unwrap_or_default()) {
            for target in targets(line, module.len()).filter(|it| *it != module[0]) {
                uses.entry(target).or_insert_with(|| format!("{}:{number}", source.path.display()));
            }
        }
    }
    offences.extend(crates.values().flat_map(violations));
}

/// The crate and the module path of a source file; nothing for a crate's root.
fn locate(path: &Path) -> Option<(&str, Vec<&str>)> {
    let (name, file) = path.strip_prefix(LAYER).ok()?.to_str()?.split_once("/src/")?;
    let module = file.strip_suffix(".rs")?.split('/').filter(|it| !["mod", "lib"].contains(it));
    Some((name, module.collect::<Vec<_>>())).filter(|(_, module)| !module.is_empty())
}

/// The names below the crate's root in the paths of a line, in a module of this depth. `crate::{` gives an empty name.
fn targets(line: &str, depth: usize) -> impl Iterator<Item = &str> {
    let code = line.split("//").next().unwrap_or_default();
    let paths = code.split(|it: char| !it.is_alphanumeric() && !"_:".contains(it));
    let root = "super::".repeat(depth);
    paths.filter_map(move |path| {
        let rest = path.strip_prefix("crate::").or_else(|| path.strip_prefix(&root))?;
        rest.split("::").next()
    })
}

fn violations(graph: &Graph<'_>) -> Vec<String> {
    let edges = graph.iter().flat_map(|(from, uses)| uses.iter().map(move |to| (from, to)));
    let violation = |(from, (to, place)): (&&str, (&&str, &String))| {
        if !graph.contains_key(to) {
            Some(format!(
                "{place}: name the module in the path; the crate's root hides the dependency"
            ))
        } else {
            reaches(graph, to, from).then(|| {
                format!("{place}: `{from}` uses `{to}`, which leads back to it; move what they share below both")
            })
        }
    };
    edges.filter_map(violation).collect()
}

fn reaches(graph: &Graph<'_>, from: &str, to: &str) -> bool {
    let (mut seen, mut next) = (BTreeSet::new(), vec![from]);
    while let Some(module) = next.pop() {
        if seen.insert(module) {
            next.extend(graph.get(module).into_iter().flat_map(BTreeMap::keys).copied());
        }
    }
    seen.contains(to)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn places(edges: &[(&'static str, &'static str)]) -> Vec<String> {
        let mut graph: Graph<'_> = ["a", "b", "c", "d"].map(|it| (it, BTreeMap::new())).into();
        for (from, to) in edges {
            graph.get_mut(from).unwrap().insert(to, format!("{from}{to}"));
        }
        violations(&graph).iter().map(|it| it.split(':').next().unwrap().to_owned()).collect()
    }

    #[test]
    fn reports_the_edges_of_a_cycle_and_uses_of_the_root() {
        assert_eq!(places(&[("a", "b"), ("b", "c"), ("a", "c")]), [""; 0]);
        assert_eq!(places(&[("a", "b"), ("b", "c"), ("c", "a"), ("c", "d")]), ["ab", "bc", "ca"]);
        assert_eq!(places(&[("a", "Store")]), ["aStore"]);
    }

    #[test]
    fn resolves_paths_to_top_level_modules() {
        let line = "f(crate::a::X, super::b::Y, super::super::c::Z, crate::{d}) // crate::e";
        assert_eq!(targets(line, 2).collect::<Vec<_>>(), ["a", "c", ""]);
        assert_eq!(locate(Path::new("crates/broker/raft/src/a/mod.rs")), Some(("raft", vec!["a"])));
        assert_eq!(locate(Path::new("crates/broker/raft/src/lib.rs")), None);
    }
}
