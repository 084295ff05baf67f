//! The record of results: a tracked file with one line of JSON for each piece.

use std::cell::RefCell;
use std::io::Write;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::table;
use crate::package::files;
use crate::shell::Outcome;

pub(crate) const PATH: &str = "docs/nightly.jsonl";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Verdict {
    Passed,
    Failed,
    CannotRun,
}

/// The last result of a piece.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    pub(super) step: String,
    pub(super) piece: String,
    pub(super) result: Verdict,
    pub(super) commit: String,
    /// In UTC.
    pub(super) date: String,
    /// With the builds that it needed.
    pub(super) seconds: u64,
    pub(super) cores: usize,
    /// The number of pieces that its step had.
    pub(super) of: usize,
    /// The seed of its step, if that has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) seed: Option<u64>,
    /// Why it failed or cannot run; if it passed, the checks that it skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) notes: Vec<String>,
    /// The pairs and knobs that this piece of a sweep did not reach.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) unreached: Vec<String>,
}

pub(super) fn parse(text: &str) -> Result<Vec<Entry>, String> {
    let entry = |line: &str| {
        let entry: Entry = serde_json::from_str(line).map_err(|error| error.to_string())?;
        // It becomes an argument of git, where a branch name would always be current.
        let is_hash =
            entry.commit.len() >= 7 && entry.commit.chars().all(|it| it.is_ascii_hexdigit());
        if is_hash { Ok(entry) } else { Err(format!("`{}` is no commit hash", entry.commit)) }
    };
    let remedy =
        "After a merge, keep one side's lines of each step, and run `cargo xtask docs --fix`.";
    let lines = text.trim_start_matches('\u{feff}').lines().zip(1..);
    let entries = lines
        .filter(|(line, _)| !line.is_empty())
        .map(|(line, at)| entry(line).map_err(|error| format!("{PATH}:{at}: {error}\n{remedy}")));
    entries.collect()
}

/// Where the results are kept.
pub(super) enum Store {
    /// In the repository at this path. Every access reads the file, which a merge may have changed.
    Tracked(PathBuf),
    Memory(RefCell<Vec<Entry>>),
}

impl Store {
    pub(super) fn in_memory() -> Self {
        Self::Memory(RefCell::default())
    }

    /// Whether the results are kept, and so must belong to a commit.
    pub(super) fn is_tracked(&self) -> bool {
        matches!(self, Self::Tracked(_))
    }

    fn all(&self) -> Result<Vec<Entry>, String> {
        match self {
            Self::Tracked(root) => parse(&files::read(&root.join(PATH))?),
            Self::Memory(entries) => Ok(entries.borrow().clone()),
        }
    }

    pub(super) fn entries(&self, step: &str) -> Result<Vec<Entry>, String> {
        Ok(self.all()?.into_iter().filter(|entry| entry.step == step).collect())
    }

    /// Replaces the entries of a step.
    pub(super) fn replace(&self, step: &str, entries: Vec<Entry>) -> Outcome {
        let mut all = self.all()?;
        all.retain(|entry| entry.step != step);
        all.extend(entries);
        all.sort_by(|one, other| one.step.cmp(&other.step));
        match self {
            Self::Memory(entries) => *entries.borrow_mut() = all,
            Self::Tracked(root) => {
                let lines = all.iter().map(|it| serde_json::to_string(it).map(|line| line + "\n"));
                let text: Result<String, _> = lines.collect();
                write_atomically(&root.join(PATH), &text.map_err(|error| error.to_string())?)?;
            }
        }
        self.publish()
    }

    /// Brings the table in the manual up to date.
    pub(super) fn publish(&self) -> Outcome {
        let Self::Tracked(root) = self else { return Ok(()) };
        let path = root.join(table::PAGE);
        let page = files::read(&path)?;
        let new = table::render(&page, &files::read(&root.join(PATH))?)?;
        if new == page { Ok(()) } else { write_atomically(&path, &new) }
    }
}

/// The file that becomes `path` by a rename.
pub(super) fn temporary(path: &Path) -> PathBuf {
    path.with_added_extension("tmp")
}

fn write_atomically(path: &Path, text: &str) -> Outcome {
    let temporary = temporary(path);
    let write = || {
        let mut file = std::fs::File::create(&temporary)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        std::fs::rename(&temporary, path)
    };
    write().map_err(|error| format!("cannot write {}: {error}", path.display()))
}
