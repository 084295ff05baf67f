//! The file of `skep export instances`: a header, its items, and an end, each a JSON object.
//!
//! An entry begins with `{` in the first column. So a damaged hierarchy costs no other, and a pretty-printed file can be read.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use encoding_rs_io::DecodeReaderBytesBuilder;
use serde::{Deserialize, Serialize};
use skep_protocol::fnv;
use skep_rest_model::hierarchy::{Hierarchy, MovedMessage, VersionedDeployment};
use skep_terminal::failure::Failure;

use crate::cluster::{stored_tenant, to_json};
use crate::job_limits::MovedJobLimit;
use crate::limits::FILE_ENTRY_BYTES_MAX;
use crate::messages::Message;
use crate::source::{Instance, Item, Source};

const FORMAT: &str = "skep-instances";

/// It rises when a reader of the previous version would misread a file.
const VERSION: u32 = 2;

/// The name of a source that has no other.
pub const DEFAULT_SOURCE: &str = "skep";

/// The first entry. It takes unknown fields, so that a later version is reported as such.
#[derive(Serialize, Deserialize)]
pub(crate) struct Header {
    format: String,
    version: u32,
    source: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
}

impl Header {
    pub(crate) fn new(source: &str, partial: bool) -> Self {
        Self {
            format: FORMAT.to_owned(),
            version: VERSION,
            source: Some(source.to_owned()),
            partial,
        }
    }
}

/// Any later entry. It has one of `deployment`, `jobLimit`, `message`, `hierarchy`, `blocked` and `end`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct Entry {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) tenant_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) deployment: Option<VersionedDeployment>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) job_limit: Option<MovedJobLimit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<MovedMessage>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) hierarchy: Option<Hierarchy>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) derived: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) warnings: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) blocked: Option<Blocked>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) end: bool,
    /// With `end`: the number of entries since the header.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) entries: Option<u64>,
}

/// An instance that could not be exported.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Blocked {
    pub(crate) key: String,
    pub(crate) reason: String,
}

/// The text of an entry, cut after [`FILE_ENTRY_BYTES_MAX`] + 1 bytes.
struct RawEntry {
    line: u64,
    bytes: Vec<u8>,
}

impl RawEntry {
    fn parse<T: serde::de::DeserializeOwned>(&self) -> Result<T, String> {
        if self.bytes.len() > FILE_ENTRY_BYTES_MAX {
            return Err(format!("it has more than {FILE_ENTRY_BYTES_MAX} bytes"));
        }
        let text = skep_text::plain(&self.bytes).map_err(|error| error.to_string())?;
        serde_json::from_str(&text).map_err(|error| match error.is_eof() {
            true => "it is incomplete".to_owned(),
            false => format!("{error} of the entry"),
        })
    }

    /// Whether its text names a deployment before any other kind of entry.
    fn is_deployment(&self) -> bool {
        let text = String::from_utf8_lossy(&self.bytes);
        let kind = text.split('"').find(|it| matches!(*it, "deployment" | "hierarchy" | "blocked"));
        kind == Some("deployment")
    }

    /// An entry that cannot be read, under the first key in its text.
    fn blocked(&self, cause: &str) -> Item {
        let text = String::from_utf8_lossy(&self.bytes);
        let rest = text.split_once("\"key\"").map_or("", |(_, rest)| rest);
        let value = rest.trim_start().trim_start_matches(':').trim_start();
        let key = match value.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"'),
            None => value.split_once(|it: char| !it.is_ascii_digit()),
        };
        let key = key.map(|(key, _)| key).filter(|key| !key.is_empty());
        Item::Blocked {
            tenant_id: String::new(),
            key: key.map_or_else(|| format!("line {}", self.line), str::to_owned),
            reason: format!("the entry at line {} cannot be read: {cause}", self.line),
        }
    }
}

/// A file in the import format, in UTF-8 or with a byte-order mark in UTF-16.
pub struct FileSource {
    input: BufReader<Box<dyn Read>>,
    name: String,
    /// The name in its header.
    own_name: Option<String>,
    is_partial: bool,
    has_ended: bool,
    /// Since the last header.
    entries: u64,
    lines: u64,
    bytes: u64,
    length: Option<u64>,
    /// The hash of each hierarchy so far, by the hash of its tenant and key.
    seen: BTreeMap<u64, u64>,
    run_warnings: BTreeSet<String>,
}

impl FileSource {
    /// Opens a file, or stdin for `-`, and reads its header. `name` replaces the name of the source in it.
    ///
    /// # Errors
    /// When it cannot be read, or has no header of a known version.
    pub fn open(path: &Path, name: Option<String>) -> Result<Self, Failure> {
        let unreadable = |error: String| Failure::file("import", path, error);
        if path == Path::new("-") {
            return Self::of(io::stdin(), None, name).map_err(unreadable);
        }
        let file = std::fs::File::open(path).map_err(|error| unreadable(error.to_string()))?;
        let length = file.metadata().ok().map(|it| it.len()).filter(|length| *length > 0);
        Self::of(file, length, name).map_err(unreadable)
    }

    pub(crate) fn of(
        input: impl Read + 'static,
        length: Option<u64>,
        name: Option<String>,
    ) -> Result<Self, String> {
        let decoded =
            DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(input);
        let decoded: Box<dyn Read> = Box::new(decoded);
        let mut source = Self {
            input: BufReader::new(decoded),
            name: String::new(),
            own_name: None,
            is_partial: false,
            has_ended: false,
            entries: 0,
            lines: 0,
            bytes: 0,
            length,
            seen: BTreeMap::new(),
            run_warnings: BTreeSet::new(),
        };
        let first = source.next_entry().map_err(|error| error.to_string())?.ok_or("it is empty")?;
        let header = header(&first)?;
        source.name = name.or(header.source.clone()).unwrap_or_else(|| DEFAULT_SOURCE.to_owned());
        (source.own_name, source.is_partial) = (header.source, header.partial);
        Ok(source)
    }

    /// `None` for the end, and for a repetition.
    fn item(&mut self, entry: Entry, raw: &RawEntry) -> Result<Option<Item>, Failure> {
        let Entry { tenant_id, derived, warnings, .. } = entry;
        Ok(match (entry.deployment, entry.job_limit, entry.message, entry.hierarchy, entry.blocked, entry.end) {
            (Some(deployment), None, None, None, None, false) => Some(Item::Deployment { tenant_id, deployment }),
            (None, Some(limit), None, None, None, false) => Some(Item::JobLimit { tenant_id, limit }),
            (None, None, Some(message), None, None, false) => Some(Item::Message(Message { tenant_id, message, warnings })),
            (None, None, None, Some(hierarchy), None, false) => {
                let instance = Instance { tenant_id, hierarchy, derived, warnings, ..Instance::default() };
                self.unless_repeated(instance, raw.line)
            }
            (None, None, None, None, Some(Blocked { key, reason }), false) => Some(Item::Blocked { tenant_id, key, reason }),
            (None, None, None, None, None, true) => {
                self.has_ended = true;
                self.run_warnings.extend(warnings);
                let found = std::mem::take(&mut self.entries) - 1;
                if let Some(written) = entry.entries.filter(|written| *written > found) {
                    return Err(incomplete(format!(
                        "lines are missing from the file: it has {found} of its {written} entries. If they were removed \
                         on purpose, also remove `entries` from line {}",
                        raw.line
                    )));
                }
                None
            }
            _ => Some(raw.blocked("it needs exactly one of deployment, jobLimit, message, hierarchy, blocked and end")),
        })
    }

    /// `None` for an exact repetition. The cluster would report one that differs as already imported.
    fn unless_repeated(&mut self, instance: Instance, line: u64) -> Option<Item> {
        let key = instance.hierarchy.root_key().to_owned();
        let id = fnv::hash(format!("{}/{key}", stored_tenant(&instance.tenant_id)).as_bytes());
        let content = fnv::hash(to_json(&instance.hierarchy).as_bytes());
        let Some(earlier) = self.seen.get(&id).copied() else {
            self.seen.insert(id, content);
            return Some(Item::Instance(instance));
        };
        if earlier == content {
            let warning = "the file repeats instances; each counts once";
            self.run_warnings.insert(warning.to_owned());
            return None;
        }
        let reason = format!(
            "the entry at line {line} has the key of an earlier one, and other content. Only the first is used; \
             remove one, or change its key"
        );
        Some(Item::Blocked { tenant_id: instance.tenant_id, key, reason })
    }

    fn next_entry(&mut self) -> io::Result<Option<RawEntry>> {
        let mut entry = RawEntry { line: 0, bytes: Vec::new() };
        loop {
            let next = self.input.fill_buf()?.first().copied();
            let is_blank = entry.bytes.trim_ascii_start().is_empty();
            if next.is_none() || (next == Some(b'{') && !is_blank) {
                return Ok((!is_blank).then_some(entry));
            }
            self.lines += 1;
            if is_blank {
                entry = RawEntry { line: self.lines, bytes: Vec::new() };
            }
            let room = (FILE_ENTRY_BYTES_MAX + 1).saturating_sub(entry.bytes.len()) as u64;
            let mut read = self.input.by_ref().take(room).read_until(b'\n', &mut entry.bytes)?;
            if read == 0 || entry.bytes.last() != Some(&b'\n') {
                read += self.input.skip_until(b'\n')?;
            }
            self.bytes += read as u64;
        }
    }
}

fn header(entry: &RawEntry) -> Result<Header, String> {
    let expected = format!(r#"its first line must be {{"format":"{FORMAT}","version":{VERSION}}}"#);
    let header: Header = entry.parse().map_err(|cause| format!("{expected}, but {cause}"))?;
    if header.format != FORMAT {
        return Err(expected);
    }
    if !(1..=VERSION).contains(&header.version) {
        return Err(format!(
            "it has version {} of the format, and this release reads up to version {VERSION}; use the release that wrote it",
            header.version
        ));
    }
    Ok(header)
}

fn incomplete(message: String) -> Failure {
    let advice = "The entries before that were processed. Export or copy the file again, and repeat the command: \
        nothing is done twice.";
    Failure::guided(2, message, advice)
}

impl Source for FileSource {
    fn name(&self) -> &str {
        &self.name
    }

    fn read(&mut self) -> Result<Option<Item>, Failure> {
        loop {
            let raw = self.next_entry();
            let raw = raw.map_err(|error| incomplete(format!("cannot read the file: {error}")))?;
            let Some(raw) = raw else {
                let message = r#"the file is truncated: its last line is not {"end":true}"#;
                return if self.has_ended { Ok(None) } else { Err(incomplete(message.to_owned())) };
            };
            let follows_end = std::mem::take(&mut self.has_ended);
            self.entries += 1;
            let entry: Entry = match raw.parse() {
                Ok(entry) => entry,
                // Files of one source can be concatenated.
                Err(cause) => match header(&raw) {
                    Ok(next) if follows_end && next.source == self.own_name => {
                        self.entries = 0;
                        continue;
                    }
                    Ok(_) => {
                        let line = raw.line;
                        return Err(incomplete(format!(
                            "line {line} begins a file of another source, or follows a truncated one"
                        )));
                    }
                    // Its instances would run on any model that the cluster has under their versions.
                    Err(_) if raw.is_deployment() => {
                        let line = raw.line;
                        return Err(incomplete(format!(
                            "the file is truncated or damaged: the deployment at line {line} cannot be read: {cause}"
                        )));
                    }
                    Err(_) => return Ok(Some(raw.blocked(&cause))),
                },
            };
            if let Some(item) = self.item(entry, &raw)? {
                return Ok(Some(item));
            }
        }
    }

    fn progress(&self) -> Option<f64> {
        self.length.map(|length| (self.bytes as f64 / length as f64).min(1.0))
    }

    fn is_partial(&self) -> bool {
        self.is_partial
    }

    fn has_messages_and_job_limits(&self) -> bool {
        true
    }

    fn run_warnings(&self) -> Vec<String> {
        self.run_warnings.iter().cloned().collect()
    }
}
