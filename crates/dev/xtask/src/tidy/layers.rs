//! Imports follow the layers that a crate declares in its manifest, lowest first:
//!
//! ```toml
//! [package.metadata.tidy]
//! layers = [["limits"], ["service"], ["transport::grpc", "transport::rest"]]
//! ```
//!
//! A module may use lower layers. The modules of one layer do not use each other. An entry such as `::axum`
//! puts a dependency into a layer.

use std::path::Path;

use super::Tree;
use super::modules::{Reference, modules, references};
use super::source::lines_without_tests;

pub(super) fn check(tree: &Tree, offences: &mut Vec<String>) {
    for package in &tree.metadata.packages {
        let Some(metadata) = package.metadata.as_ref().and_then(|it| it.tidy.as_ref()) else {
            continue;
        };
        let (layers, folder) = (&metadata.layers, tree.folder(package));
        for (file, module, text) in modules(tree, folder) {
            match locate(layers, &module) {
                Some((layer, _)) => offences.extend(higher_crates(layers, layer, file, text)),
                None => offences.extend(unlisted(file, text)),
            }
        }
        offences.extend(references(tree, folder).iter().filter_map(|it| violation(layers, it)));
    }
}

/// Reports a module that is in no layer, unless it only declares modules.
fn unlisted(file: &Path, text: &str) -> Option<String> {
    let only_lists_modules = text.lines().all(|line| {
        line.is_empty() || line.starts_with("//") || line.split(' ').any(|it| it == "mod")
    });
    (!only_lists_modules)
        .then(|| format!("{}: is in none of the layers in its Cargo.toml", file.display()))
}

/// Reports the first use of each dependency that is above `layer`.
fn higher_crates(layers: &[Vec<String>], layer: usize, file: &Path, text: &str) -> Vec<String> {
    let lines = lines_without_tests(text);
    let first_use = |entry: &String| {
        let name = entry.strip_prefix("::")?;
        let path = format!("{name}::");
        let (number, _) = lines.iter().find(|(_, line)| line.contains(&path))?;
        Some(format!("{}:{number}: `{name}` is in a higher layer", file.display()))
    };
    layers[layer + 1..].iter().flatten().filter_map(first_use).collect()
}

/// The layer of a path, and the longest entry that contains the path.
fn locate<'a>(layers: &'a [Vec<String>], path: &[&str]) -> Option<(usize, &'a str)> {
    let entries = layers.iter().enumerate();
    let entries = entries.flat_map(|(layer, all)| all.iter().map(move |it| (layer, it.as_str())));
    let contains = |entry: &str| path.starts_with(&entry.split("::").collect::<Vec<_>>());
    entries.filter(|(_, entry)| contains(entry)).max_by_key(|(_, entry)| entry.len())
}

fn violation(layers: &[Vec<String>], reference: &Reference<'_>) -> Option<String> {
    let (own_layer, from) = locate(layers, &reference.from)?;
    let place = &reference.place;
    let Some((layer, to)) = locate(layers, &reference.to) else {
        return Some(format!("{place}: name the module in the path; a re-export hides its layer"));
    };
    (to != from && layer >= own_layer).then(|| {
        format!("{place}: `{from}` uses `{to}`, which is not in a lower layer; move what they share below both")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_the_first_use_of_a_higher_dependency_outside_tests() {
        let layers = [vec!["service"], vec!["api", "::axum"], vec!["::tonic"]];
        let layers = layers.map(|it| it.into_iter().map(str::to_owned).collect());
        let text = "use api::A;\nuse axum::B;\nuse axum::C;\n\
                    #[cfg(test)]\nmod tests {\n    use tonic::D;\n}\n";
        let in_layer = |layer| higher_crates(&layers, layer, Path::new("a.rs"), text);
        assert_eq!(in_layer(0), ["a.rs:2: `axum` is in a higher layer"]);
        assert!(in_layer(1).is_empty() && in_layer(2).is_empty());
    }

    #[test]
    fn only_a_list_of_modules_needs_no_layer() {
        assert!(unlisted(Path::new("a.rs"), "//! A.\n\npub mod b;\n").is_none());
        assert!(unlisted(Path::new("a.rs"), "mod b;\nstruct C;\n").is_some());
    }

    #[test]
    fn reports_upward_and_sideways_imports_and_re_exports() {
        let layers = [vec!["service", "error"], vec!["api::http"], vec!["api::rest", "api::grpc"]];
        let layers = layers.map(|it| it.into_iter().map(str::to_owned).collect());
        for (from, to, is_allowed) in [
            ("service::query", "service::Scope", true),
            ("service::query", "error::Kind", false),
            ("service::query", "api::http::Problem", false),
            ("api::rest::jobs", "api::http::Problem", true),
            ("api::rest::jobs", "service::Scope", true),
            ("api::rest::jobs", "api::grpc::status", false),
            ("api::rest::jobs", "Scope", false),
            ("api::rest::jobs", "", false),
        ] {
            let path = |path: &'static str| path.split("::").collect();
            let reference = Reference { place: String::new(), from: path(from), to: path(to) };
            assert_eq!(violation(&layers, &reference).is_none(), is_allowed, "{from} uses {to}");
        }
    }
}
