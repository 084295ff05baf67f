//! The files that a step covers, derived from Cargo's dependency graph and from references in the sources.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::{git, record, table};
use crate::package::files;
use crate::workspace::Package;

/// Inputs of every build.
const BUILD_FILES: [&str; 4] = ["Cargo.toml", "Cargo.lock", "rust-toolchain.toml", ".cargo"];

/// Folders of a crate that its dependents do not compile.
const NOT_IN_LIBRARY: [&str; 3] = ["tests", "examples", "benches"];

/// A set of paths. The rule for the longest prefix decides.
#[derive(Default)]
pub(super) struct Scope(BTreeMap<PathBuf, bool>);

impl Scope {
    /// The whole repository, except for what a nightly run writes.
    pub(super) fn everything() -> Self {
        let mut scope = Self::default();
        scope.include("");
        for path in [record::PATH, table::PAGE] {
            scope.exclude(path);
            scope.exclude(record::temporary(Path::new(path)));
        }
        scope
    }

    pub(super) fn include(&mut self, path: impl Into<PathBuf>) {
        self.0.insert(path.into(), true);
    }

    /// Has no effect on a path that is itself included.
    pub(super) fn exclude(&mut self, path: impl Into<PathBuf>) {
        self.0.entry(path.into()).or_insert(false);
    }

    /// An included folder does not cover its Markdown files, unless it is the whole repository.
    pub(super) fn covers(&self, path: &str) -> bool {
        let path = Path::new(path);
        let rule = path.ancestors().find_map(|prefix| self.0.get_key_value(prefix));
        rule.is_some_and(|(prefix, is_included)| {
            *is_included && (!is_markdown(path) || prefix == path || prefix.as_os_str().is_empty())
        })
    }

    /// Adds a crate and the crates of the repository that it depends on, with `dev` also for its tests.
    pub(super) fn add_crate(
        &mut self,
        root: &Path,
        packages: &[Package],
        name: &str,
        dev: bool,
    ) -> Result<(), String> {
        BUILD_FILES.into_iter().for_each(|path| self.include(path));
        let find = |name: &str| packages.iter().find(|package| package.name == name);
        let mut open = vec![(find(name).ok_or_else(|| format!("there is no crate {name}"))?, dev)];
        let mut seen = BTreeSet::from([name]);
        while let Some((package, dev)) = open.pop() {
            let folder = folder_of(root, package)?;
            self.include(folder);
            NOT_IN_LIBRARY.iter().for_each(|part| self.exclude(folder.join(part)));
            let used = package.dependencies.iter();
            let used = used.filter(|it| dev || it.kind.as_deref() != Some("dev"));
            let used = used.filter_map(|it| find(&it.name)).filter(|it| seen.insert(&it.name));
            open.extend(used.map(|package| (package, false)));
        }
        Ok(())
    }

    /// Adds a top-level module of the crate whose root is in `folder`, and the modules that it uses.
    pub(super) fn add_module(
        &mut self,
        root: &Path,
        folder: &str,
        name: &str,
    ) -> Result<(), String> {
        let (mut open, mut seen) = (vec![name.to_owned()], BTreeSet::new());
        while let Some(module) = open.pop() {
            if !seen.insert(module.clone()) {
                continue;
            }
            let directory = Path::new(folder).join(&module);
            let mut sources = Vec::new();
            for path in [directory.with_extension("rs"), directory] {
                if root.join(&path).exists() {
                    sources.extend(files::walk(&root.join(&path))?);
                    self.include(path);
                }
            }
            if sources.is_empty() && module == name {
                return Err(format!("{folder} has no module {name}"));
            }
            for source in sources.iter().filter(|it| it.extension().is_some_and(|it| it == "rs")) {
                open.extend(used_modules(&files::read(source)?));
            }
        }
        Ok(())
    }

    /// Adds the files outside the manual that the covered sources name by a relative path, as in `include_str!`.
    pub(super) fn add_references(&mut self, root: &Path) -> Result<(), String> {
        for file in git::tracked(root, self)? {
            let file = Path::new(&file);
            if file.extension().is_none_or(|it| it != "rs") || !root.join(file).exists() {
                continue;
            }
            let package = file.ancestors().find(|it| root.join(it).join("Cargo.toml").exists());
            let source = files::read(&root.join(file))?;
            let literals = source.split('"').map(|it| it.trim_start_matches('/'));
            for literal in literals.filter(|it| it.starts_with("../")) {
                // A macro resolves it from the file, and a build script or a test from the package.
                let paths = [file.parent(), package].into_iter().flatten();
                for path in paths.filter_map(|base| normalise(&base.join(literal))) {
                    let is_manual = path.starts_with("docs") || is_markdown(&path);
                    let is_input = !file.starts_with(&path) && !is_manual;
                    if is_input && root.join(&path).exists() {
                        self.include(path);
                    }
                }
            }
        }
        Ok(())
    }
}

fn is_markdown(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "md")
}

/// The folder of a crate, below the root.
pub(super) fn folder_of<'a>(root: &Path, package: &'a Package) -> Result<&'a Path, String> {
    let folder = package.manifest_path.parent().and_then(|it| it.strip_prefix(root).ok());
    folder.ok_or_else(|| format!("{} is outside {}", package.name, root.display()))
}

/// The first segments after `crate::`, also in a group such as `crate::{a, b::c}`.
fn used_modules(source: &str) -> Vec<String> {
    let mut modules = Vec::new();
    for rest in source.split("crate::").skip(1) {
        let paths = rest.strip_prefix('{').map_or(vec![rest], |group| {
            group.split(';').next().unwrap_or(group).split(',').collect()
        });
        modules.extend(paths.into_iter().filter_map(identifier).map(str::to_owned));
    }
    modules
}

/// The identifier at the start of a text, after white space.
pub(super) fn identifier(text: &str) -> Option<&str> {
    let mut parts = text.trim_start().split(|it: char| !it.is_alphanumeric() && it != '_');
    parts.next().filter(|name| !name.is_empty())
}

/// The path without `..`; none if it leaves the repository.
fn normalise(path: &Path) -> Option<PathBuf> {
    let mut normal = PathBuf::new();
    for component in path.components() {
        match component {
            Component::ParentDir => normal.pop().then_some(())?,
            _ => normal.push(component),
        }
    }
    Some(normal)
}
