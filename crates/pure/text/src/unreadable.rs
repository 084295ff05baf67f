//! Why bytes give no text.

use std::fmt;

/// Why bytes give no text, and what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unreadable {
    /// Line in the file, from 1.
    pub line: u32,
    /// What is wrong and what to do.
    pub reason: String,
}

impl Unreadable {
    /// A reason that is about the file as a whole.
    pub(crate) fn of_file(reason: impl Into<String>) -> Unreadable {
        Unreadable { line: 1, reason: reason.into() }
    }
}

impl fmt::Display for Unreadable {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "line {}: {}", self.line, self.reason)
    }
}

impl std::error::Error for Unreadable {}
