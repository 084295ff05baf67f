//! The paths by which the modules of a crate refer to each other.

use std::path::Path;

use super::Tree;
use super::source::lines_without_tests;

/// A path in a module that starts with `crate::` or `super::`.
pub(super) struct Reference<'a> {
    /// File and line.
    pub(super) place: String,
    pub(super) from: Vec<&'a str>,
    /// The path from the crate's root. `crate::{` gives an empty name.
    pub(super) to: Vec<&'a str>,
}

/// The modules of the crate in `folder` with their source, without its root and its tests.
pub(super) fn modules<'a>(
    tree: &'a Tree,
    folder: &Path,
) -> impl Iterator<Item = (&'a Path, Vec<&'a str>, &'a str)> {
    let folder = folder.join("src");
    let sources = tree.sources.iter().filter(|it| it.is_rust() && !it.is_test());
    sources.filter_map(move |source| {
        let module = module_path(source.path.strip_prefix(&folder).ok()?)?;
        let is_product = !module.contains(&"testing");
        is_product.then_some((source.path.as_path(), module, source.text()?))
    })
}

/// The references in those modules.
pub(super) fn references<'a>(tree: &'a Tree, folder: &Path) -> Vec<Reference<'a>> {
    let mut references = Vec::new();
    for (file, module, text) in modules(tree, folder) {
        for (number, line) in lines_without_tests(text) {
            references.extend(targets(&module, line).into_iter().map(|to| Reference {
                place: format!("{}:{number}", file.display()),
                from: module.clone(),
                to,
            }));
        }
    }
    references
}

fn module_path(file: &Path) -> Option<Vec<&str>> {
    let names = file.to_str()?.strip_suffix(".rs")?.split('/');
    let module: Vec<_> = names.filter(|it| !["mod", "lib"].contains(it)).collect();
    (!module.is_empty()).then_some(module)
}

fn targets<'a>(module: &[&'a str], line: &'a str) -> Vec<Vec<&'a str>> {
    let code = line.split("//").next().unwrap_or_default();
    let resolve = |path: &'a str| {
        let names: Vec<&str> = path.split("::").collect();
        let supers = names.iter().take_while(|name| **name == "super").count();
        match names.as_slice() {
            [_] => None,
            ["crate", rest @ ..] => Some(rest.to_vec()),
            ["super", ..] => {
                Some([&module[..module.len().checked_sub(supers)?], &names[supers..]].concat())
            }
            _ => None,
        }
    };
    code.split(|it: char| !it.is_alphanumeric() && !"_:".contains(it)).filter_map(resolve).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_paths_from_the_root() {
        let line = "f(crate::a::X, super::b::Y, super::super::c::Z, crate::{d}) // crate::e";
        let found: Vec<_> = targets(&["m", "n"], line).iter().map(|it| it.join("::")).collect();
        assert_eq!(found, ["a::X", "m::b::Y", "c::Z", ""]);
        assert_eq!(module_path(Path::new("a/mod.rs")), Some(vec!["a"]));
        assert_eq!(module_path(Path::new("lib.rs")), None);
    }
}
