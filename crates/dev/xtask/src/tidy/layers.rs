//! Imports follow the layers that a crate declares in its manifest, lowest first:
//!
//! ```toml
//! [package.metadata.tidy]
//! layers = [["limits"], ["service"], ["transport::grpc", "transport::rest"]]
//! ```
//!
//! A module may use lower layers. The modules of one layer do not use each other. An entry such as `::axum`
//! puts a dependency into a layer.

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
            let only_lists_modules = text.lines().all(|line| {
                line.is_empty() || line.starts_with("//") || line.split(' ').any(|it| it == "mod")
            });
            if locate(layers, &module).is_none() && !only_lists_modules {
                let file = file.display();
                offences.push(format!("{file}: is in none of the layers in its Cargo.toml"));
            }
            let higher = locate(layers, &module).into_iter().flat_map(|it| &layers[it.0 + 1..]);
            for name in higher.flatten().filter_map(|entry| entry.strip_prefix("::")) {
                let path = format!("{name}::");
                if let Some((line, _)) =
                    lines_without_tests(text).iter().find(|it| it.1.contains(&path))
                {
                    offences
                        .push(format!("{}:{line}: `{name}` is in a higher layer", file.display()));
                }
            }
        }
        offences.extend(references(tree, folder).iter().filter_map(|it| violation(layers, it)));
    }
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
