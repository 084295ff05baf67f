//! Settings files: what they say, and in which line.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value};
use skep_yaml::{self as yaml, Version};

use skep_terminal::failure::Failure;
use skep_terminal::variables;

/// Where a setting stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Place {
    file: PathBuf,
    line: usize,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file.display(), self.line)
    }
}

/// Lines by the path of names to what stands there, such as `/zeebe/broker`.
type Lines = BTreeMap<String, usize>;

/// What a settings file says.
pub(super) struct SettingsFile {
    path: PathBuf,
    pub(super) values: Map<String, Value>,
    lines: Lines,
}

impl SettingsFile {
    /// # Errors
    /// When it is not there, or not written in what its name says; then with the line.
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        if !path.is_file() {
            let message = format!("the configuration file {} is not there", path.display());
            return Err(Failure::Usage(message));
        }
        Self::parse(path, &variables::read_text(path)?)
    }

    pub(super) fn parse(path: &Path, text: &str) -> Result<Self, Failure> {
        let is_properties =
            path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("properties"));
        let read = if is_properties { Ok(properties(text)) } else { yaml(text) };
        let (values, lines) = read.map_err(|(line, error)| {
            let place = Place { file: path.to_owned(), line };
            Failure::Usage(format!("configuration file {place}: {error}"))
        })?;
        Ok(Self { path: path.to_owned(), values, lines })
    }

    /// The place of a value, by the names that lead to it.
    pub(super) fn place(&self, names: &str) -> Place {
        let mut names = names;
        // Items of a list have no name: they are where the list is.
        while !self.lines.contains_key(names)
            && let Some((around, _)) = names.rsplit_once('/')
        {
            names = around;
        }
        let line = self.lines.get(names).copied().unwrap_or(1);
        Place { file: self.path.clone(), line }
    }
}

fn yaml(text: &str) -> Result<(Map<String, Value>, Lines), (usize, String)> {
    let mut parsed =
        yaml::read(text, Version::V1_2).map_err(|(position, message)| (position.line, message))?;
    // When one setting is spelled in two ways, the order in the file does not decide.
    parsed.value.sort_all_objects();
    let lines = parsed.names.into_iter().map(|(name, position)| (name, position.line)).collect();
    match parsed.value {
        Value::Object(values) => Ok((values, lines)),
        Value::Null => Ok((Map::new(), lines)),
        _ => Err((1, "expected names with values, such as `rest-port: 8080`".to_owned())),
    }
}

/// The lines of a `.properties` file.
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
