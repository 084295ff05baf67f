//! The result of resolving settings: effective values and problems, each with its origin.

use std::fmt;
use std::path::PathBuf;

use skep_terminal::failure::Failure;

/// A source of values.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// The command line.
    Flag,
    /// An environment variable.
    Environment,
    /// A property inside `SPRING_APPLICATION_JSON`.
    SpringJson,
    /// A file and a line, from 1.
    File(PathBuf, usize),
    /// The metadata in a broker's data folder.
    DataFolder,
    /// The built-in default.
    Default,
}

/// Where a value was set.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// The source.
    pub source: Source,
    /// The name as that source spells it; empty for a syntax error.
    pub name: String,
}

impl Origin {
    pub(crate) fn new(source: Source, name: &str) -> Self {
        Self { source, name: name.to_owned() }
    }

    /// The short form: `flag`, the variable's name, `file:line`, `data folder` or `default`.
    #[must_use]
    pub fn location(&self) -> String {
        match &self.source {
            Source::Flag => "flag".to_owned(),
            Source::Environment => self.name.clone(),
            Source::SpringJson => "SPRING_APPLICATION_JSON".to_owned(),
            Source::File(path, line) => format!("{}:{line}", path.display()),
            Source::DataFolder => "data folder".to_owned(),
            Source::Default => "default".to_owned(),
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, location) = (&self.name, self.location());
        match self.source {
            Source::Flag => write!(f, "flag --{name}"),
            Source::Environment => write!(f, "environment variable {name}"),
            Source::DataFolder | Source::Default => write!(f, "{name} ({location})"),
            _ if name.is_empty() => f.write_str(&location),
            _ => write!(f, "{location}: {name}"),
        }
    }
}

/// An error or a warning.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The value that causes it, unless a value is missing or several cause it.
    pub origin: Option<Origin>,
    /// Cause and remedy, without secrets.
    pub message: String,
}

impl Problem {
    pub(crate) fn at(origin: &Origin, message: impl fmt::Display) -> Self {
        let mut message = message.to_string();
        // A rejected value that has one looks correct.
        if let Some(space) = message.chars().find_map(skep_text::spaces::explain) {
            message = format!("{message}. The value has {space}");
        }
        Self { origin: Some(origin.clone()), message }
    }

    pub(crate) fn general(message: impl fmt::Display) -> Self {
        Self { origin: None, message: message.to_string() }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.origin {
            Some(origin) => write!(f, "{origin}: {}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// The value that a server would run with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EffectiveValue {
    /// The file key of the setting.
    pub key: String,
    /// The value with secrets masked; `None` if the setting is unset.
    pub value: Option<String>,
    /// Where it was set.
    pub origin: Origin,
}

/// The effective values and all problems of a configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// Every setting of the role, except those whose value could not be read.
    pub values: Vec<EffectiveValue>,
    /// Problems that prevent a start.
    pub errors: Vec<Problem>,
    /// Settings that have no effect.
    pub warnings: Vec<Problem>,
}

impl Report {
    /// Succeeds if there is no error.
    ///
    /// # Errors
    /// All errors, one a line.
    pub fn result(&self) -> Result<(), Failure> {
        let errors: Vec<String> = self.errors.iter().map(ToString::to_string).collect();
        let message = match errors.as_slice() {
            [] => return Ok(()),
            [error] => error.clone(),
            _ => format!("{} invalid settings:\n  {}", errors.len(), errors.join("\n  ")),
        };
        let advice = "No server was started. docs/reference/settings.md describes every setting.";
        Err(Failure::guided(2, message, advice))
    }
}
