//! Finds the models of a folder.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use walkdir::{DirEntry, WalkDir};

use crate::failure::Failure;
use crate::limits::{FOLDER_DEPTH_MAX, MODELS_MAX};

/// Extensions of the files that are taken from a folder.
const ENDINGS: [&str; 3] = [".bpmn", ".dmn", ".form"];

/// Build and dependency folders, which contain copies of models.
const SKIPPED: [&str; 2] = ["node_modules", "target"];

/// A file, and the folder that it was found in.
#[derive(Debug)]
pub(super) struct Found {
    pub(super) path: PathBuf,
    pub(super) folder: Option<PathBuf>,
}

/// The files that were named and the models of the folders that were, each once, in a fixed order.
pub(super) fn find(arguments: &[PathBuf], more_endings: &[&str]) -> Result<Vec<Found>, Failure> {
    let mut found = Vec::new();
    for argument in arguments {
        if !argument.is_dir() {
            found.push(Found { path: argument.clone(), folder: None });
            continue;
        }
        let before = found.len();
        for path in models_in(argument, more_endings)? {
            found.push(Found { path, folder: Some(argument.clone()) });
        }
        if found.len() == before {
            return Err(Failure::Usage(format!(
                "{} has no models: no .bpmn, .dmn or .form file outside of hidden folders, node_modules and target",
                argument.display()
            )));
        }
    }
    let mut seen = BTreeSet::new();
    found.retain(|it| seen.insert(it.path.canonicalize().unwrap_or_else(|_| it.path.clone())));
    if found.len() > MODELS_MAX {
        return Err(Failure::Usage(format!(
            "found {} models, but the limit is {MODELS_MAX}; name fewer folders",
            found.len()
        )));
    }
    Ok(found)
}

fn models_in(folder: &Path, more_endings: &[&str]) -> Result<Vec<PathBuf>, Failure> {
    let is_skipped = |entry: &DirEntry| {
        let name = entry.file_name().to_string_lossy();
        name.starts_with('.') || (entry.file_type().is_dir() && SKIPPED.contains(&&*name))
    };
    let mut models = Vec::new();
    // Links to folders are not followed: they can form a cycle.
    for entry in
        WalkDir::new(folder).into_iter().filter_entry(|it| it.depth() == 0 || !is_skipped(it))
    {
        let entry = entry.map_err(|error| Failure::file("read", folder, error))?;
        if entry.file_type().is_dir() && entry.depth() > FOLDER_DEPTH_MAX {
            return Err(Failure::Usage(format!(
                "{} is more than {FOLDER_DEPTH_MAX} folders deep; name a subfolder",
                entry.path().display()
            )));
        }
        if is_model(&entry.file_name().to_string_lossy(), more_endings) && entry.path().is_file() {
            models.push(entry.into_path());
        }
    }
    models.sort();
    Ok(models)
}

fn is_model(name: &str, more_endings: &[&str]) -> bool {
    let name = name.to_ascii_lowercase();
    ENDINGS.iter().chain(more_endings).any(|ending| name.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder_with(files: &[&str]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        for file in files {
            let path = folder.path().join(file);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
            std::fs::write(path, "").expect("written");
        }
        folder
    }

    #[test]
    fn models_are_found_and_copies_are_not() {
        let folder = folder_with(&[
            "b/c/pay.DMN",
            "a.bpmn",
            "b/ask.form",
            "pom.xml",
            ".git/x.bpmn",
            "target/a.bpmn",
            "b/node_modules/m/a.bpmn",
            "b/._a.bpmn",
        ]);
        let inside = folder.path().join("b/ask.form");
        let found = find(&[folder.path().to_owned(), inside], &[]).expect("models");
        let names: Vec<_> = found
            .iter()
            .map(|it| it.path.strip_prefix(folder.path()).expect("inside").to_string_lossy())
            .collect();
        assert_eq!(names, ["a.bpmn", "b/ask.form", "b/c/pay.DMN"]);
    }

    #[test]
    fn a_folder_without_models_or_without_end_is_refused() {
        let refusal = |folder: &tempfile::TempDir| {
            find(&[folder.path().to_owned()], &[]).expect_err("refused").text()
        };
        assert!(refusal(&folder_with(&["pom.xml"])).contains("has no models"));
        let deep = format!("{}a.bpmn", "d/".repeat(FOLDER_DEPTH_MAX + 1));
        assert!(refusal(&folder_with(&[&deep])).contains("folders deep"));
    }
}
