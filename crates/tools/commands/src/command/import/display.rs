//! The output of an import or export: progress and failed items on stderr, every outcome in a report, and a summary.

use std::fs::File;
use std::io::{BufWriter, IsTerminal, Write};
use std::path::Path;
use std::time::Instant;

use indicatif::ProgressBar;
use serde_json::json;
use skep_import::{Counts, Grades, Kind, Observer, Outcome, Status, Summary};
use skep_protocol::DEFAULT_TENANT;

use crate::failure::Failure;
use crate::limits::{IMPORT_PROGRESS_INTERVAL, IMPORT_TALLIES_SHOWN};
use crate::output::{Format, note, printable};

pub(super) struct Display {
    format: Format,
    /// Only on a terminal. Elsewhere, progress is a periodic line.
    spinner: Option<ProgressBar>,
    shown_at: Instant,
    report: Option<BufWriter<File>>,
}

fn unwritable(error: std::io::Error) -> Failure {
    Failure::Local(format!("cannot write the report: {error}"))
}

impl Display {
    pub(super) fn new(format: Format, report: Option<&Path>) -> Result<Self, Failure> {
        let create =
            |path: &Path| File::create(path).map_err(|it| Failure::file("write", path, it));
        Ok(Self {
            format,
            report: report.map(create).transpose()?.map(BufWriter::new),
            spinner: std::io::stderr().is_terminal().then(ProgressBar::new_spinner),
            shown_at: Instant::now(),
        })
    }

    pub(super) fn show(&mut self, progress: String) {
        if let Some(spinner) = &self.spinner {
            spinner.set_message(progress);
        } else if self.format == Format::Table
            && self.shown_at.elapsed() >= IMPORT_PROGRESS_INTERVAL
        {
            self.shown_at = Instant::now();
            note!("{progress}");
        }
    }

    pub(super) fn finish(self) -> Result<(), Failure> {
        if let Some(spinner) = self.spinner {
            spinner.finish_and_clear();
        }
        self.report.map_or(Ok(()), |mut report| report.flush().map_err(unwritable))
    }
}

impl Observer for Display {
    fn outcome(&mut self, outcome: &Outcome) -> Result<(), Failure> {
        if let Some(report) = &mut self.report {
            writeln!(report, "{}", json!(outcome)).map_err(unwritable)?;
        }
        if !matches!(outcome.status, Status::Rejected | Status::Different) {
            return Ok(());
        }
        let text = match self.format {
            Format::Json => json!(outcome).to_string(),
            Format::Table => printable(&failure_text(outcome)),
        };
        match &self.spinner {
            Some(spinner) => spinner.suspend(|| note!("{text}")),
            None => note!("{text}"),
        }
        Ok(())
    }

    fn progress(&mut self, summary: &Summary, done: Option<f64>) {
        let percent = done.map(|done| format!("{:.0}%, ", done * 100.0)).unwrap_or_default();
        self.show(format!("{percent}{}", counts_text("instances", &summary.instances)));
    }
}

fn failure_text(outcome: &Outcome) -> String {
    let kind = match outcome.kind {
        Kind::Deployment => "deployment",
        Kind::Instance => "instance",
        Kind::Message => "message",
        Kind::JobLimit => "job limit",
    };
    let tenant = match outcome.tenant_id.as_str() {
        DEFAULT_TENANT => String::new(),
        id => format!(" of the tenant '{id}'"),
    };
    let status = if outcome.status == Status::Rejected { "is rejected" } else { "differs" };
    format!("{kind} {}{tenant} {status}:\n  {}", outcome.source_key, outcome.reasons.join("\n  "))
}

pub(super) fn warn(warnings: impl IntoIterator<Item = impl AsRef<str>>) {
    warnings.into_iter().for_each(|it| note!("warning: {}", printable(it.as_ref())));
}

/// As in "instances: 2 imported, 1 rejected".
pub(super) fn counts_text(what: &str, counts: &Counts) -> String {
    let parts = [
        (counts.exported, "exported"),
        (counts.imported, "imported"),
        (counts.valid, "can be imported"),
        (counts.duplicate, "already imported"),
        (counts.equal, "equal"),
        (counts.different, "different"),
        (counts.rejected, "rejected"),
    ];
    let parts: Vec<String> = parts
        .iter()
        .filter(|it| it.0 > 0)
        .map(|(count, status)| format!("{count} {status}"))
        .collect();
    format!("{what}: {}", if parts.is_empty() { "none".to_owned() } else { parts.join(", ") })
}

pub(super) fn summary_text(summary: &Summary) -> String {
    let mut lines = vec![
        counts_text("deployments", &summary.deployments),
        counts_text("instances", &summary.instances),
    ];
    for (what, counts) in
        [("buffered messages", &summary.messages), ("job limits", &summary.job_limits)]
    {
        lines.extend((counts.total() > 0).then(|| counts_text(what, counts)));
    }
    let Grades { exact, derived, at_risk, blocked } = summary.grades;
    if exact + derived + at_risk > 0 {
        lines.push(format!(
            "grades: {exact} exact, {derived} derived, {at_risk} at risk, {blocked} blocked"
        ));
    }
    for (heading, tally) in [
        ("derived:", &summary.derived),
        ("warnings:", &summary.warnings),
        ("risks:", &summary.risks),
    ] {
        let mut tally: Vec<_> = tally.iter().collect();
        tally.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
        lines.extend((!tally.is_empty()).then(|| heading.to_owned()));
        let shown = tally.iter().take(IMPORT_TALLIES_SHOWN);
        lines.extend(shown.map(|(text, count)| format!("{count:>8}  {text}")));
        if let more @ 1.. = tally.len().saturating_sub(IMPORT_TALLIES_SHOWN) {
            lines.push(format!("{:>8}  and {more} more, which --output json lists", ""));
        }
    }
    lines.extend(summary.run_warnings.iter().map(|text| format!("warning: {text}")));
    lines.join("\n")
}
