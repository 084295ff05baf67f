//! Source positions of the values of a document.

use std::collections::BTreeMap;
use std::fmt;

/// A source position. Both numbers start at 1, and columns count characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// The line.
    pub line: usize,
    /// The column.
    pub column: usize,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.line, self.column)
    }
}

/// The position of every value, by its path (a JSON pointer without escapes).
pub type Positions = BTreeMap<String, Position>;
