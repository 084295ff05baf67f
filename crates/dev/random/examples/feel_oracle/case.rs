//! A test case, its one-line text, and the outcomes of both engines.

use std::fmt;

use crate::Result;
use crate::table::Table;

/// The outcome of a case that an engine rejects.
pub(crate) const REJECTED: &str = "does not parse";

/// The outcome of an evaluation that returns an error. Null is a value, not an error.
pub(crate) const FAILED: &str = "fails";

/// Input for both engines.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Case {
    Expression(String),
    /// Written as `input EXPRESSION ; tests TESTS`.
    Tests {
        input: String,
        tests: String,
    },
    Table(Table),
}

impl Case {
    pub(crate) fn parse(text: &str) -> Result<Case> {
        if text.starts_with("table ") && text.contains(" ; output ") {
            return Ok(Case::Table(Table::parse(text)?));
        }
        Ok(match text.strip_prefix("input ").and_then(|rest| rest.split_once(" ; tests ")) {
            Some((input, tests)) => Case::Tests { input: input.into(), tests: tests.into() },
            None => Case::Expression(text.into()),
        })
    }
}

impl fmt::Display for Case {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Case::Expression(text) => formatter.write_str(text),
            Case::Tests { input, tests } => write!(formatter, "input {input} ; tests {tests}"),
            Case::Table(table) => table.fmt(formatter),
        }
    }
}

/// The outcomes of a case: a canonical literal, [`REJECTED`], [`FAILED`], or `throws` and the class
/// of a Java exception.
#[derive(Clone, Debug)]
pub(crate) struct Comparison {
    pub(crate) case: String,
    /// The case with the values of its operands in their place. Known differences match this text.
    pub(crate) normalized: String,
    pub(crate) reference: String,
    pub(crate) skep: String,
}

impl Comparison {
    pub(crate) fn agrees(&self) -> bool {
        self.reference == self.skep || self.skep == FAILED && self.reference.starts_with("throws ")
    }
}

impl fmt::Display for Comparison {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "  case:       {}", self.case)?;
        if self.normalized != self.case {
            writeln!(formatter, "  normalized: {}", self.normalized)?;
        }
        write!(formatter, "  feel-scala: {}\n  Skep:       {}", self.reference, self.skep)
    }
}
