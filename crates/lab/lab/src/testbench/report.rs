//! A run's results: `run.json` while it runs; `report.json`, `report.md` and a chart at its end.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use skep_env::{Clock, SystemClock, rfc3339};
use skep_terminal::failure::Failure;

use super::sequence::EXPERIMENTS;
use crate::chart::{Bar, svg};
use crate::files;

/// Written when a run starts.
pub(super) const RUN: &str = "run.json";

/// Written when a run finishes.
pub(super) const REPORT: &str = "report.json";

/// The chart's file name.
const CHART: &str = "unavailability.svg";

/// Records the start of a run.
pub(super) fn begin(folder: &Path, version: &str, image: &str) -> Result<(), Failure> {
    files::create_dir(folder)?;
    let run = json!({
        "began": rfc3339(SystemClock.now_ms()), "image": image, "version": version,
    });
    files::write_atomic(&folder.join(RUN), &format!("{run:#}\n"))
}

/// A run's report, or its progress if it has not finished.
pub(super) fn read(folder: &Path) -> Result<Value, Failure> {
    let read = |name: &str| files::read_json(&folder.join(name));
    if let Some(report) = read(REPORT) {
        return Ok(report);
    }
    let mut run: Value = read(RUN).ok_or_else(|| {
        Failure::guided(
            4,
            format!("there is no run in {}", folder.display()),
            "See `skep testbench watch`.",
        )
    })?;
    run["experiments"] = Value::Array(experiments(folder));
    Ok(run)
}

fn experiments(folder: &Path) -> Vec<Value> {
    let text = fs::read_to_string(folder.join(EXPERIMENTS)).unwrap_or_default();
    text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

/// Failed if any failed; otherwise passed if any passed.
fn aggregate(results: &[Value]) -> &'static str {
    let has = |selection: &str| results.iter().any(|report| report["testResult"] == selection);
    match (has("FAILED"), has("PASSED")) {
        (true, _) => "FAILED",
        (_, true) => "PASSED",
        _ => "SKIPPED",
    }
}

/// Writes the report and returns the result. Invariant violations fail a run even if all its steps passed.
pub(super) fn finish(folder: &Path, results: &[Value]) -> Result<&'static str, Failure> {
    let mut report = read(folder)?;
    let experiments = experiments(folder);
    let is_broken = experiments.iter().any(|one| one["passed"] == false);
    let result = match aggregate(results) {
        _ if is_broken => "FAILED",
        // Only the smoke test has run.
        "PASSED" if experiments.is_empty() => "SKIPPED",
        result => result,
    };
    let messages: Vec<&Value> =
        results.iter().filter_map(|one| one["failureMessages"].as_array()).flatten().collect();
    report["result"] = json!(result);
    report["ended"] = json!(rfc3339(SystemClock.now_ms()));
    report["failures"] = json!(messages);
    report["longestWaitMs"] = json!(experiments.iter().map(wait).max().unwrap_or(0));
    report["experiments"] = Value::Array(experiments);
    files::write_atomic(&folder.join("report.md"), &markdown(&report))?;
    files::write_atomic(&folder.join(CHART), &chart(&report))?;
    // Written last, so that a reader who waits for this file finds the others.
    files::write_atomic(&folder.join(REPORT), &format!("{report:#}\n"))?;
    Ok(result)
}

fn wait(experiment: &Value) -> u64 {
    experiment["witness"]["longestWaitMs"].as_u64().unwrap_or(0)
}

fn all(report: &Value) -> &[Value] {
    report["experiments"].as_array().map_or(&[], Vec::as_slice)
}

fn chart(report: &Value) -> String {
    let bars: Vec<Bar<'_>> = all(report)
        .iter()
        .map(|one| Bar {
            name: one["title"].as_str().unwrap_or_default(),
            wait_ms: wait(one) as f64,
            passed: one["passed"] == true,
        })
        .collect();
    svg("longest time until a partition acknowledged", &bars)
}

fn markdown(report: &Value) -> String {
    let text =
        |value: &Value| value.as_str().unwrap_or_default().replace('|', "\\|").replace('<', "&lt;");
    let mut page = format!(
        "# Testbench: {}\n\n{} from {} to {}.\n\n![longest time until a partition acknowledged]({CHART})\n\n\
         | plan | experiment | verdict | steps | seconds | longest wait |\n|---|---|---|---|---|---|\n",
        text(&report["result"]),
        text(&report["version"]),
        text(&report["began"]),
        text(&report["ended"]),
    );
    for one in all(report) {
        let _ = writeln!(
            page,
            "| {} | {} | {} | {} | {} | {} ms |",
            text(&one["plan"]),
            text(&one["title"]),
            text(&one["verdict"]).replace('\n', " "),
            one["steps"],
            one["tookMs"].as_u64().unwrap_or(0) / 1_000,
            wait(one),
        );
    }
    for failure in report["failures"].as_array().into_iter().flatten() {
        let _ = write!(page, "\n- {}", text(failure));
    }
    page.push('\n');
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broken_promise_fails_a_run_whose_steps_all_passed() {
        let folder = tempfile::tempdir().expect("a folder");
        begin(folder.path(), "skep 1", "/x").expect("begun");
        let passed = [json!({"testResult": "PASSED", "failureMessages": []})];
        assert_eq!(finish(folder.path(), &passed).expect("written"), "SKIPPED");
        fs::write(folder.path().join(EXPERIMENTS), "{\"passed\": true}\n").expect("written");
        assert_eq!(finish(folder.path(), &passed).expect("written"), "PASSED");
        let line = json!({
            "plan": "production-s", "title": "a|b <c>", "verdict": "promises broken: lost", "passed": false,
            "steps": 3, "tookMs": 2_000, "witness": {"longestWaitMs": 41},
        });
        fs::write(folder.path().join(EXPERIMENTS), format!("{line}\n")).expect("written");
        fs::remove_file(folder.path().join(REPORT)).expect("there");
        assert_eq!(finish(folder.path(), &passed).expect("written"), "FAILED");
        let page = fs::read_to_string(folder.path().join("report.md")).expect("there");
        assert!(
            page.contains(
                "| production-s | a\\|b &lt;c> | promises broken: lost | 3 | 2 | 41 ms |"
            ),
            "{page}"
        );
        assert_eq!(read(folder.path()).expect("there")["longestWaitMs"], 41);
    }

    #[test]
    fn results_add_up() {
        let of = |results: &[&str]| {
            let reports: Vec<Value> =
                results.iter().map(|it| json!({ "testResult": it })).collect();
            aggregate(&reports)
        };
        assert_eq!(of(&["PASSED", "FAILED"]), "FAILED");
        assert_eq!(of(&["SKIPPED", "PASSED"]), "PASSED");
        assert_eq!(of(&[]), "SKIPPED");
    }
}
