//! The notices that whoever passes the program on owes: the crates that are in it, and the texts of their licences.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use crate::shell;

/// How the names of files begin that hold a licence or a notice.
const NAMES: [&str; 6] = ["license", "licence", "copying", "copyright", "notice", "unlicense"];

/// How deep below a crate they are looked for, folders: C sources have theirs further down.
const DEPTH_MAX: usize = 4;

/// The answer of `cargo metadata` with the graph of dependencies.
#[derive(Deserialize)]
struct Graph {
    packages: Vec<Package>,
    resolve: Resolve,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    version: String,
    license: Option<String>,
    repository: Option<String>,
    authors: Vec<String>,
    manifest_path: PathBuf,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    kind: Vec<String>,
}

#[derive(Deserialize)]
struct Resolve {
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    id: String,
    deps: Vec<Edge>,
}

#[derive(Deserialize)]
struct Edge {
    pkg: String,
    dep_kinds: Vec<Kind>,
}

/// `kind` is absent for what ends up in the program.
#[derive(Deserialize)]
struct Kind {
    kind: Option<String>,
}

/// The notices of everything in the program that the crate `program` makes for this machine.
pub(crate) fn of(root: &Path, program: &str, machine: &str) -> Result<String, String> {
    let mut command = shell::cargo(root);
    command.args(["metadata", "--format-version", "1", "--locked", "--filter-platform", machine]);
    let graph: Graph = serde_json::from_str(&shell::output(&mut command)?)
        .map_err(|error| format!("cargo metadata answered nonsense: {error}"))?;
    let mut foreign = inside(&graph, program);
    foreign.retain(|package| !package.name.starts_with("skep-"));
    foreign.sort_by_key(|package| (&package.name, &package.version));
    let mut notices = format!(
        "Skep is licensed under Apache-2.0 (LICENSE). The program holds {} crates of others and the standard library of\n\
         Rust (MIT OR Apache-2.0). The texts of their licences follow this list.\n\n",
        foreign.len()
    );
    let mut texts: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for package in foreign {
        let Package { name, version, .. } = package;
        let licence = package.license.as_deref().unwrap_or("see below");
        let home = package.repository.as_deref().unwrap_or("");
        let _ = writeln!(notices, "{name} {version}: {licence} {home}");
        let folder = package.manifest_path.parent().unwrap_or(root);
        let files = licence_files(folder, DEPTH_MAX)?;
        if files.is_empty() {
            let authors = match package.authors.as_slice() {
                [] => "its contributors".to_owned(),
                authors => authors.join(", "),
            };
            let _ = writeln!(notices, "    (without a text of its own; copyright: {authors})");
        }
        for file in files {
            let text = std::fs::read(&file).map_err(shell::cannot("read", &file))?;
            let text = String::from_utf8_lossy(&text).replace("\r\n", "\n").trim().to_owned();
            let owners = texts.entry(text).or_default();
            let owner = format!("{name} {version}");
            if owners.last() != Some(&owner) {
                owners.push(owner);
            }
        }
    }
    let mut texts: Vec<_> = texts.into_iter().collect();
    texts.sort_by(|(_, one), (_, other)| one.cmp(other));
    for (text, owners) in texts {
        let _ = write!(notices, "\n{}\n{}\n\n{text}\n", "=".repeat(80), owners.join(", "));
    }
    Ok(notices)
}

/// The packages whose code is in the program: no build scripts, macros or tests.
fn inside<'a>(graph: &'a Graph, program: &str) -> Vec<&'a Package> {
    let packages: HashMap<&str, &Package> =
        graph.packages.iter().map(|package| (package.id.as_str(), package)).collect();
    let nodes: HashMap<&str, &Node> =
        graph.resolve.nodes.iter().map(|node| (node.id.as_str(), node)).collect();
    let is_macro = |package: &Package| {
        package.targets.iter().any(|target| target.kind.iter().any(|kind| kind == "proc-macro"))
    };
    let mut seen = HashSet::new();
    let mut found = Vec::new();
    let mut open: Vec<&str> = graph
        .packages
        .iter()
        .filter(|package| package.name == program)
        .map(|package| package.id.as_str())
        .collect();
    while let Some(id) = open.pop() {
        let (Some(package), Some(node)) = (packages.get(id), nodes.get(id)) else { continue };
        if !seen.insert(id) || is_macro(package) {
            continue;
        }
        found.push(*package);
        let is_inside = |edge: &&Edge| edge.dep_kinds.iter().any(|kind| kind.kind.is_none());
        open.extend(node.deps.iter().filter(is_inside).map(|edge| edge.pkg.as_str()));
    }
    found
}

/// Files with a licence or a notice in a folder and below, in order.
fn licence_files(folder: &Path, depth: usize) -> Result<Vec<PathBuf>, String> {
    let failed = |error| format!("cannot list {}: {error}", folder.display());
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        let is_code = [".rs", ".c", ".h", ".py"].iter().any(|ending| name.ends_with(ending));
        if path.is_dir() {
            if depth > 0 {
                found.extend(licence_files(&path, depth - 1)?);
            }
        } else if !is_code && NAMES.iter().any(|known| name.starts_with(known)) {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_in_the_program_counts() {
        let package = |name: &str, kind: &str| {
            format!(
                r#"{{"id": "{name}", "name": "{name}", "version": "1.0.0", "license": "MIT", "repository": null, "authors": [],
                    "manifest_path": "{name}/Cargo.toml", "targets": [{{"kind": ["{kind}"]}}]}}"#
            )
        };
        let edge = |name: &str, kind: &str| {
            format!(r#"{{"pkg": "{name}", "dep_kinds": [{{"kind": {kind}}}]}}"#)
        };
        let packages = [
            package("program", "bin"),
            package("library", "lib"),
            package("below", "lib"),
            package("derive", "proc-macro"),
            package("syntax", "lib"),
            package("builder", "lib"),
        ];
        let text = format!(
            r#"{{"packages": [{}], "resolve": {{"nodes": [
                {{"id": "program", "deps": [{}, {}, {}]}},
                {{"id": "library", "deps": [{}]}},
                {{"id": "derive", "deps": [{}]}},
                {{"id": "below", "deps": []}}, {{"id": "syntax", "deps": []}}, {{"id": "builder", "deps": []}}
            ]}}}}"#,
            packages.join(","),
            edge("library", "null"),
            edge("derive", "null"),
            edge("builder", "\"build\""),
            edge("below", "null"),
            edge("syntax", "null"),
        );
        let graph: Graph = serde_json::from_str(&text).expect("well-formed");
        let mut names: Vec<_> =
            inside(&graph, "program").iter().map(|package| package.name.as_str()).collect();
        names.sort_unstable();
        assert_eq!(names, ["below", "library", "program"]);
    }

    #[test]
    fn a_licence_file_is_found() {
        let root = crate::workspace::root();
        let files = licence_files(&root, 0).expect("listed");
        assert_eq!(files, [root.join("LICENSE")]);
    }
}
