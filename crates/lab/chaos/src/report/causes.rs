//! One-line failure summaries: the step and its error.

use serde_json::Value;

use super::rows::{Row, rows};
use crate::journal::{Journal, RunEntry};
use crate::python;

/// Output lines in a summary; the last ones are the most informative.
const LINES_MAX: usize = 3;

/// Longest output in a summary, characters.
const LENGTH_MAX: usize = 300;

/// The Chaos Toolkit's prefix for the exception of a failed activity.
const EXCEPTION_PREFIX: &str = "chaoslib.exceptions.ActivityFailed: ";

/// One sentence per verdict or, in a journal without verdicts, per failed step.
#[must_use]
pub fn causes(journal: &Journal) -> Vec<String> {
    let rows = rows(journal);
    let failed = || rows.iter().filter(|row| !row.good);
    let with = |what: String, row: Option<&Row>| match row {
        Some(row) if !row.cause.is_empty() && !what.contains(&row.cause) => {
            format!("{what}: {}", row.cause)
        }
        _ => what,
    };
    if journal.verdicts.is_empty() {
        let sentence = |row: &Row| format!("{} '{}': {}", row.kind, row.name, row.result);
        return failed().map(|row| with(sentence(row), Some(row))).collect();
    }
    let step = |name: &str| failed().find(|row| row.name == name);
    let verdicts = journal.verdicts.iter();
    verdicts.map(|it| with(it.message.clone(), step(&it.activity))).collect()
}

/// A step's error or output, shortened.
pub(super) fn cause(entry: &RunEntry) -> String {
    if !entry.exception.is_empty() {
        let text = entry.exception.concat();
        return short(
            text.trim().lines().last().unwrap_or_default().trim_start_matches(EXCEPTION_PREFIX),
        );
    }
    let part = |key: &str| {
        let text = python::text(entry.output.get(key).filter(|value| python::truth(value))?);
        let text = text.trim().to_owned();
        (!text.is_empty()).then_some(text)
    };
    if let Some(text) = part("stderr").or_else(|| part("stdout")).or_else(|| part("body")) {
        return short(&text);
    }
    match &entry.output {
        Value::Null | Value::Object(_) => String::new(),
        value => short(&format!("it returned {}", python::text(value))),
    }
}

/// Joins the last lines and truncates them.
fn short(text: &str) -> String {
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let last = lines.get(lines.len().saturating_sub(LINES_MAX)..).unwrap_or_default().join(" ");
    match last.char_indices().nth(LENGTH_MAX) {
        Some((end, _)) => format!("{}...", last.get(..end).unwrap_or_default()),
        None => last,
    }
}
