//! The mark: a file outside of the folder that says which journal belongs there, and how far it had come. A folder cannot say
//! itself that it was removed, exchanged with that of another node, or put back from an older copy.
//!
//! Mark and journal have the same name, a text that no other journal has. The journal keeps it in `journal.name`.

use std::path::{Path, PathBuf};

use skep_env::{Disk, read_file, replace_file};

use super::error::{JournalError, at};

const NAME_FILE: &str = "journal.name";

/// How a journal is marked.
#[derive(Debug, Clone)]
pub struct MarkOptions {
    /// The file.
    pub path: PathBuf,
    /// Name of the journal if it is made or was never marked: one that no other has.
    pub name: String,
    /// There was a journal before, so a folder without one is not new.
    pub is_expected: bool,
}

/// What a mark says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Mark {
    path: PathBuf,
    name: String,
    /// The highest segment.
    segment: u64,
}

impl Mark {
    /// `name`, `segment N` and the checksum of both, a line each.
    fn text(&self) -> String {
        let text = format!("{}\nsegment {}\n", self.name, self.segment);
        format!("{text}{:08x}\n", crc32c::crc32c(text.as_bytes()))
    }

    fn parse(path: &Path, text: &str) -> Option<Self> {
        let mut lines = text.lines();
        let (name, segment) = (lines.next()?.to_owned(), lines.next()?.strip_prefix("segment ")?);
        let mark = Self { path: path.to_owned(), name, segment: segment.parse().ok()? };
        (mark.text() == text).then_some(mark)
    }

    /// The segment with this number is the one being written, and its name is on the disk.
    pub(super) fn reached(&mut self, disk: &dyn Disk, segment: u64) {
        if segment == self.segment {
            return;
        }
        let before = std::mem::replace(&mut self.segment, segment);
        if let Err(error) = self.write(disk) {
            // It says less than it could, until the next segment.
            self.segment = before;
            tracing::warn!(%error, path = %self.path.display(), "cannot update the journal's marker file");
        }
    }

    fn write(&self, disk: &dyn Disk) -> std::io::Result<()> {
        let (folder, name) = (self.path.parent(), self.path.file_name());
        let name = name.unwrap_or_default().to_string_lossy();
        replace_file(disk, folder.unwrap_or(Path::new(".")), &name, self.text().as_bytes())
    }
}

/// A journal that is the right one, as far as its mark knows.
#[derive(Debug)]
pub(super) struct Checked {
    mark: Mark,
    is_named: bool,
    is_marked: bool,
}

fn read_text(disk: &dyn Disk, path: &Path) -> Result<Option<String>, JournalError> {
    let bytes = read_file(disk, path).map_err(|error| at(path, "read", error))?;
    Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
}

/// Holds the segments that are there against the mark, before anything is changed.
pub(super) fn check(
    disk: &dyn Disk,
    folder: &Path,
    segments: &[u64],
    options: &MarkOptions,
) -> Result<Checked, JournalError> {
    let wrong = |reason: String| JournalError::NotTheOne { folder: folder.to_owned(), reason };
    let name = read_text(disk, &folder.join(NAME_FILE))?.map(|name| name.trim_end().to_owned());
    let marked = match read_text(disk, &options.path)? {
        Some(text) => match Mark::parse(&options.path, &text) {
            Some(mark) => Some(mark),
            None => {
                let reason = format!(
                    "the marker file {} is corrupt and does not identify the journal. If the data \
                     folder is otherwise intact, remove that file and start again",
                    options.path.display()
                );
                return Err(wrong(reason));
            }
        },
        None => None,
    };
    let last = segments.last().copied();
    let Some(last) = last else {
        if marked.is_some() || options.is_expected {
            return Err(wrong("it is missing or empty".to_owned()));
        }
        let mark = Mark { path: options.path.clone(), name: options.name.clone(), segment: 1 };
        return Ok(Checked { mark, is_named: false, is_marked: false });
    };
    match marked {
        Some(mark) if name.as_ref() != Some(&mark.name) => {
            let found = name.unwrap_or_else(|| "an unnamed journal".to_owned());
            Err(wrong(format!("it is '{found}', expected '{}'", mark.name)))
        }
        Some(mark) if last < mark.segment => Err(wrong(format!(
            "it ends with segment {last}, but had reached segment {}: the newest segments were \
             removed, or it is an older copy",
            mark.segment
        ))),
        Some(mark) => {
            let is_marked = mark.segment == last;
            Ok(Checked { mark: Mark { segment: last, ..mark }, is_named: true, is_marked })
        }
        None => {
            let is_named = name.is_some();
            let name = name.unwrap_or_else(|| options.name.clone());
            let mark = Mark { path: options.path.clone(), name, segment: last };
            Ok(Checked { mark, is_named, is_marked: false })
        }
    }
}

impl Checked {
    /// Names and marks the journal, now that it is there. First the name: a mark without one would be believed.
    pub(super) fn finish(self, disk: &dyn Disk, folder: &Path) -> Result<Mark, JournalError> {
        if !self.is_named {
            replace_file(disk, folder, NAME_FILE, format!("{}\n", self.mark.name).as_bytes())
                .map_err(|error| at(folder, "name", error))?;
        }
        if !self.is_marked {
            self.mark.write(disk).map_err(|error| at(&self.mark.path, "write", error))?;
        }
        Ok(self.mark)
    }
}
