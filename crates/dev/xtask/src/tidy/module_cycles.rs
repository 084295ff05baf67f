//! No cycle joins the top-level modules of a broker crate, so that each can be reviewed after those that it uses.

use std::collections::{BTreeMap, BTreeSet};

use super::Tree;
use super::modules::{modules, references};

const LAYER: &str = "crates/broker";

/// The modules that each module uses, with the first place where it does.
type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, String>>;

pub(super) fn check(tree: &Tree, offences: &mut Vec<String>) {
    let folders = tree.metadata.packages.iter().map(|package| tree.folder(package));
    for folder in folders.filter(|folder| folder.starts_with(LAYER)) {
        let mut graph: Graph<'_> =
            modules(tree, folder).map(|(_, module, _)| (module[0], BTreeMap::new())).collect();
        for reference in references(tree, folder) {
            let (from, to) = (reference.from[0], reference.to.first().copied().unwrap_or_default());
            if from != to {
                graph.entry(from).or_default().entry(to).or_insert(reference.place);
            }
        }
        offences.extend(violations(&graph));
    }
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
}
