//! Configuration files, YAML or `.properties`, with the line of every key.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value};
use skep_terminal::variables;
use skep_yaml::{self as yaml, Position, Version};

use crate::report::{Origin, Problem, Source};

/// Line numbers by JSON pointer, such as `/zeebe/broker`.
type Lines = BTreeMap<String, usize>;

/// A parsed configuration file.
pub(crate) struct SettingsFile {
    path: PathBuf,
    pub(crate) values: Map<String, Value>,
    lines: Lines,
    /// One for each repeated key.
    pub(crate) warnings: Vec<Problem>,
}

impl SettingsFile {
    pub(crate) fn read(path: &Path) -> Result<Self, Problem> {
        if !path.is_file() {
            let error = if path.is_dir() {
                format!("{} is a folder, not a configuration file", path.display())
            } else {
                format!("the configuration file {} does not exist", path.display())
            };
            return Err(Problem::general(error));
        }
        Self::parse(path, &variables::read_text(path).map_err(|it| Problem::general(it.text()))?)
    }

    pub(crate) fn parse(path: &Path, text: &str) -> Result<Self, Problem> {
        let is_properties =
            path.extension().is_some_and(|it| it.eq_ignore_ascii_case("properties"));
        let mut duplicates = Vec::new();
        let parsed = if is_properties { Ok(properties(text)) } else { yaml(text, &mut duplicates) };
        let (values, lines) = parsed.map_err(|(line, error)| {
            Problem::at(&Origin::new(Source::File(path.to_owned(), line), ""), error)
        })?;
        let warning = |(key, at): (String, Position)| {
            let origin = Origin::new(Source::File(path.to_owned(), at.line), &key);
            Problem::at(
                &origin,
                "duplicate key: its earlier value is ignored; merge the two".to_owned(),
            )
        };
        let warnings = duplicates.into_iter().map(warning).collect();
        Ok(Self { path: path.to_owned(), values, lines, warnings })
    }

    /// The file and line of the value at a JSON pointer.
    pub(crate) fn source(&self, mut pointer: &str) -> Source {
        // A list item has no key, so it gets the line of its list.
        while !self.lines.contains_key(pointer)
            && let Some((parent, _)) = pointer.rsplit_once('/')
        {
            pointer = parent;
        }
        Source::File(self.path.clone(), self.lines.get(pointer).copied().unwrap_or(1))
    }
}

/// A file's value in the syntax of flags and environment variables; `None` for null.
pub(crate) fn text(value: &Value) -> Option<String> {
    Some(match value {
        Value::Null => return None,
        Value::String(text) => text.clone(),
        // YAML 1.1 tools rewrite `log-level: off` to `false`.
        Value::Bool(is_on) => (if *is_on { "on" } else { "off" }).to_owned(),
        Value::Array(items) => items.iter().filter_map(text).collect::<Vec<_>>().join(","),
        Value::Object(fields) => {
            let pairs =
                fields.iter().filter_map(|(name, value)| Some(format!("{name}={}", text(value)?)));
            pairs.collect::<Vec<_>>().join(",")
        }
        Value::Number(number) => number.to_string(),
    })
}

fn yaml(
    text: &str,
    duplicates: &mut Vec<(String, Position)>,
) -> Result<(Map<String, Value>, Lines), (usize, String)> {
    let mut parsed =
        yaml::read(text, Version::V1_2).map_err(|(position, message)| (position.line, message))?;
    duplicates.append(&mut parsed.duplicates);
    // If a setting has two spellings in one file, their order must not decide which wins.
    parsed.value.sort_all_objects();
    let lines = parsed.names.into_iter().map(|(name, position)| (name, position.line)).collect();
    match parsed.value {
        Value::Object(values) => Ok((values, lines)),
        Value::Null => Ok((Map::new(), lines)),
        _ => Err((1, "expected a mapping, such as `rest-port: 8080`".to_owned())),
    }
}

/// Parses a `.properties` file.
fn properties(text: &str) -> (Map<String, Value>, Lines) {
    let mut values = Map::new();
    let mut lines = Lines::new();
    for (index, line) in text.lines().map(str::trim).enumerate() {
        if line.starts_with(['#', '!']) {
            continue;
        }
        if let Some((name, value)) = line.split_once(['=', ':']) {
            let name = name.trim();
            values.insert(name.to_owned(), Value::String(value.trim().to_owned()));
            lines.insert(format!("/{name}"), index + 1);
        }
    }
    (values, lines)
}

#[cfg(test)]
mod tests;
