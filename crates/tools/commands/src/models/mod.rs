//! Reads and validates the model files and folders on the command line.

pub(crate) mod connectors;
mod folder;
mod names;
pub(crate) mod projects;

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use skep_bpmn::Violation;
use skep_engine::{Trial, try_deployment};
use skep_env::{Clock, SystemClock};
use skep_protocol::ResourceRecord;

use crate::failure::Failure;
use crate::variables;

pub(crate) use names::plain as plain_name;

/// A file with the result of its validation.
#[derive(Debug)]
pub(crate) struct ModelFile {
    pub(crate) path: PathBuf,
    /// Its resource name and content.
    pub(crate) resource: ResourceRecord,
    pub(crate) trial: Trial,
    pub(crate) connectors: Vec<skep_bpmn::connectors::Usage>,
}

/// These files and the models of these folders, each once. Files with the further endings count as models too.
pub(crate) fn paths(arguments: &[PathBuf], more_endings: &[&str]) -> Result<Vec<PathBuf>, Failure> {
    Ok(folder::find(arguments, more_endings)?.into_iter().map(|found| found.path).collect())
}

/// Reads these files and the models of these folders, each once. No two have the same name.
pub(crate) fn read(arguments: &[PathBuf]) -> Result<Vec<ModelFile>, Failure> {
    let found = folder::find(arguments, &[])?;
    let names = names::unique(&found)?;
    let paths = found.into_iter().map(|found| found.path).zip(names);
    let read = paths.map(|(path, name)| Ok((variables::read_file(&path)?, path, name)));
    let files: Vec<(Vec<u8>, PathBuf, String)> = read.collect::<Result<_, Failure>>()?;
    Ok(validate(files))
}

/// Validates the files as one deployment.
pub(crate) fn validate(files: Vec<(Vec<u8>, PathBuf, String)>) -> Vec<ModelFile> {
    let (paths, resources): (Vec<_>, Vec<_>) = files
        .into_iter()
        .map(|(content, path, name)| (path, ResourceRecord { name, content: content.into() }))
        .unzip();
    let trials = try_deployment(&resources, SystemClock.now_ms());
    paths
        .into_iter()
        .zip(resources)
        .zip(trials)
        .map(|((path, resource), trial)| ModelFile {
            connectors: connectors::read(&resource.content),
            path,
            resource,
            trial,
        })
        .collect()
}

/// A finding in compiler format, `file:line: severity: message`, which editors can follow.
pub(crate) fn as_line(path: &Path, severity: &str, found: &Violation) -> String {
    let place = match found.line {
        0 => path.display().to_string(),
        line => format!("{}:{line}", path.display()),
    };
    format!("{place}: {severity}: {}", describe(found).replace('\n', "\n    "))
}

/// A finding without its file and line.
pub(crate) fn describe(found: &Violation) -> String {
    let element = match (found.element_id.as_str(), found.element_name.as_str()) {
        ("", _) => String::new(),
        (id, name) if name.is_empty() || name == id => format!("`{id}`: "),
        (id, name) => format!("`{id}` \"{name}\": "),
    };
    format!("{element}{}", found.reason)
}

/// A finding as JSON. Fields are only ever added.
pub(crate) fn as_json(path: &Path, severity: &str, found: &Violation) -> Value {
    let known = |text: &str| if text.is_empty() { Value::Null } else { json!(text) };
    json!({
        "file": path.display().to_string(),
        "line": if found.line == 0 { Value::Null } else { json!(found.line) },
        "severity": severity,
        "elementId": known(&found.element_id),
        "elementName": known(&found.element_name),
        "construct": known(&found.construct),
        "message": found.reason,
    })
}
