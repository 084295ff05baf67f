//! A translated subexpression, with what its operators need to know about it.

use crate::Value;

/// How tightly the outermost operator of a FEEL text binds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precedence {
    If,
    Or,
    And,
    Comparison,
    Sum,
    Product,
    Negation,
    Primary,
}

/// The type of a value that is not null.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Unknown,
    Boolean,
    Number,
    String,
    /// The current time, or an offset from it.
    Time,
    /// Camunda 7's `execution` or `task`. Only some of their members have a translation.
    Scope,
}

#[derive(Clone)]
pub(super) struct Term {
    pub(super) text: String,
    pub(super) precedence: Precedence,
    pub(super) kind: Kind,
    /// If it can be null: an operand of `=` that is null exactly when it is.
    pub(super) null_if: Option<String>,
    /// The content of a string literal.
    pub(super) literal: Option<String>,
}

impl Term {
    /// A term that is never null.
    pub(super) fn new(text: String, precedence: Precedence, kind: Kind) -> Self {
        Self { text, precedence, kind, null_if: None, literal: None }
    }

    /// A term that can have any value.
    pub(super) fn unknown(text: String, precedence: Precedence) -> Self {
        let term = Self::new(text, precedence, Kind::Unknown);
        Self { null_if: Some(term.at(Precedence::Sum)), ..term }
    }

    pub(super) fn string(content: &str) -> Self {
        let term = Self::new(Value::from(content).to_json(), Precedence::Primary, Kind::String);
        Self { literal: Some(content.to_owned()), ..term }
    }

    /// Its text as an operand that must bind at least this tightly.
    pub(super) fn at(&self, precedence: Precedence) -> String {
        if self.precedence < precedence { format!("({})", self.text) } else { self.text.clone() }
    }

    /// Its value, if it is an integer literal without a sign.
    pub(super) fn integer(&self) -> Option<u32> {
        self.text.parse().ok()
    }
}
