//! The suite's results: a progress line per experiment, a final table, and report files.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};
use skep_chaos::report::escaped;
use skep_terminal::failure::Failure;
use skep_terminal::table::rows_as_table;

use super::journal::Journal;
use crate::chart::{self, Bar};
use crate::files;
use crate::witness::WitnessReport;

/// The chart's file name.
const CHART: &str = "unavailability.svg";

/// Lines of a log that are shown with a failure.
const LOG_LINES: usize = 8;

/// The result of one experiment.
#[derive(Debug)]
pub(super) struct Verdict {
    path: String,
    /// Exit code of the run; none when a signal ended it.
    code: Option<i32>,
    took: Duration,
    journal: Journal,
    /// The witness's report, if there was a witness.
    witness: Option<WitnessReport>,
    /// Why it failed: the failed steps with their reasons, and the witness's violations.
    causes: Vec<String>,
    /// The tail of the log, if it failed.
    log: String,
}

impl Verdict {
    pub(super) fn of(
        path: &str,
        code: Option<i32>,
        took: Duration,
        journal: Journal,
        log: &Path,
        witness: Option<WitnessReport>,
    ) -> Self {
        let (mut causes, mut end) = (Vec::new(), Vec::new());
        if code != Some(0) {
            causes.clone_from(&journal.causes);
            let log = std::fs::read_to_string(log).unwrap_or_default();
            let from = log.lines().count().saturating_sub(LOG_LINES);
            end.extend(log.lines().skip(from).map(ToOwned::to_owned));
            // An experiment that did not run has no steps; the reason is in the log.
            causes.extend(end.last().filter(|_| causes.is_empty()).cloned());
        }
        causes.extend(witness.iter().flat_map(WitnessReport::messages));
        Self { path: path.to_owned(), code, took, journal, witness, causes, log: end.join("\n") }
    }

    /// The causes and the tail of the log.
    fn why(&self) -> String {
        [self.causes.join("\n"), self.log.clone()].join("\n\n").trim().to_owned()
    }

    fn passed(&self) -> bool {
        self.code == Some(0) && !self.has_violations()
    }

    /// Whether anything was lost or duplicated.
    fn has_violations(&self) -> bool {
        self.witness.as_ref().is_some_and(|witness| !witness.findings().is_empty())
    }

    /// The longest time without an acknowledgement from a partition, formatted.
    fn longest_wait(&self) -> String {
        match &self.witness {
            Some(witness) => format!("{} ms", witness.longest().as_millis()),
            None => "-".to_owned(),
        }
    }

    fn acknowledged(&self) -> u64 {
        self.witness.as_ref().map_or(0, WitnessReport::acknowledged)
    }

    /// The verdict in a few words.
    fn word(&self) -> &'static str {
        match self.code {
            Some(0) if self.has_violations() => "promises broken",
            Some(0) => "passed",
            Some(10) => "not ready before",
            Some(11) => "deviated",
            Some(12) => "a step failed",
            Some(13) | None => "interrupted",
            Some(_) => "could not be run",
        }
    }

    /// The verdict with its first cause.
    fn headline(&self) -> String {
        let first = self.causes.first().map(|cause| format!(": {cause}")).unwrap_or_default();
        format!("{}{first}", self.word())
    }

    /// The progress line.
    pub(super) fn line(&self) -> String {
        let mut line = format!(
            "{} after {} s, {} activities, status {}{}",
            self.word(),
            self.took.as_secs(),
            self.journal.activities,
            self.journal.status,
            if self.journal.deviated { ", deviated" } else { "" }
        );
        if self.witness.is_some() {
            line.push_str(&format!(
                ", {} acknowledged, longest wait {}",
                self.acknowledged(),
                self.longest_wait()
            ));
        }
        for cause in &self.causes {
            line.push_str(&format!("\n    {cause}"));
        }
        line
    }

    fn json(&self) -> Value {
        json!({
            "path": self.path,
            "title": self.journal.title,
            "verdict": self.word(),
            "exitCode": self.code,
            "status": self.journal.status,
            "deviated": self.journal.deviated,
            "activities": self.journal.activities,
            "faults": self.journal.faults,
            "witness": self.witness.as_ref().map(WitnessReport::json),
            "tookMs": u64::try_from(self.took.as_millis()).unwrap_or(u64::MAX),
            "causes": self.causes,
            "log": self.why(),
        })
    }
}

/// An experiment that cannot run on the target.
#[derive(Debug, serde::Serialize)]
pub(super) struct Skipped {
    pub(super) path: String,
    pub(super) reason: String,
}

/// The results of all experiments.
#[derive(Default)]
pub struct Report {
    plan: &'static str,
    /// The report folder.
    folder: PathBuf,
    pub(super) verdicts: Vec<Verdict>,
    pub(super) skipped: Vec<Skipped>,
    pub(super) interrupted: bool,
}

impl Report {
    pub(super) fn new(plan: &'static str, folder: &Path) -> Self {
        Self { plan, folder: folder.to_owned(), ..Self::default() }
    }

    fn passed(&self) -> usize {
        self.verdicts.iter().filter(|verdict| verdict.passed()).count()
    }

    /// The JSON form.
    pub fn json(&self) -> Value {
        let all: Vec<Value> = self.verdicts.iter().map(Verdict::json).collect();
        json!({
            "plan": self.plan,
            "experiments": all,
            "passed": self.passed(),
            "failed": self.verdicts.len() - self.passed(),
            "skipped": self.skipped,
            "interrupted": self.interrupted,
        })
    }

    /// The human-readable summary.
    pub fn summary(&self) -> String {
        let rows: Vec<Value> = self
            .verdicts
            .iter()
            .map(|one| {
                json!({
                    "experiment": one.path, "verdict": one.word(), "status": one.journal.status,
                    "seconds": one.took.as_secs(), "longest wait": one.longest_wait(),
                })
            })
            .collect();
        let mut table =
            rows_as_table(&["experiment", "verdict", "status", "seconds", "longest wait"], &rows);
        for one in self.verdicts.iter().filter(|one| !one.passed()) {
            let causes = one.causes.join("\n  ");
            table.push_str(&format!("\n\n{} ({}):\n  {causes}", one.path, one.word()));
        }
        if !self.skipped.is_empty() {
            table.push_str(&format!("\n\n{} experiments were skipped.", self.skipped.len()));
        }
        format!(
            "{table}\n\n{} of {} experiments passed{}. Report: {}",
            self.passed(),
            self.verdicts.len(),
            if self.interrupted { ", and the suite was interrupted" } else { "" },
            self.folder.join("report.md").display()
        )
    }

    /// Writes `report.json`, `report.md`, `junit.xml` and the chart.
    pub(super) fn write(&self) -> Result<(), Failure> {
        for (name, text) in [
            ("report.json", format!("{:#}\n", self.json())),
            ("report.md", self.markdown()),
            ("junit.xml", self.junit()),
            (CHART, self.chart()),
        ] {
            files::write(&self.folder.join(name), text)?;
        }
        Ok(())
    }

    /// Charts the longest wait of each experiment that had a witness.
    fn chart(&self) -> String {
        let bars = self.verdicts.iter().filter_map(|one| {
            let wait_ms = one.witness.as_ref()?.longest().as_secs_f64() * 1_000.0;
            Some(Bar { name: &one.path, wait_ms, passed: one.passed() })
        });
        let bars: Vec<Bar<'_>> = bars.collect();
        let title = format!("{}: longest time until a partition acknowledged", self.plan);
        chart::svg(&title, &bars)
    }

    fn markdown(&self) -> String {
        let mut text = format!(
            "# Chaos suite: {}\n\n{} of {} experiments passed.\n\n\
             ![longest time until a partition acknowledged]({CHART})\n\n| experiment | title | verdict | status | \
             activities | faults | seconds | acknowledged | longest wait |\n|---|---|---|---|---|---|---|---|---|\n",
            self.plan,
            self.passed(),
            self.verdicts.len()
        );
        for one in &self.verdicts {
            text.push_str(&format!(
                "| [{path}]({path}/run.log) | {} | {} | {} | {} | {} | {} | {} | {} |\n",
                one.journal.title.replace('|', "\\|"),
                one.word(),
                one.journal.status,
                one.journal.activities,
                one.journal.faults,
                one.took.as_secs(),
                one.acknowledged(),
                one.longest_wait(),
                path = one.path,
            ));
        }
        for one in self.verdicts.iter().filter(|one| !one.passed()) {
            text.push_str(&format!("\n## {}\n\n", one.path));
            for cause in &one.causes {
                text.push_str(&format!("- {}\n", cause.replace('<', "&lt;")));
            }
            text.push_str(&format!("\n```\n{}\n```\n", one.log));
        }
        if !self.skipped.is_empty() {
            text.push_str("\n## Skipped\n\n");
        }
        for Skipped { path, reason } in &self.skipped {
            text.push_str(&format!("- {path}: {reason}\n"));
        }
        text
    }

    fn junit(&self) -> String {
        let mut text = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"chaos-{}\" tests=\"{}\" failures=\"{}\">\n",
            self.plan,
            self.verdicts.len() + self.skipped.len(),
            self.verdicts.len() - self.passed()
        );
        for one in &self.verdicts {
            let head = format!(
                "  <testcase classname=\"{}\" name=\"{}\" time=\"{}\"",
                self.plan,
                escaped(&one.path),
                one.took.as_secs_f64()
            );
            text.push_str(&head);
            if one.passed() {
                text.push_str(" />\n");
            } else {
                text.push_str(&format!(
                    ">\n    <failure message=\"{}\">{}</failure>\n  </testcase>\n",
                    escaped(&one.headline()),
                    escaped(&one.why())
                ));
            }
        }
        for Skipped { path, reason } in &self.skipped {
            text.push_str(&format!(
                "  <testcase classname=\"{}\" name=\"{}\">\n    <skipped message=\"{}\" />\n  </testcase>\n",
                self.plan,
                escaped(path),
                escaped(reason)
            ));
        }
        text.push_str("</testsuite>\n");
        text
    }

    /// The suite's exit status.
    ///
    /// # Errors
    /// When an experiment failed or did not run.
    pub fn verdict(&self) -> Result<(), Failure> {
        if self.interrupted {
            return Err(interrupted());
        }
        match self.verdicts.len() - self.passed() {
            0 => Ok(()),
            failed => Err(Failure::guided(
                8,
                format!("{failed} of {} experiments did not pass", self.verdicts.len()),
                "The report names the steps that failed and why, with the end of each log.",
            )),
        }
    }
}

pub(super) fn interrupted() -> Failure {
    Failure::guided(13, "the suite was interrupted".to_owned(), "The report has what was run.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(path: &str, code: Option<i32>) -> Verdict {
        let none = Path::new("/nonexistent");
        let witness = Some(WitnessReport::default());
        let causes = vec!["probe 'p' failed: too <long>".to_owned()];
        let journal = Journal { causes, ..Journal::default() };
        Verdict::of(path, code, Duration::from_secs(3), journal, none, witness)
    }

    #[test]
    fn every_form_names_the_step_that_failed_and_why() {
        let mut report = Report::new("production-s", Path::new("/x"));
        report.verdicts.extend([verdict("good", Some(0)), verdict("bad", Some(12))]);
        let cause = "probe 'p' failed: too <long>";
        assert!(report.verdicts[1].line().contains(cause));
        assert!(!report.verdicts[0].line().contains(cause));
        assert!(report.summary().contains(cause));
        assert!(report.markdown().contains("- probe 'p' failed: too &lt;long>"));
        let step = "message=\"a step failed: probe &#39;p&#39; failed: too &lt;long&gt;\"";
        assert!(report.junit().contains(step), "{}", report.junit());
        assert_eq!(report.json()["experiments"][1]["causes"], json!([cause]));
    }

    #[test]
    fn one_that_does_not_pass_is_the_exit_code_of_all() {
        let mut report = Report::new("production-s", Path::new("/x"));
        report.verdicts.push(verdict("a", Some(0)));
        assert!(report.verdict().is_ok());
        report.verdicts.push(verdict("b<c", Some(11)));
        assert_eq!(report.verdict().unwrap_err().exit_code(), 8);
        let text = report.junit();
        assert!(text.contains("failures=\"1\"") && text.contains("b&lt;c"), "{text}");
        assert!(report.markdown().contains("1 of 2 experiments passed"));
        assert!(report.chart().contains(">b&lt;c<"));
        assert_eq!(report.json()["experiments"][1]["verdict"], "deviated");
        assert_eq!(report.json()["experiments"][1]["witness"]["lost"], 0);
        report.interrupted = true;
        assert_eq!(report.verdict().unwrap_err().exit_code(), 13);
    }
}
