//! Experiments as files have them: read with the place of every value, so that whoever finds something wrong
//! can say where.

pub(crate) mod check;
mod json;

use std::borrow::Cow;
use std::fmt;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use serde_json::Value;

use crate::limits::DOCUMENT_BYTES_MAX;
use crate::yaml::{self, Version};
pub use crate::yaml::{Position, Positions};

/// An experiment, read but not checked.
#[derive(Debug, Clone)]
pub struct Document {
    /// Where it comes from, as messages name it.
    pub name: String,
    /// What it says.
    pub value: Value,
    positions: Positions,
}

impl Document {
    /// The place of a value, or of the nearest one around it that is there.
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

/// Something that is wrong with an experiment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The file, as it was named.
    pub file: String,
    /// Where in it.
    pub position: Option<Position>,
    /// What is wrong; in the words of the Chaos Toolkit where it finds the same.
    pub message: String,
    /// Whether the experiment can be run nonetheless.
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

/// Why an experiment cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoadError(pub String);

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for LoadError {}

/// The activity that a reference means: a later one of the same name wins, and the hypothesis over the method.
pub(crate) fn referenced<'a>(experiment: &'a Value, name: &str) -> Option<&'a Value> {
    let probes = experiment.get("steady-state-hypothesis").and_then(|h| h.get("probes"));
    let list = |value: Option<&'a Value>| value.and_then(Value::as_array).into_iter().flatten();
    list(experiment.get("method"))
        .chain(list(probes))
        .rfind(|activity| activity.get("name").and_then(Value::as_str) == Some(name))
}

/// Every activity with the path to it: of the hypothesis, the method, the rollbacks.
pub(crate) fn activities(experiment: &Value) -> impl Iterator<Item = (String, &Value)> {
    let probes = experiment.get("steady-state-hypothesis").and_then(|h| h.get("probes"));
    [
        ("/steady-state-hypothesis/probes", probes),
        ("/method", experiment.get("method")),
        ("/rollbacks", experiment.get("rollbacks")),
    ]
    .into_iter()
    .flat_map(|(path, list)| {
        let items = list.and_then(Value::as_array).into_iter().flatten().enumerate();
        items.map(move |(index, activity)| (format!("{path}/{index}"), activity))
    })
}

/// What a text is written in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// JSON.
    Json,
    /// YAML, read as the Chaos Toolkit does: version 1.1.
    Yaml,
}

impl Language {
    /// By the end of a file's name, in capital or small letters.
    #[must_use]
    pub fn of(path: &Path) -> Option<Self> {
        match path.extension()?.to_str()?.to_ascii_lowercase().as_str() {
            "json" => Some(Self::Json),
            "yaml" | "yml" => Some(Self::Yaml),
            _ => None,
        }
    }
}

/// Reads a text.
///
/// # Errors
/// When it is not written in its language; the message has the place.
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

/// Reads a file.
///
/// # Errors
/// When it is not there, too large, or not written in what its name says.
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

/// The text of a file of bounded size.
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
