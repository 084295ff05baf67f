//! Tests that imports follow the layers described in `lib.rs`.

use std::fs;
use std::path::{Path, PathBuf};

/// Top-level modules by layer, lowest first. A module may use its own layer and those before it.
const LAYERS: [&[&str]; 5] = [
    &["error", "json", "limits", "version"],
    &["backend"],
    &["service"],
    &["transport", "proto", "search_proto"],
    &["server"],
];

fn layer(module: &str) -> Option<usize> {
    LAYERS.iter().position(|modules| modules.contains(&module))
}

/// The absolute paths that `code` in `module` names through `crate::` or `super::`.
fn references<'a>(module: &[&'a str], code: &'a str) -> Vec<Vec<&'a str>> {
    let code = code.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let paths =
        lines.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && !"_:".contains(it)));
    let resolve = |path: &'a str| {
        let segments: Vec<&str> = path.split("::").collect();
        let supers = segments.iter().take_while(|segment| **segment == "super").count();
        match segments.as_slice() {
            [_] => None,
            ["crate", rest @ ..] => Some(rest.to_vec()),
            ["super", ..] => Some([&module[..module.len() - supers], &segments[supers..]].concat()),
            _ => None,
        }
    };
    paths.filter_map(resolve).collect()
}

/// The references of a module that break a rule.
fn violations(module: &[&str], code: &str) -> Vec<String> {
    let own = layer(module[0]).unwrap_or_else(|| panic!("add `{}` to LAYERS", module[0]));
    let is_allowed = |path: &Vec<&str>| match (module, path.as_slice()) {
        (["transport", from, ..], ["transport", to, ..]) => from == to || *to == "http",
        // Re-exports of the crate root and `crate::{..}` have no layer: they would hide the target.
        _ => layer(path[0]).is_some_and(|layer| layer <= own),
    };
    let broken = references(module, code).into_iter().filter(|path| !is_allowed(path));
    let mut broken: Vec<String> = broken.map(|path| path.join("::")).collect();
    if own < layer("transport").unwrap() && code.contains("axum::") {
        broken.push("axum".to_owned());
    }
    broken
}

fn sources(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|it| it == "rs")).collect()
}

#[test]
fn imports_point_downward() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let (mut checked, mut broken) = (0, Vec::new());
    for file in sources(&root) {
        let path = file.strip_prefix(&root).unwrap().with_extension("");
        let module: Vec<&str> =
            path.iter().filter_map(|it| it.to_str()).filter(|it| *it != "mod").collect();
        if module.iter().any(|it| ["lib", "layers", "testing", "tests"].contains(it)) {
            continue;
        }
        checked += 1;
        let found = violations(&module, &fs::read_to_string(&file).unwrap());
        broken.extend(found.iter().map(|target| format!("{} uses {target}", module.join("::"))));
    }
    assert!(checked > 0 && broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn upward_and_sideways_imports_are_detected() {
    for (module, code, expected) in [
        ("service::query", "use crate::transport::http::Problem;", 1),
        ("service::query", "let _ = super::super::server::stop();", 1),
        ("service::query", "use crate::rest::router;", 1),
        ("service::query", "use crate::{error, server};", 1),
        ("service::query", "use axum::Json;", 1),
        ("service::query", "use crate::backend::Backend; pub(crate) use super::Scope;", 0),
        ("transport::console::files", "use super::super::rest::router;", 1),
        ("transport::console::files", "use crate::transport::http::Problem;", 0),
    ] {
        let module: Vec<&str> = module.split("::").collect();
        assert_eq!(violations(&module, code).len(), expected, "{code}");
    }
}
