//! Experiment documents, parsed with the source position of every value for error messages.

pub(crate) mod check;
mod json;

use std::borrow::Cow;
use std::fmt;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::str::FromStr;

use serde_json::Value;

use crate::limits::DOCUMENT_BYTES_MAX;
use crate::yaml::{self, Version};
pub use crate::yaml::{Position, Positions};

/// The JSON pointers of the lists of activities.
pub const ACTIVITY_LISTS: [&str; 3] = ["/steady-state-hypothesis/probes", "/method", "/rollbacks"];

/// An experiment, parsed but not validated.
#[derive(Debug, Clone)]
pub struct Document {
    /// The file name or URL, for messages.
    pub name: String,
    /// The parsed content.
    pub value: Value,
    positions: Positions,
}

impl Document {
    /// The position of a value, or of its nearest existing ancestor.
    pub(crate) fn position(&self, path: &str) -> Option<Position> {
        let mut path = path;
        loop {
            if let Some(position) = self.positions.get(path) {
                return Some(*position);
            }
            path = path.rsplit_once('/')?.0;
        }
    }

    /// A finding about a value of this document.
    pub(crate) fn finding(&self, path: &str, message: impl Into<String>) -> Finding {
        Finding {
            file: self.name.clone(),
            position: self.position(path),
            message: message.into(),
            warning: false,
        }
    }
}

/// A validation error or warning.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The file name as given.
    pub file: String,
    /// The position in the file.
    pub position: Option<Position>,
    /// The message, worded like the Chaos Toolkit's where it has the same check.
    pub message: String,
    /// Whether the experiment can still run.
    pub warning: bool,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.position {
            Some(position) => write!(f, "{}:{position}: {}", self.file, self.message),
            None => write!(f, "{}: {}", self.file, self.message),
        }
    }
}

/// Why an experiment cannot be loaded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct LoadError(pub String);

/// Resolves a `ref`. A later activity of the same name wins, and the hypothesis wins over the method.
pub(crate) fn referenced<'a>(experiment: &'a Value, name: &str) -> Option<&'a Value> {
    let mut candidates = items(&experiment["method"]).iter().chain(probes(experiment));
    candidates.rfind(|activity| activity["name"] == name)
}

/// The items of a list; none for any other value.
pub(crate) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// The probes of the steady-state hypothesis.
pub(crate) fn probes(experiment: &Value) -> &[Value] {
    items(&experiment["steady-state-hypothesis"]["probes"])
}

/// The strategy that the experiment sets for `hypothesis` or `rollbacks`.
pub(crate) fn strategy<T: FromStr<Err = String> + Default>(
    experiment: &Value,
    part: &str,
) -> Result<T, String> {
    let strategy = experiment["runtime"][part].get("strategy");
    strategy.map_or(Ok(T::default()), |it| it.as_str().unwrap_or("").parse())
}

/// Every activity of the hypothesis, the method and the rollbacks, with its JSON pointer.
pub fn activities(experiment: &Value) -> impl Iterator<Item = (String, &Value)> {
    ACTIVITY_LISTS.into_iter().flat_map(|path| {
        let items = experiment.pointer(path).map_or(&[][..], items).iter().enumerate();
        items.map(move |(index, activity)| (format!("{path}/{index}"), activity))
    })
}

/// The format of a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// JSON.
    Json,
    /// YAML 1.1, as the Chaos Toolkit reads it.
    Yaml,
}

impl Language {
    /// The format for a file's extension, ignoring case.
    #[must_use]
    pub fn of(path: &Path) -> Option<Self> {
        match path.extension()?.to_str()?.to_ascii_lowercase().as_str() {
            "json" => Some(Self::Json),
            "yaml" | "yml" => Some(Self::Yaml),
            _ => None,
        }
    }
}

/// Parses a document.
///
/// # Errors
/// On a syntax error; the message has its position.
pub fn read(name: &str, text: &str, language: Language) -> Result<Document, LoadError> {
    let outcome = match language {
        Language::Json => json::read(text).map_err(|(at, message)| {
            let line = text.lines().nth(at.line.saturating_sub(1)).unwrap_or_default();
            let character = line.chars().nth(at.column.saturating_sub(1));
            let space = character.and_then(skep_text::spaces::explain);
            (at, space.map_or(message, |it| format!("found {it}")))
        }),
        Language::Yaml => {
            yaml::read(text, Version::V1_1).map(|parsed| (parsed.value, parsed.positions))
        }
    };
    match outcome {
        Ok((value, positions)) => Ok(Document { name: name.to_owned(), value, positions }),
        Err((position, message)) => {
            let begin = match language {
                Language::Json => "",
                Language::Yaml => "Failed parsing YAML experiment: ",
            };
            Err(LoadError(format!("{begin}{name}:{position}: {message}")))
        }
    }
}

/// Reads and parses a file.
///
/// # Errors
/// When it is missing, too large, or not in the format of its extension.
pub fn load(path: &Path) -> Result<Document, LoadError> {
    let name = path.display().to_string();
    if !path.exists() {
        return Err(LoadError(format!("Path \"{name}\" does not exist.")));
    }
    let language = Language::of(path).ok_or_else(|| {
        LoadError("only files with json, yaml or yml extensions are supported".to_owned())
    })?;
    read(&name, &text_of(path)?, language)
}

/// Reads a file, up to the size limit.
pub(crate) fn text_of(path: &Path) -> Result<String, LoadError> {
    let failed =
        |error: &dyn fmt::Display| LoadError(format!("cannot read {}: {error}", path.display()));
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(|error| failed(&error))?;
    let length = file.take(DOCUMENT_BYTES_MAX + 1).read_to_end(&mut bytes);
    if length.map_err(|error| failed(&error))? as u64 > DOCUMENT_BYTES_MAX {
        return Err(LoadError(format!(
            "{} has more than {DOCUMENT_BYTES_MAX} bytes",
            path.display()
        )));
    }
    skep_text::plain(&bytes).map(Cow::into_owned).map_err(|error| failed(&error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_file_is_named_as_the_original_does() {
        let error = load("no-such.json".as_ref()).expect_err("missing");
        assert_eq!(error.to_string(), "Path \"no-such.json\" does not exist.");
    }

    #[test]
    fn the_name_decides_the_language() {
        let file = tempfile::Builder::new().suffix(".txt").tempfile().expect("a file");
        let error = load(file.path()).expect_err("not a language");
        assert!(error.to_string().starts_with("only files with json"), "{error}");
    }

    #[test]
    fn experiments_are_read_as_people_save_them() {
        let folder = tempfile::tempdir().expect("a folder");
        let utf_16 =
            |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };
        for (name, bytes) in [
            ("a.JSON", b"\xef\xbb\xbf{\r\n\"title\": \"Gr\xc3\xb6\xc3\x9fe\"}\r\n".to_vec()),
            ("b.json", utf_16("\u{feff}{\"title\": \"Größe\"}")),
            ("c.Yaml", b"\xef\xbb\xbftitle: Gr\xc3\xb6\xc3\x9fe\r\n".to_vec()),
            ("d.YML", utf_16("\u{feff}title: Größe\r\n")),
        ] {
            let path = folder.path().join(name);
            std::fs::write(&path, bytes).expect("written");
            let document = load(&path).expect(name);
            assert_eq!(document.value["title"], "Größe", "{name}");
        }
        let path = folder.path().join("e.json");
        std::fs::write(&path, b"{\"title\": \"Gr\xf6\xdfe\"}").expect("written");
        let error = load(&path).expect_err("a code page").to_string();
        assert!(
            error.contains("e.json: line 1: ") && error.contains("save it as UTF-8"),
            "{error}"
        );
    }

    #[test]
    fn a_no_break_space_is_named() {
        for language in [Language::Json, Language::Yaml] {
            let error =
                read("x", "{\n\"ä\":\u{a0}\"b\"}", language).expect_err("a space").to_string();
            assert!(error.contains("x:2:5: ") && error.contains("a no-break space"), "{error}");
        }
    }

    #[test]
    fn a_missing_value_is_where_its_parent_is() {
        let document = read("x.json", "{\n  \"a\": {}\n}", Language::Json).expect("JSON");
        let at = document.position("/a/b/c").map(|position| position.to_string());
        assert_eq!(at.as_deref(), Some("2:8"));
        assert_eq!(document.position("").map(|position| position.line), Some(1));
    }
}
