//! What went wrong, for whoever reads only one line: the step, and what it said.

use serde_json::Value;

use super::rows::{Row, rows};
use crate::journal::{Journal, RunEntry};
use crate::python;

/// Lines of a program's output that a cause has; the last ones say most.
const LINES_MAX: usize = 3;

/// Longest output that a cause has, characters.
const LENGTH_MAX: usize = 300;

/// How the original begins what it says of a step that gave no result.
const ORIGINAL: &str = "chaoslib.exceptions.ActivityFailed: ";

/// A sentence for each thing that was judged to be wrong, or, in a journal without verdicts, for each step that did not
/// do what it should.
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

/// What a step said, shortly.
pub(super) fn cause(entry: &RunEntry) -> String {
    if !entry.exception.is_empty() {
        let text = entry.exception.concat();
        return short(text.trim().lines().last().unwrap_or_default().trim_start_matches(ORIGINAL));
    }
    let part = |key: &str| {
        let text = python::text(entry.output.get(key).filter(|value| python::truth(value))?);
        let text = text.trim().to_owned();
        (!text.is_empty()).then_some(text)
    };
    if let Some(said) = part("stderr").or_else(|| part("stdout")).or_else(|| part("body")) {
        return short(&said);
    }
    match &entry.output {
        Value::Null | Value::Object(_) => String::new(),
        value => short(&format!("it returned {}", python::text(value))),
    }
}

/// The last lines as one, cut when they are long.
fn short(text: &str) -> String {
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let last = lines.get(lines.len().saturating_sub(LINES_MAX)..).unwrap_or_default().join(" ");
    match last.char_indices().nth(LENGTH_MAX) {
        Some((end, _)) => format!("{}...", last.get(..end).unwrap_or_default()),
        None => last,
    }
}
