//! Warnings of FEEL expressions that were evaluated without an incident.

use std::ops::Range;

use crate::limits::WARNING_EXPRESSION_BYTES_MAX;
use crate::{EvaluationWarningRecord, Key};

crate::records! {
    /// Intents of EXPRESSION_WARNING.
    pub enum ExpressionWarningIntent: u8 { Reported = 20 }

    /// Value of EXPRESSION_WARNING: warnings of the element instance with the record's key. It changes no state.
    pub struct ExpressionWarningRecord {
        /// Process id.
        pub bpmn_process_id: String = 1,
        /// Process instance.
        pub process_instance_key: Key = 2,
        /// The warnings. Their messages quote values, which an exporter's mask could not find.
        pub warnings: Vec<EvaluationWarningRecord> = 3 [internal],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 4 [tenant],
    }
}

impl EvaluationWarningRecord {
    /// Its expression, within the limit of [`expression_excerpt`].
    #[must_use]
    pub fn excerpt(&self) -> String {
        expression_excerpt(&self.expression, self.span_start as usize..self.span_end as usize).0
    }

    /// Whether both have the same message about the same expression.
    #[must_use]
    pub fn repeats(&self, other: &Self) -> bool {
        self.message == other.message && self.expression == other.expression
    }
}

/// The part of a long expression around the bytes that a warning is about. Returns it with their new range.
#[must_use]
pub fn expression_excerpt(expression: &str, span: Range<usize>) -> (String, Range<usize>) {
    const CUT: &str = "…";
    if expression.len() <= WARNING_EXPRESSION_BYTES_MAX {
        return (expression.to_owned(), span);
    }
    // With both marks it stays within the limit, so an excerpt is never cut again.
    let bytes = WARNING_EXPRESSION_BYTES_MAX - 2 * CUT.len();
    let start = span.start.saturating_sub(bytes / 4).min(expression.len() - bytes);
    let start = expression.ceil_char_boundary(start);
    let end = expression.floor_char_boundary(start + bytes);
    let before = if start > 0 { CUT } else { "" };
    let after = if end < expression.len() { CUT } else { "" };
    let moved = |at: usize| at.clamp(start, end) - start + before.len();
    let part = expression.get(start..end).unwrap_or_default();
    (format!("{before}{part}{after}"), moved(span.start)..moved(span.end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_has_the_span_within_the_limit() {
        for (before, after) in [(0, 0), (0, 500), (500, 0), (501, 499), (30, 100)] {
            let text = format!("{}typo{}", "ä".repeat(before), "€".repeat(after));
            let (excerpt, span) = expression_excerpt(&text, 2 * before..2 * before + 4);
            assert_eq!(&excerpt[span.clone()], "typo");
            assert!(excerpt.len() <= WARNING_EXPRESSION_BYTES_MAX, "{excerpt}");
            assert_eq!(expression_excerpt(&excerpt, span.clone()), (excerpt, span));
        }
    }
}
