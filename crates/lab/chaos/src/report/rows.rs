//! A journal as rows: one per execution of an activity, ordered by start time.

use jiff::Timestamp;

use super::causes::cause;
use crate::journal::{ActivityStatus, Journal, RunEntry, SteadyStates};
use crate::python;

/// One execution.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Row {
    pub(super) phase: &'static str,
    pub(super) kind: String,
    pub(super) name: String,
    /// Seconds since the run began.
    pub(super) start: f64,
    pub(super) duration: f64,
    pub(super) good: bool,
    /// The result in a few words.
    pub(super) result: String,
    /// The output, or the error.
    pub(super) detail: String,
    /// `detail` in one line.
    pub(super) cause: String,
}

/// Rows of all phases.
pub(super) fn rows(journal: &Journal) -> Vec<Row> {
    let SteadyStates { before, during, after } = &journal.steady_states;
    let states = [("before", before.as_slice()), ("during", during), ("after", after.as_slice())];
    let mut rows = Vec::new();
    for (phase, states) in states {
        rows.extend(states.iter().flat_map(|it| &it.probes).map(|it| row(journal, phase, it)));
    }
    rows.extend(journal.run.iter().map(|entry| row(journal, "method", entry)));
    rows.extend(journal.rollbacks.iter().map(|entry| row(journal, "rollbacks", entry)));
    rows.sort_by(|a, b| a.start.total_cmp(&b.start));
    rows
}

fn row(journal: &Journal, phase: &'static str, entry: &RunEntry) -> Row {
    let status = entry.output["status"].as_i64();
    let has_verdict = |entry: &RunEntry| {
        journal.verdicts.iter().any(|verdict| verdict.activity == entry.name())
            && matches!(phase, "method" | "rollbacks")
    };
    let tolerated = entry.tolerance_met != Some(false);
    let (good, mut result) = match entry.status {
        None => (false, "interrupted".to_owned()),
        Some(ActivityStatus::Failed) => (false, "failed".to_owned()),
        Some(ActivityStatus::Succeeded) if !tolerated => (false, "not in tolerance".to_owned()),
        Some(ActivityStatus::Succeeded) if has_verdict(entry) => (false, "failed".to_owned()),
        Some(ActivityStatus::Succeeded) => (true, "done".to_owned()),
    };
    if let Some(status) = status {
        result.push_str(&format!(", status {status}"));
    }
    Row {
        phase,
        kind: entry.kind().to_owned(),
        name: entry.name().to_owned(),
        start: since(&journal.start, &entry.start),
        duration: entry.duration.unwrap_or(0.0),
        good,
        result,
        detail: detail(entry),
        cause: cause(entry),
    }
}

fn detail(entry: &RunEntry) -> String {
    if !entry.exception.is_empty() {
        return entry.exception.concat().trim().to_owned();
    }
    let part = |key: &str| {
        let value = entry.output.get(key).filter(|value| python::truth(value))?;
        Some(format!("{key}: {}", python::text(value).trim()))
    };
    let parts: Vec<String> = ["stdout", "stderr", "body"].into_iter().filter_map(part).collect();
    parts.join("\n")
}

/// Seconds between two journal timestamps.
fn since(start: &str, at: &str) -> f64 {
    let (Ok(start), Ok(at)) = (start.parse::<Timestamp>(), at.parse::<Timestamp>()) else {
        return 0.0;
    };
    let microseconds = at.as_microsecond() - start.as_microsecond();
    #[expect(clippy::cast_precision_loss, reason = "centuries of microseconds fit")]
    let seconds = microseconds.max(0) as f64 / 1e6;
    seconds
}
